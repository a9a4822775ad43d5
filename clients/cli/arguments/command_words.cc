#include "arguments/command_words.h"

#include <algorithm>
#include <array>

#include "arguments/aliases.h"
#include "kit/joined.h"
#include "kit/nearest.h"

namespace ashlar::cli {
namespace {

/// Returns a known word that is a typo or two away from `typed`, or else one that starts with it, or an empty string.
std::string suggestion_for(const std::string& typed, const std::vector<std::string>& known) {
    if (typed.empty()) return {};
    if (std::string near = kit::nearest(typed, known, typed.size() < 5 ? 1 : 2); !near.empty()) return near;
    const auto longer = std::ranges::find_if(known, [&](const std::string& word) { return word.starts_with(typed); });
    return longer == known.end() ? "" : *longer;
}

struct Alias {
    std::string_view parent, word, verb;
};

/// Alternative command names that users know from other stores and shells, such as `set` for `put`. The help does not
/// show them.
constexpr std::array<Alias, 18> aliases{{
    {"ashlar", "set", "put"},
    {"ashlar", "write", "put"},
    {"ashlar", "read", "get"},
    {"ashlar", "del", "remove"},
    {"ashlar", "delete", "remove"},
    {"ashlar", "rm", "remove"},
    {"ashlar", "ls", "scan"},
    {"ashlar", "list", "scan"},
    {"table", "ls", "list"},
    {"table", "show", "describe"},
    {"table", "info", "describe"},
    {"table", "rm", "drop"},
    {"table", "remove", "drop"},
    {"table", "delete", "drop"},
    {"plugin", "ls", "list"},
    {"plugin", "show", "info"},
    {"job", "ls", "list"},
    {"job", "stop", "cancel"},
}};

struct Elsewhere {
    std::string_view words, instead;
    std::string_view parents = {};  ///< The commands after which the words are recognised too.
};

/// Commands and options of other stores that cannot be aliases, because the equivalent here needs different arguments.
/// Typing one prints an error that suggests the equivalent.
constexpr Elsewhere elsewhere[] = {
    {"incr increment", "ashlar update KEY --increment 1"},
    {"decr decrement", "ashlar update KEY --increment -1"},
    {"incrby decrby", "ashlar update KEY --increment N"},
    {"sadd", "ashlar update KEY --add ELEMENT"},
    {"srem", "ashlar update KEY --remove ELEMENT"},
    {"hset", "ashlar update KEY --field NAME --assign VALUE"},
    {"insert", "ashlar put KEY VALUE"},
    {"setnx", "ashlar put KEY VALUE --if-absent"},
    {"setex", "ashlar put KEY VALUE --ttl DURATION"},
    {"expire touch", "ashlar get KEY --touch DURATION, which extends a TTL, or ashlar put KEY VALUE --ttl DURATION"},
    {"ttl", "ashlar get KEY --json"},
    {"keys", "ashlar scan --keys-only", "table"},
    {"count dbsize", "ashlar scan --count", "table"},
    {"truncate flushdb flushall", "ashlar table drop NAME, and then ashlar table create NAME", "table"},
    {"ping status info health list nodes members member", "ashlar status", "cluster node"},
    {"join add add-node meet", "ashlar cluster plan --join NODE", "cluster node"},
    {"decommission leave remove remove-node", "ashlar cluster plan --leave NODE", "cluster node"},
    {"removenode force-remove forget", "ashlar cluster plan --dead NODE", "cluster node"},
    {"replace", "ashlar cluster plan --replace OLD=NEW", "cluster node"},
    {"rebalance", "ashlar cluster plan balance", "cluster node"},
    {"create", "ashlar table create"},
    {"drop", "ashlar table drop"},
    {"dump", "ashlar export", "table"},
    {"snapshot", "ashlar backup create"},
    {"restore", "ashlar backup restore, or ashlar import for an export"},
    {"--consistency --consistency-level --cl --quorum", "--level"},
    {"--host --hosts --endpoint --port --url", "--endpoints"},
    {"--expire --expires --ex", "--ttl"},
    {"--nx --if-not-exists", "--if-absent"},
    {"--replication-factor --rf", "--replicas"},
    {"--keyspace --bucket", "--table"},
};

bool has_word(std::string_view words, const std::string& word) {
    return (" " + std::string(words) + " ").find(" " + word + " ") != std::string::npos;
}

/// Returns the equivalent of another store's command or option, or an empty string.
std::string equivalent_of(const std::string& word, const std::string& parent = "ashlar") {
    for (const Elsewhere& other : elsewhere)
        if (has_word(other.words, word) && (parent == "ashlar" || has_word(other.parents, parent)))
            return std::string(other.instead);
    return {};
}

/// The options that accept an empty value. For any other option, an empty value probably comes from an unset shell
/// variable, and accepting it could select another table, all tables or no limit.
constexpr std::array<std::string_view, 9> may_be_empty = {
    "--value", "--prefix", "--key-prefix", "--page", "--if-context", "--add", "--remove", "--assign", "--field"};

std::vector<CLI::App*> verbs_of(CLI::App& app) {
    return app.get_subcommands([](CLI::App*) { return true; });
}

std::vector<std::string> names_of(CLI::App& app) {
    std::vector<std::string> out;
    for (const CLI::App* verb : verbs_of(app)) out.push_back(verb->get_name());
    return out;
}

/// Returns the command that an alias or a command's former name stands for, or else the word itself.
std::string verb_of(const CLI::App& app, const std::string& word) {
    for (const Alias& alias : aliases)
        if (alias.parent == app.get_name() && alias.word == word) return std::string(alias.verb);
    return app.get_parent() == nullptr ? current_name(word) : word;
}

/// Returns the names of the subcommands and their aliases.
std::vector<std::string> known_of(CLI::App& app) {
    std::vector<std::string> out = names_of(app);
    for (const Alias& alias : aliases)
        if (alias.parent == app.get_name()) out.emplace_back(alias.word);
    return out;
}

/// Returns the full name of a command, such as "ashlar table create".
std::string called(const CLI::App& app) {
    const CLI::App* parent = app.get_parent();
    return (parent == nullptr ? "" : called(*parent) + " ") + app.get_name();
}

}  // namespace

Result<std::vector<std::string>> Words::read(const std::vector<std::string>& typed) {
    for (std::size_t at = 0; at < typed.size(); ++at) {
        const std::string& word = typed[at];
        if (word == "--") {
            out_.insert(out_.end(), typed.begin() + static_cast<std::ptrdiff_t>(at), typed.end());
            break;
        }
        std::optional<Failure> bad;
        // A word such as "-5" is a key or a value, because no option is named by a digit.
        const bool number = word.size() > 1 && word[0] == '-' && word[1] >= '0' && word[1] <= '9';
        if (word.starts_with("--"))
            bad = read_long_option(typed, at);
        else if (word.size() > 1 && word.front() == '-' && !number)
            bad = read_short_option(typed, at);
        else
            bad = read_word(word);
        if (bad) return *bad;
    }
    if (help_) out_.emplace_back("--help");
    if (needs_no_verb_ || help_ || verbs_of(*app_).empty()) return out_;
    return misused("a command is required: " + kit::joined(names_of(*app_)) + ". See " + called(*app_) + " --help" +
                   other_meaning());
}

std::optional<Failure> Words::read_long_option(const std::vector<std::string>& typed, std::size_t& at) {
    const std::string& word = typed[at];
    const auto sign = word.find('=');
    std::string name = word.substr(0, sign);
    const CLI::Option* option = find(name);
    if (option == nullptr) return unknown_option(name);
    if (find_declared(name) == nullptr) name = current_name(name);
    several_ = option->get_items_expected_max() > 1;
    if (option->get_items_expected_max() == 0) {
        needs_no_verb_ = needs_no_verb_ || name == "--help" || name == "--version";
        out_.push_back(sign == std::string::npos ? name : name + word.substr(sign));
        return std::nullopt;
    }
    if (is_again(*option)) return misused(name + " was given twice");
    out_.push_back(name);
    if (sign == std::string::npos) return read_next_value(name, typed, at);
    return add_value(name, word.substr(sign + 1));
}

/// Handles "-t NAME", "-tNAME", and several flags combined in one word.
std::optional<Failure> Words::read_short_option(const std::vector<std::string>& typed, std::size_t& at) {
    const std::string& word = typed[at];
    for (std::size_t i = 1; i < word.size(); ++i) {
        const std::string name = {'-', word[i]};
        const CLI::Option* option = find(name);
        if (option == nullptr) return unknown_option(i == 1 ? word : name);
        several_ = option->get_items_expected_max() > 1;
        out_.push_back(name);
        needs_no_verb_ = needs_no_verb_ || name == "-h" || name == "-V";
        if (option->get_items_expected_max() == 0) continue;
        if (is_again(*option)) return misused(name + " was given twice");
        if (i + 1 == word.size()) return read_next_value(name, typed, at);
        return add_value(name, word.substr(i + 1));
    }
    return std::nullopt;
}

bool Words::is_again(const CLI::Option& option) {
    const bool once =
        option.get_items_expected_max() == 1 && option.get_multi_option_policy() == CLI::MultiOptionPolicy::Throw;
    return !given_.insert(&option).second && once;
}

std::optional<Failure> Words::read_next_value(const std::string& name, const std::vector<std::string>& typed,
                                              std::size_t& at) {
    if (at + 1 == typed.size()) return misused(name + " requires a value");
    return add_value(name, typed[++at]);
}

std::optional<Failure> Words::add_value(const std::string& name, const std::string& value) {
    if (value.empty() && std::ranges::find(may_be_empty, name) == may_be_empty.end()) {
        return misused(name + " has an empty value: give it a value or omit the option" +
                       (name == "--context" ? " (a read never returns an empty context, even for a missing key)" : ""));
    }
    out_.push_back(value);
    return std::nullopt;
}

std::optional<Failure> Words::read_word(const std::string& word) {
    const std::vector<CLI::App*> verbs = verbs_of(*app_);
    if (verbs.empty()) {
        if (help_) return std::nullopt;
        const auto options = app_->get_options();
        const auto takes = std::ranges::count_if(options, [](const CLI::Option* one) { return one->get_positional(); });
        const bool list = std::ranges::any_of(
            options, [](const CLI::Option* one) { return one->get_positional() && one->get_items_expected_max() > 1; });
        if (!several_ && !list && ++values_ > takes) {
            return misused("unexpected argument \"" + word +
                           "\": a value with spaces must be quoted, and an option's value must follow its name. See " +
                           called(*app_) + " --help");
        }
        out_.push_back(word);
        return std::nullopt;
    }
    if (word == "help") {
        help_ = true;
        return std::nullopt;
    }
    if (word == "version" && app_->get_parent() == nullptr) {
        needs_no_verb_ = true;
        out_.emplace_back("--version");
        return std::nullopt;
    }
    const std::string wanted = verb_of(*app_, CLI::detail::to_lower(word));
    for (CLI::App* verb : verbs) {
        if (verb->get_name() != wanted) continue;
        app_ = verb;
        typed_verb_ = CLI::detail::to_lower(word);
        out_.push_back(wanted);
        return std::nullopt;
    }
    std::string meant = suggestion_for(wanted, known_of(*app_));
    if (!meant.empty()) meant = called(*app_) + " " + verb_of(*app_, meant);
    if (auto equivalent = equivalent_of(wanted, app_->get_name()); !equivalent.empty()) meant = std::move(equivalent);
    return misused(
        "\"" + word + "\" is not a command of " + called(*app_) + ": " +
        (meant.empty() ? "the commands are " + kit::joined(names_of(*app_)) : "did you mean " + meant + "?") +
        other_meaning());
}

std::string Words::other_meaning() const {
    const std::string equivalent = typed_verb_ == app_->get_name() ? "" : equivalent_of(typed_verb_);
    return equivalent.empty() ? "" : " (or did you mean " + equivalent + "?)";
}

CLI::Option* Words::find(const std::string& name) const {
    CLI::Option* option = find_declared(name);
    return option != nullptr ? option : find_declared(current_name(name));
}

CLI::Option* Words::find_declared(const std::string& name) const {
    for (CLI::App* app = app_; app != nullptr; app = app->get_parent())
        if (CLI::Option* option = app->get_option_no_throw(name)) return option;
    return nullptr;
}

Failure Words::unknown_option(const std::string& name) const {
    const std::string of = called(*app_);
    const std::string current = current_name(name);
    for (CLI::App* verb : verbs_of(*app_)) {
        if (verb->get_option_no_throw(current) != nullptr)
            return misused(current + " must come after its command, as in: " + called(*verb) + " " + current);
    }
    if (!name.starts_with("--")) {
        return misused(of + " has no option " + name +
                       "; put -- before a key or value that begins with a dash, as in: ashlar get -- -key");
    }
    std::vector<std::string> known;
    for (const CLI::App* app = app_; app != nullptr; app = app->get_parent())
        for (const CLI::Option* option : app->get_options())
            for (const std::string& one : option->get_lnames()) known.push_back("--" + one);
    const std::string equivalent = equivalent_of(name);
    const std::string meant = std::ranges::count(known, equivalent) != 0 ? equivalent : suggestion_for(name, known);
    return misused(of + " has no option " + name + ": " +
                   (meant.empty() ? "see " + of + " --help" : "did you mean " + meant + "?"));
}

std::string Words::verb() const {
    return called(*app_);
}

bool asks_for_json(const std::vector<std::string>& typed) {
    const auto end = std::ranges::find(typed, "--");
    return std::find(typed.begin(), end, "--json") != end;
}

}  // namespace ashlar::cli
