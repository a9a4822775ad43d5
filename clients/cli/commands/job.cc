// repair, verify, scrub: long work on several nodes; job list, watch, cancel: what is under way.
#include <algorithm>

#include "arguments/verb.h"
#include "ashlar_constants.h"
#include "commands/job_report.h"
#include "kit/joined.h"
#include "output/byte_text.h"
#include "output/json_output.h"

namespace ashlar::cli {
namespace {

namespace json = boost::json;
using Client = thrift::AshlarAdminClient;

/// `discover` adds the members that --admin does not list.
struct Scrub {
    bool discover = false;
    bool wait = true;
};
struct Repair {
    bool discover = true;
    thrift::RepairRequest request;
    bool verify = false;  ///< only compare, and say by the exit code whether all are equal
    bool wait = true;
};
struct ErrandList {
    bool discover = false;
};
struct ErrandWatch {
    bool discover = false;
    std::int64_t number = 0;
};
struct ErrandCancel {
    bool discover = false;
    std::int64_t number = 0;
};

/// Said without waiting for the end.
void print_begun(const Errands& errands, Session& session) {
    if (session.json) session.document(json_errands(errands.nodes()));
    for (const Asked& asked : errands.nodes())
        if (asked.begun && !session.json)
            session.out.line(escape(asked.status.name) + ": job " + std::to_string(asked.report.errand) +
                             " (ashlar job watch " + std::to_string(asked.report.errand) +
                             (asked.is_discovered ? " --admin " + escape(asked.link->where().text()) : "") + ")");
}

/// A table that is not there has an exit code of its own.
Failure with_exit(Failure failure) {
    if (failure.error_code == thrift::g_ashlar_constants.ERROR_NOT_FOUND) failure.exit = Exit::not_found;
    return failure;
}

/// Why nothing was started anywhere.
std::optional<Failure> nobody(const Errands& errands) {
    for (const Asked& asked : errands.nodes())
        if (asked.begun) return std::nullopt;
    return with_exit(errands.nodes().front().lost.value_or(failed("nothing was started")));
}

/// The first node that could not begin, or was lost; every one is told of.
std::optional<Exit> complain_of_lost(const Errands& errands, Session& session) {
    std::optional<Exit> out;
    for (const Asked& asked : errands.nodes()) {
        if (!asked.lost) continue;
        Failure failure = with_exit(*asked.lost);
        session.out.complain(escape(asked.status.name + ": " + failure.sentence));
        if (!out) out = failure.exit;
    }
    return out;
}

/// Only nodes of that data centre can compare its replicas.
Result<Done> keep_datacentre(const std::string& datacentre, std::vector<Asked>& nodes) {
    auto stands_in = [&](const Asked& asked) {
        const auto& known = asked.status.nodes;
        return std::any_of(known.begin(), known.end(), [&](const thrift::NodeStanding& node) {
            return node.node == asked.status.node && node.datacentre == datacentre;
        });
    };
    if (std::any_of(nodes.begin(), nodes.end(), stands_in)) {
        std::erase_if(nodes, [&](const Asked& asked) { return !stands_in(asked); });
        return Done{};
    }
    std::vector<std::string> there;
    for (const thrift::NodeStanding& node : nodes.front().status.nodes)
        if (node.datacentre == datacentre) there.push_back(node.name);
    if (there.empty()) return misused("there are no nodes in data centre '" + datacentre + "': see ashlar status");
    return failed("none of the nodes in --admin is in data centre " + datacentre + ": pass the admin port of " +
                  kit::joined(there) + " to --admin");
}

/// Those that have no job of the number asked for have nothing to say.
void drop_ignorant(Errands& errands) {
    std::erase_if(errands.nodes(), [](const Asked& asked) {
        return asked.lost && asked.lost->error_code == thrift::g_ashlar_constants.ERROR_NOT_FOUND;
    });
}

Failure unknown_errand(std::int64_t number) {
    Failure out = failed("none of the nodes in --admin has a job " + std::to_string(number) + ": see ashlar job list");
    out.exit = Exit::not_found;
    return out;
}

Exit exit_of(const RepairSum& sum, bool verify) {
    if (verify && sum.keys_differing != 0) return Exit::failed;
    if (sum.silent) return Exit::few_replicas;
    if (sum.cut || sum.failed != 0 || (verify && !sum.all_equal())) return Exit::failed;
    return Exit::ok;
}

/// What came of cancelling it on one node: it may have been over before.
std::string cancelling_of(const thrift::ErrandReport& report) {
    const std::string job = "job " + std::to_string(report.errand);
    const bool over = report.state == "done" || report.state == "failed";
    return job + (over ? " had already ended: " + report.state : " was cancelled");
}

/// What was not compared because nobody was asked who owns it; empty: nothing.
std::string left_out(const Errands& errands, const thrift::RepairRequest& request) {
    if (request.as_first) return "";
    std::vector<std::string> others = errands.left_out(request.datacentre, false);
    const auto& nodes = errands.nodes();
    // One that owns a replica of everything has compared it all.
    if (others.empty() || std::any_of(nodes.begin(), nodes.end(), [](const Asked& asked) {
            return asked.begun && asked.report.repair.partitions_elsewhere == 0;
        }))
        return "";
    return "partitions that are stored only on these nodes were skipped (" + kit::joined(others) +
           "): add their admin ports to --admin";
}

Exit run(const Repair& wanted, Session& session) {
    Errands errands(session);
    if (auto ready = errands.gather(wanted.discover); !ready) return session.fail(ready.failure());
    thrift::RepairRequest request = wanted.request;
    if (request.__isset.datacentre)
        if (auto kept = keep_datacentre(request.datacentre, errands.nodes()); !kept)
            return session.fail(kept.failure());
    // When all that are up are asked, each partition can be left to the first of its owners.
    request.__set_as_first(errands.nodes().size() > 1 && errands.left_out(request.datacentre, true).empty());
    errands.begin(&Client::repair, request);
    if (auto why = nobody(errands)) return session.fail(*why);
    if (wanted.wait) errands.follow();
    std::optional<Exit> lost = complain_of_lost(errands, session);
    if (!wanted.wait) {
        print_begun(errands, session);
        return lost.value_or(Exit::ok);
    }
    const RepairSum sum = sum_of(errands.nodes());
    const std::string missing = left_out(errands, request);
    if (session.json) {
        auto document = json_errands(errands.nodes());
        document["equal"] = !lost && sum.all_equal();
        document["keys_differing"] = sum.keys_differing;
        document["left_out"] = missing;
        session.document(document);
    } else {
        print_repair(errands.nodes(), request.dry_run, session);
        if (!missing.empty()) session.out.line(escape(missing));
    }
    return lost.value_or(exit_of(sum, wanted.verify));
}

Exit run(const Scrub& wanted, Session& session) {
    Errands errands(session);
    if (auto ready = errands.gather(wanted.discover); !ready) return session.fail(ready.failure());
    errands.begin(&Client::scrub, thrift::ScrubRequest());
    if (auto why = nobody(errands)) return session.fail(*why);
    if (wanted.wait) errands.follow();
    std::optional<Exit> lost = complain_of_lost(errands, session);
    if (!wanted.wait) {
        print_begun(errands, session);
        return lost.value_or(Exit::ok);
    }
    if (session.json)
        session.document(json_scrubs(errands.nodes()));
    else
        print_scrub(errands.nodes(), session);
    if (lost) return *lost;
    for (const Asked& asked : errands.nodes()) {
        if (asked.report.state != "done") return Exit::failed;
        for (const thrift::BadBlock& bad : asked.report.scrub.bad)
            if (!is_healed(bad)) return Exit::failed;
    }
    return Exit::ok;
}

Exit run(const ErrandList& wanted, Session& session) {
    Errands errands(session);
    if (auto ready = errands.gather(wanted.discover); !ready) return session.fail(ready.failure());
    Grid grid({"NODE", "JOB", "KIND", "STATE", "STARTED", "DURATION", "PROGRESS"});
    auto document = json_document();
    json::array all;
    for (Asked& asked : errands.nodes()) {
        auto answer = asked.link->ask(Repeat::never, &Client::errands);
        if (!answer) return session.fail(answer.failure());
        for (const thrift::ErrandReport& report : answer->errands) {
            json::object one = json_errand(report);
            one["name"] = asked.status.name;
            all.push_back(std::move(one));
            grid.add({escape(asked.status.name), std::to_string(report.errand), report.kind, report.state,
                      std::to_string(report.began_ms_ago / 1000) + " s ago",
                      std::to_string(report.took_ms / 1000) + " s", progress_of(report)});
        }
    }
    document["errands"] = std::move(all);
    if (session.json)
        session.document(document);
    else
        grid.print(session.out);
    return Exit::ok;
}

Exit run(const ErrandWatch& wanted, Session& session) {
    Errands errands(session);
    if (auto ready = errands.gather(wanted.discover); !ready) return session.fail(ready.failure());
    for (Asked& asked : errands.nodes()) {
        asked.report.errand = wanted.number;
        asked.begun = true;
    }
    errands.follow();
    drop_ignorant(errands);
    if (errands.nodes().empty()) return session.fail(unknown_errand(wanted.number));
    if (auto lost = complain_of_lost(errands, session)) return *lost;
    const thrift::ErrandReport& report = errands.nodes().front().report;
    if (session.json)
        session.document(json_errands(errands.nodes()));
    else if (report.kind == "scrub")
        print_scrub(errands.nodes(), session);
    else
        print_repair(errands.nodes(), report.kind == "verify", session);
    if (report.kind != "scrub") return exit_of(sum_of(errands.nodes()), report.kind == "verify");
    return report.state == "done" ? Exit::ok : Exit::failed;
}

/// Numbers are each node's own: it ends on every one that knows it.
Exit run(const ErrandCancel& wanted, Session& session) {
    Errands errands(session);
    if (auto ready = errands.gather(wanted.discover); !ready) return session.fail(ready.failure());
    thrift::CancelErrandRequest request;
    request.errand = wanted.number;
    errands.begin(&Client::cancel_errand, request);
    drop_ignorant(errands);
    if (errands.nodes().empty()) return session.fail(unknown_errand(wanted.number));
    const std::optional<Exit> lost = complain_of_lost(errands, session);
    errands.look();
    json::array names;
    for (const Asked& asked : errands.nodes()) {
        if (!asked.begun) continue;
        names.emplace_back(asked.status.name);
        if (!session.json) session.out.line(escape(asked.status.name + ": " + cancelling_of(asked.report)));
    }
    if (session.json) {
        auto document = json_document();
        document["cancelled"] = wanted.number;
        document["nodes"] = std::move(names);
        session.document(document);
    }
    return lost.value_or(Exit::ok);
}

/// FIRST..LAST: two tokens of 16 hex digits, of which either may be left out.
std::optional<Failure> finish_range(const std::string& typed, thrift::RepairRequest& out) {
    const std::size_t dots = typed.find("..");
    const auto is_token = [](const std::string& text) {
        return text.empty() ||
               (text.size() == 16 && text.find_first_not_of("0123456789abcdefABCDEF") == std::string::npos);
    };
    const std::string first = typed.substr(0, dots);
    const std::string last = dots == std::string::npos ? std::string("-") : typed.substr(dots + 2);
    if (!is_token(first) || !is_token(last))
        return misused(
            "--range " + typed +
            " is not of the form FIRST..LAST, with tokens of 16 hex digits as printed by ashlar key explain");
    if (!first.empty()) out.__set_first(first);
    if (!last.empty()) out.__set_last(last);
    return std::nullopt;
}

void describe_repair(Verb& verb, bool only_compares, const std::string& exits) {
    auto& asked = verb.does<Repair>(run);
    thrift::RepairRequest& request = asked.request;
    asked.verify = only_compares;
    request.__set_dry_run(only_compares);
    verb.footer =
        "Runs on every node of the cluster. Each node compares its partitions with their other replicas, and the\n"
        "report says if any were not covered. The jobs keep running after Ctrl-C: see ashlar job list --discover.\n" +
        exits;
    verb.option("-t,--table", &request.table, "Compare only this table (default: all tables)").offers(Offers::tables);
    verb.parsed(
        "--range", [&request](const std::string& typed) { return finish_range(typed, request); },
        "Compare only this token range: FIRST..LAST, inclusive, 16 hex digits each");
    verb.option("--dc", &request.datacentre, "Compare only the replicas within this data centre");
    verb.flag_against("--no-wait", asked.wait, "Start the job, print its number and exit");
    verb.flag_against("--no-discover", asked.discover, "Run only on the nodes that are listed in --admin");
    if (!only_compares) verb.option("--dry-run", &request.dry_run, "Report differences without repairing them");
    verb.check([&request](const Common&) {
        request.__isset.table = !request.table.empty();
        request.__isset.datacentre = !request.datacentre.empty();
        return std::nullopt;
    });
}

template <class Command>
Command& with_discover(Verb& verb) {
    Command& command = verb.does<Command>(run);
    verb.option("--discover", &command.discover, "Include all nodes of the cluster, not only those listed in --admin");
    return command;
}

}  // namespace

void add_job(Verb& ashlar) {
    describe_repair(ashlar.verb("repair", "Run anti-entropy now: compare replicas and repair differences"), false,
                    "Exit code: 0 if all replicas were repaired, 4 if one did not respond, 1 on any other failure.");
    describe_repair(ashlar.verb("verify", "Check that replicas are in sync, without changing them"), true,
                    "Exit code: 0 if all replicas are in sync, 1 if any differ, 4 if a replica did not respond.\n"
                    "A write that is in progress can show up as a temporary difference.");

    Verb& scrub = ashlar.verb("scrub", "Check every block on disk and repair damaged ones");
    scrub.footer =
        "Runs on every node listed in --admin and waits until the damaged blocks are repaired.\n"
        "Exit code: 0 if all blocks are intact or repaired, 1 if a damaged block remains.";
    scrub.flag_against("--no-wait", with_discover<Scrub>(scrub).wait, "Start the job, print its number and exit");

    Verb& job = ashlar.verb("job", "List, watch or cancel repair, verify and scrub jobs");
    with_discover<ErrandList>(job.verb("list", "List the running and recent jobs on every node in --admin"));
    Verb& watch = job.verb("watch", "Show a job's progress until it ends");
    watch.number("job", with_discover<ErrandWatch>(watch).number, "Job number").required();
    Verb& cancel = job.verb("cancel", "Cancel a repair or verify job");
    cancel.number("job", with_discover<ErrandCancel>(cancel).number, "Job number").required();
}

}  // namespace ashlar::cli
