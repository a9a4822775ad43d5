#include "rewrite.h"

#include <algorithm>
#include <limits>

namespace ashlar::lsm {

Rewrite::Rewrite(EngineContext& context, RewritePlan plan) : context_(context), plan_(std::move(plan)) {
    // Only a purge consults the other memtables. Holding them would keep them in memory long after they are flushed.
    if (!plan_.permits.empty()) return;
    plan_.moment.active = nullptr;
    if (plan_.moment.version->frozen.empty()) return;
    auto files_only = std::make_shared<Version>(*plan_.moment.version);
    files_only->frozen.clear();
    plan_.moment.version = std::move(files_only);
}

std::vector<TablePtr> Rewrite::inputs() const {
    std::vector<TablePtr> all = plan_.tables;
    all.insert(all.end(), plan_.level.begin(), plan_.level.end());
    return all;
}

void Rewrite::begin() {
    provenance_ = {plan_.moment.as_of, plan_.moment.as_of, plan_.made};
    for (const MemtablePtr& memtable : plan_.memtables) {
        provenance_.oldest = std::min(provenance_.oldest, memtable->first());
        for (const auto& [table, nodes] : nodes_.emplace_back(memtable->nodes_by_table())) tables_left_[table];
    }
    for (const TablePtr& file : inputs()) {
        provenance_.oldest = std::min(provenance_.oldest, std::max<Sequence>(file->facts().oldest, 1));
        inputs_.push_back(file.get());
        for (const Portion& portion : file->facts().portions)
            if (plan_.from.table <= portion.table && portion.table <= plan_.to.table)
                tables_left_[portion.table] += portion.bytes;
    }
    std::ranges::sort(inputs_);
    const bool divides = plan_.tables.size() == 1 && plan_.level.empty();
    boundaries_.emplace(context_.tuning, *plan_.moment.version, plan_.output_level, inputs_, divides);
}

/// Returns false if all tables are done.
bool Rewrite::merge_next_table() {
    merged_bytes_ = input_bytes();
    merge_.reset();
    if (tables_left_.empty()) return false;
    const auto [table, bytes] = *tables_left_.begin();
    tables_left_.erase(table);
    boundaries_->begin_table(bytes);
    const RangeTombstones& hidden = *plan_.moment.version->range_tombstones;
    Span span;
    span.start.table = table;
    span.readahead = rewrite_readahead;
    if (table == plan_.from.table) span.start.token = plan_.from.token;
    if (table == plan_.to.table) span.stop = plan_.to.token;
    std::vector<std::unique_ptr<Run>> runs;
    for (const auto& nodes : nodes_)
        if (const auto found = nodes.find(table); found != nodes.end())
            runs.push_back(run_of(found->second, plan_.moment.as_of, hidden));
    for (const TablePtr& file : plan_.tables) runs.push_back(run_of(std::span(&file, 1), hidden, span, nullptr));
    runs.push_back(run_of(plan_.level, hidden, span, nullptr));
    merge_ = std::make_unique<Merge>(std::move(runs), false, context_.joiner);
    return true;
}

Result<bool> Rewrite::step(std::uint64_t budget_bytes) {
    if (!boundaries_) begin();
    const std::uint64_t until = input_bytes() + budget_bytes;
    while (input_bytes() < until) {
        auto more = merge_ != nullptr ? merge_->next() : Result<bool>(false);
        if (!more) return more;
        if (*more) {
            if (auto done = take(merge_->key(), merge_->entry()); !done) return done.error();
        } else if (!merge_next_table()) {
            if (auto done = finish(); !done) return done.error();
            return true;
        }
    }
    return false;
}

Result<void> Rewrite::finish() {
    if (builder_ != nullptr)
        if (auto done = end_file(); !done) return done;
    if (paths_.empty()) return {};
    auto done = context_.disk.sync_directory(plan_.prefix.substr(0, plan_.prefix.size() - !plan_.prefix.empty()));
    sync_failed_ = !done;
    if (!done) return fail(Code::io, done.error().detail);
    return {};
}

Result<void> Rewrite::complete() {
    Result<bool> done = false;
    while (done && !*done) done = step(~std::uint64_t{0} >> 1);
    if (done) return {};
    abandon();
    return done.error();
}

Result<void> Rewrite::take(const EntryKey& key, View entry) {
    // Most entries never change by themselves, and one look shows that.
    const Joiner& joiner = context_.joiner;
    const auto some_day = final_form(joiner, key.table, entry);
    if (!some_day || *some_day == entry) return write(key, entry, {});
    const WallTime permit = plan_.permits.empty() ? WallTime{0} : plan_.permits.before(key.token, key.table);
    auto settled = joiner.settle(key.table, entry, Keep{plan_.now, permit});
    const bool is_purgeable = permit.us != 0 && settled && settled->empty();
    Elsewhere elsewhere = Elsewhere::nowhere;
    // Looking for the key in other runs may read the disk, so it is done only if the permit makes a difference.
    if (permit.us != 0 && settled && *settled != entry) {
        auto unpermitted = joiner.settle(key.table, entry, Keep{plan_.now, {}});
        if (is_purgeable || !unpermitted || *unpermitted != *settled) elsewhere = held_elsewhere(key);
        if (elsewhere != Elsewhere::nowhere) settled = std::move(unpermitted);
    }
    if (is_purgeable && elsewhere == Elsewhere::nowhere) {
        ++forgotten_;
        return {};
    }
    const View kept = settled && !settled->empty() ? View(*settled) : entry;
    if (is_purgeable && elsewhere == Elsewhere::above) return write(key, kept, {Lifetime::Kind::blocked});
    return write(key, kept, some_day->empty() ? limited_lifetime(joiner, key.table, kept, plan_.now) : Lifetime{});
}

Rewrite::Elsewhere Rewrite::held_elsewhere(const EntryKey& key) const {
    static constexpr Sequence any = std::numeric_limits<Sequence>::max();
    const Version& version = *plan_.moment.version;
    const RangeTombstones& hidden = *version.range_tombstones;
    auto holds = [&](const MemtablePtr& memtable) {
        return std::ranges::find(plan_.memtables, memtable) == plan_.memtables.end() &&
               memtable->find(key, any, hidden) != nullptr;
    };
    if (holds(plan_.moment.active) || std::ranges::any_of(version.frozen, holds)) return Elsewhere::above;
    const std::uint64_t hash = bloom_hash(key);
    const auto look = [&](std::size_t level, const Table& file) {
        const bool is_replaced = is_input(file) && (plan_.to == last_position || level == plan_.output_level);
        if (is_replaced || hidden.holds(key.token, key.table, file.facts()) || !file.may_hold(key, hash))
            return Elsewhere::nowhere;
        if (level >= plan_.output_level || is_input(file)) return Elsewhere::below;
        // A false positive of the filter would keep this tombstone for as long as that file stays above it.
        const auto found = file.get(key, hash, Reach::disk, context_.cache);
        return found && found->state == Found::State::absent ? Elsewhere::nowhere : Elsewhere::above;
    };
    for (const TablePtr& file : version.levels[0])
        if (const Elsewhere found = look(0, *file); found != Elsewhere::nowhere) return found;
    for (std::size_t level = 1; level < level_count; ++level)
        if (const Table* file = version.table_for(level, key))
            if (const Elsewhere found = look(level, *file); found != Elsewhere::nowhere) return found;
    return Elsewhere::nowhere;
}

Result<void> Rewrite::write(const EntryKey& key, View entry, const Lifetime& lifetime) {
    const bool passes_cut = plan_.cut && builder_ != nullptr && in_tree(builder_->last_key()).position < *plan_.cut &&
                            *plan_.cut <= in_tree(key).position;
    if (plan_.output_level != 0 && (boundaries_->ends_before(builder_.get(), key) || passes_cut))
        if (auto done = end_file(); !done) return done;
    if (builder_ == nullptr) {
        auto made = TableBuilder::create(context_, plan_.prefix);
        if (!made) return made.error();
        builder_ = std::move(*made);
        paths_.push_back(builder_->path());
    }
    return builder_->add(key, entry, lifetime, merge_->wanted());
}

Result<void> Rewrite::end_file() {
    auto built = builder_->finish(provenance_);
    sync_failed_ = builder_->sync_failed();
    builder_.reset();
    if (!built) return built.error();
    output_bytes_ += built->facts.file_bytes;
    auto table = Table::adopt(context_, paths_.back(), std::move(*built));
    if (!table) return table.error();
    outputs_.push_back(std::move(*table));
    return {};
}

void Rewrite::abandon() {
    builder_.reset();
    outputs_.clear();
    merge_.reset();
    for (const std::string& path : paths_) (void)context_.disk.remove(path);  // a leftover is removed at the next start
    paths_.clear();
}

}  // namespace ashlar::lsm
