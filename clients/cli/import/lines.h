// Bytes cut into lines, with a bound on each and a count of where we are.
//
// The source is a function, so that files, pipes and test texts are alike. A line over the bound is skipped to its
// end and reported as such; a read error ends the lines and stays in trouble(). Readers that find out late where a
// record ends can look ahead.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace ashlar::cli::import {

/// Fills at most `size` bytes; 0 at the end, -1 with errno set on failure.
using ByteSource = std::function<std::ptrdiff_t(char* into, std::size_t size)>;

struct Line {
    std::string text;          ///< with its line end, byte for byte
    std::uint64_t number = 0;  ///< from 1
    std::uint64_t end_offset = 0;
    bool too_long = false;  ///< text holds the first bytes only

    /// Without the line end, LF or CR LF.
    std::string_view content() const;
};

class Lines {
public:
    /// With `has_bare_returns`, every carriage return ends a line, and only original() shows it as what it is. All
    /// other functions show a line feed instead.
    Lines(ByteSource source, std::size_t line_bytes_max, bool has_bare_returns = false)
        : source_(std::move(source)), line_bytes_max_(line_bytes_max), has_bare_returns_(has_bare_returns) {}

    /// False at the end and after trouble.
    bool next(Line& line);
    /// What comes next, without taking it: some bytes, or at least `least` where there are so many; empty at the end.
    std::string_view ahead(std::size_t least = 1);
    /// Takes bytes that ahead() showed.
    void take(std::size_t bytes);
    /// Returns the line that begins `at` bytes ahead, with its line break, but at most `most` bytes of it. Like the
    /// result of ahead(), it is valid until the next call that reads.
    std::string_view peek_line(std::size_t at, std::size_t most);
    /// A result that exceeds peek_bytes_max() is only the beginning of the line.
    std::string_view peek_line(std::size_t at) { return peek_line(at, peek_bytes_max() + 1); }
    /// Returns the input's own bytes for a range that ahead() or peek_line() has shown.
    std::string_view original(std::size_t at, std::size_t bytes) const {
        return std::string_view(has_bare_returns_ ? original_ : block_).substr(at_ + at, bytes);
    }
    /// How far a reader may look ahead for the end of a record, even if that is too large to be stored.
    std::size_t peek_bytes_max() const;

    std::uint64_t offset() const { return offset_; }
    std::uint64_t number() const { return number_; }
    std::size_t line_bytes_max() const { return line_bytes_max_; }
    const std::string& trouble() const { return trouble_; }
    /// Lets a reader report that the input as a whole is unusable. An earlier trouble is kept.
    void fail(const std::string& why) { trouble_ = trouble_.empty() ? why : trouble_; }
    /// The last byte that was taken, other than white space.
    char last_sign() const { return last_sign_; }

private:
    bool fill();

    ByteSource source_;
    std::size_t line_bytes_max_;
    bool has_bare_returns_;
    std::uint64_t offset_ = 0;
    std::uint64_t number_ = 1;
    std::string block_;
    std::string original_;  ///< The bytes of `block_` before carriage returns were replaced, if they are.
    std::size_t at_ = 0;    ///< of block_, what is before it was taken
    std::string trouble_;
    char last_sign_ = 0;
};

}  // namespace ashlar::cli::import
