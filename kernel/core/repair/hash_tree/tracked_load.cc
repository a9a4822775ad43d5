#include "repair/hash_tree/tracked_load.h"

#include <optional>
#include <utility>

#include "base/work_of.h"
#include "tables/table_usage.h"

namespace ashlar::repair {
namespace {

/// What a load and its commit share, so that the engine's load outlives the engine's Work.
struct LoadedRange {
    std::unique_ptr<BulkLoad> load;
    TableId table;
    HashTrees& forest;
    std::optional<TokenRange> tokens = std::nullopt;  ///< From the first entry to the last.
    std::uint64_t counted_bytes = 0;
};

class TrackedCommit final : public Work {
public:
    TrackedCommit(std::shared_ptr<LoadedRange> range, std::unique_ptr<Work> commit)
        : range_(std::move(range)), commit_(std::move(commit)) {}

    void run() noexcept override { commit_->run(); }
    Result<void> finish() noexcept override {
        const Result<void> committed = commit_->finish();
        HashTrees& forest = range_->forest;
        forest.mark_range(range_->table, *range_->tokens);
        // After a failure, the entries may still appear at the next start, so their buckets are not saved before then.
        if (!committed) return committed;
        forest.saved().release(range_->table, *range_->tokens);
        if (forest.trees().contains(range_->table)) forest.tree(range_->table).note_written(range_->counted_bytes);
        return {};
    }

private:
    std::shared_ptr<LoadedRange> range_;
    std::unique_ptr<Work> commit_;
};

class TrackedLoad final : public BulkLoad {
public:
    TrackedLoad(LoadedRange range, StorageEngine& engine, const tables::WriteObservers& observers)
        : range_(std::make_shared<LoadedRange>(std::move(range))), engine_(engine), observers_(observers) {}
    ~TrackedLoad() override {
        if (is_holding_) range_->forest.saved().release(range_->table, *range_->tokens);
    }

    Result<void> add(std::span<const Write> page) noexcept override {
        if (auto added = range_->load->add(page); !added || page.empty()) return added;
        range_->tokens = {range_->tokens ? range_->tokens->first : page.front().key.token, page.back().key.token};
        for (const Write& write : page)
            range_->counted_bytes += write.key.key.size() + tables::counted_bytes(write.entry);
        return {};
    }
    bool is_full() const noexcept override { return range_->load->is_full(); }
    Result<void> seal() noexcept override { return range_->load->seal(); }

    std::unique_ptr<Work> commit() noexcept override {
        if (!range_->tokens) return ending_with({});
        if (tables::needs_writes(observers_, range_->table, *range_->tokens))
            return ending_with(fail(Code::overloaded, "a change feed has begun to record the writes of this table"));
        SavedBuckets& saved = range_->forest.saved();
        if (!std::exchange(is_holding_, true)) saved.hold(range_->table, *range_->tokens);
        if (!marked_at_) {
            if (auto marked = saved.prepare({}, engine_); !marked)
                return marked.error().code == Code::overloaded ? nullptr : ending_with(marked);
            // Wait even if no mark was needed, because that of an earlier write may not be durable yet.
            marked_at_ = engine_.applied();
        }
        if (engine_.synced() < *marked_at_) return nullptr;
        std::unique_ptr<Work> commit = range_->load->commit();
        if (commit == nullptr) return nullptr;
        is_holding_ = false;
        return std::make_unique<TrackedCommit>(range_, std::move(commit));
    }

private:
    static std::unique_ptr<Work> ending_with(Result<void> outcome) {
        return base::work_of([outcome] { return outcome; });
    }

    std::shared_ptr<LoadedRange> range_;
    StorageEngine& engine_;
    const tables::WriteObservers& observers_;
    bool is_holding_ = false;  ///< This object has called SavedBuckets::hold(), and no commit has taken that over.
    std::optional<Sequence> marked_at_;
};

}  // namespace

std::unique_ptr<BulkLoad> tracked_load(std::unique_ptr<BulkLoad> load, TableId table, StorageEngine& engine,
                                       HashTrees& forest, const tables::WriteObservers& observers) {
    return std::make_unique<TrackedLoad>(LoadedRange{std::move(load), table, forest}, engine, observers);
}

}  // namespace ashlar::repair
