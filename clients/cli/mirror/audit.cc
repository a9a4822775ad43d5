#include "mirror/audit.h"

#include "mirror/crdts.h"
#include "mirror/writer.h"
#include "output/byte_text.h"

namespace ashlar::cli::mirror {
namespace {

/// A snapshot may remove ten keys or a tenth of the target's keys, whichever is more, without the operator's consent.
constexpr std::int64_t few_removals = 10, small_share_divisor = 10;
/// A write gets its timestamp shortly before it is stored. A write whose timestamp is up to this long before the
/// recovery point may therefore not have been mirrored yet.
constexpr std::int64_t write_in_flight_us = 250'000;
constexpr std::size_t example_key_bytes = 60;

Baseline baseline_of(Link& link, Lock& lock) {
    const auto synced = lock.synced();
    const Record& record = lock.record();
    return {link.clock_at(Side::source, link.host.now()), link.skew_us(),
            synced ? link.clock_at(Side::source, *synced) - write_in_flight_us
                   : record.progress.started_us - link.skew_us(),
            record.progress.is_forked ? record.fork : std::nullopt};
}

using PairHandler = std::function<void(Entry& source, Entry& target, Difference difference)>;

/// Whether a tombstone at the target proves that the key was removed after the source's value was written. Tombstones
/// have no timestamp, so they prove nothing if the target may have lost later writes. When mirroring back after a
/// failover, the time of the failover must also be known.
bool has_reliable_tombstones(Link& link, Lock& lock) {
    const Record& record = lock.record();
    if (record.progress.is_incomplete || record.progress.is_repairing) return false;
    if (record.progress.is_forked) return record.fork && record.fork->source_us != 0;
    return link.state(Side::target).is_target && lock.synced();
}

/// For a key that has a value only at the source, whether it is certain that an application removed it from the target.
/// On nodes before 0.12.0, this is never certain for a CRDT, because there the mirror itself removes a CRDT before
/// writing it again.
bool is_certain_removal(const Link& link, const Entry& source, const Entry& target) {
    return has_history(target) && (link.state(Side::target).is_target || crdt_kind(source.values.front()).empty());
}

Result<Done> each_revived(Link& link, Lock& lock, const PairHandler& on_pair, const Link::Attempt& end_page) {
    if (!has_reliable_tombstones(link, lock)) return Done{};
    return link.each_page(Side::source, [&](const std::vector<std::string>& keys) -> Result<Done> {
        link.set_phase(Status::Phase::auditing);
        auto copies = link.read(Side::target, keys);
        if (!copies) return copies.failure();
        // Nodes of version 0.11.0 hide the tombstones of serial tables, so any absent key may have been removed.
        const bool hides = link.target.kind == client::TableKind::serial && !link.state(Side::target).is_reported;
        std::erase_if(*copies,
                      [hides](const Entry& copy) { return !copy.values.empty() || (!hides && !has_history(copy)); });
        std::vector<std::string> removed;
        for (const Entry& copy : *copies) removed.push_back(copy.key);
        auto originals = link.read(Side::source, removed);
        if (!originals) return originals.failure();
        if (auto clocks = link.check_clocks(); !clocks) return clocks;
        const Baseline baseline = baseline_of(link, lock);
        for (std::size_t i = 0; i < removed.size(); ++i)
            if (is_revived((*originals)[i], baseline)) on_pair((*originals)[i], (*copies)[i], Difference::revived);
        return end_page();
    });
}

/// Calls `on_pair` for each key that has a value at the target. Also calls it for each key that was removed at the
/// target but has an old value at the source (Difference::revived). Calls `end_page` after each page of keys.
Result<Done> each_difference(Link& link, Lock& lock, const PairHandler& on_pair, const Link::Attempt& end_page) {
    if (auto clocks = link.check_clocks(); !clocks) return clocks;
    if (auto done = each_revived(link, lock, on_pair, end_page); !done) return done;
    return link.each_page(Side::target, [&](const std::vector<std::string>& keys) -> Result<Done> {
        link.set_phase(Status::Phase::auditing);
        auto copies = link.read(Side::target, keys);
        auto originals = copies ? link.read(Side::source, keys) : copies.failure();
        if (!originals) return originals.failure();
        if (auto clocks = link.check_clocks(); !clocks) return clocks;
        const Baseline baseline = baseline_of(link, lock);
        for (std::size_t i = 0; i < keys.size(); ++i) {
            Entry &source = (*originals)[i], &target = (*copies)[i];
            if (has_expiry(target)) lock.record().progress.has_expiries = true;
            if (!target.values.empty()) on_pair(source, target, difference_of(source, target, baseline));
        }
        return end_page();
    });
}

/// For a set or map that may have changed at the source, returns the elements that only the target has.
std::optional<Gap> gap_to_merge(const Entry& source, const Entry& target, Difference difference) {
    const bool may_have_changed =
        difference == Difference::shrunk || difference == Difference::rewritten || difference == Difference::contested;
    return may_have_changed ? gap_between(source, target) : std::nullopt;
}

}  // namespace

void Findings::add(Difference difference, const std::string& key) {
    Keys& alike = by_difference[difference];
    if (alike.count++ == 0) alike.example = key;
}

std::int64_t Findings::count(Difference difference) const {
    const auto found = by_difference.find(difference);
    return found == by_difference.end() ? 0 : found->second.count;
}

bool Findings::show_loss() const {
    return std::ranges::any_of(by_difference, [](const auto& one) {
        return one.first != Difference::rewritten && one.first != Difference::removed;
    });
}

bool Findings::has_many_removals() const {
    return count(Difference::removed) > std::max(few_removals, keys / small_share_divisor);
}

std::vector<std::int64_t> Findings::counts() const {
    std::vector<std::int64_t> out;
    for (const auto& [difference, alike] : by_difference) {
        out.resize(static_cast<std::size_t>(difference));
        out.push_back(alike.count);
    }
    return out;
}

bool Findings::exceed(const std::vector<std::int64_t>& earlier) const {
    return std::ranges::any_of(by_difference, [&](const auto& one) {
        const auto& [difference, alike] = one;
        const auto place = static_cast<std::size_t>(difference);
        const std::int64_t more = alike.count - (place < earlier.size() ? earlier[place] : 0);
        if (difference == Difference::rewritten || difference == Difference::contested) return false;
        const bool is_loss =
            difference == Difference::lost || difference == Difference::older || difference == Difference::revived;
        return more > (is_loss ? 0 : std::max(few_removals, keys / small_share_divisor));
    });
}

std::string Findings::text(bool with_rewritten) const {
    std::vector<std::string> parts;
    const auto mention = [&](Difference difference, const char* what) {
        const auto found = by_difference.find(difference);
        if (found == by_difference.end()) return;
        parts.push_back(what + grouped(found->second.count) + " (such as " +
                        preview(found->second.example, example_key_bytes) + ")");
    };
    mention(Difference::lost, "has no trace of ");
    mention(Difference::older, "has an older value for ");
    mention(Difference::shrunk, "has a smaller or older CRDT for ");
    mention(Difference::revived, "lacks the removal of ");
    mention(Difference::recreated, "has removed, perhaps before the target's last write, ");
    mention(Difference::contested, "has a new value, which may not build on the target's last write, for ");
    mention(Difference::removed, "has removed ");
    if (with_rewritten) mention(Difference::rewritten, "has a new value, which may build on lost data, for ");
    return "Of " + grouped(keys) + (keys == 1 ? " key" : " keys") + " at the target, the source " +
           in_sentence(parts, " and ");
}

Result<Findings> audit(Link& link, Lock& lock, bool has_merged) {
    Findings out;
    const auto on_pair = [&](Entry& source, Entry& target, Difference difference) {
        if (difference != Difference::revived) ++out.keys;
        const auto gap = gap_to_merge(source, target, difference);
        if (gap && gap->is_empty() && has_merged) return;
        if (gap && !gap->missing.empty()) ++out.mergeable;
        if (difference != Difference::harmless) out.add(difference, target.key);
    };
    const auto done = each_difference(link, lock, on_pair, [] { return Done{}; });
    if (!done) return done.failure();
    return out;
}

Result<bool> ask_witnesses(Link& link, Lock& lock) {
    std::vector<Witness> witnesses = lock.record().progress.witnesses;
    std::erase_if(witnesses, [&link](const Witness& one) { return !link.feed.is_in_share(one.key); });
    std::vector<std::string> keys;
    for (const Witness& witness : witnesses) keys.push_back(witness.key);
    const auto found = link.read(Side::source, keys);
    if (!found) return found.failure();
    if (auto clocks = link.check_clocks(); !clocks) return clocks.failure();
    for (std::size_t i = 0; i < keys.size(); ++i)
        if (has_gone_back(witnesses[i], (*found)[i], link.source.kind, link.state(Side::source).clock_us)) return true;
    return false;
}

Result<std::int64_t> copy_back(Link& link, Lock& lock) {
    const bool restores_removed = lock.record().stop.is_for_removals, merges = lock.record().stop.offers_merge;
    std::int64_t copied = 0;
    bool has_left_removals = false;
    std::map<std::string, Entry> chosen;
    const auto on_pair = [&](Entry& source, Entry& target, Difference difference) {
        if (const auto gap = merges ? gap_to_merge(source, target, difference) : std::nullopt) {
            if (gap->missing.empty()) return;
            // Without a causal context, the write only adds the missing elements and removes nothing at the source.
            target.context.clear();
            target.values.front().value = gap->missing;
            chosen[target.key] = target;
            return;
        }
        const bool is_revived = difference == Difference::revived;
        if (is_revived && !is_certain_removal(link, source, target)) {
            has_left_removals = true;
            return;
        }
        if (!is_revived && difference != Difference::lost && difference != Difference::older &&
            difference != Difference::recreated && (difference != Difference::removed || !restores_removed))
            return;
        target.context = context_to_replace(source, link.source.kind);
        fit_to_table(target.values, link.source.kind, link.state(Side::source).clock_us);
        if (is_revived || !target.values.empty()) chosen[target.key] = target;
    };
    const auto write_chosen = [&]() -> Result<Done> {
        while (!chosen.empty()) {
            std::vector<Entry> batch;
            while (!chosen.empty() && batch.size() < link.source.batch_max)
                batch.push_back(std::move(chosen.extract(chosen.begin()).mapped()));
            const auto outcomes = write_persistently(link, lock, Side::source, std::move(batch));
            if (!outcomes) return outcomes.failure();
            copied += std::ranges::count_if(*outcomes, [](const Result<Done>& one) { return static_cast<bool>(one); });
        }
        return Done{};
    };
    const auto done = each_difference(link, lock, on_pair, write_chosen);
    if (!done) return done.failure();
    if (has_left_removals)
        link.host.remark(
            "(some removals were not repeated, because a target with nodes older than version 0.12.0 cannot prove "
            "them. Remove those keys at the source if they should be gone, and run --copy-back again)");
    return copied;
}

}  // namespace ashlar::cli::mirror
