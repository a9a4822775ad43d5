#include "snapshot.h"

#include "lookup.h"
#include "merge.h"

namespace ashlar::lsm {
namespace {

class MergeCursor final : public Cursor {
public:
    /// `moment`: of the runs; it tells the engine that somebody still reads them.
    MergeCursor(std::shared_ptr<const Moment> moment, Merge merge)
        : moment_(std::move(moment)), merge_(std::move(merge)) {}

    Result<bool> next() noexcept override { return merge_.next(); }
    EntryKey key() const noexcept override { return merge_.key(); }
    View entry() const noexcept override { return merge_.entry(); }

private:
    std::shared_ptr<const Moment> moment_;
    Merge merge_;
};

class MomentSnapshot final : public Snapshot {
public:
    MomentSnapshot(const Joiner& joiner, BlockCache& cache, std::shared_ptr<const Moment> moment)
        : joiner_(joiner), cache_(cache), moment_(std::move(moment)) {}

    Result<Found> get(const EntryKey& key) const noexcept override {
        auto found = look_up(*moment_->version, *moment_->active, moment_->as_of, key, Reach::disk, joiner_, cache_);
        if (found && found->pin == nullptr && found->owned.empty()) found->pin = moment_;
        return found;
    }
    Result<std::unique_ptr<Cursor>> scan(const ScanRange& range) const noexcept override {
        Merge merge(runs_of(*moment_, Span::of(range), &cache_), range.reverse, joiner_);
        return std::unique_ptr<Cursor>(std::make_unique<MergeCursor>(moment_, std::move(merge)));
    }

private:
    const Joiner& joiner_;
    BlockCache& cache_;
    std::shared_ptr<const Moment> moment_;
};

}  // namespace

std::shared_ptr<const Snapshot> make_snapshot(const Joiner& joiner, BlockCache& cache,
                                              std::shared_ptr<const Moment> moment) {
    return std::make_shared<MomentSnapshot>(joiner, cache, std::move(moment));
}

std::unique_ptr<Cursor> scan_memory(const Joiner& joiner, BlockCache& cache, const Moment& moment,
                                    const ScanRange& range) {
    Span span = Span::of(range);
    span.reach = Reach::memory;
    return std::make_unique<MergeCursor>(nullptr, Merge(runs_of(moment, span, &cache), range.reverse, joiner));
}

}  // namespace ashlar::lsm
