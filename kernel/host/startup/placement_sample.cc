#include "host/startup/placement_sample.h"

#include <atomic>
#include <future>

#include "kit/equal_claims.h"
#include "ring/key_groups.h"

namespace ashlar::host {
namespace {

TokenSample read_sample(const Snapshot& snapshot, const std::vector<port::Table>& tables,
                        const Partitioner& partitioner, const SampleLimits& limits, const std::atomic<bool>& is_late) {
    TokenSample sample;
    const std::size_t scans = limits.ranges * tables.size();
    std::size_t bytes = 0;
    for (std::size_t scan = 0; scan < scans && sample.keys < limits.entries && bytes < limits.bytes; ++scan) {
        const port::Table& table = tables[scan % tables.size()];
        const ring::Separator separator = ring::separator_of(table.group_by);
        const std::size_t part = scan / tables.size();
        ScanRange range;
        range.table = table.id;
        range.tokens.first = kit::first_token(part, limits.ranges);
        if (part + 1 < limits.ranges) range.tokens.last = kit::first_token(part + 1, limits.ranges) - 1;
        range.cancelled = &is_late;
        if (is_late) return {sample.keys, sample.misplaced, true};
        const auto cursor = snapshot.scan(range);
        const std::size_t keys_end = sample.keys + limits.entries / scans, bytes_end = bytes + limits.bytes / scans;
        do {
            const Result<bool> more = cursor ? (*cursor)->next() : Result<bool>(cursor.error());
            if (!more) sample.has_gaps = true;
            if (!more || !*more) break;
            const EntryKey at = (*cursor)->key();
            ++sample.keys;
            if (ring::token_of(partitioner, at.key, separator) != at.token) ++sample.misplaced;
            bytes += at.key.size() + (*cursor)->entry().size();
        } while (sample.keys < keys_end && bytes < bytes_end);
    }
    return sample;
}

}  // namespace

TokenSample sample_tokens(StorageEngine& engine, const std::vector<port::Table>& tables, const Partitioner& partitioner,
                          const SampleLimits& limits) {
    std::atomic<bool> is_late = false;
    std::promise<void> finished;
    const auto timer = std::async(std::launch::async, [&is_late, &limits, end = finished.get_future()] {
        is_late = end.wait_for(limits.time) == std::future_status::timeout;
    });
    const TokenSample sample = read_sample(*engine.snapshot(), tables, partitioner, limits, is_late);
    finished.set_value();
    return sample;
}

}  // namespace ashlar::host
