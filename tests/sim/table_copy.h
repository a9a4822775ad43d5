// A client's copy of some keys of a table, and its comparison with what gets return.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "machine.h"

namespace ashlar::sim {

/// The sorted hashes of a key's values, each with its expiry time. The list is empty if the key does not exist.
using KeyState = std::vector<std::pair<std::uint64_t, WallTime>>;
using TableCopy = std::map<Bytes, KeyState>;
/// Sends a request to a healthy cluster and waits for the response.
using Ask = std::function<OwnedAnswer(const OwnedOrder&)>;

KeyState state_of(const OwnedAnswer::One& item);

/// Reads every key that a scan of the table lists, and also every key in `copies`, which may have been removed since.
Result<TableCopy> read_table(const port::Table& table, const std::vector<const TableCopy*>& copies, const Ask& ask);

/// Describes the first key whose values differ between `held` and `read`, or returns an empty string. Only keys for
/// which `covers` returns true are compared. Values that expire by `horizon` are ignored, because an expiry is not
/// delivered as a change and each node judges it by its own clock.
std::string first_difference(const TableCopy& held, const TableCopy& read, WallTime horizon,
                             const std::function<bool(const Bytes&)>& covers);

}  // namespace ashlar::sim
