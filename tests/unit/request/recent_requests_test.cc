// Which writes with a request id are remembered, and since when all of them are.
#include "request/versions/recent_requests.h"

#include <gtest/gtest.h>

namespace ashlar::request {
namespace {

RecentRequests::Name name(std::uint64_t n) {
    RecentRequests::Name out;
    out.key_hash = n;
    return out;
}

TEST(RequestMemory, CannotRuleOutARequestFromBeforeTheStartOrFromBeforeAHandover) {
    RequestMemory memory;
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

TEST(RecentRequests, SaysWhenItHadToForget) {
    RecentRequests recent;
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
    RecentRequests recent;
    recent.doubt_before(Instant{0});
    RecentRequests::Outcome outcome;
    outcome.context = Bytes(16 * 1024, 'c');
    const std::size_t fit = recent_bytes_max / outcome.context.size();
    for (std::uint64_t n = 0; n <= fit; ++n) recent.add(name(n), outcome, Instant{static_cast<std::int64_t>(n)});
    EXPECT_EQ(recent.find(name(0)), nullptr);
    EXPECT_NE(recent.find(name(1)), nullptr);
    EXPECT_FALSE(recent.knows_all_since(Instant{0}));
}

}  // namespace
}  // namespace ashlar::request
