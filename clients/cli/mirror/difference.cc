#include "mirror/difference.h"

#include <algorithm>
#include <charconv>

#include "mirror/context.h"
#include "mirror/crdts.h"
#include "mirror/link.h"

namespace ashlar::cli::mirror {
namespace {

bool is_lasting(const thrift::VersionValue& version, std::int64_t clock_us) {
    return !version.__isset.expires_us || version.expires_us - clock_tolerance_us > clock_us;
}

std::int64_t latest_write_us(const Versions& values) {
    return std::ranges::max_element(values, {}, &thrift::VersionValue::written_us)->written_us;
}

std::int64_t expiry_or_max_us(const thrift::VersionValue& version) {
    return version.__isset.expires_us ? version.expires_us : INT64_MAX;
}

std::size_t bytes_in(const Versions& values) {
    std::size_t out = 0;
    for (const thrift::VersionValue& version : values) out += version.value.size();
    return out;
}

std::optional<std::int64_t> counter_in(const Versions& values) {
    const auto counter = std::ranges::find(values, "counter", &thrift::VersionValue::kind);
    if (counter == values.end()) return std::nullopt;
    std::int64_t sum = 0;
    std::from_chars(counter->value.data(), counter->value.data() + counter->value.size(), sum);
    return sum;
}

/// Whether the target's CRDT may contain an operation that was never mirrored to the source. If several nodes have
/// written to a CRDT, its write time may be older than its latest operation, so the write time cannot rule this out.
bool may_hide_write(const Entry& source, const Entry& target, const Fork& fork) {
    if (fork.is_lossless || !has_several_writers(target) || latest_write_us(target.values) >= fork.ended_us)
        return false;
    const auto gap = gap_between(source, target);
    return !gap || !gap->is_empty();
}

}  // namespace

std::string crdt_kind(const thrift::VersionValue& version) {
    return version.kind == "plain" ? "" : version.kind;
}

bool is_simple(const Versions& values) {
    return values.empty() || (values.size() == 1 && crdt_kind(values.front()).empty());
}

bool has_expiry(const Entry& entry) {
    return std::ranges::any_of(entry.values, [](const auto& one) { return one.__isset.expires_us; });
}

bool has_history(const Entry& entry) {
    const auto context = opened_context(entry.context);
    return context && context->has_history();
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

bool is_revived(const Entry& source, const Baseline& baseline) {
    // Ignore values with a TTL. The target's copy may simply have expired before a TTL extension was mirrored.
    if (source.values.empty() || has_expiry(source)) return false;
    return latest_write_us(source.values) < (baseline.fork ? baseline.fork->source_us : baseline.mirrored_until_us);
}

Difference difference_of(const Entry& source, const Entry& target, const Baseline& baseline) {
    const auto is_at_stake = [&](const thrift::VersionValue& version) {
        const auto preserves = [&version](const thrift::VersionValue& one) {
            return one.value == version.value && expiry_or_max_us(one) >= expiry_or_max_us(version);
        };
        return is_lasting(version, baseline.source_clock_us) && std::ranges::none_of(source.values, preserves);
    };
    if (std::ranges::none_of(target.values, is_at_stake)) return Difference::harmless;
    const auto& fork = baseline.fork;
    const bool is_unmirrored =
        fork && std::ranges::any_of(target.values, [&](const auto& one) {
            return one.written_us >= fork->target_us && one.written_us < fork->ended_us && is_at_stake(one);
        });
    if (source.values.empty() && !has_history(source)) return Difference::lost;
    if (source.values.empty() && is_unmirrored) return Difference::recreated;
    const bool may_be_unmirrored = is_unmirrored || (fork && may_hide_write(source, target, *fork));
    if (source.values.empty()) return may_be_unmirrored ? Difference::contested : Difference::removed;

    // Decide whether the source's value is suspiciously old. If the time of a failover is known, the value is old if it
    // was written before that time. Otherwise it is old if it was written before the recovery point and before the
    // target's value. (The write time of the target's value is the time at which the mirror copied it.)
    const std::int64_t written_us = latest_write_us(source.values);
    const bool is_old =
        fork && fork->source_us != 0
            ? written_us < fork->source_us
            : written_us < baseline.mirrored_until_us && written_us + baseline.skew_us < latest_write_us(target.values);
    // Difference::older lets --copy-back copy the target's value over the source's. For a counter, set or map, that is
    // safe only if its write time is that of its last operation, and the target stores it as a CRDT, not as text.
    if (is_old && (!is_composite(source) || (shows_last_operation(source) && target.values.front().__isset.kind)))
        return Difference::older;
    // When mirroring back after a failover, a set or map that is smaller at the source is not a loss: applications have
    // removed its elements since the source was promoted.
    if (is_old &&
        (!fork || may_be_unmirrored || counter_in(source.values) || bytes_in(source.values) >= bytes_in(target.values)))
        return Difference::shrunk;
    if (fork) return may_be_unmirrored ? Difference::contested : Difference::harmless;
    // If the source lost some increments of a counter and was then incremented again, the counter's write time is
    // recent. The only sign of the loss is that its sum is smaller than the target's.
    const auto is = counter_in(source.values), was = counter_in(target.values);
    return is && was && *was > 0 && *is < *was ? Difference::shrunk : Difference::rewritten;
}

}  // namespace ashlar::cli::mirror
