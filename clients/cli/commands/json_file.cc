#include "commands/json_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <optional>
#include <set>
#include <vector>

#include "import/decode.h"
#include "kit/text.h"
#include "output/byte_text.h"
#include "output/output.h"

namespace ashlar::cli {
namespace {

constexpr std::size_t json_file_bytes_max = 8 << 20;
constexpr std::string_view json_blanks = " \t\r\n";

Result<std::string> decoded_text_of(int descriptor, const std::string& name) {
    int read_error = 0;
    const import::Decoded input = import::decoded(
        [descriptor, &read_error](char* into, std::size_t size) {
            const std::ptrdiff_t got = ::read(descriptor, into, size);
            if (got < 0) read_error = errno;
            return got;
        },
        "");
    if (!input.flaw.empty()) return failed(name + ": " + input.flaw);
    const import::ByteSource source = input.has_bare_returns ? import::with_line_feeds(input.source) : input.source;
    std::string out;
    for (std::array<char, 16384> block{};;) {
        const std::ptrdiff_t got = source(block.data(), block.size());
        if (got < 0 || read_error != 0)
            return failed("cannot read " + name + ": " + std::strerror(read_error != 0 ? read_error : errno));
        if (got == 0) return out;
        out.append(block.data(), static_cast<std::size_t>(got));
        if (out.size() > json_file_bytes_max)
            return failed(kit::text(name, " is larger than the limit of ", json_file_bytes_max, " bytes"));
    }
}

Failure mistake_at(const std::string& name, std::string_view text, std::size_t at, std::string_view what) {
    const std::string_view before = text.substr(0, at);
    const std::string_view line = before.substr(before.rfind('\n') + 1);
    return failed(kit::text(name, ", line ", std::ranges::count(before, '\n') + 1, ", column ", shown_width(line) + 1,
                            ": ", what));
}

/// Returns the error for invalid JSON, with its line and column. `at` is the offset at which the parser stopped.
Failure syntax_mistake(const std::string& name, std::string_view text, std::size_t at,
                       const boost::system::error_code& error) {
    if (at >= text.size())
        return mistake_at(name, text, text.find_last_not_of(json_blanks) + 1,
                          "the JSON ends too early: a closing bracket or quote is missing");
    const std::size_t previous = text.substr(0, at).find_last_not_of(json_blanks);
    if (previous != std::string_view::npos && text[previous] == ',' && (text[at] == '}' || text[at] == ']'))
        return mistake_at(name, text, previous, kit::text("JSON does not allow a comma before ", text.substr(at, 1)));
    if (text[at] == '/' || text[at] == '#') return mistake_at(name, text, at, "JSON does not allow comments");
    if (!is_utf8(text.substr(at, text.find('\n', at) - at)))
        return mistake_at(name, text, at, "the line is not UTF-8: save the file in that encoding");
    const std::string_view rest = trimmed(text.substr(at, text.find('\n', at) - at));
    return mistake_at(name, text, at,
                      kit::text("invalid JSON (", error.message(), ") ",
                                rest.empty() ? "at the end of the line" : "at ", rest.substr(0, 30)));
}

/// Returns the offset of a duplicate member name in valid JSON. The parser would silently keep only the last duplicate.
std::optional<std::size_t> repeated_member(std::string_view text) {
    std::vector<std::set<std::string>> open_objects;
    for (std::size_t at = 0; at < text.size(); ++at) {
        if (text[at] == '{') open_objects.emplace_back();
        if (text[at] == '}') open_objects.pop_back();
        if (text[at] != '"') continue;
        const std::size_t begin = at;
        for (++at; text[at] != '"'; ++at)
            if (text[at] == '\\') ++at;
        const std::size_t next = text.find_first_not_of(json_blanks, at + 1);
        if (next == std::string_view::npos || text[next] != ':') continue;
        const boost::json::value member = boost::json::parse(text.substr(begin, at + 1 - begin));
        if (!open_objects.back().insert(std::string(member.get_string())).second) return begin;
    }
    return std::nullopt;
}

}  // namespace

Result<boost::json::value> read_json_file(const std::string& path) {
    const std::string name = path == "-" ? "standard input" : path;
    const int descriptor = path == "-" ? STDIN_FILENO : ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    if (descriptor < 0) return cannot("read", name);
    const auto text = decoded_text_of(descriptor, name);
    if (path != "-") ::close(descriptor);
    if (!text) return text.failure();
    if (trimmed(*text).empty()) return failed(name + " is empty");
    boost::system::error_code error;
    boost::json::parser parser;
    const std::size_t stopped_at = parser.write(text->data(), text->size(), error);
    if (error) return syntax_mistake(name, *text, stopped_at, error);
    if (const auto at = repeated_member(*text))
        return mistake_at(name, *text, *at, "this member occurs twice in its object: merge the two");
    return parser.release();
}

}  // namespace ashlar::cli
