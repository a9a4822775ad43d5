// Keeps in memory the request records that busy keys of serial tables have dropped from their entries.
//
// An entry holds about 64 records, which a busy counter uses up in milliseconds, and a retry usually takes longer than
// that to arrive. Every replica therefore keeps the older records of such keys, so that the leader, and its successor
// after a crash, can still say what became of a request. The history is only an aid: without it, the answer to such a
// retry is that its outcome is unknown. Event loop only.
#pragma once

#include <map>
#include <optional>

#include "kit/serial_entry.h"

namespace ashlar::serial {

/// Returns the request record with this ID, if there is one. `records` are encoded as in an entry.
std::optional<kit::SerialRecord> find_record(View records, const RequestId& id);

/// Returns the index of the *anchor* among `records`: the last record that is not that of a retry. The anchor shows
/// where two lists of records can be joined. A first attempt reaches only one leader, so two entries that hold its
/// record descend from the same entry. Leaders drop such a record before any later one, so an entry that holds the
/// anchor also holds all records after it. Neither is true of a retry's record.
std::optional<std::size_t> find_anchor(View records);

/// Returns a *marker*, which is a record that serves as an anchor when all requests are retries. It looks like the
/// first attempt of a request without a timestamp, so nodes of earlier releases treat it correctly. Its ID is a hash of
/// the ballot, the step and the records of `entry`, which no other entry of the key shares.
kit::SerialRecord make_marker(const kit::SerialEntry& entry, WallTime now);
/// Among the records of real requests, only those of `settle` lack a fingerprint, and they count as retries.
inline bool is_marker(const kit::SerialRecord& record) {
    return !record.repeated && record.fingerprint == 0 && record.outcome == kit::SerialRecord::Outcome::made;
}

class RecordHistory {
public:
    /// An entry has room for this many recent records. A key that needs more counts as busy, and gets a history.
    static constexpr std::size_t busy_from = 64;
    /// The total number of records in memory, which is divided equally among the keys.
    static constexpr std::size_t records_shared = 65'536;
    static constexpr std::size_t keys_max = 256;
    static constexpr Duration idle_limit = seconds(10);

    /// The request records of a key's current entry and of the earlier entries from which it descends.
    struct Log {
        Bytes records;
        /// The log has the record of every request whose ID carries a timestamp later than this.
        WallTime complete_after{0};
        Instant followed;
    };

    /// Adds the records of an entry that this node stores or builds on to the key's log. Returns the log, which is
    /// valid until the next call, or nullptr if the key has none.
    const Log* follow(const EntryKey& key, const kit::SerialEntry& entry, Instant now);

private:
    void trim(Log& log) const;

    std::map<std::uint64_t, Log> logs_;  ///< Keyed by a hash of the table and the key.
    Instant next_sweep_;
};

}  // namespace ashlar::serial
