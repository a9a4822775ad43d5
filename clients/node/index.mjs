// For bundlers alone, which know it by the condition `module`: Node.js itself loads index.js, also for `import`, so there is one library.
import './lib/bundled.mjs'
import ashlar from './index.js'

export const {
  AshlarError, CODES, KeyTaken, LockLost, NotANumber, NotAuthorized, OutcomeUnknown, OutOfBounds, Overflow, Rejected, SiblingsError, Unavailable, connect
} = ashlar
export default ashlar
