// A verb of the command line as plain data: its options, where their values go, and what it does with them.
//
// Each file of commands/ describes its own verbs so. Reading, --help and completion walk these descriptions, and a test
// compares the manual page with them.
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

/// What a shell offers for a value. `listed`: the words with which the option's description ends.
enum class Offers : std::uint8_t { nothing, files, tables, plugins, listed };

struct Option {
    /// Takes a value, and gives nothing; or says what is wrong with it.
    using Take = std::function<std::string(const std::string& typed)>;
    using Target = std::variant<std::string*, std::optional<std::string>*, std::vector<std::string>*, bool*,
                                std::optional<bool>*, Take>;

    Option& required() { return set(is_required, true); }
    /// It may be given several times, and is taken in the order of the command line.
    Option& in_order() { return set(is_in_order, true); }
    Option& shows_default() { return set(is_default_shown, true); }
    Option& or_variable(std::string name) { return set(variable, std::move(name)); }
    /// An option that was described before it.
    Option& excludes(std::string name) { return set(excluded, std::move(name)); }
    Option& one_of(std::vector<std::string> allowed) { return set(words, std::move(allowed)); }
    /// What the help calls its value: TIME.
    Option& called(std::string word) { return set(value_name, std::move(word)); }
    Option& offers(Offers what) { return set(offered, what); }

    std::string names;  ///< "-t,--table"; without a dash an argument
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

/// Targets are members of what does() or keep() gave. What they hold when the option is described is its default.
struct Verb {
    /// Runs when the whole line is read, before any node is asked. Gives nothing, or why the line is wrong.
    using Check = std::function<std::optional<Failure>(const Common& common)>;
    using Parse = std::function<std::optional<Failure>(const std::string& typed)>;

    /// The verb of this name below this one; it is added if it is not there.
    Verb& verb(const std::string& word, const std::string& description = "");
    /// Gives what the options fill, and `function` gets.
    template <class Asked>
    Asked& does(Exit (*function)(const Asked&, Session&)) {
        auto asked = std::make_shared<Asked>();
        run = [asked, function](Session& session) { return function(*asked, session); };
        return *asked;
    }
    /// Room for what is typed, and only checks read.
    template <class Typed>
    Typed& keep() {
        return *static_cast<Typed*>(kept.emplace_back(std::make_shared<Typed>()).get());
    }
    void check(Check step) { checks.push_back(std::move(step)); }

    /// A text, several texts (it may repeat), a flag (bool), or --NAME and --no-NAME (optional bool).
    Option& option(std::string names, Option::Target target, std::string description);
    /// A flag that turns `target` off.
    Option& flag_against(std::string names, bool& target, std::string description);
    /// A text that `parse` turns into its value, if it is given.
    Option& parsed(std::string names, Parse parse, std::string description);
    /// A whole number, which is decimal whatever it begins with.
    template <class Number>
    Option& number(std::string names, Number& target, std::string description, std::int64_t first = 0,
                   std::int64_t last = std::numeric_limits<std::int64_t>::max()) {
        const auto take = whole_number([&target](std::int64_t value) { target = value; }, first, last);
        Option& out = option(std::move(names), take, std::move(description)).called("INT");
        if constexpr (std::is_integral_v<Number>) out.usual = std::to_string(target);
        return out;
    }
    /// A number of bytes, such as 64k.
    template <class Number>
    Option& size(std::string names, Number& target, std::string description) {
        const auto take = byte_count([&target](std::int64_t value) { target = static_cast<Number>(value); });
        return option(std::move(names), take, std::move(description)).called("SIZE");
    }
    static Option::Take whole_number(std::function<void(std::int64_t)> take, std::int64_t first, std::int64_t last);
    static Option::Take byte_count(std::function<void(std::int64_t)> take);

    // What many verbs have.

    /// Bytes, which with --hex are typed in hex. `what`: "key", for the sentence about a mistake.
    Option& bytes(std::string names, std::string& target, std::string description, const char* what);
    /// Bytes that a node has given, typed in base64.
    Option& base64(std::string names, std::optional<std::string>& target, std::string description);
    /// --table, which is `default` if nobody says.
    void table(std::string& target);
    /// The argument `key`.
    void key(std::string& target);
    /// --ashlard
    void daemon(std::string& target,
                std::string description = "Path of ashlard (default: next to this program, or in PATH)");
    enum class Requests : std::uint8_t { read, write, write_one_key };
    /// --level and its like, and the deadline.
    void request_options(thrift::RequestOptions& target, Requests kind);

    std::string name = {}, about = {};
    std::string footer = {};                  ///< of its help
    std::string group = {};                   ///< the heading under which the help lists a top-level command
    std::vector<std::string> examples = {};   ///< whole command lines, with which its help ends
    std::int64_t timeout_ms = usual_time_ms;  ///< of a request, unless --timeout says otherwise
    std::list<Option> options = {};
    std::list<Verb> verbs = {};
    std::vector<Check> checks = {};
    std::function<Exit(Session&)> run = {};  ///< none: it only has verbs below it
    std::vector<std::shared_ptr<void>> kept = {};
};

/// Adds every verb (commands/list.cc).
void add_verbs(Verb& ashlar);

}  // namespace ashlar::cli
