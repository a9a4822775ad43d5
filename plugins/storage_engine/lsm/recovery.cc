#include "recovery.h"

#include <algorithm>
#include <map>

#include "advice.h"
#include "kit/text.h"
#include "log_replay.h"
#include "memtable_inserter.h"
#include "migration.h"
#include "names.h"
#include "rewrite.h"
#include "transient_error.h"

namespace ashlar::lsm {
namespace {

/// The names of a directory, sorted out.
struct Listing {
    bool current = false;
    std::vector<std::string> asides;
    std::vector<std::uint64_t> logs, tables, manifests;

    std::uint64_t highest_file() const {
        std::uint64_t highest = 0;
        for (const auto* numbers : {&tables, &manifests})
            for (std::uint64_t n : *numbers) highest = std::max(highest, n);
        return highest;
    }
};

Result<Listing> list_directory(Disk& disk) {
    auto names = disk.list("");
    if (!names) return names.error();
    Listing out;
    for (const std::string& name : *names) {
        if (name == current_name) out.current = true;
        if (name == current_aside_name || name == log_aside_name) out.asides.push_back(name);
        if (auto n = number_in(name, log_prefix)) out.logs.push_back(*n);
        if (auto n = number_in(name, table_prefix)) out.tables.push_back(*n);
        if (auto n = number_in(name, manifest_prefix)) out.manifests.push_back(*n);
    }
    return out;
}

class Recovery {
public:
    Recovery(EngineContext& context, Random& random, Meter& meter)
        : context_(context),
          random_(random),
          inserter_(context.joiner),
          log_bytes_(meter.counter("replay_bytes")),
          read_bytes_(meter.counter("replayed_bytes")) {}

    Result<Recovered> run();

private:
    Result<void> read_current();
    bool log_is_unused(std::uint64_t number) const;
    Result<void> open_tables();
    void measure_log();
    Result<void> replay(bool to_disk);
    Result<void> take(std::uint64_t segment, const RecordReader& record, bool to_disk);
    Result<void> flush_frozen();
    Result<void> settle_on_disk();
    void begin_state();
    void drop_outputs();
    void clean_up();
    void note_visible_tables();
    Sequence highest_sequence() const;

    EngineContext& context_;
    Random& random_;
    MemtableInserter inserter_;
    Meter::Counter& log_bytes_;
    Meter::Counter& read_bytes_;
    std::map<std::uint64_t, std::int64_t> read_before_;  ///< by segment: the bytes of those before it
    std::uint64_t reading_ = 0;
    Listing listing_;
    Contents contents_;
    std::vector<TablePtr> outputs_;
    std::uint64_t floor_ = 0;  ///< lower segments may go
    Replayed replayed_;
    VersionPtr opened_ = std::make_shared<const Version>();
    Recovered out_;
};

Result<Recovered> Recovery::run() {
    auto listing = list_directory(context_.disk);
    if (!listing) return listing.error();
    listing_ = std::move(*listing);
    context_.next_file = listing_.highest_file() + 1;
    if (auto done = read_current(); !done) return done.error();
    if (auto done = prepare_migration(context_, contents_, listing_.logs, listing_.tables); !done) return done.error();
    if (auto done = open_tables(); !done) return done.error();

    auto done = replay(true);
    if (done) done = settle_on_disk();
    if (!done) {
        // A new manifest that was not taken back may be the current one, so the tables that it names must stay.
        if (out_.manifest != nullptr && out_.manifest->number() != 0) return done.error();
        drop_outputs();
        if (!is_transient(done.error()) || !listing_.current || !contents_.old.files.empty()) return done.error();
        context_.log.write(LogLevel::warn,
                           "the entries replayed from the commit log cannot be flushed; they stay in memory, and "
                           "writes are rejected until the flush succeeds: " +
                               done.error().detail);
        const Error cause = done.error();
        if (auto again = replay(false); !again) return again.error();
        for (const Sequence highest = highest_sequence(); out_.state->applied < highest;) out_.state->skip_sequence();
        out_.manifest = std::make_unique<Manifest>(context_.disk, "", context_.directory, random_.next(), contents_,
                                                   context_.next_file, context_.tuning.manifest_bytes);
        // The end of the old log may never have been synced, and cannot be now: no record may follow it that is.
        if (!out_.state->version->frozen.empty()) out_.state->flush_waits = waiting(cause);
    }
    note_visible_tables();
    clean_up();
    out_.state->see_space(context_.disk.free_bytes());
    return std::move(out_);
}

Result<void> Recovery::read_current() {
    for (const std::string& name : listing_.asides)
        (void)context_.disk.remove(name);  // of a start or a segment that did not finish
    if (!listing_.current) {
        // A first start that did not finish may leave its first segment, without a record.
        bool unused = listing_.tables.empty();
        for (std::uint64_t n : listing_.logs) unused = unused && log_is_unused(n);
        if (!unused)
            return fail(
                Code::corrupt,
                kit::text("the file `current` is missing although the directory contains data files", damage_advice));
        // It bears the identity that start had drawn for the directory, and nothing else.
        for (std::uint64_t n : listing_.logs)
            if (auto done = context_.disk.remove(log_name(n)); !done) return done;
        listing_.logs.clear();
        while (context_.directory == 0) context_.directory = random_.next();
        return {};
    }
    auto contents = read_current_manifest(context_.disk, context_.directory);
    if (!contents) return with_read_advice(contents.error());
    contents_ = std::move(*contents);
    // The number of a file that has been deleted may be given again.
    std::erase_if(contents_.retired.range_tombstones,
                  [this](const RangeTombstone& h) { return h.file != 0 && !contents_.lists(h.file); });
    return {};
}

bool Recovery::log_is_unused(std::uint64_t number) const {
    auto bytes = read_whole(context_.disk, log_name(number));
    auto header = bytes ? decode_header(*bytes, log_magic, log_name(number)) : Result<FileHeader>(bytes.error());
    if (!header) return false;
    FrameScan scan = scan_frames(*bytes, *header);
    return scan.clean && scan.frames.empty();
}

Result<void> Recovery::open_tables() {
    Version version;
    version.troubled_files = context_.troubled_files;
    version.range_tombstones = std::make_shared<const RangeTombstones>(contents_.retired.range_tombstones);
    std::array<std::vector<TablePtr>, level_count> levels;
    for (const auto& [number, listed] : contents_.tables) {
        const auto& [level, facts] = listed;
        auto table = Table::open(context_, facts);
        if (!table) return table.error();
        if ((*table)->broken() && contents_.old.files.empty())
            context_.log.write(LogLevel::error,
                               "reads from this SSTable will fail until it is repaired: " + (*table)->broken()->detail);
        levels[level].push_back(std::move(*table));
    }
    for (std::size_t level = 0; level < level_count; ++level) {
        insert_files(version.levels, level, levels[level]);
        if (level != 0 && !version.levels[level].is_disjoint())
            return fail(Code::corrupt,
                        kit::text("the manifest lists overlapping SSTables in level ", level, damage_advice));
    }
    opened_ = std::make_shared<const Version>(std::move(version));
    return {};
}

void Recovery::begin_state() {
    out_.state = std::make_unique<State>(
        context_, LogBuffer(random_, context_.directory, replayed_.next_segment, context_.tuning.log_segment_bytes));
    State& s = *out_.state;
    s.publish(*opened_);
    s.retired = contents_.retired;
    s.applied = contents_.flushed;
    s.active = context_.make_memtable(contents_.log_floor, s.applied + 1);
}

/// For whoever waits for this start.
void Recovery::measure_log() {
    std::int64_t all = 0;
    std::sort(listing_.logs.begin(), listing_.logs.end());
    for (std::uint64_t n : listing_.logs) {
        if (n < contents_.log_floor) continue;
        read_before_[n] = all;
        if (auto file = context_.disk.open(log_name(n))) all += static_cast<std::int64_t>((*file)->size());
    }
    log_bytes_.set(all);
}

Result<void> Recovery::replay(bool to_disk) {
    begin_state();
    measure_log();
    LogExpected expected{contents_.log_floor, contents_.log_begun, contents_.flushed, context_.directory};
    auto replayed =
        replay_log(context_.disk, listing_.logs, expected,
                   [&](std::uint64_t segment, const RecordReader& record) { return take(segment, record, to_disk); });
    if (!replayed) return replayed.error();
    replayed_ = *replayed;
    read_bytes_.set(log_bytes_.value.load(std::memory_order_relaxed));
    if (replayed_.torn)
        context_.log.write(
            LogLevel::info,
            kit::text("the commit log ends with an incomplete write (normal after a crash), after record ",
                      replayed_.last));
    State& s = *out_.state;
    s.buffer = LogBuffer(random_, context_.directory, replayed_.next_segment, context_.tuning.log_segment_bytes);
    s.synced = s.written = replayed_.synced;
    s.replayed = replayed_;
    s.log = std::make_unique<LogFile>(context_.disk, context_.tuning.log_reserve_bytes, s.synced);
    if (to_disk || s.active->entries() != 0) s.freeze();
    return to_disk ? flush_frozen() : Result<void>{};
}

Result<void> Recovery::take(std::uint64_t segment, const RecordReader& record, bool to_disk) {
    State& s = *out_.state;
    if (segment != reading_) read_bytes_.set(read_before_[reading_ = segment]);
    if (s.active->bytes() >= context_.tuning.memtable_bytes) {
        s.freeze();
        s.active = context_.make_memtable(segment, s.applied + 1);
        if (to_disk)
            if (auto done = flush_frozen(); !done) return done;
    }
    if (!record.is_batch) {
        s.add_retirement(record.retirement, record.first);
    } else {
        if (auto done = inserter_.prepare(*s.active, record.writes, record.first, *s.version->range_tombstones); !done)
            return fail(Code::corrupt,
                        kit::text("record ", record.first,
                                  " of the commit log has an entry that cannot be merged: ", done.error().detail));
        inserter_.publish(*s.active);
        s.note_used(record.writes);
    }
    s.applied = record.following() - 1;
    return {};
}

Result<void> Recovery::flush_frozen() {
    State& s = *out_.state;
    while (!s.version->frozen.empty()) {
        RewritePlan plan;
        plan.memtables = {s.version->frozen.front()};
        plan.moment = s.moment();
        Rewrite rewrite(context_, std::move(plan));
        if (auto done = rewrite.complete(); !done) return done;
        Version next = *s.version;
        next.frozen.erase(next.frozen.begin());
        outputs_.insert(outputs_.end(), rewrite.outputs().begin(), rewrite.outputs().end());
        insert_files(next.levels, 0, rewrite.outputs());
        s.publish(std::move(next));
    }
    return {};
}

/// The writes are in table files: a new manifest takes them in and lets the old log go, in one step.
Result<void> Recovery::settle_on_disk() {
    State& s = *out_.state;
    // The first segment is made now, so that the manifest can name it and its loss would be noticed.
    if (auto done = s.log->begin(s.buffer.segment_header()); !done) return done;
    s.segments = s.log->segments();
    s.applied = highest_sequence();
    s.synced = s.written = s.applied;
    s.active = context_.make_memtable(s.buffer.segment(), s.applied + 1);
    Edit edit;
    for (const TablePtr& table : outputs_) edit.added.emplace_back(0, table->facts());
    edit.log_floor = edit.log_begun = s.buffer.segment();
    edit.flushed = s.applied;
    edit.range_tombstones = s.retired.range_tombstones;
    edit.permits = s.retired.permits;
    out_.manifest = std::make_unique<Manifest>(context_.disk, "", context_.directory, random_.next(), contents_,
                                               context_.next_file, context_.tuning.manifest_bytes);
    if (auto done = out_.manifest->commit(edit); !done) return done;
    s.was_flushed_at_start = !outputs_.empty();
    floor_ = s.buffer.segment();  // not before: on a full disk the old segments are still all there is
    return {};
}

/// No sequence that a retirement or a file carries is given again, even if the log behind it was lost: a file whose
/// sequence is ahead of the next retirement's would not be hidden by it.
Sequence Recovery::highest_sequence() const {
    const State& s = *out_.state;
    Sequence highest = s.applied;
    for (const auto& level : s.version->levels)
        for (const TablePtr& table : level) highest = std::max(highest, table->facts().through);
    for (const RangeTombstone& h : s.retired.range_tombstones) highest = std::max(highest, h.sequence);
    for (const auto& [number, facts] : contents_.old.files) highest = std::max(highest, facts.through);
    for (const auto& [table, permit] : s.retired.permits.all()) highest = std::max(highest, permit.given);
    return highest;
}

/// This comes after the replay, because the log may have the drop of a table that was then loaded again.
void Recovery::note_visible_tables() {
    Version next = *out_.state->version;
    for (const auto& level : opened_->levels)
        for (const TablePtr& file : level)
            for (const Portion& portion : file->facts().portions)
                if (!next.range_tombstones->hides_all(file->facts(), portion)) next.add_table(portion.table);
    out_.state->publish(std::move(next));
}

void Recovery::drop_outputs() {
    std::vector<std::string> names;
    for (const TablePtr& table : outputs_) names.push_back(table->name());
    outputs_.clear();
    out_ = Recovered{};
    for (const std::string& name : names) (void)context_.disk.remove(name);
}

/// Removes what no manifest names. A failure leaves it for the next start.
void Recovery::clean_up() {
    for (std::uint64_t n : listing_.tables)
        if (!out_.manifest->contents().lists(n)) (void)context_.disk.remove(table_name(n));
    for (std::uint64_t n : listing_.logs)
        if (n < floor_) (void)context_.disk.remove(log_name(n));
    if (out_.manifest->number() != 0)
        for (std::uint64_t n : listing_.manifests)
            if (n != out_.manifest->number()) (void)context_.disk.remove(manifest_name(n));
    (void)context_.disk.sync_directory("");
}

}  // namespace

Result<Recovered> recover(EngineContext& context, Random& random, Meter& meter) {
    auto recovered = Recovery(context, random, meter).run();
    if (!recovered || recovered->manifest->contents().old.files.empty()) return recovered;
    // The log is in SSTables of the current format now, and the manifest has every retirement.
    const Replayed replayed = recovered->state->replayed;
    recovered->state.reset();
    if (auto done = migrate(context, *recovered->manifest, meter); !done) return done.error();
    recovered->manifest.reset();
    auto migrated = Recovery(context, random, meter).run();
    if (migrated) migrated->state->replayed = replayed;
    return migrated;
}

}  // namespace ashlar::lsm
