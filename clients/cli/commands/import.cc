// The command `import` writes a file's records to a table in order. It saves its progress so that it can resume, and
// accounts for every record.
#include <cstring>
#include <filesystem>
#include <memory>

#include <fcntl.h>
#include <unistd.h>

#include "arguments/argument_values.h"
#include "arguments/verb.h"
#include "common/signals.h"
#include "import/account.h"
#include "import/options.h"
#include "import/pipeline.h"
#include "import/restore.h"
#include "import/source_text.h"
#include "import/target.h"
#include "output/byte_text.h"

namespace ashlar::cli {
namespace {

using namespace import;

constexpr std::size_t batch_records = 128;

/// One run of the command.
class Run {
public:
    Run(const Import& wanted, Session& session)
        : wanted_(wanted),
          session_(session),
          progress_(session.out),
          target_(session, wanted),
          habits_{wanted.table, wanted.options, wanted.ttl_s, 0},
          pipeline_(session, habits_, [this](Batch& batch) { return on_batch_done(batch); }),
          restorer_(session, habits_) {}
    ~Run() {
        if (acked_ >= 0) ::close(acked_);
    }
    Run(const Run&) = delete;
    Run& operator=(const Run&) = delete;

    Exit go();

private:
    Result<Done> prepare();
    Result<Done> open_acked();
    Result<Done> load_progress();
    Result<Done> resume_from(const State& noted);
    Result<Done> move();
    Result<Done> add(import::Found found);
    bool refuse_unsent(const Record& record, const std::string& place);
    Result<Done> send();
    Result<Done> on_batch_done(Batch& batch);

    const Import& wanted_;
    Session& session_;
    Progress progress_;
    std::uint64_t resumed_at_ = 0;  ///< The input offset at which this run began.
    Target target_;
    Habits habits_;
    Pipeline pipeline_;
    Restorer restorer_;
    std::unique_ptr<SourceText> text_;
    NoteFile note_;
    import::Found first_;  ///< The first record is read ahead, because it may hold the table's settings.
    State state_;          ///< Its tally includes the earlier runs that this one resumed.
    SeenKeys seen_;
    Batch batch_;
    bool slow_ = false;        ///< batch_ has records with siblings or CRDTs, which need the Restorer.
    std::int64_t before_ = 0;  ///< The records that earlier runs processed.
    std::size_t batch_max_ = batch_records;
    int acked_ = -1;
    import::Findings findings_;
    bool clean_ = true;  ///< No record has failed so far, so the saved progress may advance.
};

Exit Run::go() {
    auto ready = prepare();
    if (interrupted() != 0) return interrupted_exit();
    if (!ready) return session_.fail(ready.failure());
    const auto moved = move();
    progress_.clear();
    const bool complete = static_cast<bool>(moved) && clean_;
    if (complete) note_.remove();
    if (!complete && clean_) static_cast<void>(note_.save(state_));
    const Account account{wanted_,      text_->format(), text_->reader().remark(),
                          state_.tally, before_,         restorer_.kept_as_text(),
                          complete,     seen_,           findings_};
    return report(account, moved, progress_, session_);
}

Result<Done> Run::prepare() {
    auto text = SourceText::open(wanted_);
    if (!text) return text.failure();
    text_ = std::move(*text);
    if (auto done = target_.look(); !done) return done;
    habits_.entry_bytes_max = target_.entry_bytes_max();
    if (wanted_.batch > 0) batch_max_ = wanted_.batch;
    if (target_.batch_max() > 0) batch_max_ = std::min(batch_max_, target_.batch_max());
    if (auto done = open_acked(); !done) return done;
    const auto separator =
        wanted_.more_key_fields.empty() ? Result<std::string>(std::string()) : target_.group_separator();
    if (!separator) return separator.failure();
    if (auto done = text_->open_reader(target_.entry_bytes_max(), *separator); !done) return done;
    first_ = text_->reader().next();
    // An export states the expiry or the kind of every value, and usually the table's settings.
    const auto is_exported = [](const Value& one) { return one.never_expires || one.expires_us || !one.kind.empty(); };
    if (!first_.settings.empty() || (wanted_.ttl_field.empty() && wanted_.expires_field.empty() &&
                                     std::ranges::any_of(first_.record.values, is_exported)))
        habits_.accept_merged_values(target_.merged_bytes_max());
    if (auto done = target_.prepare(first_.settings); !done) return done;
    restorer_.know(target_.merges());
    return load_progress();
}

Result<Done> Run::open_acked() {
    if (wanted_.acked_file.empty()) return Done{};
    std::error_code not_there;
    if (std::filesystem::equivalent(wanted_.acked_file, wanted_.file, not_there))
        return misused("--acked " + wanted_.acked_file +
                       " is the file being imported: choose a different file for the acknowledged keys");
    acked_ = ::open(wanted_.acked_file.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    if (acked_ < 0) return failed("cannot open " + wanted_.acked_file + ": " + std::strerror(errno));
    return Done{};
}

/// Resumes from the progress file if that refers to the same input, cluster and table.
Result<Done> Run::load_progress() {
    progress_.restart();
    if (!text_->input().regular()) return Done{};
    auto identity = text_->input().identity();
    if (!identity) return identity.failure();
    state_.identity = *identity + " as " + text_->format() + " key " + wanted_.key_field + " value " +
                      wanted_.value_column + (wanted_.ttl_field.empty() ? "" : " ttl " + wanted_.ttl_field) +
                      " delimiter " + wanted_.delimiter + " header " + std::to_string(wanted_.header_line) +
                      " encoding " + wanted_.encoding + " prefix " + kit::hex(wanted_.key_prefix);
    for (const std::string& name : wanted_.more_key_fields) state_.identity += " key " + name;
    if (!wanted_.expires_field.empty()) state_.identity += " expires " + wanted_.expires_field;
    if (!wanted_.escape.empty()) state_.identity += " escape " + wanted_.escape;
    if (wanted_.strict && text_->format() == "csv") state_.identity += " strict";
    if (wanted_.allow_short_rows) state_.identity += " short rows";
    if (wanted_.ttl_s) state_.identity += " default ttl " + std::to_string(*wanted_.ttl_s);
    if (wanted_.record_bytes_max > 0) state_.identity += " at most " + std::to_string(wanted_.record_bytes_max);
    state_.place = target_.place();
    const std::string path = wanted_.state_file.empty() ? wanted_.file + ".ashlar-import" : wanted_.state_file;
    auto note = NoteFile::open(path);
    if (!note) return note.failure();
    note_ = std::move(*note);
    if (!note_.keeps() && path != "/dev/null") {
        session_.out.remark("(" + path + " is not a regular file, so progress will not be saved)");
    }
    if (!wanted_.resume || !note_.noted()) return Done{};
    const State& noted = *note_.noted();
    const Place::Same same = noted.place.same(state_.place);
    const bool here = same == Place::Same::yes || (same == Place::Same::open && target_.may_have(noted.last_key));
    if (noted.identity == state_.identity && here) return resume_from(noted);
    session_.out.remark("(" + path + " belongs to a different import, table or version of the file: starting over)");
    return Done{};
}

/// Skips the records that are already stored. They are still parsed, so that repeated keys can be detected.
Result<Done> Run::resume_from(const State& noted) {
    while (first_.kind != import::Found::Kind::end && first_.end_offset <= noted.offset) {
        findings_.add(first_);
        if (first_.kind == import::Found::Kind::record) seen_.add(first_.record.key);
        first_ = text_->reader().next();
    }
    state_.offset = noted.offset;
    state_.line = noted.line;
    state_.last_key = noted.last_key;
    state_.tally = noted.tally;
    before_ = state_.tally.records();
    resumed_at_ = state_.offset;
    progress_.restart();
    session_.out.remark("resuming after record " + grouped(before_) + ", line " +
                        grouped(static_cast<std::int64_t>(state_.line)) + " (use --no-resume to start over)");
    return Done{};
}

Result<Done> Run::move() {
    for (import::Found found = std::move(first_); interrupted() == 0; found = text_->reader().next()) {
        const bool end = found.kind == import::Found::Kind::end;
        if (!text_->lines().trouble().empty()) break;
        const std::uint64_t end_offset = end ? text_->lines().offset() : found.end_offset;
        if (!end) {
            if (auto done = add(std::move(found)); !done) return done;
        }
        batch_.end_offset = end_offset;
        batch_.end_line = text_->lines().number();
        if (!end && batch_.records.size() < batch_max_ && batch_.bytes < pipeline_.bytes_most()) continue;
        if (auto done = send(); !done) return done;
        if (end) break;
    }
    if (interrupted() == 0 && batch_.end_offset > 0) {
        if (auto done = send(); !done) return done;
    }
    if (auto done = pipeline_.drain(); !done) return done;
    if (interrupted() != 0) return failed("interrupted");
    if (!text_->lines().trouble().empty())
        return failed("cannot read " + wanted_.file + " at line " + std::to_string(text_->lines().number()) + ": " +
                      text_->lines().trouble());
    return Done{};
}

Result<Done> Run::send() {
    Batch batch = std::exchange(batch_, {});
    if (!std::exchange(slow_, false)) return pipeline_.send(std::move(batch));
    if (auto done = pipeline_.drain(); !done) return done;
    if (auto done = restorer_.store(batch); !done) return done;
    return on_batch_done(batch);
}

/// Refuses a record that is too large or has expired, without sending it. Returns whether it was refused.
bool Run::refuse_unsent(const Record& record, const std::string& place) {
    std::size_t largest = 0;
    bool expired = true;
    const std::int64_t now = now_us();
    for (const Value& value : record.values) {
        // The size limit does not apply to a CRDT value, because it is sent as several smaller operations.
        if (value.kind.empty()) largest = std::max(largest, value.bytes.size());
        expired = expired && value.expires_us && *value.expires_us <= now;
    }
    const std::size_t most = habits_.record_bytes_max();
    if (most > 0 && record.key.size() + largest > most) {
        batch_.tally.refuse("entry over the limit of " + std::to_string(most) + " bytes",
                            preview(record.key, example_bytes) + ": key " + std::to_string(record.key.size()) +
                                " + value " + std::to_string(largest) + " bytes, " + place,
                            "entry_too_large", record.line);
        return true;
    }
    if (expired)
        batch_.tally.refuse("already expired", preview(record.key, example_bytes) + ", " + place, "already_expired",
                            record.line);
    return expired;
}

/// Validates a record and adds it to the batch. If its key repeats, first waits for the earlier write of that key.
Result<Done> Run::add(import::Found found) {
    const std::string place = "line " + std::to_string(found.line);
    findings_.add(found);
    if (found.kind == import::Found::Kind::settings) return Done{};
    if (found.kind == import::Found::Kind::refused) {
        batch_.tally.refuse(found.refusal.reason,
                            place + (found.refusal.detail.empty() ? "" : ": " + found.refusal.detail), "invalid_record",
                            found.line);
        return Done{};
    }
    Record& record = found.record;
    record.line = found.line;
    if (record.key.empty()) {
        batch_.tally.refuse("empty key", place, "invalid_record", found.line);
        return Done{};
    }
    if (!record.key_if_taken.empty() && seen_.contains(record.key)) record.key = record.key_if_taken;
    if (seen_.add(record.key) && found.is_item)
        return failed(
            "several items have the key " + preview(record.key, example_bytes) +
            ", so the table has a sort key: name it with a second --key-field, and import into an empty table");
    record.key.insert(0, wanted_.key_prefix);
    if (refuse_unsent(record, place)) return Done{};
    const bool slow = Restorer::is_for(record);
    bool twice = pipeline_.holds(record.key);
    for (const Record& other : batch_.records) twice = twice || other.key == record.key;
    if (twice || (slow && !slow_ && !batch_.records.empty())) {
        if (auto done = batch_.end_offset > 0 ? send() : Result<Done>(Done{}); !done) return done;
        if (auto done = twice ? pipeline_.drain() : Result<Done>(Done{}); !done) return done;
    }
    slow_ = slow_ || slow;
    batch_.bytes += record.key.size();
    for (const Value& value : record.values) batch_.bytes += value.bytes.size();
    batch_.records.push_back(std::move(record));
    return Done{};
}

Result<Done> Run::on_batch_done(Batch& batch) {
    std::string keys;
    for (std::size_t i = 0; i < batch.records.size(); ++i) {
        if (!batch.stored[i]) continue;
        if (acked_ >= 0) keys += session_.shown(batch.records[i].key) + "\n";
        state_.last_key = batch.records[i].key;
    }
    // The acknowledged keys are listed before the progress is saved, so after a crash a key may be listed twice but is
    // never missed.
    if (!keys.empty() && ::write(acked_, keys.data(), keys.size()) != static_cast<ssize_t>(keys.size())) {
        return failed("cannot write " + wanted_.acked_file + ": " + std::strerror(errno));
    }
    const bool failing = Tally::total(batch.tally.failed) > 0;
    if (failing && clean_) static_cast<void>(note_.save(state_));
    clean_ = clean_ && !failing;
    state_.tally.merge(batch.tally);
    if (clean_) {
        state_.offset = batch.end_offset;
        state_.line = batch.end_line;
    }
    if (!progress_.is_due()) return Done{};
    const Tally& tally = state_.tally;
    progress_.show(
        {static_cast<double>(resumed_at_), static_cast<double>(batch.end_offset), static_cast<double>(text_->size())},
        grouped(tally.stored) + " stored, " + grouped(Tally::total(tally.refused)) + " refused, " +
            grouped(Tally::total(tally.failed)) + " failed",
        grouped(static_cast<std::int64_t>(progress_.per_second(tally.records() - before_))));
    if (!clean_) return Done{};
    if (auto saved = note_.save(state_); !saved) {
        session_.out.remark(
            "(cannot save progress, so an interrupted import will start over: " + saved.failure().sentence + ")");
        note_ = NoteFile();
    }
    return Done{};
}

Exit run(const Import& wanted, Session& session) {
    return Run(wanted, session).go();
}

}  // namespace

void add_import(Verb& ashlar) {
    Verb& verb = ashlar.verb("import", "Import records from a JSON, CSV or Debian control file");
    auto& asked = verb.does<Import>(run);
    auto& delimiter = verb.keep<std::string>();
    auto& fields = verb.keep<std::vector<std::string>>();
    auto& columns = verb.keep<std::vector<std::string>>();
    const auto adding_to = [](std::vector<std::string>& names) {
        return [&names](const std::string& name) {
            names.push_back(name);
            return std::string();
        };
    };
    verb.option("file", &asked.file,
                "File to import, optionally compressed with gzip or zstd, or the directory of a DynamoDB export; - "
                "reads standard input")
        .required()
        .offers(Offers::files);
    verb.table(asked.table);
    verb.option("--create-table", &asked.create_table,
                "Create the table if it does not exist, using the settings in an exported file (automatic if the file "
                "was exported from a table of the same name)");
    verb.option("--format", &asked.format,
                "File format: json, csv or control (default: detected from the file name or contents)")
        .offers(Offers::listed);
    verb.option("--encoding", &asked.encoding,
                "Character encoding, such as windows-1252, or binary to accept any bytes (default: UTF-8, or UTF-16 if "
                "detected)");
    verb.option(
            "--key-field", adding_to(fields),
            "JSON: use this member as the key and store the whole object as the value; repeat it for a compound key")
        .in_order();
    verb.option("--ttl-field", &asked.ttl_field,
                "JSON: use this member as the TTL in seconds; 0 or less means no expiry");
    verb.option("--expires-field", &asked.expires_field,
                "Use this member or column as the expiry time, in seconds since 1970; 0 or less means no expiry");
    verb.option("--key-column", adding_to(columns),
                "CSV: use this column as the key; repeat it for a compound key (default: the column named key, or the "
                "first column)")
        .in_order();
    verb.option("--value-column", &asked.value_column,
                "CSV: store only this column (default: the column named value, or the whole row as JSON)");
    verb.option("--delimiter", &delimiter, "CSV: field delimiter (default: detected from the first rows)");
    verb.option("--escape", &asked.escape,
                "CSV: backslash if the file escapes quotes and backslashes with a backslash, or none")
        .one_of({"backslash", "none"});
    verb.option("--allow-short-rows", &asked.allow_short_rows,
                "CSV: the file omits empty last fields, so store every row that has too few, even with --strict");
    verb.number("--header-line", asked.header_line,
                "CSV: line number of the header (default: the first line, or the first line after a title)", 1);
    verb.bytes("--key-prefix", asked.key_prefix, "Prefix to add to every key", "key prefix");
    verb.parsed(
        "--ttl", [&asked](const std::string& typed) { return finish_ttl(typed, asked.ttl_s); },
        "TTL for records that do not specify one, such as 30s, 1h30m or 7d (a plain number is seconds)");
    verb.number("--batch", asked.batch, "Records per request (default: 128, capped at the server's limit)", 0,
                std::numeric_limits<std::uint32_t>::max());
    verb.size("--record-bytes-max", asked.record_bytes_max,
              "Refuse records larger than this, such as 64k or 4M (a plain number is bytes; default: derived from the "
              "node's entry size limit)");
    verb.option("--state", &asked.state_file, "File that records progress for resuming (default: FILE.ashlar-import)")
        .offers(Offers::files);
    verb.flag_against("--no-resume", asked.resume,
                      "Start from the beginning instead of resuming an interrupted import");
    verb.option("--acked", &asked.acked_file, "Append the key of each stored record to this file, in order")
        .offers(Offers::files);
    verb.option("--strict", &asked.strict,
                "Exit with code 1 if any record is refused, and refuse every CSV row that may be incomplete");
    verb.request_options(asked.options, Verb::Requests::write);
    verb.check([&](const Common&) {
        if (!fields.empty()) asked.key_field = fields.front();
        if (const auto& parts = fields.empty() ? columns : fields; !parts.empty())
            asked.more_key_fields.assign(parts.begin() + 1, parts.end());
        return finish_import(asked, delimiter, columns.empty() ? "" : columns.front());
    });
}

}  // namespace ashlar::cli
