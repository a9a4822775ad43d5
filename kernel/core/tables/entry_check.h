// Checks whether bytes from another node are an entry of the table, for replica writes, hints and anti-entropy. Loop
// only.
#pragma once

#include "ashlar/conflict_resolver.h"
#include "port/turn.h"
#include "tables/catalogue.h"
#include "tables/hybrid_clock.h"

namespace ashlar::tables {

class EntryCheck {
public:
    EntryCheck(Catalogue& catalogue, HybridClock& clock) : catalogue_(catalogue), clock_(clock) {}

    /// Where the latest stamp wins, the entry's stamps advance this node's clock. Fails with corrupt or not_found.
    Result<void> check(const port::Turn& turn, const ServedTable& table, View entry);
    Result<void> check(const port::Turn& turn, TableId table, View entry);

    /// What the last check() has read; only where the latest stamp wins.
    Reading& reading() { return reading_; }

private:
    Catalogue& catalogue_;
    HybridClock& clock_;
    Reading reading_;  ///< keeps its memory
};

}  // namespace ashlar::tables
