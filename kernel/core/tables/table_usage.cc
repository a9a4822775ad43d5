#include "tables/table_usage.h"

#include "kit/entry_access.h"
#include "kit/text.h"

namespace ashlar::tables {

std::uint64_t counted_bytes_in(View entry, WallTime now) {
    std::uint64_t bytes = 0;
    kit::for_each_version(entry, [&](const Version& version) {
        if (version.kind == VersionKind::value && (version.expires.us == 0 || version.expires > now))
            bytes += counted_bytes(version.value);
    });
    return bytes;
}

std::optional<std::uint64_t> TableUsage::of(TableId table) const {
    const auto found = bytes_.find(table);
    return found == bytes_.end() ? std::nullopt : std::optional(found->second);
}

Error TableUsage::refusal(const port::Table& table) const {
    return fail(Code::no_space,
                kit::text("table '", table.name, "' has reached its quota: it holds ", of(table.id).value_or(0),
                          " bytes, and the quota is ", table.quota_bytes,
                          ". Remove keys, wait for values to expire, or raise the quota: ashlar table alter ",
                          table.name, " --quota-bytes SIZE"));
}

Meter::Counter& quota_rejections(Meter& meter) {
    return meter.metric("ashlar_over_table_quota_total", "Writes rejected because their table has reached its quota.");
}

}  // namespace ashlar::tables
