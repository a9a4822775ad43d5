// The context as clients carry it: a causal context, wrapped with the key that it belongs to.
//
// Format 3: u8 3, u32 table id, u32 resolver tag, u64 hash of the key, the causal context, u64 checksum of all before
// it. Format 4, where the latest stamp wins: u8 4, and after the hash an i64 with the latest stamp seen. Formats 1 and
// 2 are the same without the hash. Clients may still hold them, so they are accepted.
//
// After a read that found nothing, the causal context covers nothing. No bytes at all mean that the client gave no
// context. Clients are not trusted: a context for another key, table or resolver is refused. The checksum detects
// damage, not malice. Pure.
#pragma once

#include "ashlar/result.h"
#include "ashlar/types.h"
#include "kit/context.h"

namespace ashlar::request {

/// The content of a context. Borrows the bytes that it was opened from.
struct Given {
    View causal;        ///< canonical; empty: no context was given
    WallTime stamp{0};  ///< the latest stamp seen; only where the latest stamp wins
};

/// What a context belongs to.
struct ContextOf {
    TableId table;
    std::uint32_t tag = 0;  ///< of the resolver
    View key;
};

/// Replaces `out`. A stamp of 0 means none.
void wrap_context(const ContextOf& of, const Given& given, Bytes& out);
/// The same into memory that has room for wrapped_bytes_max(given.causal). Returns what it wrote.
View wrap_context_at(const ContextOf& of, const Given& given, char* out);
std::size_t wrapped_bytes_max(View causal);

/// Fails with invalid_request.
Result<Given> open_context(View bytes, const ContextOf& of);

/// Whether the context covers nothing, or was not given.
bool saw_nothing(View causal);

/// The context for the client after its write: what it had seen, and the write itself. Siblings it has not seen are
/// left out, else its next write would replace them. `all`: every other version of the dot's actor was seen. Then a
/// single number covers them, and the context of a client that never reads again stays short. `context` is scratch
/// memory.
void context_after(View seen, const Dot& dot, bool all, kit::CausalContext& context, Bytes& out);

}  // namespace ashlar::request
