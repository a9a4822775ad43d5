// The command `playground` runs a whole cluster on this machine until Ctrl-C.
#include <algorithm>
#include <cstring>
#include <filesystem>

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include "arguments/argument_values.h"
#include "arguments/verb.h"
#include "common/daemon_program.h"
#include "common/signals.h"
#include "kit/joined.h"
#include "kit/machine_word.h"
#include "output/byte_text.h"
#include "output/columns.h"
#include "output/json_output.h"
#include "output/machine_column.h"
#include "playground/api_token.h"
#include "playground/forming.h"
#include "playground/free_ports.h"
#include "playground/watch.h"

namespace ashlar::cli {

using namespace play;

namespace {

namespace files = std::filesystem;

/// The directory of a playground, which is removed with this object unless --keep was given. A kept directory is
/// locked, because a second playground would mistake the first one's nodes for its own and stop them.
class Room {
public:
    Room() = default;
    Room(const Room&) = delete;
    Room& operator=(const Room&) = delete;
    ~Room() {
        std::error_code bad;
        if (passing_) files::remove_all(path_, bad);
        if (lock_ >= 0) ::close(lock_);
    }

    Result<Done> open(const std::string& keep) {
        std::error_code bad;
        if (!keep.empty()) {
            path_ = files::absolute(keep).lexically_normal();
            if (!path_.has_filename()) path_ = path_.parent_path();
            files::create_directories(path_, bad);
            if (bad) return failed("cannot create " + path_.string() + ": " + bad.message());
            return lock();
        }
        std::string wanted = (files::temp_directory_path(bad) / "ashlar-playground.XXXXXX").string();
        if (bad || ::mkdtemp(wanted.data()) == nullptr) {
            return failed("cannot create the temporary directory " + wanted + ": " + std::strerror(errno));
        }
        path_ = wanted;
        passing_ = true;
        return Done{};
    }
    std::string path() const { return path_.string(); }

private:
    /// The kernel releases the lock when this process ends, even after a crash.
    Result<Done> lock() {
        const std::string name = path() + "/playground.lock";
        lock_ = ::open(name.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
        if (lock_ < 0) return cannot("open", name);
        if (::flock(lock_, LOCK_EX | LOCK_NB) != 0) {
            char noted[32] = {};
            if (::pread(lock_, noted, sizeof noted - 1, 0) < 0) noted[0] = '\0';
            return failed(path() + " is in use by the playground running as process " + noted +
                          ": stop that playground first, or choose another directory");
        }
        const std::string own = std::to_string(::getpid());
        if (::ftruncate(lock_, 0) != 0 || ::pwrite(lock_, own.data(), own.size(), 0) < 0) return cannot("write", name);
        return Done{};
    }

    files::path path_;
    bool passing_ = false;
    int lock_ = -1;
};

Result<Layout> layout_in(const std::string& directory, const Playground& wanted) {
    FreePorts ports;
    auto found = read_layout(directory);
    if (!found) return found.failure();
    std::string program = daemon_program(wanted.daemon);
    if (*found) {
        Layout& layout = **found;
        const auto datacentres = static_cast<std::size_t>(layout.datacentres);
        const std::size_t nodes = layout.founders() / datacentres, all = layout.nodes.size() / datacentres;
        if (wanted.secure != !layout.keys.empty()) {
            return misused(directory + " contains a playground created " + (wanted.secure ? "without" : "with") +
                           " --secure: use the same options, or choose another directory");
        }
        const std::size_t machines = layout.nodes.front().machine.empty() ? 0 : nodes / layout.together();
        if (machines != static_cast<std::size_t>(wanted.machines)) {
            return misused(directory + " contains a playground created " +
                           (machines == 0 ? "without --machines" : "with --machines " + std::to_string(machines)) +
                           ": use the same options, or choose another directory");
        }
        if (nodes != static_cast<std::size_t>(wanted.nodes) || layout.datacentres != wanted.datacentres ||
            (all - nodes != static_cast<std::size_t>(wanted.waiting) && !wanted.any_waiting)) {
            return misused(directory + " contains a playground created with --nodes " + std::to_string(nodes) +
                           " --dcs " + std::to_string(datacentres) +
                           (all == nodes && wanted.waiting == 0 ? "" : " --waiting " + std::to_string(all - nodes)) +
                           ": use the same options, or choose another directory");
        }
        layout.program = program;
        for (NodePlace& node : layout.nodes)
            if (node.http.port == 0) node.http.port = ports.next();
    }
    const auto next_port = [&ports] { return ports.next(); };
    Layout out = *found ? **found : lay_out(wanted, directory, program, next_port);
    assign_api_ports(out, wanted, next_port);
    return out;
}

std::vector<std::pair<std::string, std::string>> node_settings(const Playground& wanted) {
    auto out = wanted.settings;
    const auto has = [&out](std::string_view begins) {
        return std::ranges::any_of(out, [begins](const auto& setting) { return setting.first.starts_with(begins); });
    };
    // Nodes that share a busy machine are sometimes slow. That should neither add nodes nor throttle rebalancing.
    constexpr const char* patience = "limits.background_backoff_p99";
    if ((wanted.load || wanted.scales) && !has(patience)) out.emplace_back(patience, "1 s");
    // 128 partitions are enough for so few nodes, and are rebalanced faster.
    if (wanted.scales && !has("partitioner.")) out.emplace_back("partitioner.equal_partitions.partitions", "128");
    return out;
}

boost::json::object document_of(const Layout& layout, const Daemons* daemons) {
    auto out = json_document();
    for (auto& member : json_layout(layout)) out[member.key()] = member.value();
    out["ready"] = daemons != nullptr;
    if (daemons == nullptr) return out;
    out["process"] = ::getpid();
    out["table"] = table_name;
    boost::json::array& nodes = out["nodes"].as_array();
    for (std::size_t i = 0; i < nodes.size(); ++i) nodes[i].as_object()["process"] = daemons->process(i);
    return out;
}

void show_what_to_try(const Layout& layout, const Daemons& daemons, const thrift::TableDescription& table,
                      bool has_token, Output& out) {
    out.raw("Table ");
    out.raw(table_name);
    out.raw(": " + counted(static_cast<std::size_t>(table.replicas), "replica"));
    out.raw(layout.datacentres > 1 ? " in each data centre" : "");
    out.line(", reads and writes at " + level_name(table.write_level, table.write_replicas) +
             ". Try this in another terminal:");
    out.line("  . " + quoted_word(layout.directory + "/env"));
    out.line("  ashlar put cup tea && ashlar get cup");
    if (has_token) out.line("  " + curl_example(layout, "cup"));
    out.line("  ashlar key explain cup                      # show the key's replicas and versions");
    out.line("  ashlar status                               # show health, nodes and pending hints");
    const std::size_t members = layout.founders();
    if (members > 2 && layout.together() > 1) {
        std::string kill = "  kill -9";
        for (std::size_t i = members - layout.together(); i < members; ++i)
            kill += " " + std::to_string(daemons.process(i));
        kill.resize(std::max<std::size_t>(kill.size() + 1, 46), ' ');
        out.line(kill + "# kill machine " + layout.nodes[members - 1].machine + "; the cluster keeps serving");
        out.line("  ashlard --config $PLAYGROUND/" + layout.nodes[members - 1].name +
                 "/ashlar.yaml &    # restart one node; it receives its hints");
    } else if (members > 2) {
        std::string kill = "  kill -9 " + std::to_string(daemons.process(members - 1));
        kill.resize(46, ' ');
        out.line(kill + "# kill a node; the cluster keeps serving");
        out.line("  ashlard --config $PLAYGROUND/" + layout.nodes[members - 1].name +
                 "/ashlar.yaml &    # restart it; it receives its hints");
    }
    if (members < layout.nodes.size() && !layout.nodes[members].machine.empty())
        out.line("  ashlar cluster plan --join " + kit::machine_word(layout.nodes[members].machine) +
                 "       # preview adding a machine");
    else if (members < layout.nodes.size())
        out.line("  ashlar cluster plan --join " + layout.nodes[members].name +
                 "               # preview adding a node");
}

void show(const Layout& layout, const Daemons& daemons, std::int64_t epoch, const thrift::TableDescription& table,
          bool has_token, const Playground& wanted, Output& out) {
    const std::size_t waiting = layout.nodes.size() - layout.founders();
    out.line(out.paint(Colour::bold, counted(layout.founders(), "node")) +
             (wanted.machines == 0 ? "" : " on " + counted(layout.founders() / layout.together(), "machine")) +
             (waiting == 0 ? "" : " and " + std::to_string(waiting) + " waiting to join") + " in " +
             counted(static_cast<std::size_t>(layout.datacentres), "data centre") + ", ring epoch " +
             std::to_string(epoch) + ", in " + layout.directory);
    out.line("");
    const MachineColumn machines(layout.nodes, 2);
    Grid grid(machines.head({"NODE", "DATACENTRE", "CLIENTS", "ADMIN", "HTTP", "PROCESS"}));
    for (std::size_t i = 0; i < layout.nodes.size(); ++i) {
        const NodePlace& node = layout.nodes[i];
        grid.add(machines.row({node.name, node.datacentre, node.clients.text(), node.admin.text(), node.http.text(),
                               std::to_string(daemons.process(i))},
                              node.machine));
    }
    grid.print(out);
    out.line("");
    if (wanted.load || wanted.scales)
        for (const std::string& line : wrapped(scene_of(wanted), text_width(out))) out.line(line);
    if (wanted.load || wanted.scales)
        out.line("In another terminal: . " + quoted_word(layout.directory + "/env") + " && ashlar status");
    else
        show_what_to_try(layout, daemons, table, has_token, out);
    out.line(wanted.keep.empty() ? "Ctrl-C stops the nodes and removes the directory."
                                 : "Ctrl-C stops the nodes and keeps the directory.");
    out.flush();
}

Exit run(const Playground& asked, Session& session) {
    Room room;
    if (auto ready = room.open(asked.keep); !ready) return session.fail(ready.failure());
    auto layout = layout_in(room.path(), asked);
    if (!layout) return session.fail(layout.failure());
    Playground wanted = asked;
    wanted.waiting = static_cast<int>(layout->nodes.size() - layout->founders()) / layout->datacentres;
    wanted.scales = asked.scales && wanted.waiting > 0;
    if (const auto edits = put_edits_aside(*layout); !edits.empty())
        session.out.complain(
            "the node configurations are regenerated at every start. Your edited files were saved as " +
            kit::joined(edits) + ": pass their settings with --set NAME=VALUE");
    if (auto written = write_layout(*layout, node_settings(wanted)); !written) return session.fail(written.failure());
    if (wanted.prepare) {
        if (session.json)
            session.document(document_of(*layout, nullptr));
        else
            session.out.line("Prepared in " + layout->directory +
                             "; start each node with ashlard --config NODE/ashlar.yaml");
        return Exit::ok;
    }
    defer_interrupts();
    Daemons daemons(*layout);
    if (auto started = daemons.start(); !started) return session.fail(started.failure());
    session.out.progress("waiting for the cluster to form");
    auto epoch = wait_for_ring(*layout, daemons);
    if (!epoch) return session.fail(epoch.failure());
    auto table = wait_for_table(*layout, daemons);
    if (!table) return session.fail(table.failure());
    session.out.progress("");
    bool has_token = false;
    if (layout->nodes.front().api.port != 0) {
        // The playground is useful without a token, and its user may have restricted a kept cluster.
        const auto provided = provide_api_token(*layout, session.out);
        has_token = static_cast<bool>(provided);
        if (!has_token) session.out.complain("cannot create a token for the HTTP API: " + provided.failure().sentence);
    }
    if (session.json)
        session.document(document_of(*layout, &daemons));
    else
        show(*layout, daemons, *epoch, *table, has_token, wanted, session.out);
    session.out.flush();
    return watch(wanted, *layout, daemons, session);
}

}  // namespace

void add_playground(Verb& ashlar) {
    Verb& verb = ashlar.verb("playground", "Run a test cluster on this machine until you press Ctrl-C");
    auto& asked = verb.does<Playground>(run);
    auto& typed = verb.keep<TypedPlayground>();
    verb.footer =
        "Starts the nodes, waits for the cluster to form, creates the table \"playground\" and a token for\n"
        "the HTTP API, and prints the endpoints and some commands to try. Ctrl-C or SIGTERM stops all of the\n"
        "playground's nodes, including any that you restarted yourself.\n\n"
        "To watch a cluster grow and shrink with its load (about three minutes):\n"
        "  ashlar playground --nodes 3 --waiting 3 --scale auto --load";
    verb.number("--nodes", typed.nodes, "Number of nodes in each data centre", 1, playground_nodes_max).shows_default();
    verb.number("--dcs", typed.datacentres, "Number of data centres; each one holds a full set of replicas", 1,
                playground_nodes_max)
        .shows_default();
    verb.number("--machines", typed.machines,
                "Group the nodes of each data centre into this many machines, with replicas on different machines", 1,
                playground_nodes_max);
    verb.number("--waiting", typed.waiting,
                "Number of spare nodes in each data centre, waiting to join (ashlar cluster plan --join n4)", 0,
                playground_nodes_max);
    verb.option("--scale", &typed.scale,
                "Add and remove the spare nodes according to the request rate, as ashlar cluster autoscale does")
        .called("auto");
    verb.option("--load", &typed.load,
                "Generate a rising and falling load and verify every value, until Ctrl-C or, with --scale, until the "
                "cluster has grown and shrunk again");
    verb.option("--open", &typed.open,
                "Open a browser page where you can kill nodes and adjust the load. Implies --load and, unless "
                "--waiting is given, --waiting 3 --scale auto");
    verb.option("--secure", &typed.secure,
                "Issue certificates and require TLS; the env file selects the administrator's certificate");
    verb.option("--keep", &typed.keep,
                "Use this directory and keep it on exit; an existing playground there resumes with its data")
        .offers(Offers::files);
    verb.option("--addresses", &typed.addresses,
                "Addresses to listen on, one per node, with the standard ports (default: loopback, free ports)");
    verb.option("--set", &typed.settings, "Apply the setting NAME=VALUE to every node (can be repeated)");
    verb.daemon(typed.daemon);
    verb.option("--prepare", &typed.prepare,
                "Only write the directories and configuration files into --keep; do not start any nodes");
    verb.check([&](const Common&) { return finish_playground(typed, asked); });
}

}  // namespace ashlar::cli
