#include "repair/hash_tree/large_tokens.h"

#include <algorithm>
#include <functional>

namespace ashlar::repair {

void LargeTokens::learn(TableId table, const TokenRange& tokens, const std::vector<LargeToken>& found) {
    known_.erase(known_.lower_bound({table, tokens.first}), known_.upper_bound({table, tokens.last}));
    for (const LargeToken& one : found)
        if (known_.size() < known_most) known_[{table, one.token}] = one;
}

std::vector<wire::LargeGroup> LargeTokens::groups(tables::Catalogue& catalogue, const TokenSize& from) {
    std::vector<wire::LargeGroup> out;
    for (auto at = known_.begin(); at != known_.end();) {
        const LargeToken& one = at->second;
        const tables::ServedTable* table = catalogue.find(at->first.first);
        if (table == nullptr || !table->separator || !catalogue.is_read_here(*table, one.token)) {
            at = known_.erase(at);
            continue;
        }
        const Bytes name = Bytes(ring::placing_part(one.key, table->separator)) + *table->separator;
        out.push_back({table->table->id, name.substr(0, wire::group_name_bytes_max),
                       name.size() > wire::group_name_bytes_max, one.size.keys, one.size.bytes});
        ++at;
    }
    const auto excess_milli = [&from](const wire::LargeGroup& group) {
        return std::max(std::uint64_t{group.keys} * 1000 / from.keys, group.bytes * 1000 / from.bytes);
    };
    std::ranges::stable_sort(out, std::greater<>(), excess_milli);
    if (out.size() > wire::large_groups_max) out.resize(wire::large_groups_max);
    return out;
}

}  // namespace ashlar::repair
