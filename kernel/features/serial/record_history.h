// Keeps in memory the request records that busy keys of serial tables have dropped from their entries.
//
// An entry holds about 64 records, which a busy counter uses up in milliseconds, and a retry usually takes longer than
// that to arrive. Every replica therefore follows the entries of such keys, so that the leader, and its successor after
// a crash, can still say what became of a request. The history is only an aid: without it, the answer to such a retry
// is that its outcome is unknown. Event loop only.
#pragma once

#include <map>
#include <optional>

#include "kit/serial_entry.h"

namespace ashlar::serial {

/// The record with this ID. `records` are in the format of an entry.
std::optional<kit::SerialRecord> find_record(View records, const RequestId& id);

/// The position of the anchor among `records`, which is the last record of a first attempt. A first attempt reaches
/// only one leader, so two entries that both hold its record descend from the entry that first had it. Leaders drop
/// such a record before any later one, so an entry that holds it also holds all records since.
std::optional<std::size_t> find_anchor(View records);

class RecordHistory {
public:
    /// An entry keeps its young records as long as it has no more than this many.
    static constexpr std::size_t busy_from = 64;
    /// Each key may keep an equal share of this many records.
    static constexpr std::size_t records_shared = 65'536;
    static constexpr std::size_t keys_max = 256;
    static constexpr Duration idle_limit = seconds(10);

    /// The records of an entry and of the entries that it descends from.
    struct Log {
        Bytes records;
        /// The log has the record of every request whose ID is marked with a later time.
        WallTime complete_after{0};
        Instant followed;
    };

    /// Takes note of an entry that this node stores or builds on. Returns the log of exactly that entry, which is valid
    /// until the next call, or nullptr if the key has none.
    const Log* follow(const EntryKey& key, const kit::SerialEntry& entry, Instant now);

private:
    void trim(Log& log) const;

    std::map<std::uint64_t, Log> logs_;  ///< Keyed by a hash of the table and the key.
    Instant next_sweep_;
};

}  // namespace ashlar::serial
