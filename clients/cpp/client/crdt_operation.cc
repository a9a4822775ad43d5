// The encoding of CRDT operations, which docs/client_author.md specifies.
#include "ashlar/client.h"

namespace ashlar::client {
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

void CrdtOperation::increment(std::int64_t amount) {
    begin(1);
    has_sum_ = path_.empty();
    put_varint(steps_, (static_cast<std::uint64_t>(amount) << 1) ^ static_cast<std::uint64_t>(amount >> 63));
}

void CrdtOperation::begin(char verb, std::optional<std::string_view> argument) {
    ++count_;
    has_sum_ = false;
    put_varint(steps_, path_.size());
    for (const std::string& name : path_) put_blob(steps_, name);
    steps_.push_back(verb);
    if (argument) put_blob(steps_, *argument);
}

std::string CrdtOperation::bytes() const {
    std::string out = "\315crdt\1";
    put_varint(out, count_);
    return out + steps_;
}

}  // namespace ashlar::client
