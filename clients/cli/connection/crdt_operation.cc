#include "connection/crdt_operation.h"

namespace ashlar::cli {
namespace {

void put_varint(std::string& out, std::uint64_t n) {
    for (; n >= 0x80; n >>= 7) out.push_back(static_cast<char>(n | 0x80));
    out.push_back(static_cast<char>(n));
}
void put_blob(std::string& out, std::string_view bytes) {
    put_varint(out, bytes.size());
    out += bytes;
}

}  // namespace

void CrdtOperation::at(std::string_view field) {
    names_.clear();
    while (!field.empty()) {
        const auto slash = field.find('/');
        names_.emplace_back(field.substr(0, slash));
        if (slash == std::string_view::npos) return;
        field.remove_prefix(slash + 1);
        if (field.empty()) names_.emplace_back();
    }
}

void CrdtOperation::increment(std::int64_t amount) {
    begin(1);
    put_varint(steps_, (static_cast<std::uint64_t>(amount) << 1) ^ static_cast<std::uint64_t>(amount >> 63));
}

void CrdtOperation::begin(char verb) {
    ++count_;
    put_varint(steps_, names_.size());
    for (const std::string& name : names_) put_blob(steps_, name);
    steps_.push_back(verb);
}

void CrdtOperation::begin(char verb, std::string_view argument) {
    begin(verb);
    put_blob(steps_, argument);
}

std::string CrdtOperation::bytes() const {
    std::string out(
        "\xcd"
        "crdt\x01");
    put_varint(out, count_);
    return out + steps_;
}

}  // namespace ashlar::cli
