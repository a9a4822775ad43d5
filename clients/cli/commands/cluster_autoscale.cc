// ashlar cluster autoscale: keeps as many nodes as the traffic needs, until it is ended.
#include <chrono>
#include <thread>

#include "arguments/duration.h"
#include "autoscale/operator.h"
#include "commands/cluster.h"
#include "import/interrupt.h"
#include "output/byte_text.h"

namespace ashlar::cli {
namespace {

Exit run(const autoscale::Wanted& wanted, Session& session) {
    import::watch_interrupts();
    const auto say = [&session](const std::string& sentence) {
        session.out.line(escape(sentence));
        session.out.flush();
    };
    autoscale::Operator at(wanted, session, say);
    say("keeps as many nodes as the traffic needs, at most " + std::to_string(wanted.most) + " in each data centre" +
        (wanted.dry_run ? "; only says what it would do" : ""));
    while (import::interrupted() == 0) {
        at.look();
        const auto next = std::chrono::steady_clock::now() + std::chrono::seconds(wanted.look_every_s);
        while (import::interrupted() == 0 && std::chrono::steady_clock::now() < next)
            std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
    return Exit::ok;
}

}  // namespace

void add_cluster_autoscale(Verb& ashlar) {
    Verb& verb = ashlar.verb("cluster").verb("autoscale", "Run on, and keep as many nodes as the traffic needs");
    auto& asked = verb.does<autoscale::Wanted>(run);
    verb.number("--most", asked.most, "Nodes in each data centre, never passed; machines, where these run several", 1,
                4096)
        .required();
    capacity_options(verb, asked.rules);
    verb.check([&asked](const Common&) -> std::optional<Failure> {
        if (asked.rules.least > asked.most) return misused("--least must not be above --most");
        return std::nullopt;
    });
    verb.option("--add-command", &asked.add_command,
                "Starts a machine with a node named $ASHLAR_NODE, in $ASHLAR_DATACENTRE and $ASHLAR_RACK");
    verb.option("--remove-command", &asked.remove_command,
                "Returns a machine that was asked for, once its node $ASHLAR_NODE has left");
    const auto replace_after = [&asked](const std::string& typed) -> std::optional<Failure> {
        asked.replace_dead_after_s = parse_seconds(typed).value_or(0);
        if (asked.replace_dead_after_s != 0) return std::nullopt;
        return misused("--replace-dead-after " + typed + " is not a time, such as 30m");
    };
    verb.parsed("--replace-dead-after", replace_after, "A node that is down for so long is replaced").called("TIME");
    verb.number("--every", asked.look_every_s, "Seconds between two looks (default: 15)", 1, 3600);
    verb.option("--dry-run", &asked.dry_run, "Only say what it would do");
}

}  // namespace ashlar::cli
