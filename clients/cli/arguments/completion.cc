#include "arguments/completion.h"

#include <algorithm>
#include <cstdlib>

#include "AshlarAdmin.h"
#include "arguments/command_words.h"
#include "arguments/grammar.h"
#include "connection/connection.h"
#include "connection/library.h"

namespace ashlar::cli {
namespace {

constexpr std::int64_t patience_ms = 1000;

struct Candidate {
    std::string word, about;
};

/// Extracts the choices from a description such as "When to sync: always, interval, never" or
/// "json, csv or control (default: ...)".
std::vector<Candidate> listed_in(const std::string& description) {
    std::string text = description.substr(0, description.find('('));
    text.erase(0, text.rfind(':') + 1);  // Without a colon, rfind() returns npos, and npos + 1 wraps to 0.
    std::vector<Candidate> out;
    std::string word;
    for (char c : text + " ") {
        if (c != ' ' && c != ',') {
            word += c;
            continue;
        }
        if (!word.empty() && word != "or") out.push_back({word, ""});
        word.clear();
    }
    return out;
}

std::vector<Candidate> named_by_node(Offers wanted, const TypedCommon& typed) {
    std::vector<Candidate> out;
    Common common;
    if (finish_common(typed, common)) return out;
    common.admin.timeout_ms = patience_ms;
    Connection<thrift::AshlarAdminClient> node(common.admin);
    if (wanted == Offers::tables) {
        if (auto answer = node.ask(Repeat::elsewhere, &thrift::AshlarAdminClient::describe_tables))
            for (const auto& table : answer->tables) out.push_back({table.name, table.resolver});
    } else if (wanted == Offers::plugins) {
        if (auto answer = node.ask(Repeat::elsewhere, &thrift::AshlarAdminClient::plugins))
            for (const auto& plugin : answer->plugins) out.push_back({plugin.name, plugin.summary});
    }
    return out;
}

std::vector<Candidate> options_of(const CLI::App* app) {
    std::vector<Candidate> out;
    for (; app != nullptr; app = app->get_parent())
        for (const CLI::Option* option : app->get_options())
            for (const std::string& name : option->get_lnames()) {
                const bool is_again = std::ranges::find(out, "--" + name, &Candidate::word) != out.end();
                if (!is_again) out.push_back({"--" + name, option->get_description()});
            }
    return out;
}

void print(const std::vector<Candidate>& candidates, std::string_view begun, Output& out) {
    for (const Candidate& candidate : candidates)
        if (candidate.word.starts_with(begun)) out.line(candidate.word + "\t" + candidate.about);
}

}  // namespace

int Grammar::complete(const std::vector<std::string>& typed, Output& out) {
    const std::vector<std::string> before(typed.begin(), typed.end() - 1);
    std::string word = typed.back();
    Words words(app_);
    (void)words.read(before);  // Finds the command, even if the incomplete line fails to parse.

    // An option's value is either the next word or follows an equals sign.
    std::string name = before.empty() ? "" : before.back();
    if (const std::size_t sign = word.find('='); word.starts_with("--") && sign != std::string::npos) {
        name = word.substr(0, sign);
        word.erase(0, sign + 1);
    }
    const bool is_option = name.size() > 1 && name.front() == '-' && name.find('=') == std::string::npos;
    const CLI::Option* option = is_option ? words.find(name) : nullptr;
    if (option != nullptr && option->get_items_expected_max() == 0) option = nullptr;

    Offers wanted = Offers::nothing;
    if (option != nullptr) {
        wanted = offers_[option];
        if (wanted == Offers::listed) print(listed_in(option->get_description()), word, out);
    } else if (word.starts_with("-")) {
        print(options_of(&words.app()), word, out);
    } else if (const auto verbs = words.app().get_subcommands([](const CLI::App*) { return true; }); !verbs.empty()) {
        for (const CLI::App* verb : verbs) print({{verb->get_name(), verb->get_description()}}, word, out);
    } else {
        const auto arguments = words.app().get_options([](const CLI::Option* one) { return one->get_positional(); });
        if (!arguments.empty()) wanted = offers_[arguments.front()];
    }
    if (wanted == Offers::files) out.line(":files");
    if (wanted != Offers::tables && wanted != Offers::plugins) return 0;

    if (const char* usual = std::getenv("ASHLAR_ADMIN"); usual != nullptr) common_.admin = usual;
    const auto read_flag_value = [&before](const std::string& flag, std::string& target) {
        for (std::size_t i = 0; i < before.size(); ++i) {
            if (before[i].starts_with(flag + "=")) target = before[i].substr(flag.size() + 1);
            if (before[i] == flag && i + 1 < before.size()) target = before[i + 1];
        }
    };
    read_flag_value("--admin", common_.admin);
    read_flag_value("--tls-dir", common_.keys);
    read_tls_variables();
    print(named_by_node(wanted, common_), word, out);
    return 0;
}

int complete(int count, char** words, Output& out) {
    std::vector<std::string> typed(words, words + count);
    if (typed.empty()) typed.emplace_back();
    return Grammar().complete(typed, out);
}

}  // namespace ashlar::cli
