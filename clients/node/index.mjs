// The entry point for bundlers, which select it by the export condition `module`. Node.js itself loads index.js even for `import`, so that
// a program never has two copies of the library.
import './lib/bundled.mjs'
import ashlar from './index.js'

export const {
  AshlarError, CODES, KeyTaken, LockLost, NotANumber, NotAuthorized, OutcomeUnknown, OutOfBounds, Overflow, Rejected, SiblingsError, Unavailable, connect
} = ashlar
export default ashlar
