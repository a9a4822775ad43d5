// Tests the CLI's help: its command groups, descriptions and examples, and that it uses no outdated option names.
#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <vector>

#include "arguments/aliases.h"
#include "arguments/arguments.h"
#include "arguments/verb.h"

namespace ashlar::cli {
namespace {

using Visit = std::function<void(const std::string& command, const Verb& verb)>;

void visit_below(const std::string& command, const Verb& verb, const Visit& visit) {
    visit(command, verb);
    for (const Verb& below : verb.verbs) visit_below(command + " " + below.name, below, visit);
}

void for_each_command(const Visit& visit) {
    Verb ashlar;
    add_verbs(ashlar);
    visit_below("ashlar", ashlar, visit);
}

/// Parses an example as a command line. It splits at spaces outside single quotes, and knows no other shell syntax.
Reading read_line(const std::string& line) {
    std::vector<std::string> words(1);
    bool is_quoted = false;
    for (const char c : line) {
        if (c == '\'')
            is_quoted = !is_quoted;
        else if (c == ' ' && !is_quoted)
            words.emplace_back();
        else
            words.back() += c;
    }
    std::vector<char*> arguments;
    for (std::string& word : words) arguments.push_back(word.data());
    return read_arguments(static_cast<int>(arguments.size()), arguments.data());
}

TEST(Help, EveryExampleParses) {
    int examples = 0;
    for_each_command([&examples](const std::string& command, const Verb& verb) {
        for (const std::string& example : verb.examples) {
            ++examples;
            EXPECT_EQ(example.find_first_of("\"|<>$;&\\"), std::string::npos) << example;
            const Reading reading = read_line(example);
            EXPECT_FALSE(reading.failure) << example << ": " << reading.failure->sentence;
        }
        if (verb.examples.empty()) return;
        EXPECT_TRUE(verb.examples.front().starts_with(command)) << verb.examples.front();
    });
    EXPECT_GT(examples, 50);
    EXPECT_TRUE(read_line("ashlar cluster autoscale --dry-run").failure) << "required options are checked";
    EXPECT_TRUE(read_line("ashlar table create t --ttl soon").failure) << "values are checked";
}

TEST(Help, TheMainCommandsHaveExamples) {
    Verb ashlar;
    add_verbs(ashlar);
    for (const char* name :
         {"get", "put", "scan", "table", "import", "export", "backup", "status", "cluster", "cert", "playground"})
        EXPECT_FALSE(ashlar.verb(name).examples.empty()) << name;
}

TEST(Help, EveryTopLevelCommandIsInAHelpGroup) {
    Verb ashlar;
    add_verbs(ashlar);
    for (const Verb& verb : ashlar.verbs) EXPECT_FALSE(verb.group.empty()) << verb.name;
}

/// This also catches a misspelt command name in a help group or an example, because Verb::verb() then creates a command
/// without a description.
TEST(Help, EveryCommandAndOptionIsDescribed) {
    for_each_command([](const std::string& command, const Verb& verb) {
        EXPECT_TRUE(command == "ashlar" || !verb.about.empty()) << command;
        for (const Option& option : verb.options) EXPECT_FALSE(option.about.empty()) << command << " " << option.names;
    });
}

/// CLI11 2.4 rejects a positional argument and an option of the same name, which would make every command fail.
TEST(Help, NoPositionalArgumentHasTheNameOfAnOption) {
    for_each_command([](const std::string& command, const Verb& verb) {
        for (const Option& positional : verb.options)
            for (const Option& option : verb.options)
                EXPECT_EQ((option.names + ",").find("--" + positional.names + ","), std::string::npos)
                    << command << " " << option.names;
    });
}

TEST(Help, NoOptionIsDeclaredUnderAnOldSpellingThatIsNowAnAlias) {
    for_each_command([](const std::string& command, const Verb& verb) {
        for (const Option& option : verb.options) {
            if (command == "ashlar bench" && option.names == "--keys") continue;
            EXPECT_EQ(current_name(option.names), option.names) << command;
        }
    });
}

}  // namespace
}  // namespace ashlar::cli
