// The arithmetic of an increment, and how a request record stores its result. These functions are pure.
//
// A record has no field for a result, so an increment reuses two fields: `time` holds the counter's value, and bits 2
// to 4 of the fingerprint hold the outcome. Bits 0 and 1 are clear, which distinguishes it from a put or a remove.
#pragma once

#include <optional>

#include "kit/serial_entry.h"
#include "wire/increment.h"

namespace ashlar::serial {

/// Computes an increment of `stored`, the key's value if it has one. Only canonical decimal text counts as a number, so
/// that an increment by zero never changes the bytes.
wire::IncrementResult add_to_counter(std::optional<View> stored, const wire::Increment& increment);

/// Returns a hash of an increment's arguments. It is never 0, and the bits that store the outcome are clear.
std::uint32_t fingerprint_of(const wire::Increment& increment);
/// The record's fingerprint without the outcome of an increment.
std::uint32_t fingerprint_of(const kit::SerialRecord& record);

/// Stores an increment's result in its request record, which must already have the increment's fingerprint.
void store_result(const wire::IncrementResult& result, kit::SerialRecord& record);
/// Returns the result that store_result() has stored. The outcome is `none` if the request was not an increment.
wire::IncrementResult stored_result(const kit::SerialRecord& record);

}  // namespace ashlar::serial
