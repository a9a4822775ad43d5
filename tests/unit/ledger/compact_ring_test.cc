// Tests the compact encoding of the cluster metadata (format 1000), which large clusters use.
#include <gtest/gtest.h>

#include "kit/hash.h"
#include "kit/text.h"
#include "ledger/agreed.h"

namespace ashlar::ledger {
namespace {

Agreed compact_state(std::uint64_t nodes, std::uint64_t partitions) {
    Agreed out;
    out.is_compact = true;
    out.ring.epoch.value = 9;
    for (std::uint64_t i = 0; i < nodes; ++i)
        out.ring.members.push_back({NodeId{kit::hash64(kit::text(i))}, "dc", kit::text("rack", i % 3)});
    std::ranges::sort(out.ring.members, {}, &Member::node);
    for (std::uint64_t i = 0; i < partitions; ++i)
        out.ring.claims.push_back({(~Token{0} / partitions + 1) * i, out.ring.members[i % nodes].node});
    return out;
}

/// Returns the metadata with a rebalancing in progress that gives every `step`-th partition to the first member.
Agreed with_move(Agreed state, std::size_t step) {
    state.move.former = {port::FormerRing{state.ring, {}}};
    state.move.former[0].ring.epoch.value = 1;
    state.move.spans = {port::RingSpan{0, 0, port::MoveStage::stable, state.epoch()}};
    for (std::size_t i = step - 1; i < state.ring.claims.size(); i += step)
        state.ring.claims[i].owner = state.ring.members.front().node;
    return state;
}

std::size_t round_trip_size(const Agreed& state) {
    const Bytes bytes = encode_agreed(state);
    const auto back = decode_agreed(bytes);
    EXPECT_TRUE(back && *back == state);
    return bytes.size();
}

TEST(CompactRing, TheMetadataOfAThousandNodesTakesUnder75KBAndLittleMoreDuringAJoin) {
    Agreed state = compact_state(1000, 32'768);
    EXPECT_EQ(format_of(state), 1000u);
    EXPECT_LT(round_trip_size(state), 75'000u);
    EXPECT_LT(round_trip_size(with_move(state, 1000)), 85'000u);
    state.is_compact = false;
    EXPECT_EQ(format_of(state), 1u);
    EXPECT_GT(round_trip_size(state), 500'000u);
}

TEST(CompactRing, RingsOfAnyShapeSurviveARoundTrip) {
    Agreed one = compact_state(1, 2);
    one.ring.claims.resize(1);
    round_trip_size(one);
    Agreed uneven = with_move(compact_state(3, 7), 1);
    round_trip_size(uneven);
    uneven.ring.claims.pop_back();
    round_trip_size(uneven);
}

TEST(CompactRing, DamagedBytesEitherFailToDecodeOrReencodeToTheSameBytes) {
    Agreed state = with_move(compact_state(3, 8), 2);
    state.recoveries = {{Epoch{3}, {NodeId{1}}, {NodeId{2}, NodeId{3}}}};
    round_trip_size(state);
    const Bytes bytes = encode_agreed(state);
    for (std::size_t at = 0; at < bytes.size(); ++at) {
        EXPECT_FALSE(decode_agreed(View(bytes).substr(0, at)));
        for (const char value : {'\0', '\2', '\7', '\x7f', '\xff'}) {
            Bytes damaged = bytes;
            damaged[at] = value;
            const auto other = decode_agreed(damaged);
            EXPECT_TRUE(!other || encode_agreed(*other) == damaged) << at;
        }
    }
    state.recoveries[0].after = state.epoch();
    EXPECT_FALSE(decode_agreed(encode_agreed(state)));
}

}  // namespace
}  // namespace ashlar::ledger
