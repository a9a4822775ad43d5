#include "migration.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <utility>

#include "kit/text.h"
#include "names.h"
#include "old_reader.h"
#include "table_builder.h"

namespace ashlar::lsm {
namespace {

/// Up to 1,024 files are open at once, so each gets a small buffer.
constexpr std::size_t migration_buffer_bytes = 32 * 1024;
constexpr std::uint64_t migration_slack_bytes = 256 * 1024;

std::uint64_t old_bytes(const Unmigrated& old) {
    std::uint64_t sum = 0;
    for (const auto& [number, facts] : old.files) sum += facts.file_bytes;
    return sum;
}

/// Returns the most that exists twice between two steps: all of level 0, and one file of each other level.
std::uint64_t duplicated_bytes(const Unmigrated& old) {
    std::array<std::uint64_t, level_count> levels{};
    for (const auto& [number, facts] : old.files)
        levels[facts.level] =
            facts.level == 0 ? levels[0] + facts.file_bytes : std::max(levels[facts.level], facts.file_bytes);
    return std::accumulate(levels.begin(), levels.end(), std::uint64_t{0});
}

std::string in_mebibytes(std::uint64_t bytes) {
    return kit::text((bytes + (1 << 20) - 1) >> 20, " MiB");
}

class Migration {
public:
    Migration(EngineContext& context, Manifest& manifest, Meter& meter);
    Result<void> run();

private:
    /// The file that a table's entries are appended to.
    struct Output {
        std::unique_ptr<TableBuilder> builder;
        std::uint64_t listed_bytes = 0;  ///< its size at the last step
    };
    /// Tokens in which an old file has lost entries.
    struct Loss {
        const OldFacts* file;
        TokenRange tokens;
        std::optional<std::set<TableId>> tables;
    };

    std::uint32_t output_level() const;
    std::uint64_t step_bytes() const;
    Result<void> write(const EntryKey& key, View entry);
    Result<void> list(Output& output);
    bool accept(const OldDamage& damage);
    Result<void> list(const Loss& loss);
    Result<void> commit(const std::optional<OwnedKey>& through);
    void report(std::uint64_t read_bytes);

    EngineContext& context_;
    Manifest& manifest_;
    const Unmigrated old_;  ///< as it was at the start
    const std::uint64_t total_bytes_;
    const std::uint32_t level_;
    const Provenance provenance_;
    Meter::Counter& migrated_bytes_;
    std::uint64_t reported_percent_ = 0;
    std::map<TableId, Output> outputs_;
    std::vector<Loss> losses_;
    Edit edit_;
};

Migration::Migration(EngineContext& context, Manifest& manifest, Meter& meter)
    : context_(context),
      manifest_(manifest),
      old_(manifest.contents().old),
      total_bytes_(old_bytes(old_)),
      level_(output_level()),
      // The start has raised this sequence above that of every range tombstone, and they are all applied here.
      provenance_{1, manifest.contents().flushed, WallTime{0}},
      migrated_bytes_(meter.counter("lsm_migrated_bytes")) {
    meter.counter("lsm_migration_bytes").set(static_cast<std::int64_t>(total_bytes_));
}

/// Returns the level that earlier steps have used, or else the first one that is large enough.
std::uint32_t Migration::output_level() const {
    for (const auto& [number, listed] : manifest_.contents().tables)
        if (listed.first != 0) return listed.first;
    std::uint32_t level = 1;
    for (std::uint64_t rest = total_bytes_ / context_.tuning.level_base_bytes; rest != 0 && level + 1 < level_count;
         rest /= context_.tuning.level_ratio)
        ++level;
    return level;
}

/// A step syncs a file for each table, so it is longer with many tables. It takes at most half of the spare room,
/// because what a crash leaves of it stays on the disk until the migration has ended.
std::uint64_t Migration::step_bytes() const {
    const std::uint64_t file_bytes = context_.tuning.table_bytes;
    const std::size_t tables = std::max(outputs_.size(), old_.used ? old_.used->size() : 0);
    const auto free = context_.disk.free_bytes();
    const std::uint64_t spare = free ? *free - std::min(*free, duplicated_bytes(manifest_.contents().old)) : 0;
    return std::clamp(spare / 2, file_bytes / 4, std::max(16 * file_bytes, tables * file_bytes / 8));
}

Result<void> Migration::run() {
    context_.log.write(LogLevel::info,
                       kit::text(old_.migrated_through ? "resuming the migration of " : "migrating ",
                                 in_mebibytes(total_bytes_), " of SSTables to format ", table_format_version,
                                 "; the node serves requests once that is done, and may be stopped at any time"));
    const OldReading reading{context_.disk,
                             context_.directory,
                             context_.joiner,
                             old_,
                             RangeTombstones(manifest_.contents().retired.range_tombstones),
                             [this](const OldDamage& damage) { return accept(damage); }};
    ScanRange range;
    if (const auto& key = old_.migrated_through) {
        range.resume = true;
        range.after_token = key->token;
        range.after_table = key->table;
        range.after_key = key->key;
    }
    Merge merge = merge_old_files(reading, range);
    for (std::uint64_t step_end = step_bytes();;) {
        const auto more = merge.next();
        if (!more) return more.error();
        if (!*more) break;
        if (auto done = write(merge.key(), merge.entry()); !done) return done;
        const std::uint64_t read_bytes = merge.bytes();
        report(read_bytes);
        if (read_bytes < step_end) continue;
        if (auto done = commit(OwnedKey(merge.key())); !done) return done;
        step_end = read_bytes + step_bytes();
    }
    if (auto done = commit(std::nullopt); !done) return done;
    migrated_bytes_.set(static_cast<std::int64_t>(total_bytes_));
    context_.log.write(LogLevel::info, "the migration of the SSTables is complete");
    return {};
}

void Migration::report(std::uint64_t read_bytes) {
    migrated_bytes_.set(static_cast<std::int64_t>(read_bytes));
    if (read_bytes * 100 < total_bytes_ * (reported_percent_ + 5) || total_bytes_ < context_.tuning.table_bytes) return;
    reported_percent_ = read_bytes * 100 / total_bytes_;
    context_.log.write(LogLevel::info, kit::text("migrated ", in_mebibytes(read_bytes), " of ",
                                                 in_mebibytes(total_bytes_), " (", reported_percent_, " %)"));
}

Result<void> Migration::write(const EntryKey& key, View entry) {
    Output& output = outputs_[key.table];
    if (output.builder != nullptr && output.builder->bytes() >= context_.tuning.table_bytes) {
        if (auto done = list(output); !done) return done;
        output = {};
    }
    if (output.builder == nullptr) {
        auto made = TableBuilder::create(context_, "", migration_buffer_bytes);
        if (!made) return made.error();
        output.builder = std::move(*made);
    }
    const auto some_day = final_form(context_.joiner, key.table, entry);
    const bool ends = some_day && some_day->empty();
    return output.builder->add(
        key, entry, ends ? limited_lifetime(context_.joiner, key.table, entry, WallTime{0}) : Lifetime{}, false);
}

/// Makes a file valid and durable as far as it goes, and adds it to the next edit.
Result<void> Migration::list(Output& output) {
    if (output.builder->bytes() == output.listed_bytes) return {};
    auto built = output.builder->finish(provenance_);
    if (!built) return built.error();
    if (std::exchange(output.listed_bytes, built->facts.file_bytes) != 0) edit_.removed.push_back(built->facts.number);
    edit_.added.emplace_back(level_, std::move(built->facts));
    return {};
}

bool Migration::accept(const OldDamage& damage) {
    const auto last = std::ranges::find(losses_.rbegin(), losses_.rend(), &damage.file, &Loss::file);
    if (last != losses_.rend() && last->tokens.last == damage.tokens.first) {
        last->tokens.last = damage.tokens.last;
        return true;
    }
    losses_.push_back({&damage.file, damage.tokens, damage.tables});
    context_.log.write(LogLevel::error,
                       "the migration goes on without entries that cannot be read: " + damage.error.detail);
    return true;
}

/// Lists a loss as an SSTable that cannot be opened. Reads in its tokens then fail instead of returning older entries,
/// and the node repairs them from the other replicas like any bad block. The file is a link to the old one, which may
/// be the last copy of what is left of those entries.
Result<void> Migration::list(const Loss& loss) {
    std::set<TableId> tables = loss.tables.value_or(old_.used.value_or(std::set<TableId>()));
    if (!loss.tables)
        for (const auto& [table, output] : outputs_) tables.insert(table);
    if (old_.used) std::erase_if(tables, [this](TableId table) { return !old_.used->contains(table); });
    if (tables.empty() && (loss.tables || old_.used)) return {};
    if (tables.empty()) tables = {loss.file->first.table, loss.file->last.table};
    TableFacts facts;
    facts.number = context_.next_file.fetch_add(1);
    facts.file_bytes = loss.file->file_bytes;
    facts.through = loss.file->through;
    facts.first = OwnedKey({loss.tokens.first, *tables.begin(), {}});
    facts.last = OwnedKey({loss.tokens.last, *tables.rbegin(), Bytes(64, '\xff')});
    for (const TableId table : tables) facts.portions.push_back({table, loss.tokens, 0, 1, {}, {}});
    if (auto done = context_.disk.link(table_name(loss.file->number), table_name(facts.number)); !done) return done;
    edit_.added.emplace_back(0, std::move(facts));
    return {};
}

/// Ends a step behind a key, or the whole migration.
Result<void> Migration::commit(const std::optional<OwnedKey>& through) {
    for (auto& [table, output] : outputs_)
        if (auto done = list(output); !done) return done;
    for (const Loss& loss : std::exchange(losses_, {}))
        if (auto done = list(loss); !done) return done;
    // The merge has read all of a file that ends before its key, so any damage in that file has been listed.
    std::vector<std::uint64_t> finished;
    for (const auto& [number, facts] : manifest_.contents().old.files)
        if (!through || before(facts.last.view(), through->view())) finished.push_back(number);
    edit_.removed.insert(edit_.removed.end(), finished.begin(), finished.end());
    edit_.migrated_through = through;
    if (auto done = context_.disk.sync_directory(""); !done) return done;
    if (auto done = manifest_.commit(std::exchange(edit_, {})); !done) return done;
    for (const std::uint64_t number : finished) (void)context_.disk.remove(table_name(number));
    return {};
}

/// The migration keeps a file open for each table, so this tries whether the process may open that many.
Result<void> check_descriptors(EngineContext& context, std::size_t tables) {
    constexpr std::size_t others = 48;
    if (tables < others) return {};
    std::vector<std::unique_ptr<TableBuilder>> files;
    Result<void> outcome;
    while (outcome && files.size() < tables + others) {
        if (auto made = TableBuilder::create(context, ""))
            files.push_back(std::move(*made));
        else
            outcome = fail(made.error().code,
                           kit::text("migrating the SSTables of an earlier release needs an open file for each of ",
                                     tables, " tables: ", made.error().detail, ". Nothing was changed"));
    }
    for (const auto& file : files) (void)context.disk.remove(file->path());
    return outcome;
}

/// Removes the files that an interrupted step has created. They are newer than all that the manifest lists.
void remove_leftovers(Disk& disk, const Contents& contents, const std::vector<std::uint64_t>& tables) {
    std::uint64_t newest = contents.old.files.rbegin()->first;
    if (!contents.tables.empty()) newest = std::max(newest, contents.tables.rbegin()->first);
    for (const std::uint64_t number : tables)
        if (number > newest) (void)disk.remove(table_name(number));
}

}  // namespace

Result<void> prepare_migration(EngineContext& context, const Contents& contents, const std::vector<std::uint64_t>& logs,
                               const std::vector<std::uint64_t>& tables) {
    const Unmigrated& old = contents.old;
    if (auto there = check_old_files(context.disk, old); !there) return there;
    if (old.is_begun) remove_leftovers(context.disk, contents, tables);
    if (old.files.empty() || old.is_begun) return {};
    const std::uint64_t total = old_bytes(old);
    std::uint64_t needed =
        std::min(duplicated_bytes(old) + context.tuning.table_bytes, total + total / 16) + migration_slack_bytes;
    for (const std::uint64_t number : logs)
        if (const auto file = context.disk.open(log_name(number))) needed += (*file)->size();
    const auto free = context.disk.free_bytes();
    if (!free) return free.error();
    if (*free >= needed) return check_descriptors(context, old.used ? old.used->size() : 0);
    return fail(Code::no_space, kit::text("migrating the SSTables of an earlier release needs ", in_mebibytes(needed),
                                          " of free disk space, but only ", *free >> 20,
                                          " MiB are free. Nothing was changed. Enlarge the disk, or start the earlier "
                                          "release again and free some space"));
}

Result<void> migrate(EngineContext& context, Manifest& manifest, Meter& meter) {
    auto done = Migration(context, manifest, meter).run();
    if (done) return done;
    return fail(done.error().code, kit::text("the migration of the SSTables has stopped: ", done.error().detail,
                                             ". Nothing is lost, and it continues at the next start"));
}

}  // namespace ashlar::lsm
