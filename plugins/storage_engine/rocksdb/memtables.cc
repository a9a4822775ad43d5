#include "memtables.h"

#include <algorithm>
#include <utility>

#include "kit/hash.h"
#include "kit/text.h"

namespace ashlar::rocks {
namespace {

/// The overhead of each entry: the key prefix, the sequence number, the lengths and the links of the skip list.
constexpr std::uint64_t record_overhead_bytes = 40;
constexpr std::uint8_t writes_between_joins = 16;

std::uint64_t hash_of(const EntryKey& key) {
    return kit::hash64(key.key, key.table.value);
}

}  // namespace

Memtables::Memtables(Database& database, const Joiner& joiner, std::uint64_t memtable_bytes, Sequence applied)
    : database_(database),
      joiner_(joiner),
      memtable_bytes_(memtable_bytes),
      latest_(applied),
      active_{{}, 0, applied},
      recent_(std::clamp<std::uint64_t>(memtable_bytes / 256, 1 << 10, 1 << 18), RecentWrite{applied}) {}

Result<void> Memtables::make_room() {
    if (active_.bytes < memtable_bytes_) return {};
    forget_flushed();
    if (frozen_bytes() >= max_frozen_memtables * memtable_bytes_)
        return fail(Code::overloaded, kit::text(frozen_.size(), " memtables are waiting to be flushed: retry later"));
    if (const std::uint64_t files = database_.summary()->levels[0].files; files >= max_level0_files)
        return fail(Code::overloaded, kit::text(files, " level-0 SSTables are waiting for compaction: retry later"));
    freeze();
    return {};
}

void Memtables::freeze() {
    rocksdb::FlushOptions options;
    options.wait = false;
    options.allow_write_stall = true;
    if (!database_.db().Flush(options).ok() || active_.bytes == 0) return;
    frozen_.push_back(std::exchange(active_, Memtable{{}, 0, latest_}));
}

void Memtables::forget_flushed() {
    if (frozen_.empty()) return;
    const std::uint64_t unflushed = database_.property(rocksdb::DB::Properties::kNumImmutableMemTable);
    while (frozen_.size() > unflushed) frozen_.pop_front();
}

bool Memtables::note_write(const Write& write, Sequence sequence) {
    const std::uint64_t hash = hash_of(write.key);
    const auto fingerprint = static_cast<std::uint16_t>(hash >> 48);
    RecentWrite& recent = recent_[hash % recent_.size()];
    TableUsage& usage = active_.usage[write.key.table];
    // If this key was already written to this memtable, subtract the earlier write from the table's size. A flush
    // merges both into one entry of about the size of the later write.
    if (recent.sequence > active_.after && recent.fingerprint == fingerprint) {
        usage.size.keys -= std::min<std::uint64_t>(usage.size.keys, recent.has_value);
        usage.size.bytes -= std::min<std::uint64_t>(usage.size.bytes, recent.entry_bytes + write.key.key.size());
    }
    const Lifetime lifetime = lifetime_of(joiner_, write.key.table, write.entry, database_.clock().now());
    recent = {sequence, static_cast<std::uint32_t>(write.entry.size()), fingerprint,
              static_cast<std::uint8_t>((recent.writes + 1) % writes_between_joins), lifetime != Lifetime::ended};
    usage.size += {recent.has_value, write.key.key.size() + write.entry.size()};
    usage.sweepable += lifetime != Lifetime::unlimited;
    active_.bytes += write.key.key.size() + write.entry.size() + record_overhead_bytes;
    latest_ = sequence;
    return recent.writes == 0;
}

void Memtables::note_own_write(std::uint64_t bytes, std::uint64_t records) {
    active_.bytes += bytes + records * record_overhead_bytes;
}

bool Memtables::is_written_since(const EntryKey& key, Sequence sequence) const {
    return recent_[hash_of(key) % recent_.size()].sequence > sequence;
}

std::uint64_t Memtables::frozen_bytes() const {
    std::uint64_t sum = 0;
    for (const Memtable& memtable : frozen_) sum += memtable.bytes;
    return sum;
}

void Memtables::add_usage_to(Usage& sum) const {
    add_usage(sum, active_.usage);
    for (const Memtable& memtable : frozen_) add_usage(sum, memtable.usage);
}

}  // namespace ashlar::rocks
