// Numbers the data centres, racks and machines of a ring's members, so that loops over all partitions compare integers
// instead of names. The code is pure, and may run on any thread.
#pragma once

#include <bit>
#include <cstdint>
#include <span>
#include <vector>

#include "ashlar/ring.h"

namespace ashlar::kit {

/// The numbers of each member's data centre, rack and machine, indexed like Ring::members. Numbers begin at 0, in order
/// of first appearance. Racks and machines of different data centres have different numbers, and a member that names no
/// machine has a machine number of its own.
struct MemberSites {
    std::vector<std::uint32_t> datacentre, rack, machine;
    std::uint32_t datacentres = 0, racks = 0, machines = 0;

    explicit MemberSites(std::span<const Member> members) {
        datacentres = number(
            members.size(), datacentre, [&](std::size_t i) { return hash(members[i].datacentre, 0); },
            [&](std::size_t a, std::size_t b) { return same(members[a].datacentre, members[b].datacentre); });
        racks = number(
            members.size(), rack, [&](std::size_t i) { return hash(members[i].rack, datacentre[i]); },
            [&](std::size_t a, std::size_t b) {
                return datacentre[a] == datacentre[b] && same(members[a].rack, members[b].rack);
            });
        machines = number(
            members.size(), machine,
            [&](std::size_t i) { return members[i].machine != 0 ? std::size_t{members[i].machine} : i; },
            [&](std::size_t a, std::size_t b) {
                return members[a].machine != 0 && members[a].machine == members[b].machine &&
                       datacentre[a] == datacentre[b];
            });
    }

private:
    static std::uint64_t hash(View name, std::uint64_t seed) {
        for (const char letter : name) seed = seed * 33 + static_cast<unsigned char>(letter);
        return seed;
    }
    /// Compares two names. They are short, so a loop is faster than a call of memcmp.
    static bool same(View one, View other) {
        if (one.size() != other.size()) return false;
        for (std::size_t i = 0; i < one.size(); ++i)
            if (one[i] != other[i]) return false;
        return true;
    }

    /// Numbers the members so that those that compare equal share a number. Stores each member's number in `out`, and
    /// returns the count of distinct numbers.
    template <class Hash, class Equal>
    static std::uint32_t number(std::size_t members, std::vector<std::uint32_t>& out, Hash hash_of, Equal equal) {
        constexpr std::uint32_t empty = ~std::uint32_t{0};
        std::vector<std::uint32_t> first(std::bit_ceil(members * 2 + 1), empty);
        const std::size_t mask = first.size() - 1;
        std::uint32_t count = 0;
        out.resize(members);
        for (std::uint32_t i = 0; i < members; ++i) {
            std::size_t slot = (std::uint64_t{hash_of(i)} * 0x9e3779b97f4a7c15 >> 32) & mask;
            while (first[slot] != empty && !equal(first[slot], i)) slot = (slot + 1) & mask;
            if (first[slot] == empty) first[slot] = i;
            out[i] = first[slot] == i ? count++ : out[first[slot]];
        }
        return count;
    }
};

}  // namespace ashlar::kit
