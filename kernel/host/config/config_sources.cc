#include "host/config/config_sources.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "kit/nearest.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

Result<void> add_file(const std::string& file, std::vector<WrittenSetting>& written) {
    errno = 0;
    std::ifstream in(file, std::ios::binary);
    std::string text(config_bytes_max + 1, '\0');
    in.read(text.data(), static_cast<std::streamsize>(text.size()));
    if (in.bad() || (!in.eof() && in.fail()) || !in.is_open()) {
        const int why = errno;
        return fail(Code::not_found,
                    kit::text(file, ": cannot be read: ", why == 0 ? "not a regular file" : std::strerror(why),
                              why == EACCES ? " (it must be readable by the user that runs ashlard)" : ""));
    }
    text.resize(static_cast<std::size_t>(in.gcount()));
    auto settings = read_config_text(text, file);
    if (!settings) return settings.error();
    written.insert(written.end(), settings->begin(), settings->end());
    return {};
}

/// Files that editors and package managers leave behind; they are ignored without a warning.
bool is_leftover(const std::string& name) {
    constexpr std::array<std::string_view, 11> ends{"~",         ".bak",      ".old",       ".orig",     ".rej", ".swp",
                                                    ".dpkg-old", ".dpkg-new", ".dpkg-dist", ".disabled", ".tmp"};
    return name.starts_with('.') || name == "README" ||
           std::any_of(ends.begin(), ends.end(), [&](std::string_view end) { return name.ends_with(end); });
}

Result<std::vector<std::string>> find_drop_ins(const std::filesystem::path& directory,
                                               std::vector<std::string>& passed_over) {
    std::error_code error;
    std::vector<std::string> out;
    std::filesystem::directory_iterator entries(directory, error);
    for (; !error && entries != std::filesystem::directory_iterator(); entries.increment(error)) {
        const std::filesystem::path& path = entries->path();
        std::string end = path.extension().string();
        std::transform(end.begin(), end.end(), end.begin(), [](unsigned char c) { return std::tolower(c); });
        if (path.filename().string().starts_with('.')) continue;
        if (end == ".yaml" || end == ".yml")
            out.push_back(path.string());
        else if (!is_leftover(path.filename().string()))
            passed_over.push_back(
                kit::text(path.string(), " is ignored: only *.yaml and *.yml files are read from this directory"));
    }
    // A missing directory is fine, but a dangling symbolic link is an error, because its settings were meant to apply.
    std::error_code unknown;
    const auto there = std::filesystem::symlink_status(directory, unknown).type();
    if (error && (error != std::errc::no_such_file_or_directory || there == std::filesystem::file_type::symlink))
        return fail(Code::io, kit::text(directory.string(), ": cannot be read: ", error.message()));
    std::sort(out.begin(), out.end());
    return out;
}

/// Whether the variable looks like those that Kubernetes sets in every container for each service.
bool is_of_a_service(std::string_view name) {
    for (std::string_view end : {"_SERVICE_HOST", "_SERVICE_PORT", "_PORT"})
        if (name.ends_with(end)) return true;
    return name.find("_SERVICE_PORT_") != std::string_view::npos || name.find("_TCP") != std::string_view::npos ||
           name.find("_UDP") != std::string_view::npos;
}

}  // namespace

std::map<std::string, std::string> ashlar_environment() {
    std::map<std::string, std::string> out;
    for (char** entry = environ; *entry != nullptr; ++entry) {
        std::string_view line = *entry;
        std::size_t equals = line.find('=');
        if (!line.starts_with("ASHLAR_") || equals == std::string_view::npos) continue;
        out.emplace(line.substr(0, equals), line.substr(equals + 1));
    }
    return out;
}

Result<std::vector<WrittenSetting>> read_config_files(const std::string& file, std::vector<std::string>& passed_over) {
    std::vector<WrittenSetting> written;
    if (auto read = add_file(file, written); !read) return read.error();
    auto drop_ins = find_drop_ins(std::filesystem::path(file).parent_path() / "conf.d", passed_over);
    if (!drop_ins) return drop_ins.error();
    for (const std::string& drop_in : *drop_ins)
        if (auto read = add_file(drop_in, written); !read) return read.error();
    return written;
}

Result<void> add_node_file(const std::string& file, unsigned node, std::vector<WrittenSetting>& written) {
    const auto own = std::filesystem::path(file).parent_path() / "nodes" / kit::text(node, ".yaml");
    std::error_code unknown;
    const bool is_missing =
        std::filesystem::symlink_status(own, unknown).type() == std::filesystem::file_type::not_found;
    if (node == 0 || (node == 1 && is_missing)) return {};
    // Without its own file, this node would start with the settings of node 1.
    if (is_missing)
        return fail(Code::not_found,
                    kit::text(own.string(), ": this machine has no node ", node,
                              ": run `ashlar machine setup` to create the configuration files of its nodes"));
    return add_file(own.string(), written);
}

void add_environment(const ConfigSources& sources, const ConfigSchema& schema, std::vector<WrittenSetting>& written) {
    auto add = [&](const std::string& name) {
        auto found = sources.environment.find(environment_name(name));
        if (found == sources.environment.end()) return;
        written.push_back(WrittenSetting{name, found->second, "environment " + found->first, false});
    };
    for (const ConfigSection& section : schema)
        for (const SettingSpec& spec : section.settings) add(section.name + "." + spec.name);
    for (const auto& [before, now] : former_names(schema)) add(before);
}

EnvironmentNotes unknown_environment(const ConfigSources& sources, const ConfigSchema& schema) {
    // These variables belong to clients, and a shell that sets them may also start a node.
    constexpr std::array<std::string_view, 9> of_the_client{"ASHLAR_ENDPOINTS",  "ASHLAR_ADMIN",   "ASHLAR_TABLE",
                                                            "ASHLAR_TIMEOUT",    "ASHLAR_KEYS",    "ASHLAR_TLS_DIR",
                                                            "ASHLAR_TLS_BUNDLE", "ASHLAR_API_URL", "ASHLAR_TOKEN"};
    std::vector<std::string> known;
    for (const ConfigSection& section : schema)
        for (const SettingSpec& spec : section.settings)
            known.push_back(environment_name(section.name + "." + spec.name));
    std::map<std::string, std::string> former;
    for (const auto& [before, now] : former_names(schema)) {
        former.emplace(environment_name(before), environment_name(now));
        known.push_back(environment_name(before));
    }
    EnvironmentNotes out;
    for (const auto& setting : sources.environment) {
        const std::string& name = setting.first;
        if (std::find(known.begin(), known.end(), name) != known.end()) continue;
        if (std::find(of_the_client.begin(), of_the_client.end(), name) != of_the_client.end()) continue;
        std::string near = kit::nearest(name, known);
        if (auto now = former.find(near); now != former.end()) near = now->second;
        const bool is_of_a_section = std::any_of(schema.begin(), schema.end(), [&](const ConfigSection& section) {
            return name.starts_with(environment_name(section.name) + "_") ||
                   (!section.formerly.empty() && name.starts_with(environment_name(section.formerly) + "_"));
        });
        if (is_of_a_service(name) || (near.empty() && !is_of_a_section)) {
            out.warnings.push_back(kit::text("environment ", name, " does not match any setting and is ignored"));
            continue;
        }
        const std::string hint = near.empty() ? "`ashlard --explain` lists all settings and their variables"
                                              : kit::text("did you mean ", near, "?");
        out.mistakes += kit::text("environment ", name, ": does not match any setting (", hint, "): unset it\n");
    }
    return out;
}

Result<void> add_command_line(const ConfigSources& sources, std::vector<WrittenSetting>& written) {
    for (const std::string& setting : sources.command_line) {
        std::size_t equals = setting.find('=');
        if (equals == std::string::npos || equals == 0)
            return fail(Code::invalid_request,
                        kit::text("command line: '--set ", setting, "' is not of the form name=value"));
        written.push_back(WrittenSetting{setting.substr(0, equals), setting.substr(equals + 1), "command line", false});
    }
    return {};
}

}  // namespace ashlar::host
