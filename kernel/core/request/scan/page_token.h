// The page token: where a scan continues. Opaque to clients, and checked when it comes back.
//
// Format 1: u8 1, u32 table id, u8 reverse, u64 token, blob key, u64 checksum of all before it.
#pragma once

#include <optional>

#include "ashlar/result.h"
#include "ashlar/types.h"

namespace ashlar::request {

/// The scan continues after this key, in its direction; without a key, at this token.
struct Page {
    TableId table;
    bool reverse = false;
    Token token = 0;
    Bytes key;
};

/// Where a scan continues after these tokens; nullopt: it is finished.
inline std::optional<Page> page_behind(const TokenRange& tokens, TableId table, bool reverse) {
    if (reverse ? tokens.first == 0 : tokens.last == ~Token{0}) return std::nullopt;
    return Page{table, reverse, reverse ? tokens.first - 1 : tokens.last + 1, {}};
}

Bytes encode_page(const Page& page);
/// Fails with invalid_request unless it is a page of this table and direction.
Result<Page> decode_page(View bytes, TableId table, bool reverse);

}  // namespace ashlar::request
