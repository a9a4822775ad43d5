#include "import/merging.h"

#include <functional>

#include <boost/json.hpp>

#include "connection/library.h"
#include "kit/bytes.h"
#include "output/byte_text.h"

namespace ashlar::cli::import {
namespace {

namespace json = boost::json;

constexpr std::uint64_t steps_most = 100;
constexpr std::size_t mark_bytes = 7;

using Step = std::function<void(CrdtOperation&)>;

/// Encodes the operation with a `replace` step in front. See plugins/conflict_resolver/crdt/operation.h for the format.
std::string as_replacement(const CrdtOperation& operation) {
    const std::string bytes = operation.bytes();
    std::string out = bytes.substr(0, mark_bytes - 1);
    kit::Writer(out).varint(operation.steps() + 1);
    return out + std::string("\0\7", 2) + bytes.substr(bytes.size() - operation.size());
}

/// Packs steps into as few operations as the limits allow.
class Collected {
public:
    explicit Collected(std::size_t bytes_most) : bytes_most_(bytes_most) {}
    /// Collects all steps in a single operation of any size, which replaces the key's existing value.
    Collected() : replaces_(true) {}

    void add(const std::vector<std::string>& names, const Step& step) {
        CrdtOperation alone;
        alone.at(names);
        step(alone);
        if (!replaces_ && (at_.steps() == steps_most || mark_bytes + at_.size() + alone.size() > bytes_most_)) close();
        at_.at(names);
        step(at_);
    }
    std::vector<std::string> all() {
        close();
        return std::move(done_);
    }

private:
    void close() {
        if (at_.steps() != 0) done_.push_back(replaces_ ? as_replacement(at_) : at_.bytes());
        at_ = CrdtOperation();
    }

    std::size_t bytes_most_ = 0;
    bool replaces_ = false;
    CrdtOperation at_;
    std::vector<std::string> done_;
};

/// Decodes an element, which is a string or, for binary data, {"base64": "..."}.
std::optional<std::string> element_bytes(const json::value& value) {
    if (value.is_string()) return std::string(value.get_string());
    const json::object* object = value.if_object();
    const json::value* coded = object != nullptr ? object->if_contains("base64") : nullptr;
    if (coded == nullptr || !coded->is_string()) return std::nullopt;
    return from_base64(coded->get_string());
}

using Names = std::vector<std::string>;

bool add_counter(const json::value& value, const Names& at, Collected& out) {
    if (!value.is_int64()) return false;
    out.add(at, [&](CrdtOperation& to) { to.increment(value.get_int64()); });
    return true;
}

bool add_register(const json::value& value, const Names& at, Collected& out) {
    const auto bytes = element_bytes(value);
    if (bytes) out.add(at, [&](CrdtOperation& to) { to.assign(*bytes); });
    return bytes.has_value();
}

bool add_set(const json::value& value, const Names& at, Collected& out) {
    if (!value.is_array()) return false;
    for (const json::value& element : value.get_array()) {
        const auto bytes = element_bytes(element);
        if (!bytes) return false;
        out.add(at, [&](CrdtOperation& to) { to.add(*bytes); });
    }
    return true;
}

/// Adds the steps that recreate a map from its JSON, {KIND: {NAME: VALUE}}. The JSON parser limits the nesting.
bool add_map(const json::value& value, const Names& at, Collected& out) {
    if (!value.is_object()) return false;
    for (const auto& [kind, fields] : value.get_object()) {
        if (!fields.is_object()) return false;
        const auto add = kind == "counters"    ? add_counter
                         : kind == "registers" ? add_register
                         : kind == "sets"      ? add_set
                         : kind == "maps"      ? add_map
                                               : nullptr;
        if (add == nullptr) return false;
        for (const auto& [name, content] : fields.get_object()) {
            Names inner = at;
            inner.emplace_back(name);
            if (!add(content, inner, out)) return false;
        }
    }
    return true;
}

std::optional<std::vector<std::string>> collect(const std::string& kind, const std::string& text, Collected out) {
    if (kind == "register") {
        out.add({}, [&](CrdtOperation& to) { to.assign(text); });
        return out.all();
    }
    boost::system::error_code bad;
    const json::value value = json::parse(text, bad);
    const auto add = kind == "counter" ? add_counter : kind == "set" ? add_set : kind == "map" ? add_map : nullptr;
    if (bad || add == nullptr || !add(value, {}, out)) return std::nullopt;
    auto made = out.all();
    if (made.empty()) return std::nullopt;
    return made;
}

}  // namespace

std::optional<std::vector<std::string>> operations_for(const std::string& kind, const std::string& text,
                                                       std::size_t bytes_most) {
    return collect(kind, text, Collected(bytes_most));
}

std::optional<std::vector<std::string>> replacement_for(const std::string& kind, const std::string& text) {
    return collect(kind, text, Collected());
}

}  // namespace ashlar::cli::import
