// config show: what the node runs with and why. config check: a file, judged by the daemon's own program.
#include <cerrno>
#include <cstring>

#include <unistd.h>

#include "arguments/verb.h"
#include "common/daemon_program.h"
#include "output/byte_text.h"
#include "output/json_output.h"

namespace ashlar::cli {
namespace {

using Client = thrift::AshlarAdminClient;

struct ConfigShow {
    std::string prefix;
};
struct ConfigCheck {
    std::string file, daemon;
};

Exit run(const ConfigShow& wanted, Session& session) {
    auto answer = session.admin.ask(Repeat::elsewhere, &Client::config);
    if (!answer) return session.fail(answer.failure());
    Grid grid({"SETTING", "VALUE", "SOURCE"});
    boost::json::array settings;
    for (const auto& entry : answer->entries) {
        if (!entry.name.starts_with(wanted.prefix)) continue;
        bool chosen = entry.origin != "default";
        grid.add({escape(entry.name), escape(entry.text),
                  chosen ? session.out.paint(Colour::bold, escape(entry.origin)) : escape(entry.origin)});
        settings.push_back({{"name", entry.name}, {"value", entry.text}, {"origin", entry.origin}});
    }
    if (settings.empty()) {
        Failure missing = failed("no setting begins with " + wanted.prefix);
        missing.exit = Exit::not_found;
        return session.fail(missing);
    }
    if (session.json) {
        auto document = json_document();
        document["settings"] = std::move(settings);
        session.document(document);
    } else {
        grid.print(session.out);
    }
    return Exit::ok;
}

Exit run(const ConfigCheck& check, Session& session) {
    std::string program = daemon_program(check.daemon);
    session.out.flush();
    // Becomes the daemon's check: its messages (file:line: reason) and its exit code are the answer.
    ::execlp(program.c_str(), "ashlard", "--check-config", check.file.c_str(), static_cast<char*>(nullptr));
    return session.fail(failed("cannot run " + program + ": " + std::strerror(errno) +
                               ". Give its path with --ashlard, or run: ashlard --check-config " + check.file));
}

}  // namespace

void add_config(Verb& ashlar) {
    Verb& config = ashlar.verb("config", "Show a node's settings or check a configuration file");
    Verb& show = config.verb("show", "Show the node's effective settings and the source of each");
    show.option("prefix", &show.does<ConfigShow>(run).prefix, "Show only settings whose names begin with this prefix");
    Verb& check = config.verb("check", "Validate a configuration file, like ashlard --check-config");
    auto& asked = check.does<ConfigCheck>(run);
    check.option("file", &asked.file, "Configuration file").required().offers(Offers::files);
    check.daemon(asked.daemon);
}

}  // namespace ashlar::cli
