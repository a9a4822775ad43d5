#include "host/config/flags.h"

#include "kit/text.h"

#include <charconv>

namespace ashlar::host {

const char* const usage =
    "usage: ashlard [options]\n"
    "  --config FILE            read FILE and conf.d/*.yaml beside it (default: /etc/ashlar/ashlar.yaml if it exists)\n"
    "  --node NUMBER            of a machine with several: also read nodes/NUMBER.yaml beside FILE (default: 1, if "
    "any)\n"
    "  --set SECTION.KEY=VALUE  override one setting; may be repeated\n"
    "  --plugins DIR            the same as --set plugins.directory=DIR\n"
    "  --ready-file FILE        write the ready line to FILE once the node serves\n"
    "  --check-config [FILE]    say ok, or every mistake as file:line: reason (exit 2)\n"
    "  --config-json            print the settings in force and what they need, for programs\n"
    "  --give-to USER           as root, before a start as USER: make the data directory, and give it and the keys to "
    "USER\n"
    "  --explain                print the manual of all settings, those of the installed plugins included\n"
    "  --print-default-config   print a configuration file with every default\n"
    "  --read-backup DIR        for `ashlar backup`: write the entries of a backup to standard output\n"
    "  --simulate-ring TEXT     for `ashlar cluster simulate`: print what a described cluster would be like\n"
    "  --version, --help\n"
    "Settings can also be set in the environment as ASHLAR_SECTION_KEY.\n"
    "Exit: 0 clean stop, 1 failure, 2 bad configuration or usage, 75 failure that may pass.\n";

Result<Flags> parse_flags(const std::vector<std::string>& arguments) {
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
        auto act = [&](Flags::Act chosen) { flags.act = chosen; };
        if (name == "--explain")
            act(Flags::Act::explain);
        else if (name == "--print-default-config")
            act(Flags::Act::print_default_config);
        else if (name == "--config-json")
            act(Flags::Act::config_json);
        else if (name == "--version")
            act(Flags::Act::version);
        else if (name == "--help" || name == "-h")
            act(Flags::Act::help);
        else {
            bool known = name == "--config" || name == "--check-config" || name == "--set" || name == "--plugins" ||
                         name == "--ready-file" || name == "--read-backup" || name == "--simulate-ring" ||
                         name == "--give-to" || name == "--node";
            if (!known)
                return fail(Code::invalid_request,
                            kit::text("unknown argument '", arguments[i], "'; ashlard --help lists all"));
            if (name == "--check-config") act(Flags::Act::check_config);
            // Without a file it checks what a start would read.
            const bool is_last = i + 1 >= arguments.size();
            if (name == "--check-config" && !joined && (is_last || arguments[i + 1].starts_with("--"))) continue;
            if (!joined && is_last) return fail(Code::invalid_request, kit::text(name, " needs a value"));
            if (!joined) value = arguments[++i];
            if (name == "--node") {
                const auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), flags.node);
                if (error != std::errc{} || end != value.data() + value.size())
                    return fail(Code::invalid_request,
                                kit::text("--node ", value, " is no number: `ashlar machine status` lists the nodes"));
            } else if (name == "--set")
                flags.set.push_back(value);
            else if (name == "--plugins")
                flags.set.push_back("plugins.directory=" + value);
            else if (name == "--ready-file")
                flags.ready_file = value;
            else if (name == "--read-backup")
                flags.backup_directory = value;
            else if (name == "--simulate-ring")
                flags.described = value;
            else if (name == "--give-to")
                flags.user = value;
            else
                flags.config_file = value;
            if (name == "--read-backup") act(Flags::Act::read_backup);
            if (name == "--simulate-ring") act(Flags::Act::simulate_ring);
            if (name == "--give-to") act(Flags::Act::give_to);
        }
    }
    return flags;
}

}  // namespace ashlar::host
