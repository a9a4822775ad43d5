#include "mirror/comparison.h"

#include "kit/hash.h"
#include "mirror/difference.h"
#include "mirror/record.h"

namespace ashlar::cli::mirror {
namespace {

/// The memory limit for differing keys that wait to be read a second time, and the overhead of each such key.
constexpr std::size_t suspect_bytes_most = 32 << 20, suspect_overhead = 64;
constexpr std::int64_t record_poll_ms = 200;
constexpr std::chrono::seconds catch_up_patience(30);

class Comparer {
public:
    Comparer(Link& link, const Share& share, const MismatchHandler& on_mismatch)
        : link_(link), share_(share), on_mismatch_(on_mismatch) {}

    Result<Comparison> run() {
        Result<Done> done = Done{};
        for (const Side side : {Side::source, Side::target})
            if (done) done = link_.each_page(side, [&](const auto& keys) { return look(side, keys); });
        if (done) done = look_again();
        if (!done) return done.failure();
        return result_;
    }

private:
    /// Hashes an entry's state. It includes the expiry times, because extending a TTL does not change the context.
    static std::uint64_t fingerprint_of(const Entry& entry) {
        std::uint64_t out = kit::hash64(entry.context);
        for (const auto& version : entry.values) out += static_cast<std::uint64_t>(version.expires_us);
        return out;
    }

    std::optional<Mismatch> mismatch_of(Entry source, Entry target) const {
        const std::int64_t clock_us = std::max(link_.state(Side::source).clock_us, link_.state(Side::target).clock_us);
        fit_to_table(source.values, link_.target.kind, clock_us);
        fit_to_table(target.values, link_.target.kind, clock_us);
        if (is_mirrored(source.values, target.values)) return std::nullopt;
        return target.values.empty()   ? Mismatch::only_at_source
               : source.values.empty() ? Mismatch::only_at_target
                                       : Mismatch::different;
    }

    Result<Done> check_clocks() const {
        const auto clocks = link_.check_clocks();
        return clocks ? clocks : failed("cannot compare the tables " + clocks.failure().sentence);
    }

    Result<Done> look(Side listed, std::vector<std::string> keys) {
        auto originals = link_.read(Side::source, keys);
        if (!originals) return originals.failure();
        // Keys that exist at the source are compared during the scan of the source. The scan of the target therefore
        // compares only the keys that have no value at the source.
        std::erase_if(*originals, [&](const Entry& entry) { return entry.values.empty() == (listed == Side::source); });
        keys.clear();
        for (const Entry& entry : *originals) keys.push_back(entry.key);
        auto copies = link_.read(Side::target, keys);
        if (!copies) return copies.failure();
        if (auto clocks = check_clocks(); !clocks) return clocks;
        result_.keys += std::ssize(keys);
        for (std::size_t i = 0; i < keys.size(); ++i) {
            if (!mismatch_of((*originals)[i], (*copies)[i])) continue;
            suspects_.push_back(keys[i]);
            fingerprints_.push_back(fingerprint_of((*originals)[i]));
            suspect_bytes_ += keys[i].size() + suspect_overhead;
        }
        return suspect_bytes_ < suspect_bytes_most ? Done{} : look_again();
    }

    /// Waits until each running mirror has copied all writes made before this call. A mirror that does not update its
    /// record for a whole lease period is assumed to be dead, and is not waited for.
    Result<Done> await_mirrors() {
        const Time began = link_.host.now();
        std::map<std::string, std::string> first_contexts;
        while (link_.host.now() < began + catch_up_patience && !link_.host.is_interrupted()) {
            const auto records = read_records(link_);
            if (!records) return records.failure();
            const TableState& target = link_.state(Side::target);
            bool is_behind = false;
            for (const Record& record : *records) {
                if (record.holder.empty() || record.is_void(target) || !record.share.overlaps(share_)) continue;
                const bool is_silent =
                    first_contexts.emplace(record.key(), record.context).first->second == record.context &&
                    link_.host.now() > began + std::chrono::milliseconds(record.lease_ms);
                is_behind =
                    is_behind || (!is_silent && record.progress.synced_us < link_.latest_clock_at(Side::target, began));
            }
            if (!is_behind) return Done{};
            link_.host.pause(record_poll_ms);
        }
        link_.host.remark(
            "(the mirror is behind, so some of the differences may be writes that are still on their way)");
        return Done{};
    }

    Result<Done> look_again() {
        if (suspects_.empty()) return Done{};
        if (auto waited = await_mirrors(); !waited) return waited;
        for (std::size_t first = 0; first < suspects_.size(); first += link_.source.batch_max) {
            if (link_.host.is_interrupted()) return failed("interrupted");
            const auto keys =
                std::span(suspects_).subspan(first, std::min(link_.source.batch_max, suspects_.size() - first));
            const auto copies = link_.read(Side::target, keys);
            const auto originals = copies ? link_.read(Side::source, keys) : copies.failure();
            if (!originals) return originals.failure();
            if (auto clocks = check_clocks(); !clocks) return clocks;
            for (std::size_t i = 0; i < keys.size(); ++i) {
                const auto mismatch = mismatch_of((*originals)[i], (*copies)[i]);
                if (!mismatch) continue;
                const bool is_changing = fingerprint_of((*originals)[i]) != fingerprints_[first + i];
                ++(is_changing ? result_.changing : result_.mismatches[static_cast<std::size_t>(*mismatch)]);
                if (!is_changing) on_mismatch_(keys[i], *mismatch);
            }
        }
        suspects_.clear();
        fingerprints_.clear();
        suspect_bytes_ = 0;
        return Done{};
    }

    Link& link_;
    const Share& share_;
    const MismatchHandler& on_mismatch_;
    Comparison result_;
    std::vector<std::string> suspects_;
    std::vector<std::uint64_t> fingerprints_;  ///< A hash of the source's state of each key in suspects_.
    std::size_t suspect_bytes_ = 0;
};

}  // namespace

Result<Comparison> compare_tables(Link& link, const Share& share, const MismatchHandler& on_mismatch) {
    return Comparer(link, share, on_mismatch).run();
}

}  // namespace ashlar::cli::mirror
