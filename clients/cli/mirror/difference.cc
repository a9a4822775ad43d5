#include "mirror/difference.h"

#include <algorithm>
#include <charconv>

#include "connection/context.h"
#include "kit/hash.h"
#include "mirror/crdts.h"
#include "mirror/link.h"

namespace ashlar::cli::mirror {
namespace {

bool is_lasting(const thrift::VersionValue& version, std::int64_t clock_us) {
    return !version.__isset.expires_us || version.expires_us - clock_tolerance_us > clock_us;
}

/// Returns the time of the key's last write or removal, or 0 if that is unknown.
std::int64_t changed_us(const Entry& entry) {
    if (entry.values.empty()) return entry.removed_us;
    return std::ranges::max_element(entry.values, {}, &thrift::VersionValue::written_us)->written_us;
}

std::int64_t expiry_or_max_us(const thrift::VersionValue& version) {
    return version.__isset.expires_us ? version.expires_us : INT64_MAX;
}

std::optional<std::int64_t> counter_in(const Versions& values) {
    const auto counter = std::ranges::find(values, "counter", &thrift::VersionValue::kind);
    if (counter == values.end()) return std::nullopt;
    std::int64_t sum = 0;
    std::from_chars(counter->value.data(), counter->value.data() + counter->value.size(), sum);
    return sum;
}

/// Whether both entries are sets or maps, and the first has everything that the second has.
bool includes(const Entry& whole, const Entry& part) {
    const auto gap = gap_between(whole, part);
    return gap && gap->is_empty();
}

/// Whether the source has each of the target's values for at least as long, except those that are about to expire.
bool keeps_values(const Entry& source, const Entry& target, const Baseline& baseline) {
    if (baseline.has_merged && includes(source, target)) return true;
    return std::ranges::all_of(target.values, [&](const thrift::VersionValue& version) {
        return !is_lasting(version, baseline.source_clock_us) ||
               std::ranges::any_of(source.values, [&](const auto& one) {
                   return one.value == version.value && expiry_or_max_us(one) >= expiry_or_max_us(version);
               });
    });
}

/// Whether a table has changed a key since the two tables were equal.
enum class Change : std::uint8_t { no, maybe, yes };

Change change_at_source(const Entry& source, const Baseline& baseline) {
    // Nodes before 0.16.0 do not say when a key was removed.
    if (changed_us(source) >= baseline.synced_us || changed_us(source) == 0) return Change::yes;
    return is_composite(source) && !shows_last_operation(source) ? Change::maybe : Change::no;
}

Change change_at_target(const Entry& source, const Entry& target, const Baseline& baseline) {
    const std::int64_t time_us = changed_us(target);
    if (!baseline.fork || baseline.fork->is_lossless || time_us == 0 || time_us >= baseline.fork->ended_us)
        return Change::no;
    if (time_us >= baseline.fork->target_us) return Change::yes;
    return has_several_writers(target) && !includes(source, target) ? Change::maybe : Change::no;
}

/// Whether the target's state is the later one, for a key that the source has not changed since the tables were equal.
/// The write time of a mirrored value is the time at which it was copied.
bool is_target_later(const Entry& source, const Entry& target, const Baseline& baseline) {
    if (changed_us(target) == 0 || changed_us(target) - baseline.skew_us > changed_us(source)) return true;
    // Neither a touch nor every operation on a CRDT changes the write time.
    const auto value = &thrift::VersionValue::value;
    return std::ranges::equal(source.values, target.values, {}, value, value) ||
           (baseline.fork && is_composite(target) && !shows_last_operation(target));
}

Difference without_trace_at_source(Change at_target, const Baseline& baseline) {
    if (at_target == Change::yes && baseline.fork->target_us != 0)
        return {Kind::lost_write, "the copy got the value after the tables parted, and the table has no trace of it"};
    const bool is_purge_likely = !baseline.fork || baseline.source_clock_us >= baseline.synced_us + shortest_grace_us;
    if (at_target == Change::no && baseline.is_source_complete && is_purge_likely)
        return {Kind::removed, "the table once had the value, and has purged the tombstone of its removal"};
    return {Kind::missing, "the table has either lost the key, or removed it and purged the tombstone"};
}

Difference without_value_at_target(const Entry& source, const Entry& target, const Baseline& baseline) {
    const Change at_source = change_at_source(source, baseline);
    if (change_at_target(source, target, baseline) == Change::yes)
        return at_source == Change::no
                   ? Difference{Kind::lost_removal, "the copy removed the key after the tables parted"}
                   : Difference{Kind::conflict, "the copy removed the key, and the table has changed it"};
    if ((at_source != Change::yes || baseline.is_unknown()) && !baseline.is_target_complete && baseline.is_for_plan)
        return {Kind::undecidable, "the key may not be new, but the copy may never have received it"};
    if (at_source == Change::yes || !baseline.is_target_complete)
        return {Kind::added, "the copy has not received the key", has_history(target)};
    if (!has_history(target))
        return {Kind::surplus, "the copy has either lost the key, or purged the tombstone of its removal or expiry"};
    // A touch leaves the write time alone, and a copy that has expired without that touch looks like a removal.
    if (at_source == Change::no && !has_expiry(source) && is_target_later(source, target, baseline))
        return {Kind::lost_removal, "the table's value is older than the removal that the copy has"};
    if (baseline.is_source_complete && target.removed_us != 0)
        return {Kind::added, "the table has lost nothing, so its value has outlived the copy's removal or expiry"};
    return {Kind::undecidable,
            "the key was removed or has expired in the copy, and the table may have changed it later"};
}

}  // namespace

std::string crdt_kind(const thrift::VersionValue& version) {
    return version.kind == "plain" ? "" : version.kind;
}

bool is_simple(const Versions& values) {
    return values.empty() || (values.size() == 1 && crdt_kind(values.front()).empty());
}

bool has_expiry(const thrift::ScanEntry& entry) {
    return std::ranges::any_of(entry.values, [](const auto& one) { return one.__isset.expires_us; });
}

bool has_history(const Entry& entry) {
    return !entry.values.empty() || entry.removed_us != 0 || shows_history(entry.context);
}

std::string context_to_replace(const Entry& found, client::TableKind kind) {
    return kind == client::TableKind::serial && found.values.empty() && has_history(found) ? "" : found.context;
}

bool fit_to_table(Versions& values, client::TableKind kind, std::int64_t clock_us) {
    std::erase_if(values, [clock_us](const auto& one) { return one.__isset.expires_us && one.expires_us <= clock_us; });
    if (values.size() < 2 || kind == client::TableKind::keeps_siblings) return false;
    values = {std::ranges::max(values, {}, &thrift::VersionValue::written_us)};
    return true;
}

bool is_mirrored(const Versions& wanted, const Versions& found) {
    const bool has_kinds = !found.empty() && found.front().__isset.kind;
    return std::ranges::is_permutation(wanted, found, [has_kinds](const auto& a, const auto& b) {
        return a.value == b.value && a.expires_us == b.expires_us && (!has_kinds || crdt_kind(a) == crdt_kind(b));
    });
}

bool has_lasting_value(const Entry& entry, std::int64_t clock_us) {
    return std::ranges::any_of(entry.values, [clock_us](const auto& one) { return is_lasting(one, clock_us); });
}

std::uint64_t hash_of(const Versions& values) {
    std::uint64_t out = 0;
    for (const thrift::VersionValue& one : values)
        out += (kit::hash64(one.value) + kit::hash64(crdt_kind(one)) * 3) *
               (2 * static_cast<std::uint64_t>(one.expires_us) + 1);
    return out;
}

std::optional<Kind> kind_named(std::string_view name) {
    const auto found = std::ranges::find(kind_names, name);
    return found == kind_names.end() ? std::nullopt : std::optional(static_cast<Kind>(found - kind_names.begin()));
}

Difference difference_of(const Entry& source, const Entry& target, const Baseline& baseline) {
    if (target.values.empty()) return without_value_at_target(source, target, baseline);
    const Kind ordinary = source.values.empty() ? Kind::removed : Kind::changed;
    if (keeps_values(source, target, baseline))
        return {ordinary, "the table has every value of the copy that is not about to expire", false};
    const Change at_source = change_at_source(source, baseline), at_target = change_at_target(source, target, baseline);
    if (!has_history(source)) return without_trace_at_source(at_target, baseline);

    const Difference undated{Kind::undecidable, "the write time of a CRDT does not show when it was last changed"};
    if (at_source == Change::no) {
        if (is_composite(source) && !target.values.front().__isset.kind)
            return {Kind::undecidable, "the table's CRDT is older, but the copy has only the text of a CRDT"};
        if (at_target == Change::yes) return {Kind::lost_write, "only the copy has changed the key"};
        if (is_target_later(source, target, baseline))
            return {Kind::lost_write, "the table has gone back to a state from before the copy's value"};
        if (baseline.fork) return {Kind::undecidable, "neither has changed the key, so one of them has lost a write"};
        return {ordinary, "the copy has gone back to an earlier value"};
    }
    if (at_source == Change::yes && at_target == Change::yes) return {Kind::conflict, "both have changed the key"};
    if (at_target != Change::no) return undated;
    // If the source's set merely lacks some elements, it has removed them since the failover.
    if (at_source == Change::maybe && !(baseline.fork && (baseline.fork->is_lossless || includes(target, source))))
        return undated;
    const auto is = counter_in(source.values), was = counter_in(target.values);
    if (!baseline.fork && !baseline.is_source_complete && is && was && *was > 0 && *is < *was)
        return {Kind::undecidable, "the table's counter is smaller, so it may have lost increments"};
    return {ordinary,
            source.values.empty() ? "the table has a tombstone of the removal" : "only the table has changed the key"};
}

}  // namespace ashlar::cli::mirror
