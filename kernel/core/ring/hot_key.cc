#include "ring/hot_key.h"

#include "kit/hash.h"

namespace ashlar::ring {
namespace {

constexpr std::uint32_t voting = 64;
constexpr std::uint32_t counting = 128;

}  // namespace

void HotKeySearch::begin(std::uint32_t stride) {
    *this = HotKeySearch{};
    stride_ = stride;
    left_ = voting + counting;
}

void HotKeySearch::name(View key, bool goes_on) {
    candidate_.key.assign(key.substr(0, hot_key_bytes));
    candidate_.cut = goes_on || key.size() > hot_key_bytes;
}

void HotKeySearch::look(const EntryKey& key, const Separators& separators) {
    // These are the constants of Knuth's MMIX generator.
    mixed_ = mixed_ * 6364136223846793005u + 1442695040888963407u;
    until_ = 1 + static_cast<std::uint32_t>((mixed_ >> 33) % (2 * stride_ - 1));
    const auto grouped = separators.find(key.table);
    const Separator separator = grouped == separators.end() ? Separator() : grouped->second;
    const View placing = placing_part(key.key, separator);
    const std::uint64_t hash = kit::hash64(placing, key.table.value);
    const bool votes = left_ > counting;
    if (votes && votes_ == 0) {
        hash_ = hash;
        candidate_.table = key.table;
        name(key.key, false);
    }
    // Report the whole key group instead of one key if a request scans the group or uses a second key in it.
    if (separator && hash == hash_ && (key.key == group_of(key.key, separator) || key.key != candidate_.key))
        name(Bytes(placing) + *separator, true);
    if (hash == hash_)
        ++votes_;
    else if (votes)
        --votes_;
    if (--left_ == counting) votes_ = 0;
}

std::optional<wire::HotKey> HotKeySearch::found() const {
    if (!ended() || votes_ * 2 <= counting) return std::nullopt;
    wire::HotKey out = candidate_;
    out.share_milli = votes_ * 1000 / counting;
    return out;
}

}  // namespace ashlar::ring
