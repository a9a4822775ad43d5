// Batches of records to import, and the default options for writing them.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/fault.h"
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
    std::size_t merged_bytes_max = 0;  ///< The higher limit for copies of stored values, or 0 if it does not apply.

    /// Declares that the values are copies, which may have been merged from siblings and so exceed entry_bytes_max.
    void accept_merged_values(std::size_t bytes_max) {
        merged_bytes_max = bytes_max;
        options.__set_merged_value(true);
    }
    /// The size limit for a key and a plain value, or 0 if unknown.
    std::size_t record_bytes_max() const { return std::max(entry_bytes_max, merged_bytes_max); }
    /// Returns the expiry to send with a value.
    Expiry expiry_of(const Value& value) const;
};

/// Converts an expiry time to a TTL of at least one second.
std::int64_t seconds_left(std::int64_t expires_us, std::int64_t now_us);
std::int64_t now_us();
/// Returns a request ID which tells a serial table that the write is a copy (kit/copy_id.h).
std::string new_copy_id();
/// Sets the ID of a copy, and the time in that ID as `copied_until_us`. Nodes before 0.16.0 know only the ID.
void set_copy_id(thrift::RequestOptions& options, const std::string& id);
/// Whether a write was rejected because of its request ID, so that it can be completed only with a new one.
bool needs_new_id(const client::Fault& fault);

}  // namespace ashlar::cli::import
