#include "import/lines.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

namespace ashlar::cli::import {
namespace {

constexpr std::size_t block_bytes = 64 * 1024;

/// Some of them come from what unpacks and decodes a file, not from the system.
std::string reason_of(int error) {
    if (error == EBADMSG) return "the compressed data is damaged or truncated";
    if (error == EFBIG)
        return "the file was compressed with a window larger than 128 MiB. Decompress it first: zstd --long=31 -dc "
               "FILE | ashlar import - --format FORMAT";
    if (error == EILSEQ)
        return "the file contains bytes that are invalid in its encoding (use --encoding to choose another)";
    if (error == EUCLEAN)
        return "the input is not UTF-8. Specify its encoding, for example --encoding windows-1252, or use --encoding "
               "binary to accept any bytes. The records stored so far are plain ASCII and are not affected";
    return std::strerror(error);
}

}  // namespace

std::string_view Line::content() const {
    std::string_view out = text;
    if (out.ends_with('\n')) out.remove_suffix(1);
    if (out.ends_with('\r')) out.remove_suffix(1);
    return out;
}

/// Adds to what is at hand.
bool Lines::fill() {
    if (!trouble_.empty()) return false;
    original_.erase(0, at_);
    block_.erase(0, std::exchange(at_, 0));
    const std::size_t had = block_.size();
    block_.resize(had + block_bytes);
    std::ptrdiff_t got;
    do {
        got = source_(block_.data() + had, block_bytes);
    } while (got < 0 && errno == EINTR);
    if (got < 0) trouble_ = reason_of(errno);
    block_.resize(had + (got > 0 ? static_cast<std::size_t>(got) : 0));
    if (has_bare_returns_) {
        original_.append(block_, had);
        std::ranges::replace(block_.begin() + static_cast<std::ptrdiff_t>(had), block_.end(), '\r', '\n');
    }
    return got > 0;
}

std::string_view Lines::ahead(std::size_t least) {
    while (block_.size() - at_ < least && fill()) continue;
    return std::string_view(block_).substr(at_);
}

void Lines::take(std::size_t bytes) {
    const char* from = block_.data() + at_;
    number_ += static_cast<std::uint64_t>(std::count(from, from + bytes, '\n'));
    const auto last = std::string_view(from, bytes).find_last_not_of(" \t\r\n");
    if (last != std::string_view::npos) last_sign_ = from[last];
    at_ += bytes;
    offset_ += bytes;
}

std::string_view Lines::peek_line(std::size_t at, std::size_t most) {
    for (std::size_t searched = 0;;) {
        const std::string_view all = ahead(at + searched + 1);
        const std::string_view line = all.substr(std::min(at, all.size()), most);
        if (const auto end = line.find('\n', searched); end != std::string_view::npos) return line.substr(0, end + 1);
        if (line.size() == most || line.size() == searched) return line;
        searched = line.size();
    }
}

std::size_t Lines::peek_bytes_max() const {
    return std::clamp<std::size_t>(line_bytes_max_, 16 * 1024 * 1024, SIZE_MAX / 2);
}

bool Lines::next(Line& line) {
    line.text.clear();
    line.too_long = false;
    line.number = number_;
    bool any = false;
    while (!ahead().empty()) {
        any = true;
        const std::string_view rest = ahead();
        const auto newline = rest.find('\n');
        const std::size_t piece = newline != std::string_view::npos ? newline + 1 : rest.size();
        const std::size_t room = line_bytes_max_ - std::min(line_bytes_max_, line.text.size());
        line.too_long = line.too_long || piece > room;
        line.text.append(rest.substr(0, std::min(piece, room)));
        take(piece);
        if (newline != std::string_view::npos) break;
    }
    // A line cut by a failing disk is not a line of the input.
    if (!any || !trouble_.empty()) return false;
    line.end_offset = offset_;
    return true;
}

}  // namespace ashlar::cli::import
