// import: a file's records into a table, in order, with progress, a memory of how far it got, and a full account.
#include <cstring>
#include <filesystem>
#include <memory>

#include <fcntl.h>
#include <unistd.h>

#include "arguments/argument_values.h"
#include "arguments/verb.h"
#include "import/account.h"
#include "import/interrupt.h"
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

/// One run of the verb.
class Run {
public:
    Run(const Import& wanted, Session& session)
        : wanted_(wanted),
          session_(session),
          progress_(session.out),
          target_(session, wanted),
          habits_{wanted.table, wanted.options, wanted.ttl_s, 0},
          pipeline_(session, habits_, [this](Batch& batch) { return settled(batch); }),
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
    Result<Done> find_place();
    Result<Done> go_on_from(const State& noted);
    Result<Done> move();
    Result<Done> add(import::Found found);
    bool refuse_unsent(const Record& record, const std::string& place);
    Result<Done> send();
    Result<Done> settled(Batch& batch);

    const Import& wanted_;
    Session& session_;
    Progress progress_;
    Target target_;
    Habits habits_;
    Pipeline pipeline_;
    Restorer restorer_;
    std::unique_ptr<SourceText> text_;
    NoteFile note_;
    import::Found first_;  ///< read ahead: it may say what the table is like
    State state_;          ///< tally: of this run and those it goes on from
    SeenKeys seen_;
    Batch batch_;
    bool slow_ = false;        ///< batch_ is the restorer's
    std::int64_t before_ = 0;  ///< records of earlier runs
    std::size_t batch_max_ = batch_records;
    int acked_ = -1;
    bool clean_ = true;  ///< no record failed so far: the note may advance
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
    const Account account{
        wanted_, text_->format(), text_->reader().remark(), state_.tally, before_, restorer_.kept_as_text(), complete,
        seen_};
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
    if (auto done = text_->open_reader(target_.entry_bytes_max()); !done) return done;
    first_ = text_->reader().next();
    if (auto done = target_.prepare(first_.settings); !done) return done;
    restorer_.know(target_.merges());
    return find_place();
}

Result<Done> Run::open_acked() {
    if (wanted_.acked_file.empty()) return Done{};
    std::error_code not_there;
    if (std::filesystem::equivalent(wanted_.acked_file, wanted_.file, not_there))
        return misused("--acked " + wanted_.acked_file + " is the file that is imported: keys would be added to it");
    acked_ = ::open(wanted_.acked_file.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    if (acked_ < 0) return failed("cannot open " + wanted_.acked_file + ": " + std::strerror(errno));
    return Done{};
}

/// Where an earlier run got to, if its note is about this file, this cluster and this very table.
Result<Done> Run::find_place() {
    progress_.start(text_->size(), 0);
    if (!text_->input().regular()) return Done{};
    auto identity = text_->input().identity();
    if (!identity) return identity.failure();
    state_.identity = *identity + " as " + text_->format() + " key " + wanted_.key_field + " value " +
                      wanted_.value_column + (wanted_.ttl_field.empty() ? "" : " ttl " + wanted_.ttl_field) +
                      " delimiter " + wanted_.delimiter + " header " + std::to_string(wanted_.header_line) +
                      " encoding " + wanted_.encoding + " prefix " + to_hex(wanted_.key_prefix);
    state_.place = target_.place();
    const std::string path = wanted_.state_file.empty() ? wanted_.file + ".ashlar-import" : wanted_.state_file;
    auto note = NoteFile::open(path);
    if (!note) return note.failure();
    note_ = std::move(*note);
    if (!note_.keeps() && path != "/dev/null") {
        session_.out.remark("(" + path + " is no regular file: how far the import gets is not noted)");
    }
    if (!wanted_.resume || !note_.noted()) return Done{};
    const State& noted = *note_.noted();
    const Place::Same same = noted.place.same(state_.place);
    const bool here = same == Place::Same::yes || (same == Place::Same::open && target_.may_have(noted.last_key));
    if (noted.identity == state_.identity && here) return go_on_from(noted);
    session_.out.remark("(" + path + " is about another import, an older file or another table: starting over)");
    return Done{};
}

/// Reads from the start what is stored already: only so the keys it had are known.
Result<Done> Run::go_on_from(const State& noted) {
    while (first_.kind != import::Found::Kind::end && first_.end_offset <= noted.offset) {
        if (first_.kind == import::Found::Kind::record) seen_.add(first_.record.key);
        first_ = text_->reader().next();
    }
    state_.offset = noted.offset;
    state_.line = noted.line;
    state_.last_key = noted.last_key;
    state_.tally = noted.tally;
    before_ = state_.tally.records();
    progress_.start(text_->size(), state_.offset);
    session_.out.remark("going on after record " + grouped(before_) + ", line " +
                        grouped(static_cast<std::int64_t>(state_.line)) + " (--no-resume starts over)");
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
    return settled(batch);
}

/// Counts what need not be sent.
bool Run::refuse_unsent(const Record& record, const std::string& place) {
    std::size_t largest = 0;
    bool expired = true;
    const std::int64_t now = now_us();
    for (const Value& value : record.values) {
        // Values that merge are sent in parts.
        if (value.kind.empty()) largest = std::max(largest, value.bytes.size());
        expired = expired && value.expires_us && *value.expires_us <= now;
    }
    const std::size_t most = habits_.entry_bytes_max;
    if (most > 0 && record.key.size() + largest > most) {
        batch_.tally.refuse("entry over the limit of " + std::to_string(most) + " bytes",
                            preview(record.key, example_bytes) + ": key " + std::to_string(record.key.size()) +
                                " + value " + std::to_string(largest) + " bytes, " + place);
        return true;
    }
    if (expired) batch_.tally.refuse("already expired", preview(record.key, example_bytes) + ", " + place);
    return expired;
}

/// Puts a record into the batch, after sending what must go before it.
Result<Done> Run::add(import::Found found) {
    const std::string place = "line " + std::to_string(found.line);
    if (found.kind == import::Found::Kind::settings) return Done{};
    if (found.kind == import::Found::Kind::refused) {
        batch_.tally.refuse(found.refusal.reason,
                            place + (found.refusal.detail.empty() ? "" : ": " + found.refusal.detail));
        return Done{};
    }
    Record& record = found.record;
    if (record.key.empty()) {
        batch_.tally.refuse("empty key", place);
        return Done{};
    }
    if (!record.key_if_taken.empty() && seen_.contains(record.key)) record.key = record.key_if_taken;
    seen_.add(record.key);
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

Result<Done> Run::settled(Batch& batch) {
    std::string keys;
    for (std::size_t i = 0; i < batch.records.size(); ++i) {
        if (!batch.stored[i]) continue;
        if (acked_ >= 0) keys += session_.shown(batch.records[i].key) + "\n";
        state_.last_key = batch.records[i].key;
    }
    // Written before the note: a record may be listed twice after a crash, never missed.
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
    if (!progress_.show(batch.end_offset, state_.tally) || !clean_) return Done{};
    if (auto saved = note_.save(state_); !saved) {
        session_.out.remark("(cannot note how far it got, so a later run starts over: " + saved.failure().sentence +
                            ")");
        note_ = NoteFile();
    }
    return Done{};
}

Exit run(const Import& wanted, Session& session) {
    return Run(wanted, session).go();
}

}  // namespace

void add_import(Verb& ashlar) {
    Verb& verb = ashlar.verb("import", "Store every record of a file: JSON lines, CSV, Debian control");
    auto& asked = verb.does<Import>(run);
    auto& delimiter = verb.keep<std::string>();
    auto& column = verb.keep<std::string>();
    verb.option("file", &asked.file, "File to read, also packed with gzip or zstd; - is standard input")
        .required()
        .offers(Offers::files);
    verb.table(asked.table);
    verb.option(
        "--create-table", &asked.create_table,
        "Make the table if it is missing, as the file says if it is an export (one of the same name is made anyway)");
    verb.option("--format", &asked.format, "json, csv or control (default: by the file's name, or its beginning)")
        .offers(Offers::listed);
    verb.option("--encoding", &asked.encoding,
                "What the text is in, such as windows-1252 (default: UTF-8, or UTF-16 where that is certain); "
                "binary: any bytes");
    verb.option("--key-field", &asked.key_field, "JSON: the member that is the key; the whole object is the value");
    verb.option("--ttl-field", &asked.ttl_field,
                "JSON: the member with the seconds that a value lives; 0 or less: for ever");
    verb.option("--key-column", &column, "CSV: the column that is the key (default: key, or the first)");
    verb.option("--value-column", &asked.value_column,
                "CSV: store this column alone (default: value, or the row as JSON)");
    verb.option("--delimiter", &delimiter, "CSV: what separates fields (default: as the first rows have it)");
    verb.number("--header-line", asked.header_line,
                "CSV: the line that names the columns (default: the first, or the one below a title)", 1);
    verb.bytes("--key-prefix", asked.key_prefix, "Put this before every key", "key prefix");
    verb.parsed(
        "--ttl", [&asked](const std::string& typed) { return finish_ttl(typed, asked.ttl_s); },
        "Expire after this time, unless the file says when: 30s, 1h30m, 7d (a bare number: seconds)");
    verb.number("--batch", asked.batch, "Records per request (default: 128, at most the server's bound)", 0,
                std::numeric_limits<std::uint32_t>::max());
    verb.size("--record-bytes-max", asked.record_bytes_max,
              "Longer records are refused: 64k, 4M (a bare number: bytes; default: what the node's largest entry "
              "may take)");
    verb.option("--state", &asked.state_file, "Where to note how far it got (default: FILE.ashlar-import)")
        .offers(Offers::files);
    verb.flag_against("--no-resume", asked.resume, "Start over, whatever an earlier run noted");
    verb.option("--acked", &asked.acked_file, "Append the key of each stored record, in order").offers(Offers::files);
    verb.option("--strict", &asked.strict, "Refused records are a failure");
    verb.request_options(asked.options, Verb::Requests::write);
    verb.check([&](const Common&) { return finish_import(asked, delimiter, column); });
}

}  // namespace ashlar::cli
