#include "request/versions/client_context.h"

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

void wrap_context(const ContextOf& of, const Given& given, Bytes& out) {
    out.clear();
    const bool stamped = given.stamp.us != 0;
    kit::Writer writer(out);
    writer.u8(stamped ? format_of_key_stamped : format_of_key);
    writer.u32(of.table.value);
    writer.u32(of.tag);
    writer.u64(kit::hash64(of.key));
    if (stamped) writer.i64(given.stamp.us);
    writer.bytes(given.causal.empty() ? nothing : given.causal);
    writer.u64(kit::hash64(out));
}

bool saw_nothing(View causal) {
    return causal.empty() || causal == nothing;
}

Result<Given> open_context(View bytes, const ContextOf& of) {
    if (bytes.empty()) return Given{};
    auto bad = [](const char* why) {
        return fail(Code::invalid_request,
                    std::string("the context ") + why + "; send one that a read returned, unchanged");
    };
    if (bytes.size() < head_bytes + sum_bytes) return bad("is too short");
    View covered = bytes.substr(0, bytes.size() - sum_bytes);
    if (kit::load<std::uint64_t>(bytes.data() + covered.size()) != kit::hash64(covered)) return bad("is damaged");
    kit::Reader in(covered);
    const std::uint8_t version = in.u8();
    if (version < format || version > format_of_key_stamped) return bad("has an unknown format");
    if (in.u32() != of.table.value) return bad("is of another table");
    if (in.u32() != of.tag) return bad("is of another conflict resolver");
    if (version >= format_of_key && in.u64() != kit::hash64(of.key))
        return fail(Code::invalid_request,
                    "the context is of another key: send the one that a read of this key returned");
    Given given;
    if (version == format_stamped || version == format_of_key_stamped) given.stamp.us = in.i64();
    if (in.bad()) return bad("is too short");
    given.causal = in.bytes(in.left());
    kit::Reader check(given.causal);
    for (kit::ContextCursor all(check); all.next();) continue;
    if (!check.done()) return bad("is not well formed");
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
