#include "arguments/arguments.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "arguments/aliases.h"
#include "arguments/command_words.h"
#include "arguments/duration.h"
#include "arguments/grammar.h"
#include "ashlar/version.h"
#include "client/tls_bundle.h"

namespace ashlar::cli {
namespace {

constexpr const char* exit_codes =
    "Exit codes: 0 success, 1 failure, 2 usage error, 3 no node reachable, 4 not enough replicas, 5 not found,\n"
    "6 condition not met or siblings found with --strict, 130 interrupted. See ashlar(1).";
constexpr const char* tls_variable = "ASHLAR_TLS_DIR";

/// CLI11 appends the value "{false}" to the name of a negated flag, which tells a reader nothing.
class HelpFormatter final : public CLI::Formatter {
public:
    std::string make_option_name(const CLI::Option* option, bool is_positional) const override {
        const std::string name = CLI::Formatter::make_option_name(option, is_positional);
        return name.substr(0, name.find('{'));
    }
};

std::string with_examples(std::string footer, const Verb& verb) {
    if (!verb.examples.empty()) footer += verb.examples.size() == 1 ? "\n\nExample:" : "\n\nExamples:";
    for (const std::string& example : verb.examples) footer += "\n  " + example;
    return footer;
}

template <class Text>
CLI::Option* bound(CLI::App& app, const Option& option, Text* target) {
    return app.add_option(option.names, *target, option.about);
}

CLI::Option* bound(CLI::App& app, const Option& option, bool* target) {
    return app.add_flag(option.names, *target, option.about);
}

/// With neither --NAME nor --no-NAME the target stays empty. (CLI11's own flag would make it false.)
CLI::Option* bound(CLI::App& app, const Option& option, std::optional<bool>* target) {
    return app.add_flag_function(
        option.names + ",!--no-" + option.names.substr(2), [target](std::int64_t count) { *target = count > 0; },
        option.about);
}

CLI::Option* bound(CLI::App& app, const Option& option, const Option::Setter& take) {
    const std::string name = option.names.substr(option.names.rfind(',') + 1);  // If there is no comma, npos + 1 is 0.
    const auto taken = [name, &take](const std::string& typed) {
        if (const std::string wrong = take(typed); !wrong.empty()) throw CLI::ValidationError(name, wrong);
    };
    return app.add_option_function<std::string>(option.names, taken, option.about);
}

}  // namespace

Grammar::Grammar() : app_("Command-line client for Ashlar, a distributed key-value store.", "ashlar") {
    app_.formatter(std::make_shared<HelpFormatter>());
    app_.require_subcommand(1);
    app_.fallthrough();
    app_.set_version_flag("-V,--version", "ashlar " ASHLAR_VERSION);
    app_.add_option("-e,--endpoints", common_.endpoints,
                    "Client addresses of the nodes, tried in order: host:port[,host:port...]")
        ->envname("ASHLAR_ENDPOINTS")
        ->capture_default_str();
    app_.add_option("--admin", common_.admin,
                    "Admin addresses of the nodes, tried in order; scrub and job use all of them, and repair, verify "
                    "and backup create also find the other nodes")
        ->envname("ASHLAR_ADMIN")
        ->capture_default_str();
    app_.add_option(
            "--timeout", common_.timeout,
            "Request timeout, such as 500ms or 1m30s; a plain number means ms (default: 5s; 10s for metadata changes)")
        ->envname("ASHLAR_TIMEOUT");
    // ASHLAR_TLS_BUNDLE overrides ASHLAR_TLS_DIR, and --tls-dir overrides both.
    common_.bundle = client::bundle_in_environment();
    app_.add_option("--tls-dir", common_.keys,
                    "Connect with TLS, using the certificates in this directory (see `ashlar cert client`); "
                    "ASHLAR_TLS_BUNDLE can hold the certificates instead")
        ->envname(common_.bundle.empty() ? tls_variable : "");
    app_.add_flag("--json", common_.json, "Print JSON; binary keys and values are encoded in base64");
    app_.add_flag("--hex", common_.hex, "Read keys in hex, and print keys and values in hex");
    add_verbs(verbs_);
    app_.footer(with_examples(exit_codes, verbs_));
    for (const Verb& one : verbs_.verbs) add(app_, one, exit_codes);
}

void Grammar::add(CLI::App& parent, const Verb& verb, const std::string& inherited_footer) {
    CLI::App* app = parent.add_subcommand(verb.name, verb.about);
    const std::string& footer = verb.footer.empty() ? inherited_footer : verb.footer;
    app->footer(with_examples(footer, verb));
    app->group(verb.group.empty() ? "Subcommands" : verb.group);
    if (verb.run)
        app->callback([this, &verb] { chosen_ = &verb; });
    else
        app->require_subcommand(1);
    for (const Option& option : verb.options) add(*app, option);
    for (const Verb& below : verb.verbs) add(*app, below, footer);
}

void Grammar::add(CLI::App& app, const Option& option) {
    CLI::Option* added = std::visit([&](const auto& target) { return bound(app, option, target); }, option.target);
    added->required(option.is_required);
    if (option.is_in_order) added->trigger_on_parse()->multi_option_policy(CLI::MultiOptionPolicy::TakeLast);
    if (option.is_default_shown) added->default_str(option.usual);
    if (!option.variable.empty()) added->envname(option.variable);
    if (!option.excluded.empty()) added->excludes(app.get_option(option.excluded));
    if (!option.value_name.empty()) added->type_name(option.value_name);
    if (!option.words.empty()) added->check(CLI::IsMember(option.words));
    offers_[added] = option.offered;
}

void Grammar::read_tls_variables() {
    if (!common_.keys.empty() || !common_.bundle.empty()) return;
    // A successful parse has already read ASHLAR_TLS_DIR, so then only the variable's old name is left to try.
    const char* current = app_.parsed() ? nullptr : std::getenv(tls_variable);
    const char* found =
        current != nullptr && *current != 0 ? current : std::getenv(released_name(tls_variable).c_str());
    if (found != nullptr) common_.keys = found;
}

Reading Grammar::read(int count, char** arguments) {
    const std::vector<std::string> typed(arguments + std::min(count, 1), arguments + count);
    const bool json = asks_for_json(typed);
    auto misread = [json](Failure why) { return Reading{std::nullopt, Exit::usage, std::move(why), json}; };
    Words plain(app_);
    auto words = plain.read(typed);
    if (!words) return misread(words.failure());
    try {
        std::reverse(words->begin(), words->end());  // CLI11 expects the words in reverse order.
        app_.parse(std::move(*words));
    } catch (const CLI::ParseError& error) {
        if (error.get_exit_code() == 0) {
            app_.exit(error);
            return {};
        }
        return misread(misused(plain.verb() + ": " + error.what() + ". See " + plain.verb() + " --help"));
    }
    read_tls_variables();
    if (auto bad = finish_common(common_, order_.common)) return misread(*bad);
    order_.common.clients.is_usual = app_.count("--endpoints") == 0;
    order_.common.admin.is_usual = app_.count("--admin") == 0;
    if (common_.timeout.empty())
        order_.common.clients.timeout_ms = order_.common.admin.timeout_ms = chosen_->timeout_ms;
    for (const Verb::Check& check : chosen_->checks)
        if (auto bad = check(order_.common)) return misread(*bad);
    order_.run = chosen_->run;
    return {std::move(order_), Exit::ok, std::nullopt, json};
}

Reading read_arguments(int count, char** arguments) {
    return Grammar().read(count, arguments);
}

}  // namespace ashlar::cli
