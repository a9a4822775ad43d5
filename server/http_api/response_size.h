// Bounds the size of a response before it is encoded, because JSON can take six bytes for each byte of a value. The
// functions are pure.
#pragma once

#include <span>
#include <vector>

#include "port/request.h"

namespace ashlar::server {

/// Batches and pages are kept to this size, unless a single entry is larger.
inline constexpr std::size_t batch_response_bytes = 16 << 20;

/// Returns the encoded size of the keys of a batch, all of which its response repeats.
std::size_t encoded_key_bytes(std::span<const port::Item> items, bool is_base64);
/// Returns an upper bound on the encoded size of the keys, values, contexts and errors of a reply.
std::size_t encoded_bytes(const port::Reply& reply, bool is_base64 = false);
/// Returns how many entries from the beginning of a page fit into `room` bytes.
std::size_t count_fitting_entries(std::span<const port::ReplyItem> entries, std::size_t room, bool is_base64);
/// Returns the items of a batch, with `failure` in place of the values that do not fit into `room` bytes.
std::vector<port::ReplyItem> fit_batch(std::span<const port::ReplyItem> items, std::size_t room,
                                       const port::Failure& failure, bool is_base64);

}  // namespace ashlar::server
