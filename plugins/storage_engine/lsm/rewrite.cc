#include "rewrite.h"

#include <algorithm>
#include <limits>

#include "kit/text.h"
#include "names.h"

namespace ashlar::lsm {

constexpr WallTime end_of_time{std::numeric_limits<std::int64_t>::max()};

Rewrite::Rewrite(EngineContext& context, RewritePlan plan) : context_(context), plan_(std::move(plan)) {}

std::vector<TablePtr> Rewrite::inputs() const {
    std::vector<TablePtr> all = plan_.tables;
    all.insert(all.end(), plan_.level.begin(), plan_.level.end());
    return all;
}

void Rewrite::begin() {
    const RangeTombstonesPtr& range_tombstones = plan_.moment.version->range_tombstones;
    Span span;
    span.start.token = plan_.tokens.first;
    span.stop = plan_.tokens.last;
    std::vector<std::unique_ptr<Run>> runs;
    for (const MemtablePtr& memtable : plan_.memtables)
        runs.push_back(run_of(memtable, plan_.moment.as_of, range_tombstones, span));
    for (const TablePtr& table : plan_.tables)
        runs.push_back(run_of(std::vector<TablePtr>{table}, range_tombstones, span, rewrite_readahead, nullptr));
    if (!plan_.level.empty()) runs.push_back(run_of(plan_.level, range_tombstones, span, rewrite_readahead, nullptr));
    const auto& levels = plan_.moment.version->levels;
    for (std::size_t level = plan_.output_level + 1; below_.empty() && level < level_count; ++level)
        below_ = levels[level];
    const std::uint64_t table_bytes = context_.tuning.table_bytes;
    const std::uint64_t below_bytes = bytes_of(below_);
    overlap_bytes_max_ = std::clamp(below_bytes / 32, table_bytes / 2, table_bytes * 10);
    merge_ = std::make_unique<Merge>(std::move(runs), false, context_.joiner);
}

Result<bool> Rewrite::step(std::uint64_t budget_bytes) {
    if (merge_ == nullptr) begin();
    std::uint64_t until = merge_->bytes() + budget_bytes;
    while (merge_->bytes() < until) {
        auto more = merge_->next();
        if (!more) return more;
        if (*more) {
            if (auto done = take(merge_->key(), merge_->entry()); !done) return done.error();
            continue;
        }
        if (builder_ != nullptr)
            if (auto done = end_file(); !done) return done.error();
        if (paths_.empty()) return true;
        auto done = context_.disk.sync_directory(plan_.prefix.substr(0, plan_.prefix.size() - !plan_.prefix.empty()));
        sync_failed_ = !done;
        if (!done) return fail(Code::io, done.error().detail);
        return true;
    }
    return false;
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
    const auto some_day = context_.joiner.settle(key.table, entry, Keep{end_of_time, end_of_time});
    if (!some_day || *some_day == entry) return write(key, entry, Lasting::lives);
    const auto write_settled = [&](View kept) {
        return write(key, kept, some_day->empty() ? mortality(key.table, kept) : Lasting::lives);
    };
    Keep keep{plan_.now, {}};
    if (!plan_.permits.empty()) {
        keep.forget_before = plan_.permits.before(key.token, key.table);
        if (keep.forget_before.us != 0 && held_elsewhere(key)) keep.forget_before.us = 0;
    }
    auto settled = context_.joiner.settle(key.table, entry, keep);
    if (!settled) return write_settled(entry);  // not understood: nothing of it leaves
    if (!settled->empty()) return write_settled(*settled);
    if (keep.forget_before.us == 0) return write_settled(entry);  // nothing was permitted to leave
    ++forgotten_;
    return {};
}

bool Rewrite::is_replaced(const Table& table) const {
    auto holds = [&](const std::vector<TablePtr>& tables) {
        return std::any_of(tables.begin(), tables.end(), [&](const TablePtr& t) { return t.get() == &table; });
    };
    const bool is_last_part = plan_.tokens.last == TokenRange{}.last;
    return (is_last_part && holds(plan_.tables)) || holds(plan_.level);
}

bool Rewrite::held_elsewhere(const EntryKey& key) const {
    static constexpr Sequence any = std::numeric_limits<Sequence>::max();
    const RangeTombstones nothing;
    auto holds = [&](const MemtablePtr& memtable) {
        return std::find(plan_.memtables.begin(), plan_.memtables.end(), memtable) == plan_.memtables.end() &&
               memtable->find(key, any, nothing) != nullptr;
    };
    const Version& version = *plan_.moment.version;
    if (holds(plan_.moment.active) || std::any_of(version.frozen.begin(), version.frozen.end(), holds)) return true;
    std::uint64_t hash = bloom_hash(key);
    for (const TablePtr& table : version.levels[0])
        if (!table->excludes(key, hash) && !is_replaced(*table)) return true;
    for (std::size_t level = 1; level < level_count; ++level) {
        const Table* table = version.table_for(level, key);
        if (table != nullptr && !table->excludes(key, hash) && !is_replaced(*table)) return true;
    }
    return false;
}

/// For an entry of which nothing will be left some day.
Lasting Rewrite::mortality(TableId table, View entry) const {
    auto today = context_.joiner.settle(table, entry, Keep{plan_.now, end_of_time});
    return today && today->empty() ? Lasting::dead : Lasting::mortal;
}

/// A file also ends early where a file of the level below does, once it overlaps a fair share of that level. Its own
/// compaction then needs little extra disk space, and rewrites no file for the sake of a few keys at its edge.
bool Rewrite::is_boundary(const EntryKey& key) {
    const std::uint64_t earlier = overlap_bytes_;
    for (; !below_.empty() && before(below_.front()->facts().last.view(), key); below_ = below_.subspan(1))
        overlap_bytes_ += below_.front()->facts().file_bytes;
    if (builder_ == nullptr) return false;
    const std::uint64_t table_bytes = context_.tuning.table_bytes;
    // Tiny files are avoided, unless the very purpose of the rewrite is to divide one table.
    const bool divides = plan_.tables.size() == 1 && plan_.level.empty();
    const std::uint64_t least_bytes = divides ? 0 : table_bytes / 64;
    return builder_->bytes() >= table_bytes ||
           (overlap_bytes_ != earlier && overlap_bytes_ >= overlap_bytes_max_ && builder_->bytes() >= least_bytes);
}

Result<void> Rewrite::write(const EntryKey& key, View entry, Lasting lasting) {
    if (plan_.split && is_boundary(key))
        if (auto done = end_file(); !done) return done;
    if (builder_ == nullptr) {
        overlap_bytes_ = 0;
        std::uint64_t number = context_.next_file.fetch_add(1);
        paths_.push_back(plan_.prefix + table_name(number));
        auto made = TableBuilder::create(context_.disk, paths_.back(), number, context_.directory, context_.tuning,
                                         context_.cache);
        if (!made) return made.error();
        builder_ = std::move(*made);
    }
    return builder_->add(key, entry, lasting, merge_->wanted());
}

Result<void> Rewrite::end_file() {
    auto parts = builder_->finish(plan_.moment.as_of, plan_.made.value_or(plan_.now));
    sync_failed_ = builder_->sync_failed();
    builder_.reset();
    if (!parts) return parts.error();
    output_bytes_ += parts->facts.file_bytes;
    auto table = Table::adopt(context_.disk, paths_.back(), std::move(*parts), context_.directory);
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
