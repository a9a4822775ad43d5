// One record of an input: what import stores under a key, or why it is refused. And the contract of the readers.
//
// A reader is a pure parser over lines: next() gives records in the order of the input, each with the byte offset
// behind it. Records over the bound are refused; memory stays under a few times record_bytes_max. The same input gives
// the same records, so a later run finds its place by reading from the start. A reader never throws on any input.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace ashlar::cli::import {

/// One value, or one of several siblings.
struct Value {
    std::string bytes;
    std::optional<std::int64_t> expires_us;
    bool never_expires = false;  ///< said so; without both the table decides
    std::string kind;            ///< of one that merges: "counter", "set", "register", "map"; bytes: its text
    std::optional<std::int64_t> written_us = {};
};

struct Record {
    std::string key;
    std::string
        key_if_taken;  ///< where the input had a record of that key before; empty: the same, the last one counts
    std::vector<Value> values;  ///< usually one; several are siblings from an export
    /// Where gaps are filled: the causal context of older values that this record replaces. Empty: there are none.
    std::string replaces = {};
    std::uint64_t line = 0;  ///< Where the record begins in the input, or 0 if that has no lines.
};

/// Why a record is not stored. Reasons are few and counted; the detail is an example for a person.
struct Refusal {
    std::string reason;
    std::string detail;
};

/// What next() found.
struct Found {
    /// settings: of the table alone, as an export of an empty one has them
    enum class Kind { record, refused, settings, end };
    Kind kind = Kind::end;
    Record record;
    Refusal refusal;
    std::string settings;                  ///< a JSON object, in the first line of an export; else empty
    std::vector<std::string> unused = {};  ///< names of what it also has, and what is not stored
    bool has_ttl = false;                  ///< it has the member that --ttl-field or --expires-field names
    bool ignores_expiry = false;           ///< Its TTL or expiry time cannot be applied, so it never expires.
    bool has_long_ttl = false;             ///< Its TTL is so long that it may have been meant as a time.
    bool is_short = false;                 ///< It is a CSV row whose missing last fields were taken to be empty.
    bool may_be_cut = false;               ///< It is a CSV row that may be a part of one that a line break has split.
    bool is_item = false;                  ///< It comes from a DynamoDB export, in which every key is unique.
    std::uint64_t line = 0;                ///< where it begins, counted from 1
    std::uint64_t end_offset = 0;          ///< of the byte behind it
};

class Reader {
public:
    Reader() = default;
    Reader(const Reader&) = delete;
    Reader& operator=(const Reader&) = delete;
    virtual ~Reader() = default;
    virtual Found next() = 0;
    /// What a person should know of how the file was read, such as which column is the key; may be empty.
    virtual std::string remark() const { return ""; }
};

inline Found refuse(std::string reason, std::string detail = {}) {
    Found out;
    out.kind = Found::Kind::refused;
    out.refusal = {std::move(reason), std::move(detail)};
    return out;
}

}  // namespace ashlar::cli::import
