#include "ledger/compact_ring.h"

#include <algorithm>
#include <bit>
#include <map>
#include <string>
#include <utility>

#include "ledger/fields.h"

namespace ashlar::ledger {
namespace {

// The three ways to encode the partitions of a ring.
constexpr std::uint8_t claims_with_tokens = 0;
constexpr std::uint8_t claims_of_equal_length = 1;
constexpr std::uint8_t claims_that_differ = 2;

/// Whether the partitions are equal, so that their boundaries can be omitted. That saves 512 KiB for 65,536 partitions.
bool is_even(const std::vector<Claim>& claims) {
    if (claims.size() < 2 || !std::has_single_bit(claims.size())) return false;
    const Token width = ~Token{0} / claims.size() + 1;
    for (std::size_t i = 0; i < claims.size(); ++i)
        if (claims[i].first != width * i) return false;
    return true;
}

void put_located_members(kit::Writer& out, const std::vector<Member>& members) {
    std::map<std::pair<View, View>, std::uint64_t> locations;
    for (const Member& member : members) locations.try_emplace({member.datacentre, member.rack}, 0);
    out.varint(locations.size());
    std::uint64_t number = 0;
    for (auto& [location, index] : locations) {
        out.blob(location.first);
        out.blob(location.second);
        index = number++;
    }
    out.varint(members.size());
    for (const Member& member : members) {
        out.u64(member.node.value);
        out.varint(locations[{member.datacentre, member.rack}]);
        out.varint(member.capacity);
    }
}

std::vector<Member> read_located_members(kit::Reader& in) {
    using Location = std::pair<std::string, std::string>;
    const auto locations = take_list(in, 2, [](kit::Reader& one) { return Location{take_text(one), take_text(one)}; });
    return take_list(in, 10, [&locations](kit::Reader& one) {
        const NodeId node{one.u64()};
        const std::uint64_t location = one.varint();
        if (location < locations.size())
            return Member{node, locations[location].first, locations[location].second, take_u32(one)};
        one.spoil();
        return Member{};
    });
}

NodeId read_owner(kit::Reader& in, const std::vector<Member>& members) {
    const std::uint64_t owner = in.varint();
    if (owner < members.size()) return members[owner].node;
    in.spoil();
    return {};
}

void put_differences(kit::Writer& out, const Ring& ring, const Ring& base) {
    std::vector<std::size_t> differing;
    for (std::size_t i = 0; i < ring.claims.size(); ++i)
        if (ring.claims[i].owner != base.claims[i].owner) differing.push_back(i);
    out.varint(differing.size());
    out.u8(claims_that_differ);
    const MemberIndex index(ring);
    std::size_t next = 0;
    for (const std::size_t claim : differing) {
        out.varint(claim - next);
        out.varint(index.of(ring.claims[claim].owner));
        next = claim + 1;
    }
}

void read_differences(kit::Reader& in, std::uint64_t count, const Ring& base, Ring& ring) {
    ring.claims = base.claims;
    for (std::size_t next = 0; count > 0 && in.ok(); --count) {
        const std::uint64_t skipped = in.varint();
        if (skipped >= ring.claims.size() - next) return in.spoil();
        ring.claims[next + skipped].owner = read_owner(in, ring.members);
        next += skipped + 1;
    }
}

}  // namespace

MemberIndex::MemberIndex(const Ring& ring)
    : ring_(ring), shift_(std::countl_zero(std::uint64_t{8} * ring.members.size() | 1)), slots_(1ul << (64 - shift_)) {
    for (std::uint32_t i = 0; i < ring.members.size(); ++i) slots_[slot_of(ring.members[i].node)] = i;
}

std::size_t MemberIndex::of(NodeId node) const {
    const std::size_t guess = slots_[slot_of(node)];
    if (guess < ring_.members.size() && ring_.members[guess].node == node) return guess;
    const Member* found = ring_.member(node);
    return found == nullptr ? ring_.members.size() : static_cast<std::size_t>(found - ring_.members.data());
}

void put_compact_ring(kit::Writer& out, const Ring& ring, const Ring* base) {
    out.varint(ring.epoch.value);
    put_located_members(out, ring.members);
    if (base != nullptr && std::ranges::equal(ring.claims, base->claims, {}, &Claim::first, &Claim::first))
        return put_differences(out, ring, *base);
    out.varint(ring.claims.size());
    const bool even = is_even(ring.claims);
    out.u8(even ? claims_of_equal_length : claims_with_tokens);
    const MemberIndex index(ring);
    for (const Claim& claim : ring.claims) {
        if (!even) out.u64(claim.first);
        out.varint(index.of(claim.owner));
    }
}

Ring read_compact_ring(kit::Reader& in, const Ring* base) {
    Ring out;
    out.epoch.value = in.varint();
    out.members = read_located_members(in);
    const std::uint64_t claims = in.count(1);
    const std::uint8_t form = in.u8();
    if (form == claims_that_differ && base != nullptr) {
        read_differences(in, claims, *base, out);
        return out;
    }
    const Token width = claims < 2 ? 0 : ~Token{0} / claims + 1;
    out.claims.reserve(claims);
    for (std::uint64_t i = 0; i < claims && in.ok(); ++i) {
        const Token first = form == claims_of_equal_length ? width * i : in.u64();
        out.claims.push_back(Claim{first, read_owner(in, out.members)});
    }
    return out;
}

}  // namespace ashlar::ledger
