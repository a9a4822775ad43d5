#include "merge.h"

#include <algorithm>

namespace ashlar::lsm {
namespace {

/// Once the runs of a merge hold this much in large blocks, further ones are freed, and read again when it is their
/// turn.
constexpr std::size_t large_bytes_kept = 4 << 20;

class MergeCursor final : public Cursor {
public:
    MergeCursor(Merge merge, std::shared_ptr<const void> owner, const std::atomic<bool>* cancelled)
        : owner_(std::move(owner)), merge_(std::move(merge)), cancelled_(cancelled) {}

    Result<bool> next() noexcept override {
        if (is_set(cancelled_)) return scan_cancelled();
        return merge_.next();
    }
    EntryKey key() const noexcept override { return merge_.key(); }
    View entry() const noexcept override { return merge_.entry(); }

private:
    std::shared_ptr<const void> owner_;
    Merge merge_;
    const std::atomic<bool>* cancelled_;
};

}  // namespace

std::unique_ptr<Cursor> cursor_of(Merge merge, std::shared_ptr<const void> owner, const ScanRange& range) {
    return std::make_unique<MergeCursor>(std::move(merge), std::move(owner), range.cancelled);
}

Merge::Merge(std::vector<std::unique_ptr<Run>> runs, bool reverse, const Joiner& joiner)
    : runs_(std::move(runs)), reverse_(reverse), joiner_(joiner) {
    std::erase(runs_, nullptr);
    for (std::size_t i = 0; i < runs_.size(); ++i) here_.push_back(i);
}

Result<bool> Merge::next() {
    // A run that fails stays here_: if asked again it goes on behind what it could not read, and the others wait for
    // it.
    while (!here_.empty()) {
        const std::size_t i = here_.back();
        std::erase(live_, i);
        auto more = runs_[i]->next();
        if (!more) return more;
        here_.pop_back();
        if (*more) live_.push_back(i);
        if (runs_[i]->large_bytes() != 0) release_if_crowded(*runs_[i]);
    }
    if (live_.empty()) return false;

    // Few runs (a level counts as one), so looking at each beats keeping a heap in order.
    for (std::size_t i : live_) {
        EntryKey key = runs_[i]->key();
        if (here_.empty() || (reverse_ ? before(key_, key) : before(key, key_))) {
            here_.clear();
            key_ = key;
        } else if (!same(key, key_)) {
            continue;
        }
        here_.push_back(i);
    }
    if (runs_[here_.front()]->is_released())
        if (auto done = reload(here_.front()); !done) return done.error();
    entry_ = runs_[here_.front()]->entry();
    for (std::size_t n = 1; n < here_.size(); ++n) {
        Run& run = *runs_[here_[n]];
        if (run.is_released())
            if (auto done = reload(here_[n]); !done) return done.error();
        auto joined = joiner_.join(key_.table, entry_, run.entry());
        if (!joined) return joined.error();
        joined_ = std::move(*joined);
        entry_ = joined_;
        if (run.large_bytes() != 0) run.release();
    }
    return true;
}

void Merge::release_if_crowded(Run& run) {
    std::size_t held = 0;
    for (const auto& each : runs_) held += each->large_bytes();
    if (held - run.large_bytes() >= large_bytes_kept) run.release();
}

/// If the entry cannot be read again, only its run moves on, so that the other pieces of the key are not lost.
Result<void> Merge::reload(std::size_t run) {
    auto done = runs_[run]->reload();
    if (!done) here_ = {run};
    return done;
}

bool Merge::wanted() const {
    return std::any_of(here_.begin(), here_.end(), [this](std::size_t i) { return runs_[i]->wanted(); });
}

std::uint64_t Merge::bytes() const {
    std::uint64_t sum = 0;
    for (const auto& run : runs_) sum += run->bytes();
    return sum;
}

std::vector<std::unique_ptr<Run>> runs_of(const Moment& moment, const Span& span, BlockCache* cache) {
    const Version& version = *moment.version;
    std::vector<std::unique_ptr<Run>> runs;
    const RangeTombstones& hidden = *version.range_tombstones;
    runs.push_back(run_of(*moment.active, moment.as_of, hidden, span));
    for (const MemtablePtr& frozen : version.frozen) runs.push_back(run_of(*frozen, moment.as_of, hidden, span));
    for (const TablePtr& table : version.levels[0]) runs.push_back(run_of(std::span(&table, 1), hidden, span, cache));
    for (std::size_t level = 1; level < level_count; ++level)
        runs.push_back(run_of(version.levels[level], hidden, span, cache));
    return runs;
}

}  // namespace ashlar::lsm
