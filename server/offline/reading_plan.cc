#include "server/offline/reading_plan.h"

#include <algorithm>
#include <charconv>
#include <sstream>

#include "kit/text.h"
#include "ring/key_groups.h"

namespace ashlar::server {
namespace {

constexpr std::size_t line_bytes_max = 64 * 1024;

bool is_plain(const std::string& name) {
    return !name.empty() && name.size() <= 255 && name.front() != '.' && std::ranges::all_of(name, [](char c) {
        return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '.' || c == '_' ||
               c == '-';
    });
}

template <class Number>
bool parse(const std::string& text, int base, Number& into) {
    auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), into, base);
    return !text.empty() && error == std::errc{} && end == text.data() + text.size();
}

bool parse_bytes(const std::string& hex, Bytes& into) {
    for (std::size_t at = 0; at + 1 < hex.size(); at += 2) {
        std::uint8_t byte = 0;
        if (!parse(hex.substr(at, 2), 16, byte)) return false;
        into.push_back(static_cast<char>(byte));
    }
    return hex.size() % 2 == 0;
}

bool parse_plan_line(const std::vector<std::string>& words, ReadingPlan& out) {
    const std::string& what = words.front();
    if (what == "after" && words.size() == 4) {
        out.range.resume = true;
        return parse(words[1], 16, out.range.after_token) && parse(words[2], 10, out.range.after_table.value) &&
               parse_bytes(words[3], out.range.after_key);
    }
    if (what == "key" && words.size() == 2) return parse_bytes(words[1], out.key.emplace());
    if (what == "table" && words.size() == 3) {
        TableId table;
        if (!parse(words[1], 10, table.value) || table.value == 0) return false;
        out.resolvers[table] = words[2];
        return true;
    }
    if (what == "group-by" && words.size() == 3) {
        TableId table;
        Bytes setting;
        if (!parse(words[1], 10, table.value) || !parse_bytes(words[2], setting)) return false;
        const ring::Separator separator = ring::separator_of(setting);
        return separator && out.separators.emplace(table, *separator).second;
    }
    if (what == "node" && words.size() == 4) {
        out.nodes.push_back({words[1], words[2] == "entries", words[3], {}});
        return words[2] == "entries" || words[2] == "engine";
    }
    if (what == "file" && words.size() == 3 && !out.nodes.empty())
        return is_plain(words[1]) && is_plain(words[2]) && out.nodes.back().objects.emplace(words[1], words[2]).second;
    return false;
}

}  // namespace

Result<ReadingPlan> read_plan(std::istream& from) {
    ReadingPlan out;
    std::string line;
    if (!std::getline(from, line) || line != "ashlar-reading-plan 1")
        return fail(Code::invalid_request,
                    "standard input is not a reading plan from this version of `ashlar backup`: use the same version "
                    "of ashlar and ashlard");
    while (std::getline(from, line)) {
        if (line == "end") {
            out.counts = std::getline(from, line) && line == "count";
            out.tells_exactness = std::getline(from, line) && line == "exactness";
            return out;
        }
        std::vector<std::string> words;
        std::istringstream split(line);
        for (std::string word; std::getline(split, word, ' ');) words.push_back(word);
        if (line.size() > line_bytes_max || words.empty() || !parse_plan_line(words, out))
            return fail(Code::invalid_request, kit::text("invalid line in the reading plan: ", line.substr(0, 200)));
    }
    return fail(Code::invalid_request, "the reading plan on standard input is truncated");
}

}  // namespace ashlar::server
