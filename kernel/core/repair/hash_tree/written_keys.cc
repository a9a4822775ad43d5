#include "repair/hash_tree/written_keys.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace ashlar::repair {
namespace {

Result<EntryTimeline> timeline_in(const Snapshot& snapshot, const Joiner& joiner, const EntryKey& key) {
    const auto found = snapshot.get(key);
    if (!found) return found.error();
    if (found->state == Found::State::absent) return EntryTimeline{};
    return timeline_of(joiner, key.table, key.key, found->entry());
}

}  // namespace

bool WrittenKeys::add(const EntryKey& key, StorageEngine& engine, std::size_t threads) {
    if (bytes_.size() + key.key.size() > key_bytes_most) return false;
    while (keys_.empty() && before_.size() < threads) before_.push_back(engine.snapshot());
    if (keys_.empty() || keys_.back().table != key.table) tables_.insert(key.table);
    keys_.push_back(
        {key.token, key.table, static_cast<std::uint32_t>(bytes_.size()), static_cast<std::uint32_t>(key.key.size())});
    bytes_.append(key.key);
    return true;
}

void WrittenKeys::sort() {
    const auto order = [this](const Key& key) { return std::tuple(key.token, key.table, full_key(key).key); };
    std::ranges::sort(keys_, {}, order);
    const auto same = [&order](const Key& a, const Key& b) { return order(a) == order(b); };
    keys_.erase(std::unique(keys_.begin(), keys_.end(), same), keys_.end());
}

void WrittenKeys::find_changes(std::size_t share, std::size_t shares, const Snapshot& later, const Joiner& joiner,
                               std::span<std::optional<Change>> changes) const {
    for (std::size_t i = keys_.size() * share / shares; i < keys_.size() * (share + 1) / shares; ++i) {
        auto before = timeline_in(*before_[share], joiner, full_key(keys_[i]));
        if (!before) continue;
        auto after = timeline_in(later, joiner, full_key(keys_[i]));
        if (after) changes[i] = Change{std::move(*before), std::move(*after)};
    }
}

}  // namespace ashlar::repair
