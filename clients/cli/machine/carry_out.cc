#include "machine/carry_out.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <set>

#include "common/process.h"
#include "common/sockets.h"
#include "host/files/volumes.h"
#include "keys/folder_files.h"
#include "keys/key_folder.h"
#include "kit/joined.h"
#include "output/byte_text.h"

namespace ashlar::cli::machine {
namespace {

using FilePath = std::filesystem::path;

bool is_there(const FilePath& path) {
    std::error_code unknown;
    return std::filesystem::exists(path, unknown);
}

/// Sets the mode regardless of the umask, because the service's user needs access.
Result<Done> make_folder(const std::string& path, mode_t mode) {
    if (is_there(path)) return Done{};
    if (::mkdir(path.c_str(), mode) != 0 || ::chmod(path.c_str(), mode) != 0) return cannot("create", path);
    return Done{};
}

Result<Done> write_whole(const FilePath& path, const std::string& text, bool is_public) {
    constexpr mode_t open_folder = 0755;
    if (auto made = make_folder(path.parent_path(), open_folder); !made) return made;
    const keys::OwnFilesOnly own;
    return keys::write_all(path.parent_path(), {{path.filename(), text, is_public}});
}

std::optional<std::string> text_if_there(const std::string& path) {
    const auto text = keys::text_of(path);
    return text ? std::optional(*text) : std::nullopt;
}

/// Returns a node's file without its leading comment, so that a reworded comment does not count as a change.
std::string_view below_heading(std::string_view text) {
    while (text.starts_with('#') && text.find('\n') != std::string_view::npos) text.remove_prefix(text.find('\n') + 1);
    return text;
}

/// Returns the node's configured hosts for its certificate. The caller adds its name and the loopback addresses.
std::vector<std::string> hosts_of(const NodeFile& node, const Installed& installed) {
    std::vector<std::string> out;
    for (const char* setting : {"listen.advertise", "listen.clients", "listen.admin"}) {
        const std::string host = host_of(node.text(installed, setting));
        if (!host.empty() && host != "127.0.0.1" && host != "::1" && std::ranges::count(out, host) == 0)
            out.push_back(host);
    }
    return out;
}

Result<Done> bring_bundle(const NodeFile& node, const Installed& installed, const std::string& folder) {
    const std::string made = folder + "/node-" + node.name + ".pem";
    if (!is_there(made)) {
        const auto authority = keys::KeyFolder::open(folder);
        if (!authority) return failed(made + " is missing and cannot be issued: " + authority.failure().sentence);
        std::vector<std::string> addresses = hosts_of(node, installed);
        addresses.insert(addresses.end(), {node.name, "localhost", "127.0.0.1", "::1"});
        if (const auto issued = authority->issue({keys::Role::node, {}, node.name, addresses, 0}); !issued)
            return issued.failure();
    }
    const auto text = keys::text_of(made);
    if (!text) return text.failure();
    return write_whole(node.text(installed, "security.bundle"), *text, false);
}

Result<Done> run_systemctl(std::vector<std::string> words) {
    words.insert(words.begin(), "systemctl");
    const Printed printed = run_program(words);
    if (printed.exit == 0) return Done{};
    return failed("the configuration files were written, but systemctl " + words[1] +
                  " failed: " + std::string(trimmed(printed.error)) + ". Fix the problem and run this command again");
}

/// Creates the missing data directory of an additional node for the user of its unit, who may not be allowed to create
/// it. Without the service, only the parent is created. That may be the directory of a first node that has not run yet.
Result<Done> make_data_directory(const NodeFile& node, const Installed& installed, const MachineFiles& files) {
    const std::string& path = node.text(installed, "node.data_directory");
    const bool checks_fstab = node.text(installed, "node.check_fstab") == "true";
    if (const auto missing = checks_fstab ? host::missing_volume(path) : std::nullopt) {
        // The failed disk of an existing node must not prevent changes to the other nodes.
        if (installed.nodes.contains(node.number)) return Done{};
        return failed(missing->message());
    }
    constexpr mode_t passable = 0711;
    if (auto made = make_folder(FilePath(path).parent_path(), passable); !made) return made;
    if (!is_of_service(files) || is_there(path)) return Done{};
    const Printed shown = run_program({"systemctl", "show", "--value", "--property=User", unit_of(node.number)});
    const std::string user(trimmed(shown.out));
    const Printed made = run_program({"install", "-d", "-m", "700", "-o", user.empty() ? "root" : user, path});
    if (made.exit == 0) return Done{};
    return failed("cannot create " + path + ": " + std::string(trimmed(made.error)));
}

}  // namespace

Result<Done> check_ports_free(const MachinePlan& plan, const Installed& installed) {
    const std::vector<Socket> sockets = tcp_sockets();
    for (const NodeFile& node : plan.nodes) {
        if (node.number == 1 || installed.nodes.contains(node.number)) continue;
        for (const char* setting :
             {"listen.clients", "listen.admin", "listen.http", "listen.api", "listen.peers", "listen.background"}) {
            const std::string& address = node.text(installed, setting);
            const std::string host = host_of(address);
            const auto is_in_the_way = [&](const Socket& socket) {
                return socket.state == Socket::State::listening && socket.local_port == port_of(address) &&
                       (host.empty() || socket.local == host || is_any(socket.local));
            };
            if (std::ranges::any_of(sockets, is_in_the_way))
                return failed(
                    "node " + std::to_string(node.number) + " would use " + address + " for " + setting +
                    ", but another process is listening there. Stop that process, or change the first node's ports");
        }
    }
    return Done{};
}

Result<Done> provide_keys(const MachinePlan& plan, const Installed& installed, const std::string& folder,
                          bool only_looks) {
    if (installed.shared.text("security.mode") == "off") return Done{};
    std::string commands;
    std::vector<std::string> missing;
    for (const NodeFile& node : plan.nodes) {
        for (const char* setting : {"security.certificate", "security.key"})
            if (node.settings.contains(setting) && !is_there(node.settings.at(setting)))
                missing.push_back(node.settings.at(setting));
        // A name without a slash refers to a systemd credential.
        const std::string& bundle = node.text(installed, "security.bundle");
        if (bundle.find('/') == std::string::npos || is_there(bundle)) continue;
        if (!folder.empty()) {
            if (only_looks) continue;
            if (auto brought = bring_bundle(node, installed, folder); !brought) return brought;
            continue;
        }
        commands += " `ashlar cert node " + quoted_word(node.name);
        for (const std::string& host : hosts_of(node, installed)) commands += " --address " + host;
        commands += "`";
    }
    if (!missing.empty())
        return failed(
            "each node needs a certificate from your CA, issued in the node's own name. These files are missing: " +
            kit::joined(missing));
    if (commands.empty()) return Done{};
    return failed("each node needs its own certificate. On the machine that holds the CA, run" + commands +
                  ". Copy the resulting files to a directory on this machine and pass it to --from");
}

std::vector<unsigned> changed_nodes(const MachinePlan& plan, const MachineFiles& files) {
    std::vector<unsigned> out;
    for (const NodeFile& node : plan.nodes) {
        const auto text = text_if_there(files.file_of(node.number));
        if (!text || below_heading(*text) != below_heading(node.written())) out.push_back(node.number);
    }
    return out;
}

Result<Done> write_nodes(const MachinePlan& plan, const Installed& installed, const MachineFiles& files) {
    std::map<std::string, std::optional<std::string>> before;
    const auto write_and_check = [&]() -> Result<Done> {
        for (const unsigned number : changed_nodes(plan, files)) {
            const std::string path = files.file_of(number);
            before[path] = text_if_there(path);
            if (auto done = write_whole(path, plan.nodes[number - 1].written(), true); !done) return done;
        }
        for (const NodeFile& node : plan.nodes)
            if (auto good = check_node(files, node.number); !good) return good;
        for (const NodeFile& node : plan.nodes) {
            if (node.number == 1) continue;
            if (auto made = make_data_directory(node, installed, files); !made) return made;
        }
        return Done{};
    };
    std::error_code unknown;
    if (const auto done = write_and_check(); !done) {
        bool is_as_before = true;
        for (const auto& [path, text] : before) {
            if (!text) std::filesystem::remove(path, unknown);
            if (text && text_if_there(path) != text && !write_whole(path, *text, true)) is_as_before = false;
        }
        return failed(done.failure().sentence + (is_as_before ? ". No configuration was changed" : ""));
    }
    for (const unsigned number : plan.removed)
        if (!std::filesystem::remove(files.file_of(number), unknown)) return cannot("remove", files.file_of(number));
    return Done{};
}

bool is_of_service(const MachineFiles& files) {
    return files.config == "/etc/ashlar/ashlar.yaml" && is_there("/run/systemd/system");
}

std::string unit_of(unsigned node) {
    return node == 1 ? "ashlard" : "ashlard@" + std::to_string(node);
}

Result<Done> enable_units(const MachinePlan& plan) {
    std::vector<std::string> stop{"disable", "--now"}, enable{"enable", "ashlar.target"};
    for (const unsigned number : plan.removed) stop.push_back(unit_of(number));
    for (const NodeFile& node : plan.nodes) enable.push_back(unit_of(node.number));
    if (!plan.removed.empty())
        if (auto stopped = run_systemctl(stop); !stopped) return stopped;
    return run_systemctl(enable);
}

std::vector<std::string> unit_remarks(const MachinePlan& plan, const Installed& installed) {
    std::vector<std::string> out;
    if (plan.nodes.size() == 1 || is_there("/etc/systemd/system/ashlard@.service.d")) return out;
    if (is_there("/etc/systemd/system/ashlard.service.d"))
        out.emplace_back(
            "The ashlard unit has overrides. Apply the same overrides to the other nodes: sudo systemctl edit "
            "ashlard@");
    std::set<std::string> outside;
    for (const NodeFile& node : plan.nodes) {
        const FilePath directory = node.text(installed, "node.data_directory");
        if (node.number != 1 && !directory.string().starts_with("/var/lib/ashlar/"))
            outside.insert(directory.parent_path());
    }
    for (const std::string& directory : outside)
        out.push_back("Allow the nodes to write to " + directory +
                      ": run sudo systemctl edit ashlard@ and add the lines [Service] and ReadWritePaths=" + directory);
    return out;
}

}  // namespace ashlar::cli::machine
