#include "mirror/comparison.h"

#include <deque>
#include <numeric>
#include <unordered_set>

#include "mirror/crdts.h"
#include "mirror/record.h"
#include "output/byte_text.h"

namespace ashlar::cli::mirror {
namespace {

/// The memory limits for the keys that each scan reads ahead and for the suspects, and the overhead of each such key.
constexpr std::size_t lookahead_bytes = 1 << 20, suspect_bytes_most = 16 << 20, key_overhead = 100;
constexpr std::size_t example_key_bytes = 60;
constexpr std::int64_t record_poll_ms = 200;
constexpr std::chrono::seconds catch_up_patience(30);

/// The keys that a scan has read ahead, each with the hash of its values.
struct Lookahead {
    Result<Done> fill(Link& link, Side side) {
        while (!has_ended && bytes < lookahead_bytes) {
            if (auto listed = link.list(side, page, true); !listed) return listed;
            for (std::size_t i = 0; i < page.keys.size(); ++i) {
                bytes += page.keys[i].size() + key_overhead;
                keys.insert(queue.emplace_back(std::move(page.keys[i]), page.hashes[i]).first);
            }
            count += std::ssize(page.keys);
            has_ended = !page.next;
        }
        return Done{};
    }
    bool has_front_of(const Lookahead& other) const {
        return !other.queue.empty() && keys.contains(other.queue.front().first);
    }
    std::pair<std::string, std::uint64_t> pop() {
        keys.erase(queue.front().first);
        auto out = std::move(queue.front());
        queue.pop_front();
        bytes -= out.first.size() + key_overhead;
        return out;
    }

    std::deque<std::pair<std::string, std::uint64_t>> queue;
    std::unordered_set<std::string_view> keys;
    Page page;
    std::size_t bytes = 0;
    std::int64_t count = 0;
    bool has_ended = false;
};

class Comparer {
public:
    Comparer(Link& link, const Baseline& baseline, const DifferenceHandler& on_batch,
             const std::optional<Share>& running)
        : link_(link), baseline_(baseline), on_batch_(on_batch), running_(running) {}

    Result<Findings> run() {
        Lookahead source, target;
        for (bool has_ended = false; !has_ended;) {
            auto done = link_.check_clocks();
            if (done) done = source.fill(link_, Side::source);
            if (done) done = target.fill(link_, Side::target);
            has_ended = source.queue.empty() && target.queue.empty();
            if (done && !has_ended) match(source, target);
            if (done && (has_ended || suspect_bytes_ >= suspect_bytes_most)) done = judge_suspects();
            if (!done) return done.failure();
        }
        found_.keys += source.count;
        return found_;
    }

private:
    struct Suspect {
        std::uint64_t source_hash = 0;  ///< What the scan of the source showed.
        std::optional<Side> only_at;    ///< Set if the other scan did not have the key in the same place.
    };

    void match(Lookahead& source, Lookahead& target) {
        const bool source_waits = target.has_front_of(source), target_waits = source.has_front_of(target);
        if (source_waits && source.queue.front().first == target.queue.front().first) {
            auto [key, hash] = source.pop();
            if (hash != target.pop().second) suspect(std::move(key), {hash, {}});
            return;
        }
        if (!source.queue.empty() && (!source_waits || target_waits)) {
            auto [key, hash] = source.pop();
            suspect(std::move(key), {hash, Side::source});
        }
        if (!target.queue.empty() && !target_waits) suspect(target.pop().first, {0, Side::target});
    }

    void suspect(std::string key, Suspect suspect) {
        suspect_bytes_ += key.size() + key_overhead;
        keys_.push_back(std::move(key));
        suspects_.push_back(suspect);
    }

    /// Waits until each running mirror has copied all writes made before this call, and returns whether there is one. A
    /// mirror that does not update its record for a whole lease period is assumed to be dead, and is not waited for.
    Result<bool> await_mirrors() {
        const Time began = link_.host.now();
        std::map<std::string, std::string> first_contexts;
        while (link_.host.now() < began + catch_up_patience && !link_.host.is_interrupted()) {
            const auto records = read_records(link_);
            if (!records) return records.failure();
            bool is_running = false, is_behind = false;
            for (const Record& record : *records) {
                if (record.holder.empty() || record.is_void(link_.state(Side::target)) ||
                    !record.share.overlaps(*running_))
                    continue;
                if (first_contexts.emplace(record.key(), record.context).first->second == record.context &&
                    link_.host.now() > began + std::chrono::milliseconds(record.lease_ms))
                    continue;
                is_running = true;
                is_behind = is_behind || record.progress.synced_us < link_.latest_clock_at(Side::target, began);
            }
            if (!is_behind) return is_running;
            link_.host.pause(record_poll_ms);
        }
        link_.host.remark(
            "(the mirror is behind, so some of the differences may be writes that are still on their way)");
        return true;
    }

    Result<Done> judge_suspects() {
        const auto is_mirrored = running_ && !keys_.empty() ? await_mirrors() : false;
        if (!is_mirrored) return is_mirrored.failure();
        for (std::size_t first = 0; first < keys_.size(); first += link_.source.batch_max) {
            if (link_.host.is_interrupted()) return failed("interrupted");
            const auto keys = std::span(keys_).subspan(first, std::min(link_.source.batch_max, keys_.size() - first));
            // The target is read first, so that it cannot have a write that the source takes between the two reads.
            auto targets = link_.read(Side::target, keys);
            auto sources = targets ? link_.read(Side::source, keys) : targets.failure();
            if (!sources) return sources.failure();
            std::vector<DifferingKey> batch;
            auto done = link_.check_clocks();
            for (std::size_t i = 0; done && i < keys.size(); ++i)
                judge(suspects_[first + i], (*sources)[i], (*targets)[i], *is_mirrored, batch);
            if (done && on_batch_) done = on_batch_(batch);
            if (done) done = link_.keep_alive();
            if (!done) return done;
        }
        keys_.clear();
        suspects_.clear();
        suspect_bytes_ = 0;
        return Done{};
    }

    void judge(const Suspect& suspect, Entry& source, Entry& target, bool is_running, std::vector<DifferingKey>& out) {
        // If the scans are out of step, each of them suspects the key. Only one of them may report it.
        if (suspect.only_at == (source.values.empty() ? Side::source : Side::target)) return;
        if (suspect.only_at == Side::target) ++found_.keys;
        found_.has_expiries = found_.has_expiries || has_expiry(target);
        baseline_.source_clock_us = link_.state(Side::source).clock_us;
        baseline_.skew_us = link_.skew_us();
        Versions wanted = source.values, copied = target.values;
        for (Versions* values : {&wanted, &copied})
            fit_to_table(*values, link_.target.kind,
                         std::max(baseline_.source_clock_us, link_.state(Side::target).clock_us));
        if (is_mirrored(wanted, copied)) return;
        if (is_running && hash_of(source.values) != suspect.source_hash) return static_cast<void>(++found_.changing);
        const Difference difference = difference_of(source, target, baseline_);
        const auto place = static_cast<std::size_t>(difference.kind);
        if (found_.counts[place]++ == 0) found_.examples[place] = source.key;
        found_.overwrites += difference.overwrites;
        if (const auto gap = gap_between(source, target); gap && !gap->missing.empty()) ++found_.mergeable;
        if (on_batch_) out.push_back({std::move(source), std::move(target), difference});
    }

    Link& link_;
    Baseline baseline_;
    const DifferenceHandler& on_batch_;
    const std::optional<Share>& running_;
    Findings found_;
    std::vector<std::string> keys_;  ///< The key of each suspect.
    std::vector<Suspect> suspects_;
    std::size_t suspect_bytes_ = 0;
};

}  // namespace

std::int64_t Findings::total() const {
    return std::reduce(counts.begin(), counts.end());
}

bool Findings::need_decision() const {
    return total() > count(Kind::added) + count(Kind::changed) + count(Kind::removed);
}

bool Findings::exceed(const std::vector<std::int64_t>& earlier) const {
    if (earlier.size() != counts.size()) return false;
    Findings then;
    then.counts = earlier;
    // When a tombstone is purged, a removed key becomes missing and a conflict becomes a lost write. While applications
    // are removing keys, the number of missing ones therefore proves nothing.
    return count(Kind::lost_write) + count(Kind::lost_removal) >
               then.count(Kind::lost_write) + then.count(Kind::lost_removal) + then.count(Kind::conflict) ||
           (count(Kind::missing) > then.count(Kind::missing) + then.count(Kind::removed) && count(Kind::removed) == 0);
}

std::string Findings::text() const {
    std::vector<std::string> parts;
    for (std::size_t i = 0; i < counts.size(); ++i)
        if (counts[i] != 0)
            parts.push_back(grouped(counts[i]) + " " + kind_names[i] + " (such as " +
                            preview(examples[i], example_key_bytes) + ")");
    return in_sentence(parts, " and ");
}

Result<Findings> compare_tables(Link& link, const Baseline& baseline, const DifferenceHandler& on_batch,
                                const std::optional<Share>& running) {
    return Comparer(link, baseline, on_batch, running).run();
}

}  // namespace ashlar::cli::mirror
