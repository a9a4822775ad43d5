#include "repair/hash_tree/key_slices.h"

#include <algorithm>
#include <functional>
#include <map>

namespace ashlar::repair {

bool is_among(View key, const wire::KeySlices& keys) {
    return keys.bits == 0 || std::ranges::binary_search(keys.slices, slice_of(key, keys.bits));
}

Result<void> check_slices(const wire::KeySlices& keys) {
    const bool sorted = std::ranges::adjacent_find(keys.slices, std::greater_equal<>()) == keys.slices.end();
    if (sorted && keys.bits <= wire::slice_bits_max && (keys.bits == 0) == keys.slices.empty()) return {};
    return fail(Code::invalid_request, "key slices must be sorted and have 1 to 32 bits");
}

Result<void> check_slices(const wire::KeySlices& within, std::uint8_t bits) {
    if (auto good = check_slices(within); !good) return good;
    const std::uint64_t given = std::max<std::size_t>(within.slices.size(), 1);
    if (within.bits < bits && bits <= wire::slice_bits_max && given << (bits - within.bits) <= wire::slices_max)
        return {};
    return fail(Code::invalid_request, "the requested key slices are too many, or are not finer than the given slices");
}

Result<void> SliceScan::walk() {
    ScanRange range;
    range.tokens = {request_.token, request_.token};
    range.table = request_.table;
    auto cursor = snapshot_->scan(range);
    if (!cursor) return cursor.error();
    std::map<std::uint32_t, Content> slices;
    for (;;) {
        auto more = (*cursor)->next();
        if (!more) return more.error();
        if (!*more) break;
        const View key = (*cursor)->key().key;
        if (!is_among(key, request_.within)) continue;
        auto settled = joiner_.settle(request_.table, (*cursor)->entry(), request_.keep);
        if (!settled) return settled.error();
        if (settled->empty()) continue;
        Content& slice = slices[slice_of(key, request_.bits)];
        slice.sum += hash_of(key, *settled);
        ++slice.keys;
    }
    for (const auto& [slice, content] : slices) sums.push_back(TokenContent{slice, content});
    return {};
}

}  // namespace ashlar::repair
