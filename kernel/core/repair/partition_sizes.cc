#include "repair/partition_sizes.h"

#include <algorithm>

namespace ashlar::repair {

std::vector<std::uint64_t> partition_sizes(const std::vector<Token>& firsts, HashTrees& forest,
                                           const std::optional<TableSizes>& sizes) {
    std::vector<std::uint64_t> out(firsts.size());
    if (!sizes) return out;
    for (const auto& [table, tree] : forest.trees()) {
        const auto size = sizes->find(table);
        if (size == sizes->end() || size->second.keys == 0) continue;
        const std::uint64_t each = std::max<std::uint64_t>(size->second.bytes / size->second.keys, 1);
        for (std::size_t i = 0; i < firsts.size(); ++i) {
            const Token last = i + 1 < firsts.size() ? firsts[i + 1] - 1 : ~Token{0};
            out[i] += tree.keys_about({firsts[i], last}) * each;
        }
    }
    return out;
}

std::vector<Token> cuts_within(const TokenRange& partition, HashTrees& forest) {
    constexpr std::size_t most = 1024;
    const BucketTree* largest = nullptr;
    std::uint64_t keys = 0;
    for (const auto& [table, tree] : forest.trees())
        if (const std::uint64_t here = tree.keys_about(partition); here > keys) {
            largest = &tree;
            keys = here;
        }
    std::vector<Token> out;
    if (largest != nullptr)
        for (const TokenRange& piece : largest->cut(partition, most))
            if (piece.first != partition.first) out.push_back(piece.first);
    return out;
}

}  // namespace ashlar::repair
