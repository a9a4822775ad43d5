#include "table_format.h"

#include "kit/format.h"
#include "kit/hash.h"
#include "kit/text.h"

namespace ashlar::lsm {
namespace {

constexpr std::uint64_t footer_seed = table_magic + table_format_version;

}  // namespace

void encode_facts(kit::Writer& out, const TableFacts& facts) {
    out.varint(facts.number);
    out.varint(facts.file_bytes);
    put_key(out, facts.first);
    put_key(out, facts.last);
    out.varint(facts.oldest);
    out.varint(facts.through);
    out.i64(facts.made.us);
    out.varint(facts.portions.size());
    for (const Portion& portion : facts.portions) {
        out.varint(portion.table.value);
        out.u64(portion.tokens.first);
        out.u64(portion.tokens.last);
        out.varint(portion.entries);
        out.varint(portion.bytes);
        encode_endings(out, portion.expiring);
        encode_endings(out, portion.tombstones);
        out.varint(portion.blocked);
    }
}

TableFacts decode_facts(kit::Reader& in) {
    TableFacts f;
    f.number = in.varint();
    f.file_bytes = in.varint();
    f.first = take_key(in);
    f.last = take_key(in);
    f.oldest = in.varint();
    f.through = in.varint();
    f.made.us = in.i64();
    f.portions.resize(static_cast<std::size_t>(in.count(21)));
    const Portion* earlier = nullptr;
    for (Portion& portion : f.portions) {
        portion.table = take_table(in);
        portion.tokens.first = in.u64();
        portion.tokens.last = in.u64();
        portion.entries = in.varint();
        portion.bytes = in.varint();
        portion.expiring = decode_endings(in);
        portion.tombstones = decode_endings(in);
        portion.blocked = in.varint();
        if (portion.tokens.last < portion.tokens.first || portion.entries < portion.tombstones.entries) in.spoil();
        if (earlier != nullptr && portion.table <= earlier->table) in.spoil();
        earlier = &portion;
    }
    if (f.portions.empty() || f.last.in_tree() < f.first.in_tree()) in.spoil();
    return f;
}

Section PortionDirectory::section(const Portion& portion, std::size_t i) const {
    const BlockPlace place = sections.place(i);
    const TokenRange tokens{i == 0 ? portion.tokens.first : sections.last_token(i - 1), sections.last_token(i)};
    const std::uint64_t start = offset + place.offset;
    return {first_section + i, portion.table, tokens, start, {start + place.bytes - index_bytes[i], index_bytes[i]}};
}

void encode_directory(Bytes& out, const Directory& directory) {
    kit::Writer w(out);
    for (const PortionDirectory& portion : directory) {
        Bytes sections;
        kit::Writer inner(sections);
        portion.sections.encode(inner);
        w.blob(sections);
        for (const std::uint32_t bytes : portion.index_bytes) w.varint(bytes);
    }
}

std::optional<Directory> decode_directory(View bytes, const std::vector<Portion>& portions) {
    kit::Reader in(bytes);
    Directory out(portions.size());
    std::uint64_t offset = 0;
    std::size_t sections = 0;
    for (std::size_t i = 0; i < portions.size(); ++i) {
        PortionDirectory& portion = out[i];
        portion.offset = offset;
        portion.first_section = sections;
        if (!portion.sections.decode(in.blob(), portions[i].bytes)) return std::nullopt;
        portion.sections.shrink_to_fit();
        portion.index_bytes.resize(portion.sections.size());
        for (std::size_t n = 0; n < portion.sections.size(); ++n) {
            const std::uint64_t index_bytes = in.varint();
            if (index_bytes >= portion.sections.place(n).bytes) return std::nullopt;
            portion.index_bytes[n] = static_cast<std::uint32_t>(index_bytes);
        }
        offset += portions[i].bytes;
        sections += portion.sections.size();
    }
    return in.done() ? std::optional(std::move(out)) : std::nullopt;
}

void encode_section_index(Bytes& out, const SectionIndex& index) {
    kit::Writer w(out);
    w.varint(index.blocks.bytes());
    w.blob(index.filter);
    index.blocks.encode(w);
}

IndexPtr decode_section_index(View bytes, const Section& section) {
    kit::Reader in(bytes);
    const std::uint64_t data_bytes = in.varint();
    auto index = std::make_shared<SectionIndex>();
    index->filter = in.blob();
    if (in.bad() || data_bytes == 0 || data_bytes > section.index.offset - section.offset) return nullptr;
    if (!index->blocks.decode(in.bytes(in.left()), data_bytes)) return nullptr;
    index->table = section.table;
    index->first_token = section.tokens.first;
    index->offset = section.index.offset - data_bytes;
    return index;
}

Bytes encode_footer(const Footer& footer) {
    Bytes out;
    kit::Writer w(out);
    w.u64(footer.sections.offset);
    w.u32(footer.sections.bytes);
    w.u64(footer.directory);
    w.u64(kit::hash64(out, footer_seed));
    w.u32(table_format_version);
    w.u64(table_magic);
    return out;
}

Result<Footer> decode_footer(View bytes) {
    kit::Reader in(bytes);
    Footer f;
    f.sections.offset = in.u64();
    f.sections.bytes = in.u32();
    f.directory = in.u64();
    View checked = bytes.substr(0, static_cast<std::size_t>(in.position() - bytes.data()));
    std::uint64_t checksum = in.u64();
    std::uint32_t version = in.u32();
    if (in.u64() != table_magic || in.bad())
        return fail(Code::corrupt, "not an SSTable, or truncated: bad magic number");
    // Each format has its own seed. If the checksum holds with ours, then the format number was damaged on the disk.
    const bool holds = checksum == kit::hash64(checked, footer_seed);
    if (!holds && version > table_format_version) return kit::newer_format("the file", version, table_format_version);
    if (!holds && version == 1)
        return fail(Code::corrupt, "a block was corrupt when this file was migrated from an earlier release");
    if (!holds || version != table_format_version) return fail(Code::corrupt, "footer checksum mismatch");
    return f;
}

}  // namespace ashlar::lsm
