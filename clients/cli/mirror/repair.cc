#include "mirror/repair.h"

#include <algorithm>
#include <variant>

#include "mirror/crdts.h"
#include "mirror/writer.h"
#include "output/byte_text.h"

namespace ashlar::cli::mirror {
namespace {

/// How long a removal may take from reading a key to writing its tombstone.
constexpr std::chrono::seconds removal_duration(1);

std::uint64_t dated_hash_of(const Entry& entry) {
    std::uint64_t out = hash_of(entry.values);
    for (const thrift::VersionValue& version : entry.values) out += static_cast<std::uint64_t>(version.written_us);
    return out;
}

std::size_t bytes_of(const Entry& entry) {
    std::size_t out = 0;
    for (const thrift::VersionValue& version : entry.values) out += entry.key.size() + version.value.size();
    return out;
}

/// Returns the time of the key's tombstone, or 0 if it has none. An undated tombstone counts as very old.
std::int64_t tombstone_us(const Entry& entry) {
    return entry.values.empty() && has_history(entry) ? std::max<std::int64_t>(entry.removed_us, 1) : 0;
}

/// Returns the write that carries out a step, why none can, or nothing if the key already has the wanted state.
std::variant<std::monostate, Skip, Entry> write_for(const Link& link, Entry wanted, const Entry& found, bool merges) {
    const bool is_removal = wanted.values.empty();
    fit_to_table(wanted.values, link.source.kind, link.state(Side::source).clock_us);
    if (is_mirrored(wanted.values, found.values)) return {};
    if (wanted.values.empty() != is_removal) return Skip::expired;
    wanted.context = context_to_replace(found, link.source.kind);
    if (!merges) return wanted;
    const auto gap = gap_between(found, wanted);
    if (!gap) return Skip::unmergeable;
    if (gap->missing.empty()) return {};
    wanted.values.front().value = gap->missing;
    return wanted;
}

void skip(Repair& repair, const std::string& key, Skip why) {
    ++repair.skipped;
    repair.on_skipped(key, why);
}

Result<Done> repair_batch(Link& link, std::span<const Step> steps, Repair& repair) {
    std::vector<std::string> keys;
    for (const Step& step : steps) keys.push_back(step.wanted.key);
    const auto found = link.read(Side::source, keys);
    if (!found) return found.failure();
    std::deque<Write> writes;
    std::vector<Write*> open;
    std::vector<Entry> replaced;
    for (std::size_t i = 0; i < steps.size(); ++i) {
        const Entry& now = (*found)[i];
        const bool merges = !repair.takes.has(steps[i].kind);
        auto write = write_for(link, steps[i].wanted, now, merges);
        if (std::holds_alternative<std::monostate>(write)) {
            ++repair.unchanged;
        } else if (dated_hash_of(now) != steps[i].seen_hash || tombstone_us(now) > steps[i].seen_removed_us) {
            skip(repair, keys[i], Skip::changed);
        } else if (const Skip* why = std::get_if<Skip>(&write)) {
            skip(repair, keys[i], *why);
        } else {
            open.push_back(&writes.emplace_back(std::get<Entry>(std::move(write))));
            writes.back().only_adds = merges;
            replaced.push_back(now);
        }
    }
    if (writes.empty()) return Done{};
    if (auto saved = link.host.save(replaced); !saved) return saved;
    if (auto sent = write_persistently(link, nullptr, open); !sent) return sent;
    std::vector<std::string> stored;
    for (const Write& write : writes) {
        // The retry of a conditional write is refused if its first attempt was applied. Of several siblings, only the
        // first is written conditionally.
        if (!write.outcome || write.values.size() > 1) {
            const auto after = link.read(Side::source, {&write.key, 1});
            if (!after) return after.failure();
            if (!is_mirrored(write.values, after->front().values)) {
                skip(repair, write.key, Skip::changed);
                continue;
            }
        }
        ++(write.values.empty() ? repair.removed : repair.written);
        // A CRDT has tombstones of its own.
        if (!write.values.empty() && crdt_kind(write.values.front()).empty()) stored.push_back(write.key);
    }
    if (link.source.kind == client::TableKind::keeps_siblings && !stored.empty())
        repair.recent.emplace_back(link.host.now(), std::move(stored));
    if (auto done = repair.find_contested(link, link.host.now() - removal_duration); !done) return done;
    // Grow the batches quickly until the table is overloaded, and from then on slowly and with pauses.
    const bool was_overloaded = std::ranges::any_of(writes, &Write::was_overloaded);
    const std::size_t size = repair.batch_keys;
    repair.batch_keys = was_overloaded ? (size + 1) / 2 : size + 1 + (repair.is_yielding ? size / 16 : size);
    repair.batch_keys = std::min(repair.batch_keys, link.source.batch_max);
    repair.is_yielding = was_overloaded || (repair.is_yielding && repair.batch_keys < link.source.batch_max);
    if (repair.is_yielding) link.host.pause(yield_ms);
    return link.keep_alive();
}

}  // namespace

Step step_for(const DifferingKey& key) {
    return {key.difference.kind,       key.difference.reason,    key.target,
            dated_hash_of(key.source), tombstone_us(key.source), bytes_of(key.target) > bytes_of(key.source)};
}

Result<Done> Repair::apply(Link& link, std::vector<Step> steps, bool needs_room) {
    std::erase_if(steps, [&](const Step& step) {
        return takes.has(step.kind) ? step.grows != needs_room : !merges.has(step.kind) || !needs_room;
    });
    for (std::span<const Step> left = steps; !left.empty();) {
        if (link.host.is_interrupted()) return failed("interrupted");
        const auto batch = left.first(std::min({left.size(), batch_keys, link.source.batch_max}));
        left = left.subspan(batch.size());
        if (auto done = repair_batch(link, batch, *this); !done) return done;
    }
    return Done{};
}

Result<Done> Repair::find_contested(Link& link, Time until) {
    for (; !recent.empty() && recent.front().first <= until; recent.pop_front()) {
        const auto& [time, keys] = recent.front();
        if (const std::int64_t left_us = microseconds_between(link.host.now(), time + removal_duration); left_us > 0)
            link.host.pause(left_us / 1000);
        const auto found = link.read(Side::source, keys);
        if (!found) return found.failure();
        for (std::size_t i = 0; i < keys.size(); ++i) {
            // The write has replaced every tombstone that was read before it.
            if ((*found)[i].values.empty() || (*found)[i].removed_us == 0) continue;
            contested.push_back(keys[i]);
            link.host.remark("an application may have removed key " + escape(keys[i]) +
                             " while it was being repaired, but it now has a value: remove it again if necessary");
        }
    }
    return Done{};
}

}  // namespace ashlar::cli::mirror
