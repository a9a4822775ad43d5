#include "backup/restoration.h"

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "backup/kept_rights.h"
#include "backup/room.h"
#include "common/daemon_program.h"
#include "common/signals.h"
#include "common/writable_directory.h"
#include "kit/bytes.h"
#include "kit/hash.h"
#include "kit/quantity.h"
#include "kit/text.h"
#include "output/byte_text.h"

namespace ashlar::cli::backup {
namespace {

constexpr std::chrono::seconds note_every{5};

/// Encodes a position for the progress file.
std::string packed(const Position& at) {
    std::string out;
    kit::Writer writer(out);
    writer.u64(at.token);
    writer.u32(at.table);
    writer.bytes(at.key);
    return out;
}

Position unpacked(const std::string& bytes) {
    kit::Reader reader(bytes);
    Position out;
    out.token = reader.u64();
    out.table = reader.u32();
    out.key = reader.bytes(reader.left());
    return out;
}

/// Returns for how long the nodes keep a tombstone at least. If they do not say, this returns the default.
std::int64_t tombstone_grace_us(Session& session) {
    std::int64_t grace_s = 600, longest_request_s = 0;
    const auto config = session.admin.ask(Repeat::elsewhere, &thrift::AshlarAdminClient::config);
    for (const thrift::ConfigEntry& entry : config ? config->entries : std::vector<thrift::ConfigEntry>()) {
        const auto ms = kit::read_quantity(entry.text, kit::time_units, 1000);
        if (ms && entry.name == "limits.tombstone_grace") grace_s = *ms / 1000;
        if (ms && entry.name == "limits.request_timeout_max") longest_request_s = *ms / 1000;
    }
    return std::max(grace_s, longest_request_s + 60) * 1'000'000;
}

}  // namespace

double Restoration::seconds() const {
    return progress_.seconds();
}

std::vector<std::string> Restoration::incomplete() const {
    std::set<std::string> out(manifest_.missing.begin(), manifest_.missing.end());
    for (const Damage& damage : damage_)
        for (const BackupNode& node : manifest_.nodes)
            if (node.id == damage.node) out.insert(node.name);
    std::vector<BackupTable> chosen;
    for (const auto& table : tables_) chosen.push_back(table->from);
    return uncovered(chosen, out.size());
}

Result<Done> Restoration::choose_tables() {
    std::vector<const BackupTable*> chosen;
    for (const std::string& name : wanted_.tables) {
        const BackupTable* table = manifest_.table(name);
        if (table == nullptr) return manifest_.without_table(name);
        chosen.push_back(table);
    }
    if (wanted_.tables.empty())
        for (const BackupTable& table : manifest_.tables) chosen.push_back(&table);
    if (!wanted_.into.empty() && chosen.size() != 1)
        return misused("--into applies to a single table: select it with --table");
    for (const BackupTable* table : chosen) {
        const std::string name = wanted_.into.empty() ? table->name : wanted_.into;
        tables_.push_back(std::make_unique<RestoredTable>(session_, *table, name, wanted_.options));
        tables_.back()->habits.fills_gaps = !wanted_.overwrite;
        by_id_[static_cast<std::uint32_t>(table->id)] = tables_.back().get();
        by_habits_[&tables_.back()->habits] = tables_.back().get();
    }
    return Done{};
}

Result<Done> Restoration::prepare(const kit::Names& revoked) {
    if (auto done = choose_tables(); !done) return done;
    for (const auto& table : tables_)
        if (auto done = table->look(); !done) return done;
    if (std::size_t most = tables_.front()->target().batch_max(); most > 0) batch_max_ = std::min(batch_max_, most);
    if (auto done = load_progress(); !done) return done;
    if (auto done = check_existing_entries(); !done) return done;
    if (wanted_.keep_existing) forgotten_until_us_ = import::now_us() - tombstone_grace_us(session_);
    if (auto done = plan(revoked); !done) return done;
    if (!after_ && !wanted_.dry_run)
        if (auto room = check_room(session_, manifest_, tables_); !room) return room;
    if (!wanted_.changes_file.empty()) {
        changes_.open(wanted_.changes_file, std::ios::trunc);
        if (!changes_) return failed("cannot write " + wanted_.changes_file + ": " + std::strerror(errno));
    }
    return Done{};
}

Result<Done> Restoration::plan(const kit::Names& revoked) {
    Destination here;
    if (auto looked = look_at_access(session_, manifest_, here); !looked) return looked;
    for (const auto& table : tables_) {
        here.tables.push_back({&table->from, table->name, {}, !table->has_entries || after_.has_value()});
        here.tables.back().had_crdts = table->target().facts().holds_crdts(table->from.resolver);
        if (table->exists) here.tables.back().settings = settings_of(*table->target().facts().table);
    }
    auto planned = plan_settings(manifest_, revoked, wanted_, here, import::now_us() / 1'000'000);
    if (!planned) return planned.failure();
    settings_ = std::move(*planned);
    for (std::size_t i = 0; i < tables_.size(); ++i) tables_[i]->read_only = settings_.stays_read_only(here.tables[i]);
    return Done{};
}

Result<Done> Restoration::set_up_tables() {
    if (auto done = apply_step(session_, settings_, SettingChange::Step::revoke); !done) return done;
    for (const auto& table : tables_)
        if (auto done = table->create(); !done) return done;
    if (auto done = apply_step(session_, settings_, SettingChange::Step::access); !done) return done;
    return apply_step(session_, settings_, SettingChange::Step::alter);
}

/// Sets the quotas and read-only flags, and removes the progress file, unless another run has to retry failed records.
Result<Done> Restoration::finish() {
    if (wanted_.dry_run || !clean_) return Done{};
    if (auto done = apply_step(session_, settings_, SettingChange::Step::freeze); !done) return done;
    notes_.remove();
    return Done{};
}

/// Refuses to restore into non-empty tables of the cluster that took the backup, because a key that is absent there may
/// have been removed on purpose. Non-empty tables are normally accepted in any other cluster.
Result<Done> Restoration::check_existing_entries() {
    if (wanted_.overwrite || wanted_.keep_existing || wanted_.dry_run || after_) return Done{};
    const std::vector<std::string>& ring = tables_.front()->target().place().nodes;
    const bool same_cluster = std::ranges::any_of(
        manifest_.nodes, [&](const BackupNode& node) { return std::ranges::find(ring, node.id) != ring.end(); });
    std::vector<std::string> taken;
    for (const auto& table : tables_)
        if (table->has_entries) taken.push_back(table->name);
    if (taken.empty()) return Done{};
    if (ran_since_us_ > 0 && ran_since_us_ < manifest_.began_us)
        return failed("nothing was changed: backup " + manifest_.id +
                      " was taken from another cluster while this cluster was running, and " + name_list(taken) +
                      (taken.size() == 1 ? " already has" : " already have") +
                      " entries here. To restore it anyway, name it explicitly: ashlar backup restore " + manifest_.id);
    if (!same_cluster && !ring.empty()) return Done{};
    return failed(
        "nothing was changed: " + name_list(taken) + (taken.size() == 1 ? " already has" : " already have") +
        " entries. Restore a table under a new name (--table NAME --into NEW), write only the missing keys "
        "(--keep-existing), or replace the existing values (--overwrite). Add --dry-run to preview the changes");
}

/// Identifies the restore by its backup, its source tables and its destination tables.
std::string Restoration::identity() const {
    std::string out = "backup " + manifest_.id + " of " + manifest_.cluster;
    for (const auto& table : tables_)
        out += " " + std::to_string(table->from.id) + ">" + table->name + ":" +
               std::to_string(table->target().place().table_id.value_or(0));
    return out;
}

/// Each restore has its own progress file, so that restoring another table or cluster does not overwrite it.
std::string Restoration::note_path() const {
    if (!wanted_.state_file.empty()) return wanted_.state_file;
    const import::Place& place = tables_.front()->target().place();
    std::string what = place.cluster_id.empty() ? place.cluster : place.cluster_id;
    for (const auto& table : tables_) what += " " + std::to_string(table->from.id) + ">" + table->name;
    return writable_directory(place_) + "/" + manifest_.id + "-" + kit::hex16(kit::hash64(what)) + ".restore";
}

Result<Done> Restoration::load_progress() {
    if (wanted_.dry_run) return Done{};
    auto notes = import::NoteFile::open(note_path());
    if (!notes) return notes.failure();
    notes_ = std::move(*notes);
    state_.place = tables_.front()->target().place();
    if (!wanted_.resume || !notes_.noted()) return Done{};
    const import::State& noted = *notes_.noted();
    if (noted.identity != identity() || noted.place.same(state_.place) != import::Place::Same::yes) return Done{};
    after_ = unpacked(noted.last_key);
    before_ = noted.tally.stored;
    left_before_ = import::Tally::total(noted.tally.refused);
    session_.out.remark("resuming after " + grouped(before_) +
                        " keys from an earlier run (use --no-resume to start over)");
    return Done{};
}

Result<std::unique_ptr<EntryStream>> Restoration::open_stream() const {
    EntryStream::Wanted wanted;
    wanted.program = daemon_program(wanted_.daemon);
    wanted.directory = directory_;
    for (const auto& [id, table] : by_id_) wanted.tables.insert(id);
    if (after_ && !after_->key.empty()) wanted.after = after_;  // The key is empty if the earlier run stored nothing.
    return EntryStream::open(manifest_, wanted);
}

Result<Done> Restoration::run(const std::string& directory) {
    directory_ = directory;
    auto stream = open_stream();
    if (!stream) return stream.failure();
    stream_ = std::move(*stream);
    Position at;
    import::Record record;
    // Reading the first entry reveals the files that cannot be read at all, before anything is written.
    auto first = stream_->next(at, record);
    if (!first) return first.failure();
    damage_ = stream_->damage();
    if (!wanted_.allow_missing && !damage_.empty() && !incomplete().empty())
        return failed(
            "nothing was changed: some backup files cannot be read (" + damage_.front().detail + "), and writes to " +
            name_list(incomplete()) +
            " may not be in any other file. Use another backup, or use --allow-missing to restore as much as possible");
    if (!wanted_.dry_run)
        if (auto done = set_up_tables(); !done) return done;
    begun_ = !wanted_.dry_run;
    state_.identity = identity();
    state_.place = tables_.front()->target().place();
    // Save the progress before writing the first entry. A resumed run then knows that the entries in the tables came
    // from this restore, and does not refuse the tables as non-empty.
    counts_.push_back({before_, left_before_});
    if (begun_) save(after_.value_or(Position()));
    if (*first)
        if (auto done = add(*by_id_.at(at.table), std::move(record)); !done) return done;
    auto done = *first ? walk(*stream_) : Result<Done>(Done{});
    damage_ = stream_->damage();
    stream_.reset();
    if (done) done = read_back_.read(true);
    return done ? finish() : done;
}

Result<Done> Restoration::walk(EntryStream& stream) {
    Position at;
    import::Record record;
    while (interrupted() == 0) {
        auto more = stream.next(at, record);
        if (!more) return more.failure();
        if (!*more) return flush();
        auto table = by_id_.find(at.table);
        if (table == by_id_.end()) return failed("the backup reader returned a table that was not requested");
        if (auto done = add(*table->second, std::move(record)); !done) return done;
        show(at);
        if (wanted_.dry_run || Clock::now() - noted_ < note_every) continue;
        if (auto done = note(at); !done) return done;
    }
    if (!wanted_.dry_run && at.token != 0 && note(at)) static_cast<void>(read_back_.read(true));
    return failed("interrupted");
}

Result<Done> Restoration::add(RestoredTable& table, import::Record record) {
    ++done_;
    ++table.records;
    std::size_t largest = 0;
    for (const import::Value& value : record.values) {
        table.bytes += value.bytes.size();
        if (value.kind.empty()) largest = std::max(largest, value.bytes.size());
    }
    table.bytes += record.key.size();
    const std::size_t most = table.habits.record_bytes_max();
    if (wanted_.dry_run && most > 0 && record.key.size() + largest > most)
        table.tally.refuse("entry over the limit of " + std::to_string(most) + " bytes (limits.entry_bytes)",
                           preview(record.key, import::example_bytes), "entry_too_large");
    auto& into = import::Restorer::is_for(record) ? table.slow : table.plain;
    into.push_back(std::move(record));
    if (into.size() < batch_max_ && table.bytes < pipeline_.bytes_most()) return Done{};
    table.bytes = 0;
    if (auto done = send(table, table.plain); !done) return done;
    return send(table, table.slow);
}

Result<Done> Restoration::flush() {
    for (const auto& table : tables_) {
        table->bytes = 0;
        if (auto done = send(*table, table->plain); !done) return done;
        if (auto done = send(*table, table->slow); !done) return done;
    }
    return pipeline_.drain();
}

Result<Done> Restoration::send(RestoredTable& table, std::vector<import::Record>& records) {
    import::Batch batch;
    batch.records = std::exchange(records, {});
    batch.habits = &table.habits;
    const bool there = !wanted_.dry_run || table.exists;
    if (there && !batch.records.empty() && (table.habits.fills_gaps || table.has_entries))
        if (auto done = compare_with_table(table, batch.records); !done) return done;
    if (wanted_.dry_run && table.read_only)
        for (const import::Record& record : batch.records)
            table.tally.refuse("the table is read-only", preview(record.key, import::example_bytes), "read_only");
    if (wanted_.dry_run || batch.records.empty()) return Done{};
    if (!import::Restorer::is_for(batch.records.front())) return pipeline_.send(std::move(batch));
    if (auto done = pipeline_.drain(); !done) return done;
    if (auto done = table.restorer.store(batch); !done) return done;
    return on_batch_done(batch);
}

/// Compares the records with the table and updates the counts. Without --overwrite, leaves in `records` only those that
/// must be written.
Result<Done> Restoration::compare_with_table(RestoredTable& table, std::vector<import::Record>& records) {
    auto found = read_back_.comparison().of(table.habits, records, Comparison::Until::once,
                                            wanted_.keep_existing && !table.is_serial);
    if (!found) return found.failure();
    const bool fills = table.habits.fills_gaps;
    std::vector<import::Record> gaps;
    for (std::size_t i = 0; i < found->size(); ++i) {
        Seen& seen = (*found)[i];
        const Held held = seen.held;
        const bool other = held == Held::other || held == Held::beside;
        // Never replace a value written after the backup began. Only clock skew can make such a value look older.
        const bool older = fills && seen.is_older && seen.written_us < manifest_.began_us && !table.is_serial;
        if (older && !wanted_.keep_existing) {
            ++table.updated;
            if (changes_.is_open() && other)
                changes_ << "replaced " << table.name << " " << session_.shown(records[i].key) << "\n";
            records[i].replaces = std::move(seen.context);
            gaps.push_back(std::move(records[i]));
            continue;
        }
        // A tombstone that could have been purged counts as purged, so that the result does not depend on compactions.
        if (seen.removed_us != 0 && seen.removed_us < forgotten_until_us_) {
            if (changes_.is_open())
                changes_ << "returned " << table.name << " " << session_.shown(records[i].key) << "\n";
            records[i].replaces = std::move(seen.context);
            for (import::Value& value : records[i].values) value.written_us = seen.removed_us + 1;
            gaps.push_back(std::move(records[i]));
            continue;
        }
        if (older && other) ++table.kept_older;
        if (held == Held::same) ++table.unchanged;
        if (other) ++(fills ? table.kept : table.replaced);
        if (held == Held::removed) ++(fills ? table.removed : table.returned);
        if (changes_.is_open() && (other || held == Held::removed))
            changes_ << (fills   ? other ? "kept " : "removed "
                         : other ? "replaced "
                                 : "returned ")
                     << table.name << " " << session_.shown(records[i].key) << "\n";
        if (fills && held == Held::nothing) gaps.push_back(std::move(records[i]));
    }
    if (fills) records = std::move(gaps);
    if (changes_.is_open() && !changes_.flush()) return failed("cannot write " + wanted_.changes_file);
    return Done{};
}

Result<Done> Restoration::on_batch_done(import::Batch& batch) {
    RestoredTable& table = *by_habits_.at(batch.habits);
    clean_ = clean_ && import::Tally::total(batch.tally.failed) == 0;
    table.tally.merge(batch.tally);
    if (!wanted_.verify) return Done{};
    read_back_.add(table, std::move(batch));
    return read_back_.read(false);
}

/// Writes the queued records, and marks `at` as the position to resume from once they have been verified.
Result<Done> Restoration::note(const Position& at) {
    noted_ = Clock::now();
    if (auto done = flush(); !done) return done;
    if (!clean_) return Done{};
    counts_.push_back({before_ + done_, left_before_ + conflicts_before_write()});
    read_back_.mark(at);
    return read_back_.read(false);
}

std::int64_t Restoration::conflicts_before_write() const {
    std::int64_t out = 0;
    for (const auto& table : tables_) out += table->kept + table->removed;
    return out;
}

std::int64_t Restoration::conflicts_after_write() const {
    std::int64_t out = 0;
    for (const auto& table : tables_) out += table->withdrawn + table->rewritten;
    return out;
}

void Restoration::save(const Position& at) {
    state_.tally = {};
    state_.tally.stored = counts_.front().keys;
    if (const std::int64_t later = counts_.front().later + conflicts_after_write(); later > 0)
        state_.tally.refused["others have written or removed later"].count = later;
    counts_.pop_front();
    if (!notes_.keeps()) return;
    state_.last_key = packed(at);
    auto saved = notes_.save(state_);
    if (saved) return;
    session_.out.remark(
        "(cannot save progress, so an interrupted restore will start over: " + saved.failure().sentence + ")");
    notes_ = import::NoteFile();
}

void Restoration::show(const Position& at) {
    if (!progress_.is_due()) return;
    // Keys are spread evenly over the ring and arrive in ring order, so the token measures the progress.
    progress_.show({after_ ? static_cast<double>(after_->token) : 0, static_cast<double>(at.token), 0x1p64},
                   grouped(done_) + (wanted_.dry_run ? " keys read" : " keys restored"),
                   grouped(static_cast<std::int64_t>(progress_.per_second(done_))));
}

}  // namespace ashlar::cli::backup
