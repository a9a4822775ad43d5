// Groups of keys: in a table with `group-by`, what stands before the first separator places a key. So all keys of a
// group have one token, and lie side by side on the same owners, in the order of their bytes. Pure.
#pragma once

#include <optional>
#include <string>

#include "ashlar/partitioner.h"

namespace ashlar::ring {

/// Nothing: the table has no groups.
using Separator = std::optional<char>;

/// Of the setting: one byte as it is, or as 0x and two hex digits. Nothing for any other text.
Separator separator_of(View group_by);
/// The one way to write it, which tables keep.
std::string text_of(char separator);

/// The group of a key or a prefix, with its separator. Empty: it has none, or begins with it.
inline View group_of(View key, Separator separator) {
    const std::size_t at = separator ? key.find(*separator) : View::npos;
    return at == View::npos || at == 0 ? View() : key.substr(0, at + 1);
}

/// What of a key places it. So `ann` lies with `ann/cart`.
inline View placing_part(View key, Separator separator) {
    const View group = group_of(key, separator);
    return group.empty() ? key : group.substr(0, group.size() - 1);
}

inline Token token_of(const Partitioner& partitioner, View key, Separator separator) {
    return partitioner.token(placing_part(key, separator));
}

}  // namespace ashlar::ring
