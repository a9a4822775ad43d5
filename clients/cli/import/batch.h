// Batches of records to import, and the default options for writing them.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "ashlar_types.h"
#include "import/record.h"
#include "import/tally.h"

namespace ashlar::cli::import {

/// The length to which a key or value is shortened as an example in the report.
inline constexpr std::size_t example_bytes = 80;

struct Habits;

/// Records that are sent together, and the counts of invalid records that the reader skipped between them.
struct Batch {
    std::vector<Record> records;
    Tally tally;               ///< Counts the invalid records that were skipped, and later the write results.
    std::vector<bool> stored;  ///< Whether each record was stored, once the batch is finished.
    /// Filled in only if Habits::fills_gaps is set. contexts[i][j] is the causal context of the j-th write of record i,
    /// and covers no other write.
    std::vector<std::vector<std::string>> contexts;
    std::uint64_t end_offset = 0;  ///< The file offset after the last record read.
    std::uint64_t end_line = 1;
    std::size_t bytes = 0;
    const Habits* habits = nullptr;  ///< The batch's write options, or nullptr to use the Pipeline's defaults.
};

/// The expiry of a value. If neither field is set, the table's default TTL applies.
struct Expiry {
    std::optional<std::int64_t> ttl_s;
    std::optional<std::int64_t> expires_us;  ///< Takes precedence over ttl_s, which older nodes use instead.

    template <class Put>
    void set(Put& put) const {
        if (ttl_s) put.__set_ttl_s(*ttl_s);
        if (expires_us) put.__set_expires_us(*expires_us);
    }
};

struct Habits {
    std::string table;
    thrift::RequestOptions options;
    std::optional<std::int64_t> ttl_s;
    std::size_t entry_bytes_max = 0;  ///< The node's size limit for a key and its value, or 0 if unknown.
    /// If true, the writes only fill in missing keys: they never replace a concurrent write, and they keep their
    /// original write times. If false, each record overwrites the key's value.
    bool fills_gaps = false;
    /// Each value keeps its original write time, even though it replaces the key's value.
    bool keeps_times = false;

    /// Returns the expiry to send with a value.
    Expiry expiry_of(const Value& value) const;
};

/// Converts an expiry time to a TTL of at least one second.
std::int64_t seconds_left(std::int64_t expires_us, std::int64_t now_us);
std::int64_t now_us();
/// Returns a request ID which tells a serial table that the write is a copy (kit/copy_id.h).
std::string new_copy_id();
/// Whether a failed write should be sent again: after a transient error, or if a serial table reports that the outcome
/// is unknown. That report can follow a change of leader, if the write's ID is older than an earlier copy of the key.
bool should_resend(std::int32_t error_code, bool may_have_landed);

}  // namespace ashlar::cli::import
