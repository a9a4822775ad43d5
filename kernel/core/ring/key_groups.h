// Key groups. In a table with `group-by`, the part of a key before the first separator is its partition key. All keys
// of a group therefore have one token, and are stored contiguously and in byte order on the same replicas.
#pragma once

#include <optional>
#include <string>

#include "ashlar/partitioner.h"

namespace ashlar::ring {

/// The character that ends the partition key within a key. It is unset if the table has no key groups.
using Separator = std::optional<char>;

/// Parses the setting `group-by`, which is one byte, or 0x and two hex digits. Any other text yields no separator.
Separator separator_of(View group_by);
/// Returns the canonical text of a separator, which is what table settings store.
std::string text_of(char separator);

/// Returns a key's group prefix, including the separator. It is empty if the separator is absent or comes first.
inline View group_of(View key, Separator separator) {
    const std::size_t at = separator ? key.find(*separator) : View::npos;
    return at == View::npos || at == 0 ? View() : key.substr(0, at + 1);
}

/// Returns the part of a key that determines its token. For example, `ann` is stored together with `ann/cart`.
inline View placing_part(View key, Separator separator) {
    const View group = group_of(key, separator);
    return group.empty() ? key : group.substr(0, group.size() - 1);
}

inline Token token_of(const Partitioner& partitioner, View key, Separator separator) {
    return partitioner.token(placing_part(key, separator));
}

}  // namespace ashlar::ring
