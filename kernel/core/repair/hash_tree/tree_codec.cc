#include "repair/hash_tree/tree_codec.h"

#include <array>
#include <bit>
#include <optional>

#include "ashlar/conflict_resolver.h"
#include "kit/bytes.h"
#include "kit/entry.h"
#include "kit/hash.h"

namespace ashlar::repair {
namespace {

constexpr std::uint64_t trees_magic = 0x3145'5254'5248'5341;  // "ASHRTRE1", little-endian
constexpr std::uint32_t trees_format = 1300;
/// The version of hash_of() and of the form in which entries are hashed. Raise it when either changes.
constexpr std::uint64_t hash_version = 1;
constexpr unsigned depth_most = 32;

/// A bucket stores only those of these times that differ from their defaults.
constexpr std::array bucket_times{&Content::expires, &Content::forgotten, &Content::expired, &Content::purged};

void put_bucket(kit::Writer& out, const SavedBucket& bucket) {
    const Content& content = bucket.content;
    out.varint(bucket.table.value);
    out.u64(bucket.tokens.first);
    out.u8(static_cast<std::uint8_t>(std::countl_zero(bucket.tokens.last - bucket.tokens.first) / 2));
    out.varint(bucket.as_of);
    out.u64(content.sum.low);
    out.u64(content.sum.high);
    out.varint(content.keys);
    out.varint(content.tombstones);
    out.varint(content.bytes);
    unsigned stored = 0;
    for (std::size_t i = 0; i < bucket_times.size(); ++i)
        if (content.*bucket_times[i] != Content{}.*bucket_times[i]) stored |= 1U << i;
    out.u8(static_cast<std::uint8_t>(stored));
    for (std::size_t i = 0; i < bucket_times.size(); ++i)
        if ((stored >> i & 1) != 0) out.i64((content.*bucket_times[i]).us);
}

std::optional<SavedBucket> read_bucket(kit::Reader& in) {
    SavedBucket bucket;
    Content& content = bucket.content;
    const std::uint64_t table = in.varint();
    const Token first = in.u64();
    const unsigned depth = in.u8();
    bucket.as_of = in.varint();
    content.sum.low = in.u64();
    content.sum.high = in.u64();
    const std::uint64_t keys = in.varint(), tombstones = in.varint();
    content.bytes = in.varint();
    const unsigned stored = in.u8();
    for (std::size_t i = 0; i < bucket_times.size(); ++i)
        if ((stored >> i & 1) != 0) (content.*bucket_times[i]).us = in.i64();
    if (!in.ok() || table == 0 || table > UINT32_MAX || depth > depth_most || keys > UINT32_MAX || tombstones > keys)
        return std::nullopt;
    const Token width = depth == depth_most ? 0 : ~Token{0} >> (2 * depth);
    if ((first & width) != 0) return std::nullopt;
    bucket.table = TableId{static_cast<std::uint32_t>(table)};
    bucket.tokens = {first, first + width};
    content.keys = static_cast<std::uint32_t>(keys);
    content.tombstones = static_cast<std::uint32_t>(tombstones);
    return bucket;
}

}  // namespace

std::uint64_t hashing_method(const std::map<std::string, std::uint64_t>& resolver_capabilities) {
    Bytes method;
    kit::Writer out(method);
    out.u64(hash_version);
    for (const auto& [name, capabilities] : resolver_capabilities) {
        out.u32(kit::resolver_tag(name));
        // This capability does not affect hashing. It is masked so that trees saved before it existed stay valid.
        out.u64(capabilities & ~ordered_by_leader);
    }
    return kit::hash64(method);
}

Bytes encode_tree_header(const TreeHeader& header) {
    Bytes bytes;
    kit::Writer out(bytes);
    out.u64(trees_magic);
    out.u32(trees_format);
    out.u64(header.node.value);
    out.u32(header.life);
    out.u64(header.engine);
    out.u64(header.hashing);
    out.u32(header.full);
    out.u64(kit::hash64(bytes));
    return bytes;
}

Bytes encode_tree_chunk(std::span<const SavedBucket> buckets, WallTime now, std::uint64_t offset) {
    Bytes body, chunk;
    kit::Writer fields(body), out(chunk);
    fields.i64(now.us);
    for (const SavedBucket& bucket : buckets) put_bucket(fields, bucket);
    out.u32(static_cast<std::uint32_t>(body.size()));
    out.u64(kit::hash64(body, offset));
    out.bytes(body);
    return chunk;
}

Result<SavedTrees> read_trees(View bytes) {
    const Error damaged = fail(Code::corrupt, "the saved file is damaged");
    kit::Reader in(bytes);
    if (in.u64() != trees_magic) return damaged;
    if (in.u32() != trees_format) return fail(Code::unsupported, "the saved file has a different format");
    SavedTrees trees;
    trees.header = {NodeId{in.u64()}, in.u32(), in.u64(), in.u64(), in.u32()};
    in.u64();
    if (!bytes.starts_with(encode_tree_header(trees.header))) return damaged;
    while (!in.done()) {
        const std::uint64_t offset = bytes.size() - in.left();
        const std::uint32_t length = in.u32();
        const std::uint64_t checksum = in.u64();
        const View body = in.bytes(length);
        if (in.bad() || kit::hash64(body, offset) != checksum) break;
        kit::Reader fields(body);
        trees.written = WallTime{fields.i64()};
        while (!fields.done()) {
            const auto bucket = read_bucket(fields);
            if (!bucket) return damaged;
            trees.as_of = std::max(trees.as_of, bucket->as_of);
            trees.buckets.add(*bucket);
        }
    }
    return trees;
}

}  // namespace ashlar::repair
