#include "output/entry_line.h"

#include "output/byte_text.h"

namespace ashlar::cli {
namespace {

namespace json = boost::json;

/// Adds the bytes either as text or in base64, but not as both, because an export may be large.
void add_lean(json::object& into, std::string_view name, std::string_view bytes) {
    if (is_utf8(bytes)) {
        into[name] = bytes;
    } else {
        into[std::string(name) + "_base64"] = to_base64(bytes);
    }
}

void add_version(json::object& into, const thrift::VersionValue& version) {
    add_lean(into, "value", version.value);
    if (version.__isset.kind && version.kind != "plain") {
        into["kind"] = version.kind;
    } else if (version.__isset.expires_us) {
        into["expires_us"] = version.expires_us;
    } else {
        into["expires"] = "never";  // Otherwise an import would apply the table's default TTL.
    }
}

}  // namespace

std::string entry_line(const thrift::ScanEntry& entry, const json::object* settings) {
    json::object out;
    add_lean(out, "key", entry.key);
    if (entry.values.empty()) {
        out["removed"] = true;
    } else if (entry.values.size() == 1) {
        add_version(out, entry.values[0]);
    } else {
        json::array siblings;
        for (const thrift::VersionValue& version : entry.values) {
            json::object one;
            add_version(one, version);
            one["dot"] = version.dot;
            siblings.push_back(std::move(one));
        }
        out["siblings"] = std::move(siblings);
    }
    if (settings != nullptr) out["table"] = *settings;
    return json::serialize(out) + "\n";
}

}  // namespace ashlar::cli
