// ashlar-plugin-test runs the contract test suite for a plugin's kind on that plugin, which may have been built
// anywhere.
//
// It first loads the plugin with the same checks as ashlard. It then executes the suite's program, and passes the
// plugin's path, its settings and the values of --promise in environment variables (see outside_plugin.h).
//
// The exit status is that of the suite (0 if it passed), or 2 if the suite could not be run.
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "host/plugins/plugin_module.h"
#include "kit/text.h"
#include "plugin_file.h"

namespace {

using namespace ashlar;

constexpr const char* usage =
    R"(usage: ashlar-plugin-test [--set NAME=VALUE]... [--promise NAME=NUMBER]... KIND_NAME.so [GTEST OPTION]...

Loads a plugin with the same checks as ashlard, and runs the contract suite for its kind.

  --set NAME=VALUE       set one of the plugin's settings; omit the prefix KIND.NAME
  --promise NAME=NUMBER  set a limit or property that the plugin must meet (defaults in parentheses):
      failure_detector   down_within_ms   time within which a dead node is marked down (10000)
      partitioner        imbalance_milli  busiest node's share relative to the mean, in thousandths (1350)
                         moved_milli      data moved by a join or leave relative to the minimum, in thousandths (1100)
                         hashed           1 if tokens are hashes of the keys, 0 if they preserve key order (1)
                         chosen           1 if neighbouring ranges have different owners (0)
                         loads            1 if measured load is moved away from busy nodes (0)
      conflict_resolver  numbers          1 if the resolver accepts only integer values (0)
      storage_engine     revision         check only the rules of this earlier revision of the contract (the module's)
  GTEST OPTION           a GoogleTest option, such as --gtest_filter='*Crash*' or --gtest_brief=1

ASHLAR_DEEP=1 makes the randomised tests run longer, and ASHLAR_BRIEF=1 makes them shorter.
)";

struct Suite {
    PluginKind kind;
    const char* program;
    std::vector<std::string_view> promises;
};
const std::vector<Suite> suites = {
    {PluginKind::partitioner, "partitioner_suite", {"imbalance_milli", "moved_milli", "hashed", "chosen", "loads"}},
    {PluginKind::replicator, "replicator_suite", {}},
    {PluginKind::failure_detector, "detector_suite", {"down_within_ms"}},
    {PluginKind::conflict_resolver, "resolver_suite", {"numbers"}},
    {PluginKind::storage_engine, "engine_suite", {"revision"}},
};

[[noreturn]] void give_up(std::string_view why) {
    std::fprintf(stderr, "ashlar-plugin-test: %.*s\n", static_cast<int>(why.size()), why.data());
    std::exit(2);
}

/// Finds the program of a suite. It looks relative to this executable first, as laid out in a build directory or in a
/// relocated installation, and then falls back to the configured installation directory.
std::string find_program(const Suite& suite) {
    const std::filesystem::path installed = ASHLAR_SUITE_DIRECTORY;
    std::error_code unknown;
    const auto here = std::filesystem::read_symlink("/proc/self/exe", unknown).parent_path();
    const std::string_view name = suite.program;
    const auto built = here / name.substr(0, name.find('_')) / name;
    for (const auto& place : {built, here / installed.lexically_relative(ASHLAR_PROGRAM_DIRECTORY) / name})
        if (::access(place.c_str(), X_OK) == 0) return place.lexically_normal();
    return installed / name;
}

struct Arguments {
    /// `rest` holds the plugin's path, followed by the options for the suite.
    std::vector<std::string> settings, promises, rest;
};

Arguments parse_arguments(int count, char** words) {
    Arguments out;
    for (int i = 1; i < count; ++i) {
        const std::string_view word = words[i];
        const bool is_setting = word == "--set";
        if (out.rest.empty() && (word == "--help" || word == "-h")) {
            std::fputs(usage, stdout);
            std::exit(0);
        }
        if (!is_setting && word != "--promise") {
            if (out.rest.empty() && word.starts_with("-")) give_up(kit::text("unknown option ", word, "; see --help"));
            out.rest.emplace_back(word);
            continue;
        }
        if (++i == count || std::strchr(words[i], '=') == nullptr)
            give_up(kit::text(word, " must be followed by NAME=VALUE"));
        (is_setting ? out.settings : out.promises).emplace_back(words[i]);
    }
    if (out.rest.empty()) give_up("no plugin file was given; see --help");
    return out;
}

void check_promises(const Suite& suite, const std::vector<std::string>& promises) {
    for (const std::string& given : promises) {
        const std::string name = given.substr(0, given.find('='));
        if (std::ranges::find(suite.promises, name) == suite.promises.end())
            give_up(kit::text("a ", host::kind_name(suite.kind), " has no promise named ", name, "; see --help"));
        const std::string_view number = std::string_view(given).substr(name.size() + 1);
        if (number.empty() || number.size() > 9 || number.find_first_not_of("0123456789") != std::string_view::npos)
            give_up(kit::text(name, " needs a whole number, not '", number, "'"));
    }
}

/// Returns the revision of the contract to test against: the module's own, or an earlier one from --promise revision=N.
std::uint32_t revision_to_check(const Descriptor& plugin, const std::vector<std::string>& promises) {
    std::uint32_t revision = plugin.revision;
    for (const std::string& given : promises)
        if (given.starts_with("revision=")) revision = std::stoul(given.substr(given.find('=') + 1));
    if (revision == 0 || revision > plugin.revision)
        give_up(kit::text("revision must be between 1 and ", plugin.revision, ", the revision of the module"));
    return revision;
}

std::string lines(const std::vector<std::string>& items) {
    std::string out;
    for (const std::string& item : items) out += item + "\n";
    return out;
}

}  // namespace

int main(int count, char** words) {
    Arguments given = parse_arguments(count, words);
    const auto file = contract::open_plugin(given.rest.front(), given.settings);
    if (!file) give_up(file.error().detail);
    const auto suite = std::ranges::find(suites, file->plugin->kind, &Suite::kind);
    check_promises(*suite, given.promises);
    given.promises.push_back(kit::text("revision=", revision_to_check(*file->plugin, given.promises)));

    ::setenv("ASHLAR_PLUGIN_MODULE", file->path.c_str(), 1);
    ::setenv("ASHLAR_PLUGIN_SETTINGS", lines(given.settings).c_str(), 1);
    ::setenv("ASHLAR_PLUGIN_PROMISES", lines(given.promises).c_str(), 1);
    const std::string program = find_program(*suite);
    // The name of each test case ends with the name of its plugin. The filter skips the suite's self-tests.
    std::vector<std::string> all = {program, std::string("--gtest_filter=*/") + file->plugin->name};
    all.insert(all.end(), given.rest.begin() + 1, given.rest.end());
    std::vector<char*> arguments;
    for (std::string& word : all) arguments.push_back(word.data());
    arguments.push_back(nullptr);
    ::execv(program.c_str(), arguments.data());
    give_up(kit::text(program, ": ", std::strerror(errno)));
}
