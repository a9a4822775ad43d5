// The ledger file. docs/internals/disk.md, section "Ledger", has the table. What an older format can say is written in
// that, so that a node may go back to the build before.
#include <algorithm>
#include <utility>

#include "kit/bytes.h"
#include "kit/format.h"
#include "kit/hash.h"
#include "kit/text.h"
#include "ledger/fields.h"
#include "ledger/ledger.h"

namespace ashlar::ledger {
namespace {

constexpr std::uint64_t magic = 0x3152474452485341;  // "ASHRDGR1", little-endian
constexpr std::uint32_t format_with_handover = 1600;
constexpr std::uint32_t format_with_rounds = 800;
/// Has the fields of format 300, and says by its number that entries may have request records.
constexpr std::uint32_t format_with_records = 700;
constexpr std::uint32_t format = 300;
constexpr std::uint32_t format_before_300 = 5;
constexpr std::uint32_t format_without_lives = 4;
constexpr std::uint32_t oldest_format = 1;
constexpr std::size_t header_bytes = 8 + 4 + 4 + 8;

void put_ballot(kit::Writer& out, const wire::Ballot& ballot) {
    out.varint(ballot.round);
    out.u64(ballot.node.value);
}

wire::Ballot take_ballot(kit::Reader& in) {
    return {in.varint(), NodeId{in.u64()}};
}

void put_vote(kit::Writer& out, const Vote& vote) {
    out.varint(vote.epoch.value);
    put_ballot(out, vote.promised);
    put_ballot(out, vote.accepted);
    out.blob(vote.value);
    out.u64(vote.voters);
}

Vote take_vote(kit::Reader& in) {
    Vote out;
    out.epoch.value = in.varint();
    out.promised = take_ballot(in);
    out.accepted = take_ballot(in);
    out.value = Bytes(in.blob());
    out.voters = in.u64();
    return out;
}

bool has_lives(const State& state) {
    return state.keyed_since != 0 || state.known_as != 0 ||
           std::any_of(state.addresses.begin(), state.addresses.end(),
                       [](const Address& address) { return address.life != 0; });
}

std::uint32_t format_of(const State& state) {
    if (state.has_handed_over) return format_with_handover;
    if (state.round_lease != 0) return format_with_rounds;
    if (state.keeps_request_records) return format_with_records;
    const bool has_protocols = std::ranges::any_of(state.addresses, [](const Address& at) { return at.protocol != 0; });
    if (has_protocols || !state.table_gaps.empty()) return format;
    return has_lives(state) ? format_before_300 : format_without_lives;
}

void put_ranges(kit::Writer& out, const base::TokenRanges& ranges) {
    out.varint(ranges.size());
    for (const TokenRange& range : ranges) {
        out.u64(range.first);
        out.u64(range.last);
    }
}

Bytes encode_body(const State& state) {
    Bytes body;
    kit::Writer out(body);
    out.blob(state.cluster);
    out.blob(state.name);
    out.u64(state.node.value);
    out.varint(state.incarnation);
    out.varint(state.starts);
    out.varint(state.counter_lease);
    out.varint(state.counter_used);
    out.u8(state.clean ? 1 : 0);
    out.blob(state.partitioner);
    out.blob(state.engine);
    out.blob(encode_agreed(state.agreed));
    put_vote(out, state.vote);
    put_tables(out, state.dropped);
    out.blob(state.replicator);
    out.varint(state.addresses.size());
    for (const Address& address : state.addresses) {
        out.u64(address.node.value);
        out.blob(address.background_at);
    }
    out.varint(state.times_marked);
    put_ranges(out, state.gaps);
    for (const Address& address : state.addresses) out.blob(address.name);
    if (format_of(state) == format_without_lives) return body;
    out.varint(state.keyed_since);
    out.varint(state.known_as);
    for (const Address& address : state.addresses) {
        out.varint(address.life);
        out.varint(address.counters);
    }
    if (format_of(state) == format_before_300) return body;
    out.varint(state.table_gaps.size());
    for (const Gap& gap : state.table_gaps) {
        out.varint(gap.tables.size());
        for (const TableId table : gap.tables) out.varint(table.value);
        put_ranges(out, gap.tokens);
    }
    for (const Address& address : state.addresses) out.u8(address.protocol);
    if (format_of(state) < format_with_rounds) return body;
    out.u8(state.keeps_request_records ? 1 : 0);
    out.varint(state.round_lease);
    if (format_of(state) >= format_with_handover) out.u8(state.has_handed_over ? 1 : 0);
    return body;
}

Address take_address(kit::Reader& in) {
    return {NodeId{in.u64()}, take_text(in)};
}

/// Not canonical: the reader is spoilt.
base::TokenRanges take_gaps(kit::Reader& in) {
    base::TokenRanges out = take_list(in, 16, [](kit::Reader& one) { return TokenRange{one.u64(), one.u64()}; });
    if (!base::is_canonical(out)) in.spoil();
    return out;
}

Gap take_table_gap(kit::Reader& in) {
    Gap gap{take_list(in, 1, [](kit::Reader& one) { return TableId{take_u32(one)}; }), take_gaps(in)};
    if (gap.tables.empty() || gap.tokens.empty() || !std::ranges::is_sorted(gap.tables)) in.spoil();
    return gap;
}

std::uint64_t checksum(View version_and_length, View body) {
    return kit::Hasher().add(version_and_length).add(body).value();
}

}  // namespace

Bytes encode(const State& state) {
    Bytes body = encode_body(state);
    Bytes file;
    kit::Writer out(file);
    out.u64(magic);
    out.u32(format_of(state));
    out.u32(static_cast<std::uint32_t>(body.size()));
    out.u64(checksum(View(file).substr(8, 8), body));
    out.bytes(body);
    return file;
}

Result<State> decode(View bytes) {
    kit::Reader header(bytes.substr(0, std::min(bytes.size(), header_bytes)));
    std::uint64_t found_magic = header.u64();
    std::uint32_t found_format = header.u32();
    std::uint32_t length = header.u32();
    std::uint64_t found_sum = header.u64();
    if (header.bad() || found_magic != magic) {
        return fail(Code::corrupt,
                    kit::text("the node metadata file (", bytes.size(), " bytes) is corrupt: bad magic number"));
    }
    if (found_format > format_with_handover)
        return kit::newer_format("the node metadata file", found_format, format_with_handover);
    if (found_format < oldest_format) {
        return fail(Code::corrupt, kit::text("the node metadata file is corrupt: unknown format ", found_format));
    }
    View body = bytes.substr(header_bytes);
    if (body.size() != length) {
        return fail(Code::corrupt, kit::text("the node metadata file is corrupt: its header declares ", length,
                                             " bytes, but it has ", body.size()));
    }
    if (checksum(bytes.substr(8, 8), body) != found_sum) {
        return fail(Code::corrupt, "the node metadata file is corrupt: checksum mismatch");
    }
    kit::Reader in(body);
    State state;
    state.cluster = take_text(in);
    state.name = take_text(in);
    state.node.value = in.u64();
    state.incarnation = take_u32(in);
    state.starts = take_u32(in);
    state.counter_lease = in.varint();
    state.counter_used = in.varint();
    state.clean = in.u8() == 1;
    state.partitioner = take_text(in);
    state.engine = take_text(in);
    auto agreed = decode_agreed(in.blob());
    if (in.ok() && !agreed) return fail(agreed.error().code, "in the node metadata file: " + agreed.error().detail);
    state.vote = take_vote(in);
    state.dropped = take_tables(in);
    if (found_format >= 2) {
        state.replicator = take_text(in);
        state.addresses = take_list(in, 9, take_address);
    }
    if (found_format >= 3) {
        state.times_marked = take_u32(in);
        state.gaps = take_gaps(in);
    }
    if (found_format >= 4)
        for (Address& address : state.addresses) address.name = take_text(in);
    if (found_format >= 5) {
        state.keyed_since = take_u32(in);
        state.known_as = take_u32(in);
        for (Address& address : state.addresses) {
            address.life = take_u32(in);
            address.counters = in.varint();
        }
    }
    if (found_format >= format) {
        state.table_gaps = take_list(in, 3, take_table_gap);
        for (Address& address : state.addresses) address.protocol = in.u8();
    }
    state.keeps_request_records = found_format == format_with_records;
    if (found_format >= format_with_rounds) {
        state.keeps_request_records = in.u8() == 1;
        state.round_lease = in.varint();
    }
    if (found_format >= format_with_handover) state.has_handed_over = in.u8() == 1;
    if (!in.done() || state.incarnation > incarnation_max)
        return fail(Code::corrupt, "the node metadata file has a valid checksum but malformed contents");
    state.agreed = std::move(*agreed);
    return state;
}

}  // namespace ashlar::ledger
