// The command `cluster autoscale` adds and removes nodes as the load changes, until it is interrupted.
#include <algorithm>

#include "arguments/duration.h"
#include "autoscale/operator.h"
#include "commands/cluster.h"
#include "common/signals.h"
#include "kubernetes/pod_commands.h"
#include "kubernetes/scaler.h"
#include "output/byte_text.h"

namespace ashlar::cli {
namespace {

struct AutoscaleOptions : autoscale::Wanted, kubernetes::InRelease {};

Exit run(const AutoscaleOptions& wanted, Session& session) {
    watch_interrupts();
    const auto log_line = [&session](const std::string& sentence) {
        session.out.line(escape(sentence));
        session.out.flush();
    };
    log_line("autoscaling started with --max-nodes " + std::to_string(wanted.most) + " per data centre" +
             (wanted.dry_run ? "; this is a dry run, so nothing will change" : ""));
    const std::int64_t usual_ms = wanted.look_every_s * 1000;
    if (wanted.release.name.empty()) {
        autoscale::Operator autoscaler(wanted, session, log_line);
        for (; interrupted() == 0; pause_unless_interrupted(usual_ms)) autoscaler.look();
        autoscaler.withdraw();
        return Exit::ok;
    }
    kubernetes::Scaler scaler(wanted, wanted.release, kubernetes::api_server_of_pod(wanted.account_directory), session,
                              log_line);
    while (interrupted() == 0)
        pause_unless_interrupted(scaler.look() ? std::min<std::int64_t>(usual_ms, 2000) : usual_ms);
    scaler.withdraw_targets();
    return Exit::ok;
}

}  // namespace

void add_cluster_autoscale(Verb& ashlar) {
    Verb& verb =
        ashlar.verb("cluster").verb("autoscale", "Add and remove nodes as the load changes, until interrupted");
    auto& asked = verb.does<AutoscaleOptions>(run);
    verb.number("--max-nodes", asked.most,
                "Maximum number of nodes per data centre (of machines, if each runs several nodes)", 1, 4096)
        .required();
    capacity_options(verb, asked.rules);
    verb.check([&asked](const Common&) -> std::optional<Failure> {
        if (asked.rules.least > asked.most) return misused("--min-nodes must not exceed --max-nodes");
        return std::nullopt;
    });
    verb.option("--add-command", &asked.add_command,
                "Shell command that starts a machine with node $ASHLAR_NODE in $ASHLAR_DATACENTRE and $ASHLAR_RACK");
    verb.option("--remove-command", &asked.remove_command,
                "Shell command that releases a machine from --add-command after its node $ASHLAR_NODE has left");
    const auto replace_after = [&asked](const std::string& typed) -> std::optional<Failure> {
        asked.replace_dead_after_s = kit::read_seconds(typed).value_or(0);
        if (asked.replace_dead_after_s != 0) return std::nullopt;
        return misused("--replace-dead-after " + typed + " is not a duration, such as 30m");
    };
    verb.parsed("--replace-dead-after", replace_after,
                "Replace a node that has been down for this long (default: never)")
        .called("TIME");
    verb.number("--every", asked.look_every_s, "Seconds between checks (default: 15)", 1, 3600);
    verb.option("--dry-run", &asked.dry_run, "Print the actions without performing them");
    kubernetes::release_options(verb, asked, true);
    verb.check([&asked](const Common&) -> std::optional<Failure> {
        if (asked.release.name.empty() ||
            (asked.add_command.empty() && asked.remove_command.empty() && asked.replace_dead_after_s == 0))
            return std::nullopt;
        return misused("--statefulset cannot be combined with --add-command, --remove-command or --replace-dead-after");
    });
}

}  // namespace ashlar::cli
