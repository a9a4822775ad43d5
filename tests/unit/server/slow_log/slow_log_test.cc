// Tests the parts of the slow log that need no running node: its bounded history, the names of clients, and the
// detection of event loop stalls.
#include <gtest/gtest.h>

#include "host/event_loop/stall_watch.h"
#include "kit/text.h"
#include "request/slow/client_names.h"
#include "server/slow_log/slow_history.h"
#include "server/slow_log/slow_report.h"

namespace ashlar::server {
namespace {

Instant at_ms(std::int64_t ms) {
    return Instant{1'000'000'000 + ms * 1000};
}

wire::SlowEntry entry_of(std::uint64_t client, std::uint64_t node, std::int64_t ms) {
    wire::SlowEntry entry;
    entry.table = TableId{1};
    entry.client.address = kit::text("client-", client);
    entry.wait = {wire::WaitCause::disk, NodeId{node}, {}, milliseconds(ms)};
    entry.took = milliseconds(ms);
    entry.key = kit::text("key-", ms);
    return entry;
}

server::SlowLogResponse of_last(const History& history, Instant now, Duration since, wire::TraceId trace = {}) {
    return history.collect(now, {{}, since, {}, trace});
}

std::uint64_t counted(const server::SlowLogResponse& response) {
    std::uint64_t sum = response.ungrouped;
    for (const wire::SlowEntry& group : response.groups) sum += group.count;
    return sum;
}

TEST(SlowHistory, AFloodOfSlowRequestsUsesBoundedSpaceAndHidesNeitherItsCauseNorEarlierRequests) {
    History history;
    history.add(at_ms(0), entry_of(0, 7, 11));
    for (std::uint64_t i = 0; i < 10'000; ++i) history.add(at_ms(60'000), entry_of(i, 3, 500));
    for (std::uint64_t i = 0; i < 1000; ++i) history.add(at_ms(60'001), entry_of(i, 100 + i, 20));
    const server::SlowLogResponse all = of_last(history, at_ms(61'000), seconds(600));
    EXPECT_EQ(counted(all), 11'001u);
    EXPECT_EQ(all.groups.size(), History::groups_a_minute + 1);
    EXPECT_EQ(main_cause(all.groups)->count, 10'000u);
    EXPECT_EQ(all.slowest.back().wait.node, NodeId{7});
    EXPECT_EQ(all.slowest.back().ago, seconds(61));
}

TEST(SlowHistory, AGroupOfSlowRequestsShowsItsSlowestAndIsOmittedOnceItIsTooOld) {
    History history;
    history.add(at_ms(0), entry_of(1, 3, 20));
    history.add(at_ms(1000), entry_of(1, 3, 90));
    history.add(at_ms(2000), entry_of(1, 3, 30));
    const wire::SlowEntry group = of_last(history, at_ms(5000), seconds(600)).groups.at(0);
    EXPECT_EQ(std::tuple(group.count, group.key, group.ago, group.latest_ago),
              std::tuple(3u, "key-90", seconds(4), seconds(3)));
    EXPECT_EQ(counted(of_last(history, at_ms(5000), seconds(2))), 0u);
    EXPECT_EQ(counted(of_last(history, at_ms(3'500'000), History::kept_for)), 3u);
    history.count(at_ms(3'700'000), 50);
    EXPECT_EQ(counted(of_last(history, at_ms(3'700'000), seconds(100'000))), 0u);
    EXPECT_EQ(of_last(history, at_ms(3'700'000), seconds(60)).requests, 50u);
}

TEST(SlowHistory, ASearchByTraceIdReturnsItsRequestExactlyOnce) {
    History history;
    for (std::int64_t i = 1; i <= 30; ++i) {
        wire::SlowEntry entry = entry_of(static_cast<std::uint64_t>(i), 3, 10 + i);
        entry.trace = {0, static_cast<std::uint64_t>(i)};
        history.add(at_ms(i), entry);
    }
    for (const std::uint64_t trace : {1, 30})
        EXPECT_EQ(of_last(history, at_ms(100), seconds(60), {0, trace}).slowest.size(), 1u);
    EXPECT_TRUE(of_last(history, at_ms(100), seconds(60), {0, 31}).groups.empty());
}

TEST(ClientNames, TheSameClientGetsTheSameNumberAndAnEvictedNumberIsNotReused) {
    request::ClientNames names;
    const port::User first{{}, "10.0.0.1"}, same{{}, "10.0.0.1"};
    const std::uint32_t number = names.number_of(first);
    EXPECT_EQ(names.number_of(same), number);
    EXPECT_EQ(names.name_of(number).address, "10.0.0.1");
    for (std::size_t i = 0; i < request::ClientNames::names_max; ++i) names.number_of(port::User{{}, kit::text(i)});
    EXPECT_EQ(names.name_of(number).address, "");
    EXPECT_EQ(names.name_of(names.number_of(first)).address, "10.0.0.1");
}

/// Begins an iteration of the event loop at `ms`. Returns for how many milliseconds the loop stalled during the
/// previous iteration and during the sleep after it.
std::pair<std::int64_t, std::int64_t> turn(host::StallWatch& watch, std::int64_t ms) {
    if (!watch.begin_turn(at_ms(ms))) return {0, 0};
    const auto found = watch.look_back(at_ms(ms));
    return {(found[0].ended - found[0].began).us / 1000, (found[1].ended - found[1].began).us / 1000};
}

TEST(StallWatch, DistinguishesIdleTimeFromALongLoopIterationAndFromALateWakeUp) {
    using Lengths = std::pair<std::int64_t, std::int64_t>;
    host::StallWatch watch;
    EXPECT_EQ(turn(watch, 0), Lengths(0, 0));
    EXPECT_EQ(watch.sleep(at_ms(1), at_ms(1000)), at_ms(1000)) << "an idle loop does not nap";
    EXPECT_EQ(turn(watch, 900), Lengths(0, 0));
    EXPECT_EQ(turn(watch, 1000), Lengths(100, 0));
    watch.serves_request();
    EXPECT_EQ(watch.sleep(at_ms(1030), at_ms(2000)), at_ms(1035));
    EXPECT_EQ(turn(watch, 1435), Lengths(30, 400));
    EXPECT_EQ(watch.backlog_age(), milliseconds(400));
    EXPECT_EQ(watch.sleep(at_ms(1436), at_ms(20'000)), at_ms(1441));
    EXPECT_EQ(watch.sleep_again(at_ms(12'000), at_ms(20'000)), at_ms(20'000));
    watch.interrupted();
    EXPECT_EQ(turn(watch, 12'300), Lengths(0, 300));
    watch.sleep(at_ms(12'301), at_ms(20'000));
    EXPECT_EQ(turn(watch, 13'000), Lengths(0, 0));
    EXPECT_EQ(watch.backlog_age(), Duration{0});
}

}  // namespace
}  // namespace ashlar::server
