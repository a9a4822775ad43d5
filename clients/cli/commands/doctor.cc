// The command `doctor` finds problems on this machine that would harm a node, and says how to fix them.
#include "doctor/doctor.h"

#include <algorithm>
#include <cstdlib>

#include "arguments/verb.h"
#include "common/daemon_program.h"
#include "connection/local_node.h"
#include "output/byte_text.h"
#include "output/json_output.h"
#include "playground/layout.h"

namespace ashlar::cli {
namespace {

using doctor::Check;
using doctor::Checks;

struct Doctor {
    std::string config, daemon;  ///< If empty, the paths that a starting node would use.
    unsigned node = 1;
};

/// Returns the certificate from --tls-dir, or else the node's own if it is readable.
std::shared_ptr<const TlsKeys> keys_for(const doctor::NodeSettings& settings, const Session& session) {
    if (session.admin_route.keys || settings.certificate_ends == 0) return session.admin_route.keys;
    return keys_of_node([&](const std::string& name) { return settings.text(name); });
}

/// Returns the node's status, or nothing if the node does not answer.
std::optional<thrift::StatusResponse> ask_node(const doctor::NodeSettings& settings, const Session& session) {
    Endpoint admin = settings.listen("admin");
    if (admin.port == 0) return std::nullopt;
    if (admin.host == "0.0.0.0") admin.host = "127.0.0.1";
    if (admin.host == "::") admin.host = "::1";
    constexpr std::int64_t patience_ms = 2000;
    Connection<thrift::AshlarAdminClient> node(
        Route{{admin}, "--admin", patience_ms, false, keys_for(settings, session)});
    node.take_waiting();
    auto status = node.ask(Repeat::never, &thrift::AshlarAdminClient::status);
    if (!status) return std::nullopt;
    return *status;
}

Checks all_checks(const Doctor& wanted, const Session& session) {
    Checks out;
    const std::string ashlard = daemon_program(wanted.daemon);
    doctor::Service service = doctor::read_service(wanted.node);
    const auto settings = doctor::read_settings(ashlard, wanted.config, service, out);
    if (settings) doctor::find_process(*settings, service);
    out.insert(out.begin(), doctor::check_service(service));
    out.push_back(doctor::check_clock());
    if (!settings) {
        out.push_back(doctor::check_swap(service));
        return out;
    }
    out.push_back(doctor::check_security(*settings));
    const auto status = ask_node(*settings, session);
    out.push_back(doctor::check_descriptors(*settings, service));
    out.push_back(doctor::check_memory(*settings, service));
    out.push_back(doctor::check_swap(service));
    out.push_back(doctor::check_data_directory(*settings, service));
    doctor::check_disk(*settings, out);
    doctor::check_ports(*settings, service, status.has_value(), out);
    const bool is_seed_reached = settings->clustered && doctor::check_seeds(*settings, out);
    if (settings->clustered) doctor::check_callers(*settings, out);
    if (status) doctor::check_others(*status, is_seed_reached, out);
    if (status) doctor::check_neighbours(*settings, *status, out);
    return out;
}

void print_json(const Checks& checks, Session& session) {
    auto document = json_document();
    boost::json::array all;
    for (const Check& one : checks)
        all.push_back({{"name", one.name},
                       {"good", one.harm.empty()},
                       {"measured", one.measured},
                       {"harm", one.harm},
                       {"remedy", one.harm.empty() ? "" : one.remedy}});
    document["checks"] = std::move(all);
    session.document(document);
}

void print_text(const Checks& checks, Output& out) {
    Grid grid({"CHECK", "", "RESULT"});
    for (const Check& one : checks)
        grid.add({escape(one.name), one.harm.empty() ? out.paint(Colour::green, "ok") : out.paint(Colour::yellow, "!!"),
                  escape(one.measured.substr(0, one.measured.find('\n')))});
    grid.print(out);
    for (const Check& one : checks) {
        if (one.harm.empty()) continue;
        out.line("");
        out.line(out.paint(Colour::bold, escape(one.name)) + ": " + one.harm);
        for (std::string_view rest = one.measured; rest.find('\n') != std::string_view::npos;) {
            rest.remove_prefix(rest.find('\n') + 1);
            out.line("  " + escape(rest.substr(0, rest.find('\n'))));
        }
        out.line("  To fix: " + one.remedy);
    }
}

/// In a shell that has read a playground's file `env`, the node to check is one of that playground.
Doctor with_playground(Doctor wanted, Session& session) {
    const char* directory = std::getenv("PLAYGROUND");
    if (directory == nullptr || !wanted.config.empty()) return wanted;
    const auto layout = play::read_layout(directory);
    if (!layout || !*layout || wanted.node > (*layout)->nodes.size()) return wanted;
    const play::NodePlace& node = (*layout)->nodes[wanted.node - 1];
    session.out.remark("(checking " + escape(node.name) + " of the playground in " + escape(directory) + ")");
    return {node.config, wanted.daemon.empty() ? (*layout)->program : wanted.daemon, 1};
}

Exit run(const Doctor& wanted, Session& session) {
    const Checks checks = all_checks(with_playground(wanted, session), session);
    if (session.json)
        print_json(checks, session);
    else
        print_text(checks, session.out);
    const bool is_good = std::all_of(checks.begin(), checks.end(), [](const Check& one) { return one.harm.empty(); });
    return is_good ? Exit::ok : Exit::failed;
}

}  // namespace

void add_doctor(Verb& ashlar) {
    Verb& verb = ashlar.verb("doctor", "Check this machine's clock, limits, disk, ports and network for problems");
    auto& asked = verb.does<Doctor>(run);
    verb.footer =
        "Run this command on the machine where the node runs or will run; some checks require root.\n"
        "It changes nothing. Exit code: 1 if a problem was found.";
    verb.option(
            "--config", &asked.config,
            "The node's configuration file (default: that of the playground in $PLAYGROUND, or the same as ashlard)")
        .offers(Offers::files);
    verb.number("--node", asked.node, "Number of the node to check, on a machine that runs several", 1, 256)
        .shows_default();
    verb.daemon(asked.daemon);
}

}  // namespace ashlar::cli
