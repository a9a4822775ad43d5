#include "host/config/flags.h"

#include "kit/text.h"

#include <charconv>
#include <map>

namespace ashlar::host {

const char* const usage =
    "usage: ashlard [options]\n"
    "  --config FILE            read FILE and conf.d/*.yaml next to it (default: /etc/ashlar/ashlar.yaml, if any)\n"
    "  --node NUMBER            on a machine with several nodes, also read nodes/NUMBER.yaml (default: 1)\n"
    "  --set SECTION.KEY=VALUE  override one setting; may be repeated\n"
    "  --plugins DIR            the same as --set plugins.directory=DIR\n"
    "  --ready-file FILE        write the ready line to FILE once the node is serving requests\n"
    "  --check-config [FILE]    print ok, or print every error as file:line: reason and exit with 2\n"
    "  --config-json            print the effective settings and their resource requirements as JSON\n"
    "  --memory-plan            print how much memory each pool may use with the effective settings\n"
    "  --give-to USER           as root: make USER the owner of the node's data and TLS files\n"
    "  --convert-engine NAME    convert the data of a stopped node to the storage engine NAME\n"
    "  --explain                describe every setting, including those of the installed plugins\n"
    "  --print-default-config   print a configuration file with every default\n"
    "  --read-backup DIR        write the entries of a backup to standard output (used by `ashlar backup`)\n"
    "  --simulate-ring TEXT     simulate the ring of a described cluster (used by `ashlar cluster simulate`)\n"
    "  --version, --help\n"
    "Settings can also be given as environment variables named ASHLAR_SECTION_KEY.\n"
    "Exit codes: 0 clean shutdown, 1 failure, 2 invalid configuration or usage, 75 temporary failure.\n";

Result<Flags> parse_flags(const std::vector<std::string>& arguments) {
    using Act = Flags::Act;
    static const std::map<std::string, Act> acts{{"--explain", Act::explain},
                                                 {"--print-default-config", Act::print_default_config},
                                                 {"--config-json", Act::config_json},
                                                 {"--memory-plan", Act::memory_plan},
                                                 {"--version", Act::version},
                                                 {"--help", Act::help},
                                                 {"-h", Act::help},
                                                 {"--check-config", Act::check_config},
                                                 {"--read-backup", Act::read_backup},
                                                 {"--simulate-ring", Act::simulate_ring},
                                                 {"--give-to", Act::give_to},
                                                 {"--convert-engine", Act::convert_engine}};
    static const std::map<std::string, std::string Flags::*> texts{
        {"--config", &Flags::config_file},      {"--check-config", &Flags::config_file},
        {"--ready-file", &Flags::ready_file},   {"--read-backup", &Flags::backup_directory},
        {"--simulate-ring", &Flags::described}, {"--give-to", &Flags::user},
        {"--convert-engine", &Flags::engine}};
    Flags flags;
    for (std::size_t i = 0; i < arguments.size(); ++i) {
        std::string name = arguments[i];
        std::string value;
        std::size_t equals = name.find('=');
        bool joined = name.starts_with("--") && equals != std::string::npos;
        if (joined) {
            value = name.substr(equals + 1);
            name.resize(equals);
        }
        if (acts.contains(name)) flags.act = acts.at(name);
        const bool takes_value = texts.contains(name) || name == "--set" || name == "--plugins" || name == "--node";
        if (!takes_value && acts.contains(name)) continue;
        if (!takes_value)
            return fail(Code::invalid_request,
                        kit::text("unknown argument '", arguments[i], "'; see `ashlard --help`"));
        // The file argument is optional. Without it, the files that a normal start would read are checked.
        const bool is_last = i + 1 >= arguments.size();
        if (name == "--check-config" && !joined && (is_last || arguments[i + 1].starts_with("--"))) continue;
        if (!joined && is_last) return fail(Code::invalid_request, kit::text(name, " needs a value"));
        if (!joined) value = arguments[++i];
        if (texts.contains(name)) flags.*texts.at(name) = value;
        if (name == "--set") flags.set.push_back(value);
        if (name == "--plugins") flags.set.push_back("plugins.directory=" + value);
        if (name != "--node") continue;
        const auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), flags.node);
        if (error != std::errc{} || end != value.data() + value.size())
            return fail(Code::invalid_request,
                        kit::text("--node ", value, " is not a number: `ashlar machine status` lists the nodes"));
    }
    return flags;
}

}  // namespace ashlar::host
