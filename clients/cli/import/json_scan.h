// Finds the end of a JSON value incrementally, and extracts the original text of members and elements.
//
// The scanner checks only the structure, and leaves strings, numbers and literals to the parser. It detects a
// structural error at once, so that a truncated value does not swallow the records after it.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace ashlar::cli::import {

/// The limit on nesting for both the scanner and the parser, which turns hostile input into an error instead of a stack
/// overflow. DynamoDB allows 32 levels, each of which takes two in its export.
inline constexpr std::size_t json_depth_max = 72;

class JsonScan {
public:
    enum class State { more, done, broken };

    /// Consumes bytes until the value is complete or malformed. Returns the number of bytes that belong to it.
    std::size_t consume(std::string_view bytes);
    State state() const { return state_; }
    /// Whether the input is well formed so far, and ends within a string.
    bool is_in_string() const { return state_ == State::more && in_text_; }

private:
    enum class Wants { value, value_or_end, name, name_or_end, colon, comma_or_end };
    void consume_char(char c);
    void begin_value();
    void end_value();

    std::string open_;  ///< The stack of open brackets.
    Wants wants_ = Wants::value;
    State state_ = State::more;
    bool in_text_ = false, in_word_ = false, escaped_ = false, is_name_ = false;
};

/// Returns the original text of a member's value in a valid object, or nothing if there is no such member.
std::optional<std::string_view> member_text(std::string_view object, std::string_view name);
/// Returns the original text of each element of a valid array.
std::vector<std::string_view> element_texts(std::string_view array);
/// Returns a valid value unchanged if it is on one line, and otherwise without the white space outside its strings.
std::string on_one_line(std::string_view value);

}  // namespace ashlar::cli::import
