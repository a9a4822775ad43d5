// Records that are sent together, and how they are stored unless they say otherwise.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "ashlar_types.h"
#include "import/record.h"
#include "import/tally.h"

namespace ashlar::cli::import {

/// Of a key or value that stands for others in the account.
inline constexpr std::size_t example_bytes = 80;

struct Habits;

/// With everything that was refused before the first of them was read.
struct Batch {
    std::vector<Record> records;
    Tally tally;               ///< refusals of the reader, then what became of the records
    std::vector<bool> stored;  ///< by record, once settled
    /// The same, where gaps are filled: a context of each value that was written, which covers it and no other.
    std::vector<std::vector<std::string>> contexts;
    std::uint64_t end_offset = 0;  ///< behind the last record read
    std::uint64_t end_line = 1;
    std::size_t bytes = 0;
    const Habits* habits = nullptr;  ///< of its own table; nullptr: those of the pipeline
};

/// How long a value lives; nothing: as the table has it.
struct Life {
    std::optional<std::int64_t> ttl_s;
    std::optional<std::int64_t> expires_us;  ///< goes before ttl_s, which older nodes keep to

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
    std::size_t entry_bytes_max = 0;  ///< 0: unknown
    /// For keys where nothing was found: what others write in the same moment stays, and a value keeps the time at
    /// which it was first written. Else each record replaces what is there.
    bool fills_gaps = false;
    /// A value keeps the time at which it was first written, although it replaces what is there.
    bool keeps_times = false;

    /// What a value is sent with.
    Life life_of(const Value& value) const;
};

/// Seconds to live of a value that expires at a time: at least 1.
std::int64_t seconds_left(std::int64_t expires_us, std::int64_t now_us);
std::int64_t now_us();

}  // namespace ashlar::cli::import
