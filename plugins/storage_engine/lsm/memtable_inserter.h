// Joins a batch of writes into a memtable: all of it or nothing.
//
// First every entry is joined with what the memtable holds of its key and prepared; then, once the log has the
// batch, everything is made visible. Loop only (and the replay at creation).
#pragma once

#include <span>
#include <vector>

#include "ashlar/host.h"
#include "memtable.h"

namespace ashlar::lsm {

class MemtableInserter {
public:
    explicit MemtableInserter(const Joiner& joiner) : joiner_(joiner) {}

    /// Writes take the sequences from `first` on. Each has all that the engine held of its key after `seen` writes (0:
    /// that is not known), and is joined with newer ones only. On failure (a malformed entry) nothing is prepared.
    Result<void> prepare(Memtable& memtable, std::span<const Write> batch, Sequence first,
                         const RangeTombstones& range_tombstones, Sequence seen = 0, Sequence loaded_at = 0);
    /// Makes what was prepared visible.
    void publish(Memtable& memtable);

private:
    const Joiner& joiner_;
    std::vector<Memtable::Node*> nodes_;  ///< of the batch; kept for its memory
};

}  // namespace ashlar::lsm
