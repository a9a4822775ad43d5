// Describes the commands of the CLI as plain data. The code calls a command a verb. A verb has options, the variables
// that those options set, and a function to run.
//
// Each file in commands/ describes its own verbs. Parsing, --help and completion use these descriptions, and a test
// compares them with the man page.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <limits>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <variant>
#include <vector>

#include "connection/session.h"

namespace ashlar::cli {

/// What shell completion offers as an option's value. `listed` means the choices named in the option's help text.
enum class Offers : std::uint8_t { nothing, files, tables, plugins, listed };

struct Option {
    /// Stores the text that the user gave for an option. Returns an error message, or an empty string on success.
    using Setter = std::function<std::string(const std::string& typed)>;
    using Target = std::variant<std::string*, std::optional<std::string>*, std::vector<std::string>*, bool*,
                                std::optional<bool>*, Setter>;

    Option& required() { return set(is_required, true); }
    /// Lets the option be repeated, and processes each occurrence in command-line order.
    Option& in_order() { return set(is_in_order, true); }
    Option& shows_default() { return set(is_default_shown, true); }
    Option& or_variable(std::string name) { return set(variable, std::move(name)); }
    /// Forbids combining this option with `name`, which must have been declared earlier.
    Option& excludes(std::string name) { return set(excluded, std::move(name)); }
    Option& one_of(std::vector<std::string> allowed) { return set(words, std::move(allowed)); }
    /// Sets the placeholder for the value in the help, such as TIME.
    Option& called(std::string word) { return set(value_name, std::move(word)); }
    Option& offers(Offers what) { return set(offered, what); }

    std::string names;  ///< For example "-t,--table". A name without a dash is a positional argument.
    Target target;
    std::string about;
    std::string usual = {}, variable = {}, excluded = {}, value_name = {};
    std::vector<std::string> words = {};
    Offers offered = Offers::nothing;
    bool is_required = false, is_in_order = false, is_default_shown = false;

private:
    template <class Member>
    Option& set(Member& member, Member value) {
        member = std::move(value);
        return *this;
    }
};

/// Describes one command: its options, its subcommands and its function. Each option stores its value in a variable,
/// called its target, whose initial value is the option's default. The target must be a member of an object that does()
/// or keep() returned, so that it lives as long as the verb.
struct Verb {
    /// Runs after the whole command line is parsed and before any node is contacted. Returns the usage error, if any.
    using Check = std::function<std::optional<Failure>(const Common& common)>;
    using Parse = std::function<std::optional<Failure>(const std::string& typed)>;

    /// Returns the subcommand with this name, adding it if necessary.
    Verb& verb(const std::string& word, const std::string& description = "");
    /// Sets the function that the command runs. Returns a new object for the command's arguments: the options store
    /// their values in it, and `function` receives it.
    template <class Asked>
    Asked& does(Exit (*function)(const Asked&, Session&)) {
        auto asked = std::make_shared<Asked>();
        run = [asked, function](Session& session) { return function(*asked, session); };
        return *asked;
    }
    /// Allocates storage that lives as long as the verb, for raw option values that a Check function converts later.
    template <class Typed>
    Typed& keep() {
        return *static_cast<Typed*>(kept.emplace_back(std::make_shared<Typed>()).get());
    }
    void check(Check step) { checks.push_back(std::move(step)); }

    /// Adds an option. The target's type makes it a string, a repeatable string, a flag (bool), or the pair --NAME and
    /// --no-NAME (optional bool).
    Option& option(std::string names, Option::Target target, std::string description);
    /// A flag that turns `target` off.
    Option& flag_against(std::string names, bool& target, std::string description);
    /// Adds an option whose text, if it is given, is passed to `parse`.
    Option& parsed(std::string names, Parse parse, std::string description);
    /// Adds an option for a whole number, which is decimal even with a leading zero.
    template <class Number>
    Option& number(std::string names, Number& target, std::string description, std::int64_t first = 0,
                   std::int64_t last = std::numeric_limits<std::int64_t>::max()) {
        const auto setter = whole_number([&target](std::int64_t value) { target = value; }, first, last);
        Option& out = option(std::move(names), setter, std::move(description)).called("INT");
        if constexpr (std::is_integral_v<Number>) out.usual = std::to_string(target);
        return out;
    }
    /// Adds an option for a size, such as 64k.
    template <class Number>
    Option& size(std::string names, Number& target, std::string description) {
        const auto setter = byte_count([&target](std::int64_t value) { target = static_cast<Number>(value); });
        return option(std::move(names), setter, std::move(description)).called("SIZE");
    }
    static Option::Setter whole_number(std::function<void(std::int64_t)> store, std::int64_t first, std::int64_t last);
    static Option::Setter byte_count(std::function<void(std::int64_t)> store);

    // The following functions add options that many verbs share.

    /// Adds an option for bytes, which are typed in hex with --hex. `what` names the value in error messages, such as
    /// "key".
    Option& bytes(std::string names, std::string& target, std::string description, const char* what);
    /// Adds an option for opaque bytes from a node, such as a causal context, which are typed in base64.
    Option& base64(std::string names, std::optional<std::string>& target, std::string description);
    /// Adds --table, whose default is the table `default`.
    void table(std::string& target);
    /// Adds the positional argument `key`.
    void key(std::string& target);
    /// Adds --ashlard.
    void daemon(std::string& target,
                std::string description = "Path of ashlard (default: next to this program, or in PATH)");
    enum class Requests : std::uint8_t { read, write, write_one_key };
    /// Adds --level and the related options, and copies the timeout into `target`.
    void request_options(thrift::RequestOptions& target, Requests kind);

    std::string name = {}, about = {};
    std::string footer = {};                  ///< The text after the options in the help.
    std::string group = {};                   ///< The heading under which the help lists a top-level command.
    std::vector<std::string> examples = {};   ///< Complete command lines for the end of the help.
    std::int64_t timeout_ms = usual_time_ms;  ///< The request timeout unless --timeout is given.
    std::list<Option> options = {};
    std::list<Verb> verbs = {};
    std::vector<Check> checks = {};
    std::function<Exit(Session&)> run = {};  ///< Empty for a verb that only groups subcommands.
    std::vector<std::shared_ptr<void>> kept = {};
};

/// Adds every verb (commands/list.cc).
void add_verbs(Verb& ashlar);

}  // namespace ashlar::cli
