#include "request/versions/client_context.h"

#include <algorithm>
#include <cstring>

#include "kit/bytes.h"
#include "kit/context.h"
#include "kit/hash.h"

namespace ashlar::request {
namespace {

constexpr std::uint8_t format = 1;
constexpr std::uint8_t format_stamped = 2;
constexpr std::uint8_t format_of_key = 3;
constexpr std::uint8_t format_of_key_stamped = 4;
/// The canonical context that covers nothing.
constexpr View nothing("\0", 1);
constexpr std::size_t head_bytes = 1 + 4 + 4;
constexpr std::size_t sum_bytes = 8;

}  // namespace

std::size_t wrapped_bytes_max(View causal) {
    return head_bytes + sizeof(std::uint64_t) + sizeof(WallTime) + std::max(causal.size(), nothing.size()) + sum_bytes;
}

View wrap_context_at(const ContextOf& of, const Given& given, char* out) {
    char* at = out;
    const auto put = [&at](auto number) {
        std::memcpy(at, &number, sizeof number);
        at += sizeof number;
    };
    const bool stamped = given.stamp.us != 0;
    put(stamped ? format_of_key_stamped : format_of_key);
    put(std::uint32_t{of.table.value});
    put(std::uint32_t{of.tag});
    put(kit::hash64(of.key));
    if (stamped) put(std::int64_t{given.stamp.us});
    const View causal = given.causal.empty() ? nothing : given.causal;
    at = std::copy(causal.begin(), causal.end(), at);
    put(kit::hash64(View(out, at)));
    return View(out, at);
}

void wrap_context(const ContextOf& of, const Given& given, Bytes& out) {
    out.resize(wrapped_bytes_max(given.causal));
    out.resize(wrap_context_at(of, given, out.data()).size());
}

bool saw_nothing(View causal) {
    return causal.empty() || causal == nothing;
}

Result<Given> open_context(View bytes, const ContextOf& of) {
    if (bytes.empty()) return Given{};
    auto bad = [](const char* why) {
        return fail(Code::invalid_request,
                    std::string("the context ") + why + "; pass the context from a read unchanged");
    };
    if (bytes.size() < head_bytes + sum_bytes) return bad("is too short");
    View covered = bytes.substr(0, bytes.size() - sum_bytes);
    if (kit::load<std::uint64_t>(bytes.data() + covered.size()) != kit::hash64(covered)) return bad("is damaged");
    kit::Reader in(covered);
    const std::uint8_t version = in.u8();
    if (version < format || version > format_of_key_stamped) return bad("has an unknown format");
    if (in.u32() != of.table.value) return bad("belongs to a different table");
    if (in.u32() != of.tag) return bad("belongs to a different conflict resolver");
    if (version >= format_of_key && in.u64() != kit::hash64(of.key))
        return fail(Code::invalid_request,
                    "the context belongs to a different key; pass the context from a read of this key");
    Given given;
    if (version == format_stamped || version == format_of_key_stamped) given.stamp.us = in.i64();
    if (in.bad()) return bad("is too short");
    given.causal = in.bytes(in.left());
    kit::Reader check(given.causal);
    for (kit::ContextCursor all(check); all.next();) continue;
    if (!check.done()) return bad("is malformed");
    return given;
}

void context_after(View seen, const Dot& dot, bool all, kit::CausalContext& context, Bytes& out) {
    context.clear();
    if (!seen.empty()) {
        kit::Reader in(seen);
        context.read(in);
    }
    if (all)
        context.raise(dot.actor, dot.counter);
    else
        context.add(dot);
    out.clear();
    kit::Writer writer(out);
    context.encode(writer);
}

}  // namespace ashlar::request
