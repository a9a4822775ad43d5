// Which writes with a request id are remembered, and since when all of them are.
#include "request/versions/recent_requests.h"

#include <gtest/gtest.h>

#include "port/limits.h"

namespace ashlar::request {
namespace {

RecentRequests::Name name(std::uint64_t n) {
    RecentRequests::Name out;
    out.key_hash = n;
    return out;
}

TEST(RequestMemory, CannotRuleOutARequestFromBeforeTheStartOrFromBeforeAHandover) {
    RequestMemory memory(1 << 20);
    memory.begin(Instant{1000}, true);
    EXPECT_FALSE(memory.may_have_seen(name(1), Instant{999}));
    memory.begin(Instant{1000}, false);
    EXPECT_TRUE(memory.may_have_seen(name(1), Instant{999}));
    EXPECT_FALSE(memory.may_have_seen(name(1), Instant{1000}));
    memory.replicated.add(name(1), {}, Instant{1500});
    EXPECT_TRUE(memory.may_have_seen(name(1), Instant{1000}));
    memory.note_epoch(Instant{2000}, false);
    EXPECT_FALSE(memory.may_have_seen(name(2), Instant{1000}));
    memory.note_epoch(Instant{3000}, true);
    EXPECT_TRUE(memory.may_have_seen(name(2), Instant{1999}));
    EXPECT_FALSE(memory.may_have_seen(name(2), Instant{2000}));
}

TEST(RequestMemory, RemembersFewerWritesWithLessMemory) {
    for (const auto& [bytes, writes] :
         {std::pair<std::size_t, std::size_t>{80'000, 100}, {port::Limits{}.request_id_bytes, recent_max}}) {
        RequestMemory memory(bytes);
        for (std::uint64_t n = 0; n <= writes; ++n) memory.replicated.add(name(n), {}, Instant{1});
        EXPECT_EQ(memory.replicated.find(name(0)), nullptr);
        EXPECT_NE(memory.replicated.find(name(1)), nullptr);
        EXPECT_TRUE(memory.may_have_seen(name(0), Instant{1})) << "a forgotten write is not taken for a new one";
    }
}

TEST(RecentRequests, SaysWhenItHadToForget) {
    RecentRequests recent(recent_max, 0);
    recent.doubt_before(Instant{0});
    for (std::uint64_t n = 0; n < recent_max; ++n) recent.add(name(n), {}, Instant{static_cast<std::int64_t>(n)});
    EXPECT_TRUE(recent.knows_all_since(Instant{0}));
    recent.add(name(0), {}, Instant{1'000'000});
    EXPECT_TRUE(recent.knows_all_since(Instant{0})) << "a name it knows takes no more room";
    recent.add(name(recent_max), {}, Instant{1'000'000});
    EXPECT_EQ(recent.find(name(0)), nullptr);
    EXPECT_NE(recent.find(name(1)), nullptr);
    EXPECT_FALSE(recent.knows_all_since(Instant{0}));
    EXPECT_TRUE(recent.knows_all_since(Instant{1}));
}

TEST(RecentRequests, IsBoundedByTheBytesOfItsContexts) {
    RecentRequests recent(recent_max, 1 << 20);
    recent.doubt_before(Instant{0});
    RecentRequests::Outcome outcome;
    outcome.context = Bytes(16 * 1024, 'c');
    const std::size_t fit = (1 << 20) / outcome.context.size();
    for (std::uint64_t n = 0; n <= fit; ++n) recent.add(name(n), outcome, Instant{static_cast<std::int64_t>(n)});
    EXPECT_EQ(recent.find(name(0)), nullptr);
    EXPECT_NE(recent.find(name(1)), nullptr);
    EXPECT_FALSE(recent.knows_all_since(Instant{0}));
}

}  // namespace
}  // namespace ashlar::request
