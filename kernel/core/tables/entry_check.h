// Validates the entries that other nodes send in replica writes, hints and anti-entropy. Event loop only.
#pragma once

#include "ashlar/conflict_resolver.h"
#include "port/turn.h"
#include "tables/catalogue.h"
#include "tables/hybrid_clock.h"

namespace ashlar::tables {

class EntryCheck {
public:
    EntryCheck(Catalogue& catalogue, HybridClock& clock) : catalogue_(catalogue), clock_(clock) {}

    /// Validates an entry, or fails with corrupt or not_found. Last-write-wins timestamps advance this node's clock.
    Result<void> check(const port::Turn& turn, const ServedTable& table, View entry);
    Result<void> check(const port::Turn& turn, TableId table, View entry);

    /// Decodes the entry that check() has just accepted, unless check() has already done so. Returns nullptr if that
    /// fails. The result is valid until the next call.
    const Reading* read_checked(const port::Turn& turn, const ServedTable& table, View entry) {
        const LoadedResolver& resolver = table.resolver;
        if (!resolver.stamps_decide() && !resolver.resolver->read(entry, turn.now.wall, reading_)) return nullptr;
        return &reading_;
    }

private:
    Catalogue& catalogue_;
    HybridClock& clock_;
    Reading reading_;  ///< Reused by every check.
};

}  // namespace ashlar::tables
