// status: how the node is, and how it sees the others.
#include <algorithm>

#include "arguments/verb.h"
#include "ashlar_admin_constants.h"
#include "commands/status_nodes.h"
#include "kit/joined.h"
#include "kit/quantity.h"
#include "kit/text.h"
#include "output/byte_text.h"
#include "output/json_output.h"

namespace ashlar::cli {
namespace {

namespace json = boost::json;
using Client = thrift::AshlarAdminClient;

struct Status {
    bool counters = false;
    bool all = false;
    bool is_porcelain = false;
};

json::object json_facts(const std::vector<thrift::Fact>& facts) {
    json::object out;
    for (const auto& fact : facts) out[fact.name] = fact.text;
    return out;
}

json::array json_members(const thrift::StatusResponse& status) {
    json::array out;
    for (const auto& member : status.members) {
        out.push_back({{"node", member.node},
                       {"address", member.address},
                       {"datacentre", member.datacentre},
                       {"rack", member.rack},
                       {"capacity", member.capacity}});
    }
    return out;
}

json::array json_nodes(const thrift::StatusResponse& status) {
    json::array out;
    for (const auto& node : status.nodes) {
        json::array against(node.against.begin(), node.against.end());
        json::array accused_by(node.accused_by.begin(), node.accused_by.end());
        out.push_back({{"node", node.node},
                       {"name", node.name},
                       {"state", node.state},
                       {"datacentre", node.datacentre},
                       {"rack", node.rack},
                       {"address", node.address},
                       {"incarnation", node.incarnation},
                       {"epoch", node.epoch},
                       {"heard_ms_ago", node.heard_ms_ago},
                       {"against", std::move(against)},
                       {"accused_by", std::move(accused_by)},
                       {"load_milli", node.load_milli},
                       {"hints_stored", node.hints_kept},
                       {"hints_pending", node.hints_owed},
                       {"hints_pending_bytes", node.hints_owed_bytes},
                       // Their former names.
                       {"hints_kept", node.hints_kept},
                       {"hints_owed", node.hints_owed},
                       {"hints_owed_bytes", node.hints_owed_bytes},
                       {"partitions_missed", node.partitions_missed},
                       {"member", node.member},
                       {"convergence_age_ms", node.convergence_age_ms},
                       {"refilling_milli", node.refilling_milli},
                       {"clock_ahead_ms", node.clock_ahead_ms},
                       {"disk", node.disk},
                       {"disk_free_bytes", node.disk_free_bytes}});
        if (node.__isset.machine) out.back().as_object()["machine"] = node.machine;
        if (node.__isset.disk_hangs) out.back().as_object()["disk_hangs"] = node.disk_hangs;
        if (node.__isset.admin_address) out.back().as_object()["admin_address"] = node.admin_address;
    }
    return out;
}

json::array json_convergence(const thrift::StatusResponse& status) {
    json::array out;
    for (const auto& table : status.convergence) {
        out.push_back({{"table", table.table},
                       {"partitions", table.partitions},
                       {"never_proven", table.never_proven},
                       {"oldest_ms", table.oldest_ms},
                       {"tombstones_waiting", table.tombstones_waiting}});
    }
    return out;
}

json::array json_mirrors(const thrift::StatusResponse& status) {
    json::array out;
    for (const auto& mirror : status.mirrors)
        out.push_back({{"table", mirror.table},
                       {"lag_ms", mirror.__isset.lag_ms ? json::value(mirror.lag_ms) : nullptr},
                       {"stopped", mirror.stopped}});
    return out;
}

/// Of a node of an older release, which does not say: empty.
const char* health_name(std::int32_t health) {
    if (health == thrift::g_ashlar_admin_constants.HEALTH_GOOD) return "good";
    if (health == thrift::g_ashlar_admin_constants.HEALTH_WARNING) return "warning";
    return health == thrift::g_ashlar_admin_constants.HEALTH_REFUSING ? "refusing" : "";
}

/// Behind the version; nothing where there is no TLS.
std::string security_text(const thrift::StatusResponse& status) {
    const thrift::SecurityStatus& is = status.security;
    const std::string plain = std::to_string(is.plain_connections);
    if (is.mode == "required")
        return ", TLS required" + (is.plain_connections == 0 ? "" : ", " + plain + " plaintext connections");
    if (is.mode != "both") return "";
    std::string out = ", " + std::to_string(is.tls_connections) + " TLS connections, " + plain + " plaintext";
    for (const std::string& node : is.plain_nodes)
        out += (&node == &is.plain_nodes.front() ? ", nodes without TLS: " : ", ") + escape(node);
    return out;
}

/// For scripts: whether requests are refused that ask for nothing special.
Exit exit_of(const thrift::StatusResponse& status) {
    return status.health == thrift::g_ashlar_admin_constants.HEALTH_REFUSING ? Exit::failed : Exit::ok;
}

const char* standing_of(const thrift::StatusResponse& status) {
    if (status.epoch == 0) return "forming";
    const bool is_removed =
        status.__isset.removed ? status.removed : reason_of_older_node(0, status.problem) == "removed";
    return is_removed ? "removed" : "joined";
}

/// Escapes a text so that it is one word.
std::string as_word(const std::string& text) {
    std::string out;
    for (const char sign : escape(text)) out += sign == ' ' ? "\\x20" : std::string(1, sign);
    return out;
}

/// The words are a contract with scripts (packaging/man/ashlar.1). Lines and fields may be added, but never changed.
void print_porcelain(const thrift::StatusResponse& status, Output& out) {
    out.line(kit::text("standing ", standing_of(status), "\nhealth ", health_name(status.health), "\nepoch ",
                       status.epoch, "\nuptime_s ", status.uptime_s));
    if (status.__isset.replicator) out.line("replicator " + as_word(status.replicator));
    if (!status.problem.empty()) out.line("problem " + escape(status.problem));
    for (const auto& node : status.nodes) {
        const auto placed = std::ranges::find(status.members, node.node, &thrift::RingMember::node);
        out.line(kit::text("node name=", as_word(node.name), " state=", node.state, " member=",
                           node.member ? "true" : "false", " epoch=", node.epoch, " hints_stored=", node.hints_kept,
                           " rack=", as_word(placed == status.members.end() ? node.rack : placed->rack)));
    }
}

void print_json(const thrift::StatusResponse& status, bool counters, Session& session) {
    auto document = json_document();
    document["state"] = status.state;
    document["health"] = health_name(status.health);
    document["verdict"] = status.verdict;
    document["warnings"] = json::array(status.warnings.begin(), status.warnings.end());
    document["capacity"] = json::array(status.capacity.begin(), status.capacity.end());
    document["advice"] = json::array(status.advice.begin(), status.advice.end());
    document["version"] = status.version;
    document["cluster"] = status.cluster;
    if (status.__isset.cluster_id) document["cluster_id"] = status.cluster_id;
    document["node"] = status.node;
    document["name"] = status.name;
    document["incarnation"] = status.incarnation;
    document["epoch"] = status.epoch;
    document["uptime_s"] = status.uptime_s;
    if (status.__isset.security) {
        document["security"] = {
            {"mode", status.security.mode},
            {"certificate_ends", status.security.certificate_ends},
            {"plain_connections", status.security.plain_connections},
            {"tls_connections", status.security.tls_connections},
            {"plain_nodes", json::array(status.security.plain_nodes.begin(), status.security.plain_nodes.end())}};
    }
    document["members"] = json_members(status);
    document["nodes"] = json_nodes(status);
    document["problem"] = status.problem;
    document["convergence_target_ms"] = status.convergence_target_ms;
    document["convergence"] = json_convergence(status);
    document["tombstones_wait_for"] = json::array(status.tombstones_wait_for.begin(), status.tombstones_wait_for.end());
    json::object silent;
    for (const auto& [endpoint, why] : session.admin.passed_over()) silent[endpoint] = why;
    document["silent"] = std::move(silent);
    document["engine"] = json_facts(status.engine);
    document["standing"] = standing_of(status);
    if (status.__isset.replicator) document["replicator"] = status.replicator;
    if (status.__isset.mirrors) document["mirrors"] = json_mirrors(status);
    if (counters) document["counters"] = json_facts(status.counters);
    session.document(document);
}

std::string age_text(std::int64_t ms) {
    return ms < 10'000 ? kit::written_tenths(ms / 100, "s") : kit::approximate_seconds(ms / 1000);
}

/// How long ago the replicas of what this node owns were proven equal, and what waits for such proofs.
void print_convergence(const thrift::StatusResponse& status, Output& out) {
    if (status.convergence.empty()) return;
    out.line("");
    Grid grid({"TABLE", "PARTITIONS", "NOT YET VERIFIED", "CONVERGENCE AGE", "TOMBSTONES PENDING"});
    for (const auto& table : status.convergence) {
        std::string age = age_text(table.oldest_ms);
        if (table.oldest_ms > status.convergence_target_ms)
            age += " (target " + age_text(status.convergence_target_ms) + ")";
        grid.add({escape(table.table), std::to_string(table.partitions), std::to_string(table.never_proven), age,
                  grouped(table.tombstones_waiting)});
    }
    grid.print(out);
    if (!status.tombstones_wait_for.empty())
        out.line("tombstone removal is waiting for " + escape(kit::joined(status.tombstones_wait_for)));
    else if (std::ranges::any_of(status.convergence, [](const auto& table) { return table.tombstones_waiting > 0; }))
        out.line(
            "tombstones are removed once all replicas have been in sync for limits.tombstone_grace (default 10 min)");
}

void print_mirrors(const thrift::StatusResponse& status, Output& out) {
    if (status.mirrors.empty()) return;
    out.line("");
    Grid grid({"MIRROR TARGET", "LAG"});
    for (const auto& mirror : status.mirrors)
        grid.add({escape(mirror.table), (mirror.__isset.lag_ms ? age_text(mirror.lag_ms) : "unknown") +
                                            (mirror.stopped ? " (stopped)" : "")});
    grid.print(out);
}

void print_facts(const char* title, const std::vector<thrift::Fact>& facts, Session& session) {
    if (facts.empty()) return;
    session.out.line("");
    Grid grid({title, ""});
    for (const auto& fact : facts)
        if (!fact.__isset.renamed_to) grid.add({escape(fact.name), escape(fact.text)});
    grid.print(session.out);
}

/// Asked before the node that answered, in vain.
void complain_of_silent(const thrift::StatusResponse& status, Session& session) {
    const std::string silent = passed_over_text(session.admin.passed_over());
    if (!silent.empty())
        session.out.complain(escape("skipped " + silent + "; showing the status reported by " + status.name + " at " +
                                    session.admin.where().text()));
}

/// A node that does not report its health is judged by its state alone.
void print_health(const thrift::StatusResponse& status, Output& out) {
    const auto& is = thrift::g_ashlar_admin_constants;
    const bool is_good = status.state == "serving" && status.health <= is.HEALTH_GOOD;
    const bool is_refusing = status.health == is.HEALTH_REFUSING;
    const std::string health = is_good ? "Healthy" : is_refusing ? "Unhealthy" : "Warning";
    const Colour colour = is_good ? Colour::green : is_refusing ? Colour::red : Colour::yellow;
    out.line(out.paint(colour, escape(health + ": " + (status.verdict.empty() ? status.state : status.verdict))));
    for (const std::string& warning : status.warnings) out.line(out.paint(Colour::yellow, escape("  " + warning)));
    for (const std::string& advice : status.advice) out.line(escape("  " + advice));
}

Exit run(const Status& wanted, Session& session) {
    thrift::StatusRequest request;
    request.__set_counters(wanted.counters);
    session.admin.take_waiting();  // it says what it waits for
    auto status = session.admin.ask(Repeat::elsewhere, &Client::status, request);
    if (!status && wanted.is_porcelain && !session.json) session.out.line("error " + reason_of(status.failure()));
    if (!status) return session.fail(status.failure());
    complain_of_silent(*status, session);
    if (session.json || wanted.is_porcelain) {
        session.json ? print_json(*status, wanted.counters, session) : print_porcelain(*status, session.out);
        return exit_of(*status);
    }
    Output& out = session.out;
    print_health(*status, out);
    out.line("cluster " + escape(status->cluster) +
             (status->__isset.cluster_id ? " (" + escape(status->cluster_id) + ")" : "") + ", ring epoch " +
             std::to_string(status->epoch));
    out.line("node " + escape(status->name + ": " + status->state) + ", up " +
             kit::approximate_seconds(status->uptime_s) + ", ashlard " + escape(status->version) +
             security_text(*status));
    out.line("");
    if (!status->problem.empty()) {
        out.line(out.paint(Colour::yellow, escape(status->problem)));
        out.line("");
    }
    print_nodes(*status, wanted.all, out);
    print_convergence(*status, out);
    print_mirrors(*status, out);
    if (wanted.counters) {
        print_facts("ENGINE", status->engine, session);
        print_facts("COUNTER", status->counters, session);
    }
    return exit_of(*status);
}

}  // namespace

void add_status(Verb& ashlar) {
    Verb& status = ashlar.verb("status", "Show the health of the cluster and the state of each node");
    auto& wanted = status.does<Status>(run);
    status.option("--counters", &wanted.counters, "Also show storage engine statistics and the node's counters");
    status.option("--all", &wanted.all, "List every node; above 50 nodes, the default is to list those in trouble");
    status.option("--porcelain", &wanted.is_porcelain, "Print the status in fixed words, for scripts");
    status.footer =
        "The first line is Healthy, Warning (something needs attention) or Unhealthy (requests at a table's default\n"
        "consistency level are being rejected). The exit code is 1 if it is Unhealthy, and 3 if no node is reachable.";
}

}  // namespace ashlar::cli
