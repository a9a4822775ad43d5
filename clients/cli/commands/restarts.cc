// The commands `node safe-to-stop` and `cluster rolling-restart`.
#include "arguments/duration.h"
#include "arguments/verb.h"
#include "common/signals.h"
#include "kit/joined.h"
#include "output/byte_text.h"
#include "output/json_output.h"
#include "restart/rolling_restart.h"

namespace ashlar::cli {
namespace {

struct SafeToStop {
    thrift::CheckStopRequest request;
    std::int64_t wait_s = 0;
    bool is_porcelain = false;
};

boost::json::array json_texts(const std::vector<std::string>& texts) {
    return boost::json::array(texts.begin(), texts.end());
}

Exit run_safe_to_stop(const SafeToStop& wanted, Session& session) {
    const auto deadline = restart::Clock::now() + std::chrono::seconds(wanted.wait_s);
    const auto checked =
        restart::wait_for_passing_reasons(session.admin_route, wanted.request, deadline,
                                          [&](const std::string& line) { session.out.remark(escape(line)); });
    if (!checked && wanted.is_porcelain && !session.json) session.out.line("error " + reason_of(checked.failure()));
    if (!checked) return session.fail(checked.failure());
    const bool safe = checked->reasons.empty();
    const std::string who = kit::joined(wanted.request.nodes);
    if (session.json) {
        auto document = json_document();
        document["nodes"] = json_texts(wanted.request.nodes);
        document["safe"] = safe;
        document["reasons"] = json_texts(checked->reasons);
        document["lasting"] = checked->lasting;
        document["notes"] = json_texts(checked->notes);
        document["verdict"] = restart::verdict_of(*checked);
        document["only_in_memory"] = restart::is_only_in_memory(*checked);
        session.document(document);
    } else if (wanted.is_porcelain) {
        session.out.line(std::string("verdict ") + restart::verdict_of(*checked));
        session.out.line(std::string("only_in_memory ") + (restart::is_only_in_memory(*checked) ? "true" : "false"));
    } else if (safe) {
        session.out.line("it is safe to stop " + escape(who));
        for (const std::string& note : checked->notes) session.out.line("  " + escape(note));
    }
    if (!safe && !session.json) return session.fail(restart::unsafe_to_stop(who, *checked));
    return safe ? Exit::ok : Exit::failed;
}

Exit run_rolling_restart(const restart::RollingOptions& options, Session& session) {
    watch_interrupts();
    const auto print_progress = [&session](const std::string& line) {
        session.json ? session.out.remark(escape(line)) : session.out.line(escape(line));
        session.out.flush();
    };
    restart::RollingOutcome outcome = restart::rolling_restart(session.admin_route, options, print_progress);
    if (outcome.failure && !outcome.remaining.empty() && !options.dry_run)
        outcome.failure->sentence +=
            "\nThe rolling restart has stopped. To continue it, add --from " + outcome.remaining.front();
    if (session.json) {
        auto document = outcome.failure ? json_failure(*outcome.failure) : json_document();
        document["dry_run"] = options.dry_run;
        document["restarted"] = json_texts(outcome.restarted);
        document["remaining"] = json_texts(outcome.remaining);
        session.document(document);
    }
    if (outcome.failure) return tell(*outcome.failure, false, session.out);
    if (!options.dry_run) print_progress("the rolling restart is complete");
    return Exit::ok;
}

void wait_option(Verb& verb, std::int64_t& seconds, const char* about) {
    const auto parse = [&seconds](const std::string& typed) -> std::optional<Failure> {
        constexpr std::int64_t week_s = 7 * 24 * 3600;
        seconds = kit::read_seconds(typed).value_or(0);
        if (seconds > 0 && seconds <= week_s) return std::nullopt;
        return misused("--wait " + typed + " is not a duration from 1s to 7d, such as 10m");
    };
    verb.parsed("--wait", parse, about).called("TIME");
}

void stable_for_option(Verb& verb, std::int64_t& seconds) {
    const auto parse = [&seconds](const std::string& typed) -> std::optional<Failure> {
        constexpr std::int64_t day_s = 24 * 3600;
        seconds = typed == "0" || typed == "0s" ? 0 : kit::read_seconds(typed).value_or(-1);
        if (seconds >= 0 && seconds <= day_s) return std::nullopt;
        return misused("--stable-for " + typed + " is not a duration from 0s to 1d, such as 2m");
    };
    verb.parsed("--stable-for", parse, "How long each node must stay healthy after its restart (default: 30s)")
        .called("TIME");
}

void ignore_table_option(Verb& verb, std::vector<std::string>& tables) {
    verb.option("--ignore-table", &tables,
                "Accept that this table becomes unavailable, or loses data held only in memory")
        .offers(Offers::tables);
}

}  // namespace

void add_restarts(Verb& ashlar) {
    Verb& safe = ashlar.verb("node", "Check whether a node can be stopped")
                     .verb("safe-to-stop", "Check that every table keeps its quorum and its data without these nodes");
    auto& wanted = safe.does<SafeToStop>(run_safe_to_stop);
    safe.footer = "Exit code: 0 if the nodes are safe to stop, 1 if they are not, 5 if a name is unknown.";
    safe.examples = {"ashlar node safe-to-stop n2", "ashlar node safe-to-stop machine:db3 --wait 10m"};
    safe.option("name", &wanted.request.nodes, "Nodes that would be stopped together, or machine:NAME").required();
    ignore_table_option(safe, wanted.request.ignored_tables);
    wait_option(safe, wanted.wait_s, "Wait this long for the nodes to become safe to stop");
    safe.option("--porcelain", &wanted.is_porcelain, "Print the result in fixed words, for scripts");

    Verb& rolling =
        ashlar.verb("cluster").verb("rolling-restart", "Restart the nodes one at a time, each when it is safe");
    auto& options = rolling.does<restart::RollingOptions>(run_rolling_restart);
    rolling.footer =
        "The command also receives $ASHLAR_MACHINE, $ASHLAR_DATACENTRE and $ASHLAR_RACK. It must not prompt for "
        "input.\n"
        "The rolling restart stops at the first problem, and says how to continue.";
    rolling.examples = {"ashlar cluster rolling-restart --dry-run",
                        "ashlar cluster rolling-restart --command ./restart-node.sh --admin db1,db2"};
    rolling.option("--command", &options.command, "Shell command that restarts the node $ASHLAR_NODE on $ASHLAR_HOST");
    rolling.option("--by-machine", &options.by_machine, "Run the command once for all nodes of a machine");
    rolling.option("--from", &options.from, "Begin with this node, in the order of their names");
    rolling.option("--skip", &options.skipped, "Do not restart this node");
    ignore_table_option(rolling, options.ignored_tables);
    wait_option(
        rolling, options.wait_s,
        "Time limit for a node to become safe to stop, for the command, and for the node to recover (default: 10m)");
    stable_for_option(rolling, options.stable_s);
    rolling.option("--dry-run", &options.dry_run, "Check each node and print the order, without running the command");
    rolling.check([&options](const Common&) -> std::optional<Failure> {
        if (!options.command.empty() || options.dry_run) return std::nullopt;
        return misused(
            "cluster rolling-restart requires --command, such as 'ssh $ASHLAR_HOST sudo systemctl restart ashlard'");
    });
}

}  // namespace ashlar::cli
