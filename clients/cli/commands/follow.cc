// The command `follow` prints a table's change feed as JSON Lines, or applies it to a mirror (docs/change_feed.md and
// docs/disaster_recovery.md).
#include "arguments/duration.h"
#include "arguments/verb.h"
#include "client/feed_reader.h"
#include "common/signals.h"
#include "follow/options.h"
#include "follow/outages.h"
#include "follow/position_file.h"
#include "mirror/command.h"
#include "output/byte_text.h"
#include "output/entry_line.h"
#include "settings/calls.h"

namespace ashlar::cli {
namespace {

/// Prints the feed. The position file never gets ahead of the lines that were delivered.
class FeedPrinter {
public:
    FeedPrinter(const follow::Options& wanted, Session& session) : wanted_(wanted), session_(session) {}

    Result<Done> run() {
        if (!wanted_.position_file.empty()) {
            auto opened = follow::PositionFile::open(wanted_.position_file);
            if (!opened) return opened.failure();
            file_ = std::move(*opened);
        }
        auto channel = follow::open_patient_channel(session_);
        if (!channel) return channel.failure();
        watch_interrupts();
        session_.out.end_incomplete_line();
        const client::ChangesOptions from{file_ ? file_->position() : std::nullopt, wanted_.share.number,
                                          wanted_.share.count, wanted_.from_now};
        client::FeedReader reader(std::move(*channel), wanted_.table, from, wanted_.request);
        const auto printed = print_pages(reader);
        const auto saved = save();
        if (!printed || !saved) return printed ? saved : printed;
        if (file_ && session_.out.gone() && (!is_complete_ || unsaved_))
            return failed("the program reading the changes closed the pipe; the next run resumes from " +
                          wanted_.position_file);
        return Done{};
    }

private:
    /// The minimum interval between saves of the position. Each save syncs the disk, so not every page gets one.
    static constexpr std::int32_t save_every_ms = 1000;

    Result<Done> print_pages(client::FeedReader& reader) try {
        while (!is_complete_ && session_.out.trouble().empty()) {
            const std::int32_t wait_ms = unsaved_ ? save_every_ms : client::usual_wait_ms;
            const auto page = reader.next(wanted_.until_caught_up ? 0 : wait_ms);
            if (!page) break;
            print(*page);
            is_complete_ = wanted_.until_caught_up && page->caught_up;
            if (is_complete_ && page->unreachable > 0)
                session_.out.remark("(caught up without the changes recorded by " +
                                    counted(static_cast<std::size_t>(page->unreachable), "unreachable node") + ")");
            if (file_) unsaved_ = page->position;
            if (client::Clock::now() < next_save_) continue;
            if (auto saved = save(); !saved) return saved;
        }
        return Done{};
    } catch (const Fault& fault) {
        const Failure why = session_.data.explain(fault);
        const bool is_about_position =
            why.error_code == client::api.ERROR_CONFLICT || why.error_code == client::api.ERROR_INVALID_REQUEST;
        return file_ && file_->position() && is_about_position ? file_->unusable(why) : why;
    }

    void print(const thrift::ChangesResponse& page) {
        if (page.snapshot_begins) session_.out.line(R"({"snapshot":"begin"})");
        for (const thrift::ScanEntry& entry : page.changes) session_.out.raw(entry_line(entry));
        if (page.snapshot_ends) session_.out.line(R"({"snapshot":"end"})");
        session_.out.flush();
    }

    Result<Done> save() {
        if (!unsaved_ || !session_.out.deliver()) return Done{};
        next_save_ = client::Clock::now() + std::chrono::milliseconds(save_every_ms);
        return file_->save(*std::exchange(unsaved_, std::nullopt));
    }

    const follow::Options& wanted_;
    Session& session_;
    std::unique_ptr<follow::PositionFile> file_;
    std::optional<std::string> unsaved_;  ///< The position after the last printed lines, until it is saved.
    client::Clock::time_point next_save_;
    bool is_complete_ = false;
};

Exit run(const follow::Options& wanted, Session& session) {
    if (wanted.compare) {
        const auto is_equal = mirror::print_comparison(wanted, session);
        return !is_equal ? session.fail(is_equal.failure()) : *is_equal ? Exit::ok : Exit::conflict;
    }
    const bool is_mirror = !wanted.into.clients.endpoints.empty();
    const auto done = is_mirror ? mirror::mirror_table(wanted, session) : FeedPrinter(wanted, session).run();
    if (interrupted() != 0 && (done || is_mirror)) return interrupted_exit();
    return done ? Exit::ok : session.fail(done.failure());
}

/// The options that describe a mirror's target, as they were typed.
struct TypedTarget {
    std::string clients, admin, tls_dir, lease, report_every;
    bool is_plaintext = false;
};

std::optional<Failure> finish_interval(const std::string& name, const std::string& typed, std::int64_t least_ms,
                                       std::int64_t& out) {
    if (typed.empty()) return std::nullopt;
    out = parse_milliseconds(typed).value_or(0);
    if (out >= least_ms && out <= 3'600'000) return std::nullopt;
    return misused(name + " " + typed + " is not a duration between " + std::to_string(least_ms) + "ms and 1h");
}

std::optional<Failure> finish_target(const TypedTarget& typed, const Common& common, follow::Options& out) {
    const int tasks = out.check + out.compare + out.copy_back + !out.accept_loss.empty();
    if (!out.save_file.empty() && (typed.clients.empty() || out.compare))
        return misused("--save requires --into, and cannot be combined with --compare");
    if (typed.clients.empty()) {
        const std::string others = out.into_table + typed.admin + typed.tls_dir + typed.lease + typed.report_every;
        if (others.empty() && !typed.is_plaintext && tasks == 0 && !out.force) return std::nullopt;
        return misused("the options of a mirror require --into HOST. See ashlar follow --help");
    }
    if (!out.position_file.empty() || out.from_now)
        return misused(
            "--into cannot be used with --position or --from-now: a mirror keeps its position at the target");
    if (tasks > 1) return misused("give only one of --check, --compare, --copy-back and --accept-loss");
    if (auto bad = finish_interval("--lease", typed.lease, 1000, out.lease_ms)) return bad;
    if (auto bad = finish_interval("--report-every", typed.report_every, 100, out.report_every_ms)) return bad;
    if (out.into_table.empty()) out.into_table = out.table;

    const auto clients = follow::second_route(common, "--into", typed.clients, typed.tls_dir, typed.is_plaintext);
    if (!clients) return clients.failure();
    const Route& route = out.into.clients = *clients;
    Route& admin = out.into.admin = {{}, "--into-admin", std::max(route.timeout_ms, agreement_ms), false, route.keys};
    if (typed.admin.empty()) {
        // Without --into-admin, guess the admin port 7312 only for nodes that use the default client port 7311. A node
        // on another client port may share its machine with a different node, to which port 7312 belongs.
        for (const Endpoint& node : route.endpoints)
            if (node.port == 7311) admin.endpoints.push_back({node.host, 7312});
        return std::nullopt;
    }
    const auto given = parse_endpoints(typed.admin, 7312);
    if (!given) return misused(given.error().detail);
    admin.endpoints = *given;
    return std::nullopt;
}

void add_mirror_options(Verb& verb, follow::Options& asked) {
    auto& typed = verb.keep<TypedTarget>();
    verb.option("--into", &typed.clients, "Mirror the table to the cluster with these client addresses").called("HOST");
    verb.option("--into-table", &asked.into_table, "Name of the table at the target (default: the same name)");
    verb.option("--into-admin", &typed.admin, "Admin addresses of the target, for creating missing tables")
        .called("HOST");
    verb.option("--into-tls-dir", &typed.tls_dir, "Certificates for the target (default: those of --tls-dir)")
        .offers(Offers::files);
    verb.option("--into-plaintext", &typed.is_plaintext, "Connect to the target without TLS")
        .excludes("--into-tls-dir");
    verb.option("--check", &asked.check, "Compare all keys of the mirror, repair the differences, and exit");
    verb.option("--compare", &asked.compare, "List the keys that differ between the two tables, and change nothing");
    verb.option("--copy-back", &asked.copy_back, "Give the source the writes and removals that it has lost, and exit");
    verb.option("--accept-loss", &asked.accept_loss,
                "End the stop with this ID by making the target equal to the source, and exit")
        .called("ID");
    verb.option("--save", &asked.save_file, "File for the values that are replaced (default: a new file here)")
        .called("FILE")
        .offers(Offers::files);
    verb.option("--force", &asked.force, "Start a mirror into a table that has keys, and replace or remove them");
    verb.option("--lease", &typed.lease, "Time after which a standby takes over from a silent mirror (default: 10s)")
        .called("TIME");
    verb.option("--report-every", &typed.report_every, "Interval of the mirror's lag reports (default: 10s)")
        .called("TIME");
    verb.check([&](const Common& common) { return finish_target(typed, common, asked); });
}

}  // namespace

void add_follow(Verb& ashlar) {
    Verb& verb = ashlar.verb("follow", "Print the changes of a table as JSON Lines, or mirror them to another cluster");
    auto& asked = verb.does<follow::Options>(run);
    verb.option("name", &asked.table, "Table name").required().offers(Offers::tables);
    verb.option("--position", &asked.position_file, "Resume from the position in this file, and keep it up to date")
        .called("FILE")
        .offers(Offers::files);
    const auto share = [&asked](const std::string& typed) -> std::optional<Failure> {
        const auto parsed = follow::Share::parse(typed);
        if (!parsed) return misused("--share " + typed + " is not a share such as 3/8, of at most 65,536 shares");
        asked.share = *parsed;
        return std::nullopt;
    };
    verb.parsed("--share", share, "Follow only one of several equal parts of the table, such as 3/8").called("I/N");
    verb.option("--from-now", &asked.from_now, "Without a position, skip the first snapshot");
    verb.option("--until-caught-up", &asked.until_caught_up, "Exit once all changes have been delivered");
    add_mirror_options(verb, asked);
    verb.request_options(asked.request, Verb::Requests::read);
}

}  // namespace ashlar::cli
