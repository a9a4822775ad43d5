#include "commands/printed_value.h"

#include "output/byte_text.h"

namespace ashlar::cli {

void print_value(const std::string& value, Session& session) {
    Output& out = session.out;
    if (session.hex) {
        out.line(kit::hex(value));
    } else if (!out.to_terminal()) {
        out.raw(value);
    } else if (std::string text = escape(value);
               text == value || (is_utf8(value) && text.find("\\x") == std::string::npos)) {
        // The value is UTF-8 text without harmful control characters, so it is safe to print unescaped.
        out.raw(value);
        if (!value.ends_with('\n')) out.raw("\n");
    } else {
        out.line(text);
        out.remark("(binary value, shown escaped; redirect the output to get the raw bytes)");
    }
}

}  // namespace ashlar::cli
