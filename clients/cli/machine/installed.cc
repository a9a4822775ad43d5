#include "machine/installed.h"

#include <unistd.h>

#include <cerrno>
#include <charconv>
#include <filesystem>

#include <boost/json.hpp>

#include "common/daemon_program.h"
#include "common/process.h"

namespace ashlar::cli::machine {
namespace {

Result<std::string> ask_ashlard(const MachineFiles& files, unsigned node, const char* flag) {
    const std::string number = std::to_string(node);
    Printed printed = run_program({files.ashlard, "--config", files.config, "--node", number, flag});
    if (printed.exit == 0) return std::move(printed.out);
    while (printed.error.ends_with('\n')) printed.error.pop_back();
    if (printed.exit != 2)
        return failed("cannot run " + files.ashlard + ": " + printed.error +
                      ". Install ashlar-server, or specify the path of ashlard with --ashlard");
    return failed((node == 0 ? "ashlard rejected the configuration: "
                             : "ashlard rejected the configuration of node " + number + ": ") +
                  printed.error);
}

Result<InstalledNode> read_node(const MachineFiles& files, unsigned node, std::uint64_t& memory_bytes) {
    const auto printed = ask_ashlard(files, node, "--config-json");
    if (!printed) return printed.failure();
    std::error_code wrong;
    const boost::json::value read = boost::json::parse(*printed, wrong);
    if (wrong)
        return failed(files.ashlard + " --config-json did not print JSON: specify the path of ashlard with --ashlard");
    InstalledNode out;
    const std::string own = files.file_of(node) + ":";
    for (const auto& setting : read.at("settings").as_object()) {
        const auto origin = boost::json::value_to<std::string>(setting.value().at("origin"));
        const bool is_memory = setting.key() == "limits.buffer_bytes" || setting.key() == "limits.scan_bytes" ||
                               setting.value().as_object().contains("is_engine_memory");
        out.settings[setting.key()] = {boost::json::value_to<std::string>(setting.value().at("value")),
                                       setting.value().at("number").to_number<std::int64_t>(),
                                       origin.starts_with("default"), origin.starts_with(own), is_memory};
    }
    memory_bytes = read.at("memory_limit").at("bytes").to_number<std::uint64_t>();
    const std::string& directory = out.text("node.data_directory");
    out.process = daemon_in(directory);
    if (const boost::json::value* stored = read.as_object().if_contains("stored")) {
        // Metadata of another cluster does not count as data. The node discards such metadata if it was never used, and
        // otherwise check_node() reports the mismatch.
        const auto cluster = boost::json::value_to<std::string>(stored->at("cluster"));
        out.has_data = stored->at("has_ring").as_bool() && cluster == out.text("cluster.name");
        if (out.has_data) out.stored_name = boost::json::value_to<std::string>(stored->at("name"));
        return out;
    }
    out.has_data = ::access((directory + "/ledger").c_str(), F_OK) == 0 || errno == EACCES;
    return out;
}

}  // namespace

const std::string& InstalledNode::text(const std::string& name) const {
    static const std::string none;
    const auto found = settings.find(name);
    return found == settings.end() ? none : found->second.text;
}

std::string InstalledNode::own(const std::string& name) const {
    const auto found = settings.find(name);
    return found != settings.end() && found->second.is_own ? found->second.text : std::string();
}

std::string MachineFiles::nodes_folder() const {
    return (std::filesystem::path(config).parent_path() / "nodes").string();
}

std::string MachineFiles::file_of(unsigned node) const {
    return nodes_folder() + "/" + std::to_string(node) + ".yaml";
}

Result<Installed> read_installed(const MachineFiles& files) {
    Installed out;
    auto shared = read_node(files, 0, out.memory_bytes);
    if (!shared) return shared.failure();
    out.shared = std::move(*shared);
    std::error_code missing;
    for (const auto& entry : std::filesystem::directory_iterator(files.nodes_folder(), missing)) {
        const std::string name = entry.path().filename().string();
        unsigned number = 0;
        std::from_chars(name.data(), name.data() + name.size(), number);
        if (number == 0 || name != std::to_string(number) + ".yaml") continue;
        auto node = read_node(files, number, out.memory_bytes);
        if (!node) return node.failure();
        out.nodes[number] = std::move(*node);
    }
    return out;
}

Result<Done> check_node(const MachineFiles& files, unsigned node) {
    const auto judged = ask_ashlard(files, node, "--check-config");
    if (!judged) return judged.failure();
    return Done{};
}

}  // namespace ashlar::cli::machine
