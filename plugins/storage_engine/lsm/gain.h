// Estimates how many bytes a compaction would free, from the facts of the SSTables alone. Event loop only.
#pragma once

#include "purge_permits.h"
#include "version.h"

namespace ashlar::lsm {

/// The amounts are estimates, in bytes unless their names say otherwise.
struct Gain {
    // What a rewrite of the file alone frees.
    double retired = 0;  ///< hidden entries, and unused bytes unless they are few
    double ended = 0;    ///< expired values, and purgeable tombstones with nothing beneath them
    /// Whether that rewrite would find anything at all that has ended.
    bool has_ended = false;
    double purgeable_entries = 0;

    // What merging the file with the older entries of its keys frees.
    double replaced = 0;  ///< by how much those are larger than its tombstones and values
    /// Whether that merge may purge any tombstone, of the file or beneath it.
    bool has_covering = false;
    double covering_entries = 0;  ///< purgeable tombstones that may have an entry beneath them
    double beneath = 0;           ///< what that merge has to read besides the file
    double entries_beneath = 0;

    double entries = 0;
};

class GainEstimator {
public:
    /// `applied` is the sequence that a file planned now is made through. The memtables begin at `unflushed`.
    GainEstimator(const Version& version, const PurgePermits& permits, Sequence applied, Sequence unflushed,
                  WallTime now)
        : version_(version), permits_(permits), applied_(applied), unflushed_(unflushed), now_(now) {}

    Gain of(std::uint32_t level, const Table& file) const;
    /// What a flush of the memtable and the compactions that follow it would free.
    double of(const Memtable& memtable) const;

private:
    struct Amount {
        double entries = 0, bytes = 0;
        bool has_blocked = false;
    };
    struct Share {
        double ended = 0;
        bool is_any = false;
    };

    Amount beneath(std::uint32_t level, const TableFacts* upper, TableId table, TokenRange tokens,
                   std::uint64_t entries) const;
    bool is_covered(std::uint32_t level, const TableFacts& facts, const Portion& portion) const;
    double retired_share(const TableFacts& facts, const Portion& portion) const;
    Share permitted(const Portion& portion, const Endings& endings, WallTime without_permit) const;

    const Version& version_;
    const PurgePermits& permits_;
    Sequence applied_;
    Sequence unflushed_;
    WallTime now_;
};

}  // namespace ashlar::lsm
