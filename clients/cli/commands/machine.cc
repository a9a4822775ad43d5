// The commands `machine setup` and `machine status` manage several nodes on one machine, so that all its cores are
// used.
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <filesystem>

#include "arguments/verb.h"
#include "common/daemon_program.h"
#include "kit/machine_word.h"
#include "machine/carry_out.h"
#include "machine/cores.h"
#include "output/byte_text.h"
#include "output/json_output.h"

namespace ashlar::cli {
namespace {

struct MachineStatus {
    std::string config = "/etc/ashlar/ashlar.yaml";
    std::string daemon;  ///< The path of ashlard. If empty, the one installed with this program.
};
struct MachineSetup : MachineStatus {
    machine::WantedMachine wanted;
    std::string keys_from;
    bool dry_run = false;
};

machine::MachineFiles machine_files(const MachineStatus& asked) {
    return {daemon_program(asked.daemon), std::filesystem::absolute(asked.config).lexically_normal().string()};
}

std::string this_host_name() {
    char name[256] = {};
    ::gethostname(name, sizeof name - 1);
    return name[0] == '\0' ? "node" : name;
}

/// Describes one node for the table or the JSON output. `text` returns a setting's value by name.
boost::json::object machine_node_json(unsigned number, const std::string& name,
                                      const std::function<std::string(const char*)>& text) {
    return {{"number", number},
            {"name", name},
            {"unit", machine::unit_of(number)},
            {"clients", text("listen.clients")},
            {"admin", text("listen.admin")},
            {"cores", text("node.cores")},
            {"memory", text("node.memory_bytes") == "0" ? "" : text("node.memory_bytes")},
            {"data_directory", text("node.data_directory")}};
}

/// Returns the wording of a node's state for the text output. The JSON output keeps the old names for scripts.
std::string shown_state(const std::string& state) {
    return state == "runs" ? "running" : state == "as before" ? "unchanged" : state;
}

void print_machine(const std::string& name, const boost::json::array& nodes, Output& out) {
    out.line(out.paint(Colour::bold, "machine " + escape(name)) + ": " + counted(nodes.size(), "node"));
    out.line("");
    Grid grid({"NODE", "NAME", "CLIENTS", "ADMIN", "CORES", "MEMORY", "DATA", "STATE"});
    for (const boost::json::value& node : nodes) {
        const auto cell = [&node](const char* member) {
            const auto text = boost::json::value_to<std::string>(node.at(member));
            return text.empty() ? std::string("all") : escape(text);
        };
        grid.add({boost::json::serialize(node.at("number")), cell("name"), cell("clients"), cell("admin"),
                  cell("cores"), cell("memory"), cell("data_directory"), shown_state(cell("state"))});
    }
    grid.print(out);
    const auto directory_of = [](const boost::json::value& node) {
        return boost::json::value_to<std::string>(node.at("data_directory"));
    };
    const std::filesystem::path first = std::filesystem::path(directory_of(nodes.front())) / "";
    if (std::ranges::any_of(nodes, [&](const boost::json::value& node) {
            return &node != &nodes.front() && directory_of(node).starts_with(first.string());
        }))
        out.line("When you empty " + escape(directory_of(nodes.front())) +
                 ", leave its node-* directories in place: they hold the data of other nodes.");
}

std::vector<std::string> steps_after_setup(const machine::MachinePlan& plan, const machine::Installed& installed,
                                           const machine::MachineFiles& files, bool has_changed) {
    std::vector<std::string> out;
    const bool is_service = machine::is_of_service(files);
    if (is_service) out = machine::unit_remarks(plan, installed);
    if (!has_changed)
        out.emplace_back("Nothing changed.");
    else if (is_service)
        out.emplace_back("Start the nodes, restarting any that are running: sudo systemctl restart ashlar.target");
    else
        out.push_back("Start each node, restarting any that are running: " + quoted_word(files.ashlard) + " --config " +
                      quoted_word(files.config) + " --node NUMBER");
    if (plan.initial_size > plan.nodes.size())
        out.push_back("The cluster forms once " + std::to_string(plan.initial_size) +
                      " nodes are up. If the machines run different numbers of nodes, pass the total to --initial-size "
                      "on each of them.");
    if (plan.waits)
        out.push_back("The new nodes will wait to join. To add them: ashlar cluster plan --join " +
                      quoted_word(kit::machine_word(plan.name)));
    return out;
}

Result<Done> set_machine_up(const MachineSetup& asked, const machine::MachinePlan& plan,
                            const machine::Installed& installed, const machine::MachineFiles& files) {
    if (auto free = machine::check_ports_free(plan, installed); !free) return free;
    if (auto keys = machine::provide_keys(plan, installed, asked.keys_from, asked.dry_run); !keys) return keys;
    if (asked.dry_run) return Done{};
    if (auto written = machine::write_nodes(plan, installed, files); !written) return written;
    return machine::is_of_service(files) ? machine::enable_units(plan) : Done{};
}

Exit run(const MachineSetup& asked, Session& session) {
    const machine::MachineFiles files = machine_files(asked);
    const auto installed = machine::read_installed(files);
    if (!installed) return session.fail(installed.failure());
    const auto plan = machine::plan_machine(asked.wanted, *installed, {machine::processors_here(), this_host_name()},
                                            files.nodes_folder());
    if (!plan) return session.fail(plan.failure());
    const std::vector<unsigned> changed = machine::changed_nodes(*plan, files);
    if (const auto done = set_machine_up(asked, *plan, *installed, files); !done) return session.fail(done.failure());
    boost::json::array nodes;
    for (const machine::NodeFile& node : plan->nodes) {
        auto one =
            machine_node_json(node.number, node.name, [&](const char* name) { return node.text(*installed, name); });
        const bool was_there =
            installed->nodes.contains(node.number) || (node.number == 1 && installed->shared.has_data);
        one["state"] = !was_there ? "new" : std::ranges::count(changed, node.number) != 0 ? "changed" : "as before";
        nodes.push_back(std::move(one));
    }
    const std::vector<std::string> steps =
        asked.dry_run ? std::vector<std::string>{"Dry run: nothing was written. Omit --dry-run to apply this setup."}
                      : steps_after_setup(*plan, *installed, files, !changed.empty() || !plan->removed.empty());
    if (session.json) {
        auto document = json_document();
        document["machine"] = plan->name;
        document["nodes"] = std::move(nodes);
        document["removed"] = boost::json::array(plan->removed.begin(), plan->removed.end());
        document["next"] = boost::json::array(steps.begin(), steps.end());
        session.document(document);
        return Exit::ok;
    }
    print_machine(plan->name, nodes, session.out);
    session.out.line("");
    for (const unsigned number : plan->removed)
        session.out.line("Node " + std::to_string(number) + " has no data and was removed from this machine.");
    for (const std::string& step : steps) session.out.line(escape(step));
    return Exit::ok;
}

Exit run(const MachineStatus& asked, Session& session) {
    const auto installed = machine::read_installed(machine_files(asked));
    if (!installed) return session.fail(installed.failure());
    if (installed->nodes.empty())
        return session.fail(
            {Exit::not_found, "no nodes have been configured on this machine with `ashlar machine setup`", 0, {}, {}});
    boost::json::array nodes;
    bool all_run = true;
    for (const auto& numbered : installed->nodes) {
        const machine::InstalledNode& node = numbered.second;
        auto one = machine_node_json(numbered.first, node.text("node.name"),
                                     [&](const char* name) { return node.text(name); });
        one["state"] = node.process != 0 ? "runs" : "stopped";
        one["process"] = node.process;
        all_run = all_run && node.process != 0;
        nodes.push_back(std::move(one));
    }
    const std::string& name = installed->nodes.begin()->second.text("node.machine");
    if (session.json) {
        auto document = json_document();
        document["machine"] = name;
        document["nodes"] = std::move(nodes);
        session.document(document);
    } else {
        print_machine(name, nodes, session.out);
    }
    return all_run ? Exit::ok : Exit::failed;
}

void machine_file_options(Verb& verb, MachineStatus& asked) {
    verb.option("--config", &asked.config, "Configuration file shared by the nodes")
        .shows_default()
        .offers(Offers::files);
    verb.daemon(asked.daemon);
}

void describe_setup(Verb& setup, MachineSetup& asked) {
    machine::WantedMachine& wanted = asked.wanted;
    setup.footer =
        "Run this command as root after configuring the first node, which keeps its name, ports and data.\n"
        "The command does not start any nodes, and it is safe to run again.";
    const auto parse_nodes = [&wanted](const std::string& typed) -> std::optional<Failure> {
        const char* end = typed.data() + typed.size();
        const bool is_number = std::from_chars(typed.data(), end, wanted.nodes).ptr == end;
        if (typed == "auto" || (is_number && 1 <= wanted.nodes && wanted.nodes <= machine::nodes_most))
            return std::nullopt;
        return misused("--nodes " + typed + " must be auto or a number from 1 to " +
                       std::to_string(machine::nodes_most));
    };
    setup
        .parsed("--nodes", parse_nodes,
                "Number of nodes; auto (the default) is one per four cores, but never fewer than now")
        .called("NUMBER|auto");
    setup.option("--name", &wanted.name,
                 "Name of the machine, unique within the cluster (default: the name of its first node)");
    setup.number(
        "--initial-size", wanted.initial_size,
        "Total number of nodes that form the cluster, on all machines (default: cluster.initial_size times --nodes)", 1,
        4096);
    setup
        .option("--directory", &wanted.directories,
                "Parent directory for the data of additional nodes; repeat it to spread them over several disks "
                "(default: the first node's data directory)")
        .offers(Offers::files);
    setup
        .option("--from", &asked.keys_from,
                "Directory created by `ashlar cert` that contains the nodes' certificates or the CA")
        .offers(Offers::files);
    setup.option("--dry-run", &asked.dry_run, "Show the planned setup without changing anything");
    machine_file_options(setup, asked);
    setup.check([&wanted](const Common&) -> std::optional<Failure> {
        constexpr std::size_t name_most = 200;
        const auto is_plain = [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '.' || c == '_'; };
        if (wanted.name.size() > name_most || !std::ranges::all_of(wanted.name, is_plain))
            return misused("--name " + wanted.name +
                           " is not valid: the name is used in file names, so use at most 200 letters, digits, "
                           "hyphens, dots and underscores");
        for (std::string& directory : wanted.directories) {
            if (directory.empty()) return misused("--directory must not be empty");
            directory = std::filesystem::absolute(directory).lexically_normal().string();
        }
        return std::nullopt;
    });
}

}  // namespace

void add_machine(Verb& ashlar) {
    Verb& verb = ashlar.verb("machine", "Run several nodes on one machine to use all its cores");
    Verb& setup =
        verb.verb("setup", "Configure this machine's nodes: ports, directories, memory, cores and certificates");
    describe_setup(setup, setup.does<MachineSetup>(run));
    Verb& status = verb.verb("status", "List this machine's nodes and whether they are running");
    machine_file_options(status, status.does<MachineStatus>(run));
}

}  // namespace ashlar::cli
