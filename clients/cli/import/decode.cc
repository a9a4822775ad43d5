#include "import/decode.h"

#include <algorithm>
#include <cerrno>
#include <memory>

#include <iconv.h>

#include "import/unpack.h"
#include "output/byte_text.h"

namespace ashlar::cli::import {
namespace {

constexpr std::size_t sniffed_bytes = 4096;
constexpr std::size_t decoded_block_bytes = 16 * 1024;
constexpr std::size_t whole_block_bytes = 1024 * 1024;

class Converter {
public:
    Converter(ByteSource source, const std::string& from)
        : source_(std::move(source)), table_(::iconv_open("UTF-8", from.c_str())) {}
    ~Converter() {
        if (known()) ::iconv_close(table_);
    }
    Converter(const Converter&) = delete;
    Converter& operator=(const Converter&) = delete;

    // iconv_open() returns the pointer -1 on failure.
    bool known() const { return reinterpret_cast<std::intptr_t>(table_) != -1; }

    /// `size` may be too small for the next character, so the text is converted in blocks and handed out from there.
    std::ptrdiff_t read(char* into, std::size_t size) {
        if (given_ == converted_.size()) {
            converted_.resize(decoded_block_bytes);
            const std::ptrdiff_t got = convert(converted_.data(), converted_.size());
            converted_.resize(got > 0 ? static_cast<std::size_t>(got) : 0);
            given_ = 0;
            if (got <= 0) return got;
        }
        const std::size_t bytes = converted_.copy(into, size, given_);
        given_ += bytes;
        return static_cast<std::ptrdiff_t>(bytes);
    }

private:
    std::ptrdiff_t convert(char* into, std::size_t size) {
        while (true) {
            char* from = rest_.data();
            std::size_t left = rest_.size();
            char* to = into;
            std::size_t room = size;
            const std::size_t done = left > 0 ? ::iconv(table_, &from, &left, &to, &room) : 0;
            const int why = errno;
            rest_.erase(0, rest_.size() - left);
            if (to != into) return to - into;
            if (done == static_cast<std::size_t>(-1) && why != EINVAL) return failed(why);
            // At most an incomplete character is left, so read more.
            const std::size_t had = rest_.size();
            rest_.resize(had + decoded_block_bytes);
            const std::ptrdiff_t got = source_(rest_.data() + had, decoded_block_bytes);
            const int failure = errno;
            rest_.resize(had + (got > 0 ? static_cast<std::size_t>(got) : 0));
            if (got < 0) return failed(failure);
            if (got == 0) return had == 0 ? 0 : failed(EILSEQ);
        }
    }

    static std::ptrdiff_t failed(int why) {
        errno = why;
        return -1;
    }

    ByteSource source_;
    iconv_t table_;
    std::string rest_;  ///< The input that has not been converted yet.
    std::string converted_;
    std::size_t given_ = 0;  ///< How much of `converted_` has been read.
};

/// Whether most bytes at even (`place` 0) or odd (`place` 1) offsets are zero, and none of the other bytes is.
bool zeros_at(std::string_view head, std::size_t place) {
    std::size_t zeros[2] = {0, 0};
    for (std::size_t i = 0; i < head.size(); ++i) zeros[i % 2] += head[i] == '\0' ? 1 : 0;
    return zeros[place] * 4 > head.size() && zeros[1 - place] == 0;
}

/// Old Macintosh files end their lines with a carriage return alone. The first line end outside quotes decides, or the
/// very first one if a quote is never closed.
bool has_bare_returns(std::string_view head) {
    auto end = head.find_first_of("\r\n");
    bool is_quoted = false;
    for (std::size_t at = 0; at < head.size(); ++at) {
        if (head[at] == '"') is_quoted = !is_quoted;
        if (is_quoted || (head[at] != '\r' && head[at] != '\n')) continue;
        end = at;
        break;
    }
    return end != std::string_view::npos && end + 1 < head.size() && head[end] == '\r' && head[end + 1] != '\n';
}

/// Finds the first line that is not valid UTF-8, provided that no line has valid non-ASCII characters.
class CodePageSearch {
public:
    /// Examines the complete lines of the text, and returns their total length.
    std::size_t examine_lines(std::string_view text) {
        std::size_t taken = 0;
        for (auto end = text.find('\n'); end != std::string_view::npos && !over_; end = text.find('\n', taken)) {
            const std::string_view line = text.substr(taken, end - taken);
            taken = end + 1;
            ++number_;
            if (std::none_of(line.begin(), line.end(), [](char c) { return (c & 0x80) != 0; })) continue;
            over_ = is_utf8(line);
            if (found_ == 0) found_ = number_;
        }
        return taken;
    }
    /// A line with valid non-ASCII characters was found, so the text is UTF-8 and the search can stop.
    bool over() const { return over_; }
    std::uint64_t found() const { return over_ ? 0 : found_; }

private:
    std::uint64_t number_ = 0, found_ = 0;
    bool over_ = false;
};

}  // namespace

std::uint64_t code_page_line(std::string_view head) {
    CodePageSearch search;
    search.examine_lines(head);
    return search.found();
}

std::uint64_t code_page_line(const ByteSource& source) {
    constexpr std::size_t line_most = 16 * 1024 * 1024;
    CodePageSearch search;
    std::string text;
    while (!search.over() && text.size() < line_most) {
        const std::size_t had = text.size();
        text.resize(had + whole_block_bytes);
        const std::ptrdiff_t got = source(text.data() + had, whole_block_bytes);
        text.resize(had + (got > 0 ? static_cast<std::size_t>(got) : 0));
        if (got <= 0) text += '\n';
        text.erase(0, search.examine_lines(text));
        if (got <= 0) break;  // A read error is reported later, when the records are read.
    }
    return search.found();
}

ByteSource until_code_page(ByteSource source) {
    return [source = std::move(source), rest = std::string(), is_known = false, is_over = false](
               char* into, std::size_t size) mutable {
        constexpr std::size_t letter_most = 4;
        while (!is_known) {
            const auto letter = std::ranges::find_if(rest, [](char c) { return (c & 0x80) != 0; });
            if (const auto plain = static_cast<std::size_t>(letter - rest.begin()); plain > 0) {
                const std::size_t given = rest.copy(into, std::min(size, plain));
                rest.erase(0, given);
                return static_cast<std::ptrdiff_t>(given);
            }
            // The character may be incomplete, so read more.
            if (rest.size() < letter_most && !is_over) {
                const std::size_t had = rest.size();
                rest.resize(had + decoded_block_bytes);
                const std::ptrdiff_t got = source(rest.data() + had, decoded_block_bytes);
                const int failure = errno;
                rest.resize(had + (got > 0 ? static_cast<std::size_t>(got) : 0));
                errno = failure;
                if (got < 0) return got;
                is_over = got == 0;
                continue;
            }
            if (rest.empty()) return std::ptrdiff_t{0};
            for (std::size_t length = 2; length <= std::min(letter_most, rest.size()); ++length)
                is_known = is_known || is_utf8(std::string_view(rest).substr(0, length));
            if (is_known) break;
            errno = EUCLEAN;
            return std::ptrdiff_t{-1};
        }
        if (rest.empty()) return source(into, size);
        const std::size_t given = rest.copy(into, size);
        rest.erase(0, given);
        return static_cast<std::ptrdiff_t>(given);
    };
}

std::string encoding_of(std::string_view head) {
    if (head.starts_with(utf8_mark)) return "UTF-8";
    if (head.starts_with(std::string_view("\xFF\xFE\0\0", 4))) return "UTF-32LE";
    if (head.starts_with(std::string_view("\0\0\xFE\xFF", 4))) return "UTF-32BE";
    if (head.starts_with("\xFF\xFE")) return "UTF-16LE";
    if (head.starts_with("\xFE\xFF")) return "UTF-16BE";
    if (zeros_at(head, 1)) return "UTF-16LE";
    if (zeros_at(head, 0)) return "UTF-16BE";
    return "";
}

ByteSource with_line_feeds(ByteSource source) {
    return [source = std::move(source)](char* into, std::size_t size) {
        const std::ptrdiff_t got = source(into, size);
        if (got > 0) std::replace(into, into + got, '\r', '\n');
        return got;
    };
}

Decoded decoded(ByteSource source, const std::string& encoding) {
    Decoded out;
    if (encoding == any_bytes) {
        out.source = std::move(source);
        return out;
    }
    const std::string from = encoding.empty() ? encoding_of(look_at(source, sniffed_bytes)) : encoding;
    if (!from.empty() && from != "UTF-8") {
        auto converter = std::make_shared<Converter>(std::move(source), from);
        if (!converter->known())
            out.flaw =
                "--encoding " + encoding + " is not supported on this system: see iconv -l for the available encodings";
        if (!out.flaw.empty()) return out;
        out.converted = true;
        source = [converter](char* into, std::size_t size) { return converter->read(into, size); };
    }
    const std::string head = look_at(source, sniffed_bytes);
    if (head.starts_with(utf8_mark)) {
        char mark[utf8_mark.size()];
        source(mark, sizeof mark);
    }
    out.has_bare_returns = has_bare_returns(head);
    out.source = std::move(source);
    return out;
}

}  // namespace ashlar::cli::import
