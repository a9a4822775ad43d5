#include "host/startup/setup.h"

#include <algorithm>
#include <filesystem>
#include <span>

#include "ashlar/partitioner.h"
#include "host/config/config_sources.h"
#include "host/plugins/module_memory.h"
#include "host/plugins/plugin_module.h"
#include "host/security/misplaced_tokens.h"
#include "host/startup/setup_check.h"
#include "kit/hash.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

/// The settings from the files and the command line. all() adds those from the environment, and returns them all in
/// order of increasing precedence.
struct Written {
    ConfigSources sources;
    std::vector<WrittenSetting> files;
    std::vector<std::string> passed_over;  ///< Warnings about ignored files.
    std::vector<WrittenSetting> flags;

    std::vector<WrittenSetting> all(const ConfigSchema& schema) const {
        std::vector<WrittenSetting> out = files;
        add_environment(sources, schema, out);
        out.insert(out.end(), flags.begin(), flags.end());
        return out;
    }
};

Result<Written> read_written(const Flags& flags) {
    Written out;
    out.sources.environment = ashlar_environment();
    out.sources.command_line = flags.set;
    out.sources.file = flags.config_file;
    // A file that exists but cannot be read is an error: otherwise the node would run with defaults.
    std::error_code ignored;
    if (out.sources.file.empty() &&
        std::filesystem::symlink_status(default_config_file, ignored).type() != std::filesystem::file_type::not_found)
        out.sources.file = default_config_file;
    if (!out.sources.file.empty()) {
        auto files = read_config_files(out.sources.file, out.passed_over);
        if (!files) return files.error();
        out.files = std::move(*files);
    }
    if (!out.sources.file.empty() || flags.node > 1) {
        const std::string file = out.sources.file.empty() ? default_config_file : out.sources.file;
        if (auto added = add_node_file(file, flags.node, out.files); !added) return added.error();
    }
    if (auto added = add_command_line(out.sources, out.flags); !added) return added.error();
    return out;
}

/// Returns the directory of this program, or an empty path if that is unknown.
std::filesystem::path program_directory() {
    std::error_code unknown;
    return std::filesystem::read_symlink("/proc/self/exe", unknown).parent_path();
}

/// Whether this is an ashlard in a build tree, where it lies in BUILD/server/main.
bool is_in_build_tree() {
    const auto folder = program_directory();
    return folder.filename() == "main" && folder.parent_path().filename() == "server";
}

/// Returns the default plugin directory. For an ashlard in a build tree, that is the tree's plugin directory. Otherwise
/// it is found relative to the executable, so that an installation can be moved, with the configured installation path
/// as the fallback.
std::string own_plugins() {
    const std::filesystem::path installed = ASHLAR_PLUGIN_DIRECTORY;
    const auto folder = program_directory();
    if (folder.empty()) return installed;
    const auto found = is_in_build_tree() ? folder.parent_path().parent_path() / "plugins"
                                          : folder / installed.lexically_relative(ASHLAR_PROGRAM_DIRECTORY);
    std::error_code unknown;
    return std::filesystem::is_directory(found, unknown) ? found.lexically_normal() : installed;
}

std::string plugin_directory(const Written& written) {
    std::string named = effective(written.all(kernel_schema()), kernel_schema(), "plugins.directory").text;
    return named.empty() ? own_plugins() : named;
}

/// Returns the errors in the kernel's own settings, which are all that can be checked when the plugins cannot be
/// loaded.
std::string mistakes_of_kernel_sections(const Written& written) {
    ConfigSchema schema = kernel_schema();
    std::vector<WrittenSetting> own = written.all(schema);
    std::erase_if(own, [](const WrittenSetting& setting) {
        return std::any_of(std::begin(all_kinds), std::end(all_kinds), [&](PluginKind kind) {
            std::string section = kit::text(kind_name(kind), ".");
            return setting.name.starts_with(section) && setting.name.find('.', section.size()) != std::string::npos;
        });
    });
    auto config = Config::make(schema, own);
    if (!config) return config.error().detail + "\n";
    Setup setup{std::move(*config), {}};
    const std::string mistakes = check_kernel(setup);
    return mistakes.empty() ? "" : mistakes + "\n";
}

Result<Setup> judged(const Written& written, PluginRegistry registry) {
    ConfigSchema schema = registry.with_plugins(kernel_schema());
    EnvironmentNotes notes = unknown_environment(written.sources, schema);
    auto config = Config::make(schema, written.all(schema));
    std::string mistakes = notes.mistakes;
    if (!config) return fail(Code::invalid_request, mistakes + config.error().detail);
    Setup setup{std::move(*config), std::move(registry)};
    setup.warnings = written.passed_over;
    setup.warnings.insert(setup.warnings.end(), notes.warnings.begin(), notes.warnings.end());
    setup.warnings.insert(setup.warnings.end(), setup.config.warnings().begin(), setup.config.warnings().end());
    const std::int64_t founders = setup.config.section("cluster").integer("initial_size");
    if (founders > setup.config.section("limits").integer("peer_connections"))
        setup.warnings.push_back(
            kit::text("cluster.initial_size is ", founders,
                      ", so not all nodes can connect to this one: raise limits.peer_connections"));
    if (!possible_bare_tokens(setup.config.section("security").text("revoked")).empty())
        setup.warnings.emplace_back(
            "security.revoked has an unusually long entry. If that is a token or a fingerprint, it revokes nothing: "
            "use the token's ID or the certificate's serial number");
    mistakes += check_all(setup);
    setup.memory = fit_memory(setup.config, schema, memory_share(setup.config), setup.clustered);
    if (mistakes.empty()) return setup;
    if (mistakes.back() == '\n') mistakes.pop_back();
    return fail(Code::invalid_request, mistakes);
}

constexpr std::size_t gossiped_bytes_max = 1000;

/// Shortens a text to fit a wire field of bounded size. A truncated text ends with the hash of the whole text.
std::string bounded(std::string text) {
    constexpr std::size_t kept = 900;
    if (text.size() <= gossiped_bytes_max) return text;
    return kit::text(text.substr(0, kept), "... ", kit::hex16(kit::hash64(text)));
}

/// Describes a plugin by its major version and its settings, without the ';' that separates plugins in gossip.
std::string placement_description(const Setup& setup, const Descriptor& plugin) {
    constexpr std::size_t readable_bytes_max = 120;
    std::string settings;
    if ((plugin.capabilities & plans_by_ring) == 0)
        for (const SettingSpec& spec : std::span(plugin.settings, plugin.settings_count))
            settings += kit::text(", ", spec.name, " '", comparable_value(settings_of(setup, plugin), spec), "'");
    if (settings.size() > readable_bytes_max || settings.find(';') != std::string::npos)
        settings = kit::text(", settings with the hash ", kit::hex16(kit::hash64(settings)));
    return kit::text(kind_name(plugin.kind), "/", plugin.name, " version ", major_version(plugin.version), settings);
}

}  // namespace

Result<Setup> read_setup(const Flags& flags) {
    auto written = read_written(flags);
    if (!written) return written.error();
    auto registry = PluginRegistry::open(plugin_directory(*written));
    if (!registry)
        return fail(registry.error().code,
                    kit::text(mistakes_of_kernel_sections(*written),
                              effective(written->all(kernel_schema()), kernel_schema(), "plugins.directory").origin,
                              ": plugins.directory: ", registry.error().detail));
    return judged(*written, std::move(*registry));
}

Result<Setup> read_setup_again(const Flags& flags, const PluginRegistry& registry) {
    auto written = read_written(flags);
    if (!written) return written.error();
    return judged(*written, registry);
}

ConfigSchema whole_schema(const Flags& flags, std::string& missing) {
    auto written = read_written(flags);
    auto registry = PluginRegistry::open(written ? plugin_directory(*written) : own_plugins());
    if (!written) missing = written.error().detail;
    if (registry) return registry->with_plugins(kernel_schema());
    missing = "the settings of plugins are omitted: " + registry.error().detail;
    return kernel_schema();
}

void detach_plugins(Setup& setup) {
    const std::string built = is_in_build_tree() ? own_plugins() : "";
    for (const RegisteredPlugin& plugin : setup.registry.items()) {
        if (std::filesystem::path(plugin.path).parent_path() == built) continue;
        if (const auto detached = detach_from_file(plugin.path); !detached)
            setup.warnings.push_back(detached.error().detail);
    }
}

std::vector<const Descriptor*> placing_plugins(const Setup& setup) {
    std::vector<const Descriptor*> out{
        *setup.registry.find(PluginKind::partitioner, setup.config.section("partitioner").text("use"))};
    for (const std::string& name : setup.registry.names(PluginKind::replicator))
        out.push_back(*setup.registry.find(PluginKind::replicator, name));
    return out;
}

const Settings& settings_of(const Setup& setup, const Descriptor& plugin) {
    return setup.config.section(kit::text(kind_name(plugin.kind), ".", plugin.name));
}

std::string comparable_value(const Settings& settings, const SettingSpec& spec) {
    return spec.type == SettingType::text ? settings.text(spec.name) : kit::text(settings.integer(spec.name));
}

std::string cluster_parts(const Setup& setup, const std::string& replicator) {
    std::string out;
    auto add = [&](PluginKind kind, const std::string& name) {
        auto found = setup.registry.find(kind, name);
        if (!found || ((*found)->capabilities & cluster_affecting) == 0) return;
        out += kit::text(out.empty() ? "" : "; ", kind_name(kind), " ", name, " ", (*found)->version);
    };
    for (PluginKind kind : all_kinds)
        if (kind != PluginKind::conflict_resolver)
            add(kind, kind == PluginKind::replicator ? replicator : setup.config.section(kind_name(kind)).text("use"));
    std::vector<std::string> resolvers = setup.resolvers;
    std::sort(resolvers.begin(), resolvers.end());
    for (const std::string& name : resolvers) add(PluginKind::conflict_resolver, name);
    for (const Descriptor* plugin : placing_plugins(setup)) {
        const std::string described = kit::text(out.empty() ? "" : "; ", placement_description(setup, *plugin));
        if (out.size() + described.size() <= gossiped_bytes_max) out += described;
    }
    return bounded(std::move(out));
}

std::string cluster_settings(const Setup& setup, PluginKind kind, const std::string& name) {
    std::string out;
    const auto plugin = setup.registry.find(kind, name);
    if (!plugin || ((*plugin)->capabilities & cluster_affecting) == 0 || ((*plugin)->capabilities & plans_by_ring) != 0)
        return out;
    const std::string section = kit::text(kind_name(kind), ".", name);
    const Settings& settings = setup.config.section(section);
    for (const SettingSpec& spec : std::span((*plugin)->settings, (*plugin)->settings_count))
        out += kit::text(out.empty() ? "" : "; ", section, ".", spec.name, " ", comparable_value(settings, spec));
    return out;
}

std::string cluster_settings(const Setup& setup, const std::string& replicator) {
    std::string out = cluster_settings(setup, PluginKind::partitioner, setup.config.section("partitioner").text("use"));
    const std::string more = cluster_settings(setup, PluginKind::replicator, replicator);
    out += (out.empty() || more.empty() ? "" : "; ") + more;
    return bounded(std::move(out));
}

}  // namespace ashlar::host
