// How a sealed load enters the tree. Its commit takes the place of one slice of maintenance, so the two never edit the
// manifest or the levels at the same time.
#include <algorithm>
#include <utility>

#include "kit/invariant.h"
#include "maintenance_task.h"
#include "sync.h"
#include "transient_error.h"

namespace ashlar::lsm {
namespace {

/// Maintenance leaves this many of its turns unused for a load that was told to ask again. The node offers a turn
/// every 10 ms.
constexpr std::uint32_t turns_kept_for_load = 20;

Error load_cancelled() {
    return fail(Code::overloaded, "a part of the load's range was retired or discarded meanwhile: load it again");
}

/// Whether a file probably has no key in these tokens, which is so if none of its blocks ends there. It reads nothing.
bool has_gap(const Table& file, TableId table, TokenRange tokens) {
    const Portion* portion = file.portion(table);
    if (portion == nullptr || !overlap(portion->tokens, tokens)) return true;
    const PortionDirectory& directory = file.directory(*portion);
    const EntryKey first{tokens.first, table, {}};
    const std::size_t number = directory.sections.find(first);
    if (number == directory.sections.size() || directory.sections.last_token(number) <= tokens.last) return false;
    const auto index = file.index(directory.section(*portion, number), Reach::cache, std::nullopt);
    if (!index || *index == nullptr) return true;
    const std::size_t block = (*index)->blocks.find(first);
    return block != (*index)->blocks.size() && (*index)->blocks.last_token(block) > tokens.last;
}

class EmptyCommit final : public Work {
public:
    void run() noexcept override {}
    Result<void> finish() noexcept override { return {}; }
};

}  // namespace

class Maintenance::LoadCommit final : public Work {
public:
    LoadCommit(Maintenance& maintenance, OpenLoad& load, std::uint32_t level)
        : maintenance_(maintenance),
          load_(load),
          level_(level),
          levels_(maintenance.state_.version->levels),
          edit_(maintenance.base_edit()) {
        edit_.added.emplace_back(level, load.built->facts);
        maintenance_.busy_ = true;
    }
    ~LoadCommit() override {
        if (!has_run_) maintenance_.busy_ = false;
    }

    void run() noexcept override {
        has_run_ = true;
        result_ = list_in_manifest();
        free_bytes_ = maintenance_.state_.context.disk.free_bytes();
    }

    Result<void> finish() noexcept override {
        State& state = maintenance_.state_;
        maintenance_.end_turn();
        maintenance_.was_load_last_ = true;
        state.see_space(free_bytes_);
        if (!result_) {
            if (is_in_doubt_) state.close(result_.error());
            return load_.error.emplace(result_.error());
        }
        maintenance_.note_edit(edit_);
        if (state.closed || state.gone) load_.error = state.closed ? state.closed : state.gone;
        if (load_.error.has_value()) {
            maintenance_.retracted_.push_back(std::move(file_));
            maintenance_.look_again();
            return *load_.error;
        }
        maintenance_.install_load(*file_, std::move(levels_));
        load_.error = fail(Code::invalid_request, "the load has already been committed");
        return {};
    }

private:
    Result<void> list_in_manifest() {
        auto file = Table::adopt(maintenance_.state_.context, load_.file.path, std::move(*load_.built));
        if (!file) return file.error();
        auto committed = maintenance_.manifest_->commit(edit_);
        is_in_doubt_ = !committed && !is_transient(committed.error());
        // If the edit may have reached the disk, the file must outlive the load.
        if (committed || is_in_doubt_) load_.file = {};
        if (!committed) return committed;
        file_ = std::move(*file);
        insert_files(levels_, level_, {&file_, 1});
        kit::invariant(level_ == 0 || levels_[level_].is_disjoint(), "a loaded SSTable overlaps nothing in its level");
        return {};
    }

    Maintenance& maintenance_;
    OpenLoad& load_;
    std::uint32_t level_;
    LevelArray levels_;
    Edit edit_;
    TablePtr file_;
    Result<void> result_;
    Result<std::uint64_t> free_bytes_ = std::uint64_t{0};
    bool has_run_ = false;
    bool is_in_doubt_ = false;
};

void Maintenance::begin_load(OpenLoad& load) {
    loads_.push_back(&load);
}

void Maintenance::end_load(OpenLoad& load) {
    std::erase(loads_, &load);
    if (!load.file.path.empty()) graveyard_.bury(std::move(load.file));
}

void Maintenance::cancel_loads(TableId table, TokenRange tokens) {
    for (OpenLoad* load : loads_)
        if ((table == TableId{} || table == load->table) && overlap(tokens, load->tokens))
            load->error = load_cancelled();
}

std::unique_ptr<Work> Maintenance::commit_load(OpenLoad& load) {
    load.turns_kept = 0;
    if (state_.closed || state_.gone) return make_failure(state_.closed ? *state_.closed : *state_.gone);
    if (load.error) return make_failure(*load.error);
    if (!load.built) return std::make_unique<EmptyCommit>();
    const bool must_yield = was_turned_away_ && (!state_.version->frozen.empty() || compaction_ != nullptr);
    const auto level = busy_ || must_yield ? std::nullopt : level_for(load);
    if (!level && !busy_ && !must_yield && compaction_ == nullptr && starving())
        return make_failure(fail(Code::no_space,
                                 "the disk is too full for the compaction that a load has to wait "
                                 "for: free some disk space or drop tables"));
    if (!level) {
        load.turns_kept = turns_kept_for_load;
        look_ = look_ || file_to_split(load) != nullptr;
        return nullptr;
    }
    // A sequence of its own puts the file behind every range tombstone so far, even one of a discarded block, which may
    // be one ahead of the last write. Its entries can be of any age.
    TableFacts& facts = load.built->facts;
    facts.through = state_.skip_sequence();
    facts.oldest = 0;
    facts.made = now_;
    return std::make_unique<LoadCommit>(*this, load, *level);
}

/// Returns nothing if the load has to wait for compaction.
std::optional<std::uint32_t> Maintenance::level_for(const OpenLoad& load) const {
    const TableFacts& facts = load.built->facts;
    if (file_to_split(load) != nullptr) return {};
    const auto level = picker_.level_for_load(*state_.version, facts);
    if (!level || compaction_ == nullptr || !compaction_->compaction) return level;
    const Compaction& running = *compaction_->compaction;
    return running.may_fill(running.cut ? running.output_level : *level, facts) ? std::nullopt : level;
}

/// A node that takes over a partition usually has a file in the last level that reaches across it. Splitting that file
/// costs much less than merging the partition through all levels, unless the partition is small.
const TablePtr* Maintenance::file_to_split(const OpenLoad& load) const {
    if (!load.may_split) return nullptr;
    const TableFacts& facts = load.built->facts;
    const Level& last = state_.version->levels[LevelSizes(*state_.version, state_.context.tuning).last()];
    const auto files = files_between(last, facts.first, facts.last);
    if (files.size() != 1 || files[0]->damaged() || files[0]->broken()) return nullptr;
    const TableFacts& around = files[0]->facts();
    const bool is_worth_it = around.file_bytes <= 2 * facts.file_bytes &&
                             around.first.position() < facts.first.position() &&
                             facts.last.position() < around.last.position();
    return is_worth_it && has_gap(*files[0], load.table, facts.portions[0].tokens) ? &files[0] : nullptr;
}

std::optional<Compaction> Maintenance::split_for_load() {
    for (OpenLoad* load : loads_) {
        const TablePtr* file = load->turns_kept != 0 && !load->error ? file_to_split(*load) : nullptr;
        if (file == nullptr) continue;
        load->may_split = false;
        const Tuning& tuning = state_.context.tuning;
        CompactionPlanner planner(tuning, *state_.version, state_.space.left());
        const std::uint32_t last = LevelSizes(*state_.version, tuning).last();
        if (auto found = planner.split(last, *file, load->built->facts.first.position())) return found;
    }
    return {};
}

/// Whether maintenance leaves this turn to a waiting load. It never does so while a flush is due, or right after
/// another load.
bool Maintenance::keeps_turn_for_load() {
    if (was_load_last_ || !state_.version->frozen.empty()) return false;
    bool keeps = false;
    for (OpenLoad* load : loads_) {
        if (load->turns_kept == 0 || load->error || !level_for(*load)) continue;
        load->turns_kept -= 1;
        keeps = true;
    }
    return keeps;
}

void Maintenance::install_load(const Table& file, LevelArray levels) {
    Version next = with_levels(std::move(levels));
    next.add_table(file.facts().first.table);
    next.loaded_at = state_.skip_sequence();
    state_.publish(std::move(next));
    figures_.loads += 1;
    figures_.loaded_bytes += file.facts().file_bytes;
    last_load_ = now_;
    look_ = true;
}

}  // namespace ashlar::lsm
