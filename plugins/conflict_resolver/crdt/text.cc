#include "text.h"

#include "kit/byte_encoding.h"
#include "kit/text.h"

namespace ashlar::crdt {

void put_json(Bytes& out, View bytes) {
    if (!kit::is_utf8(bytes)) {
        out.append("{\"base64\":\"");
        kit::append_base64(out, bytes);
        out.append("\"}");
        return;
    }
    out.push_back('"');
    for (char c : bytes) {
        if (c == '"' || c == '\\') {
            out.push_back('\\');
            out.push_back(c);
        } else if (static_cast<unsigned char>(c) < 0x20) {
            out.append("\\u00");
            out.append(kit::hex(View(&c, 1)));
        } else {
            out.push_back(c);
        }
    }
    out.push_back('"');
}

}  // namespace ashlar::crdt
