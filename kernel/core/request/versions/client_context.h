// The context that clients carry, which is a causal context wrapped with the identity of its key.
//
// Format 3 is: u8 3, u32 table ID, u32 resolver tag, u64 hash of the key, the causal context, and a u64 checksum of all
// that. Format 4, for last-write-wins, begins with u8 4 and has an i64 with the latest timestamp seen after the hash.
// Formats 1 and 2 are the same without the hash. Clients may still hold them, so they are accepted.
//
// After a read that found nothing, the causal context covers nothing. No bytes at all mean that the client gave no
// context. A context for another key, table or resolver is rejected. The checksum detects damage, but not forgery.
#pragma once

#include "ashlar/result.h"
#include "ashlar/types.h"
#include "kit/context.h"

namespace ashlar::request {

/// The contents of a client's context. It points into the bytes from which it was decoded.
struct Given {
    View causal;        ///< In canonical form, or empty if the client gave no context.
    WallTime stamp{0};  ///< Under last-write-wins, the latest timestamp that the client has seen.
};

/// The key to which a context belongs.
struct ContextOf {
    TableId table;
    std::uint32_t tag = 0;  ///< The tag of the table's conflict resolver.
    View key;
};

/// Encodes a context into `out`, replacing its contents. A timestamp of 0 is omitted.
void wrap_context(const ContextOf& of, const Given& given, Bytes& out);
/// Encodes a context into a buffer of wrapped_bytes_max(given.causal) bytes, and returns the part that it wrote.
View wrap_context_at(const ContextOf& of, const Given& given, char* out);
std::size_t wrapped_bytes_max(View causal);

/// Decodes a context. Fails with invalid_request if it is damaged or belongs to another key.
Result<Given> open_context(View bytes, const ContextOf& of);

/// Whether the context covers nothing, or was not given.
bool saw_nothing(View causal);

/// Computes the context to return after a write. It covers what the client had seen and the write itself, but no unseen
/// siblings, which the client's next write would otherwise replace. `all` means that the client has seen every other
/// version from the writer of `dot`. One counter then covers them all, so the context stays short even for a client
/// that never reads. `context` is a scratch buffer.
void context_after(View seen, const Dot& dot, bool all, kit::CausalContext& context, Bytes& out);

}  // namespace ashlar::request
