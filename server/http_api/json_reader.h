// Reads JSON (RFC 8259) whose structure the caller knows.
//
// The caller asks for each value by its type, and anything else is an error. The reader therefore builds no tree, never
// nests deeper than its caller, and allocates no more than the size of the text. After the first error, all reads
// return empty values and all loops end, so the caller needs to check only the result of finish().
#pragma once

#include <cstdint>
#include <forward_list>
#include <optional>
#include <string>

#include "ashlar/result.h"
#include "ashlar/types.h"

namespace ashlar::server {

/// Owns decoded strings, which keep their addresses.
using DecodedStrings = std::forward_list<Bytes>;

class JsonReader {
public:
    /// The views that the reader returns point into `text` or into `strings`.
    JsonReader(View text, DecodedStrings& strings) : text_(text), strings_(strings) {}

    // In these methods, `what` names the value for error messages.

    /// Calls `member(name)` for each member of an object. It must read the member's value, or call reject().
    template <class Member>
    void read_object(View what, Member member) {
        if (!open('{', what, "must be an object")) return;
        for (bool is_first = true; has_next('}', is_first); is_first = false)
            if (const View name = read_name(); !error_) member(name);
    }
    /// Calls `element()` for each element of an array. It must read the element, or call reject().
    template <class Element>
    void read_array(View what, Element element) {
        if (!open('[', what, "must be an array")) return;
        for (bool is_first = true; has_next(']', is_first); is_first = false) element();
    }
    /// The result is valid UTF-8.
    View read_string(View what);
    View read_base64(View what);
    /// As in JSON Schema, a number such as 60.0 is an integer too.
    std::int64_t read_integer(View what, std::int64_t least, std::int64_t most);
    bool read_boolean(View what);
    /// Whether the next value is "", [] or 0. It is not consumed.
    bool is_empty_value();

    /// Records an error, unless there is an earlier one.
    void reject(std::string message);
    /// Returns the first error, which is invalid_request. Text after the value is an error too.
    Result<void> finish();

private:
    /// Skips white space, and returns the next character. Returns 0 at the end of the text and after an error.
    char peek();
    bool skip(char wanted);
    bool open(char bracket, View what, View rule);
    bool has_next(char bracket, bool is_first);
    View read_name();
    View read_string_contents();
    void read_escape(Bytes& out);
    std::optional<std::uint32_t> read_code_unit();
    void reject_syntax(View expected);
    void reject_value(View what, View rule);

    View text_;
    DecodedStrings& strings_;
    std::size_t at_ = 0;
    std::optional<Error> error_;
};

}  // namespace ashlar::server
