// Scripted tests in which all or part of a replica's disk is restored from an old copy. Some tests run again with an
// injected bug that disables the detection of old copies, and must then end with wrong values.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>

#include "key_stage.h"
#include "kit/text.h"

namespace ashlar::sim {
namespace {

using Values = std::vector<Bytes>;

/// Machines 0, 1 and 2 are the key's replicas. Machine 2, the victim, is the one whose disk is rolled back.
class DiskStage final : public KeyStage {
public:
    explicit DiskStage(Sabotage sabotage = Sabotage::none)
        : KeyStage({}, sabotage, std::getenv("ASHLAR_SIM_VERBOSE") != nullptr) {
        begin({{kit::unsaid_table(), {}, "carts"}});
        is_open_ = true;
        victim().heal();
    }

    Machine& victim() { return at(2); }
    const std::string& trouble() const { return outcome_.trouble; }
    void stop_anti_entropy() { is_open_ = false; }

    void put(std::size_t via, const Bytes& value) { call(via, port::Call::put, key_, value); }
    Values get() {
        Values values = call(0, port::Call::get, key_).item.values;
        std::ranges::sort(values);
        return values;
    }
    bool has_key(std::size_t place) { return !at(place).stored_under(stored_as_).empty(); }
    void stop_victim() {
        victim().stop([] {});
        EXPECT_TRUE(wait_until(patience, [this] { return !victim().up(); }));
    }

    /// Writes the key, takes a disk image of the running machines in `copied`, removes the key, and waits until all
    /// replicas have purged its tombstone. The copied machines coordinate no write, so a later rollback to the image
    /// cannot be detected from their version counters.
    void purge_after_an_image(const Places& copied = {2}) {
        put(0, "personal data");
        wait(seconds(1));
        for (const std::size_t place : copied) at(place).keep_image();
        call(0, port::Call::remove, key_);
        const auto is_purged = [this] {
            return std::ranges::all_of(Places{0, 1, 2}, [this](std::size_t place) { return !has_key(place); });
        };
        // Write filler keys, because an engine drops a tombstone only when it compacts.
        for (int round = 0; round < 120 && !is_purged(); ++round) {
            for (int key = 0; key < 4; ++key) call(0, port::Call::put, kit::text(round, "-", key), Bytes(4000, 'x'));
            wait(seconds(1));
        }
        ASSERT_TRUE(is_purged());
    }

    /// Rolls the victim's engine directory back to before the value "milk", and then writes "sugar" through the victim.
    void add_after_the_engine_went_back() {
        put(2, "tea");
        stop_victim();
        victim().keep_image();
        start_all();
        put(2, "milk");
        stop_victim();
        const NodeId before = victim().node_id();
        victim().roll_back_folder("engine");
        // Stop anti-entropy, so that it cannot repair the engine before the put. It is allowed again only if the victim
        // has detected the rollback and returned with a new node ID.
        stop_anti_entropy();
        start_all();
        is_open_ = victim().node_id() != before;
        // Read the key into memory first, so that the context of the put covers all earlier versions from this node.
        call(2, port::Call::get, key_, {}, Level::one);
        put(2, "sugar");
        is_open_ = true;
        wait(patience);
    }

    bool victim_reports_an_outdated_copy() {
        return wait_until(patience, [this] {
            return victim().up() && victim().node()->facts().problem.find("outdated copy") != std::string::npos;
        });
    }

private:
    bool holds_back(std::size_t, std::size_t, const wire::Message&) override { return false; }

    /// Sends a request, and retries it for up to a minute, because it fails while a replica is being replaced.
    OwnedAnswer call(std::size_t via, port::Call kind, const Bytes& key, const Bytes& value = {},
                     Level level = Level::all) {
        OwnedOrder order;
        order.call = kind;
        order.table = "carts";
        order.item.key = key;
        order.item.value = value;
        order.consistency = Consistency{level, 0};
        for (int tries = 0; tries < 60; ++tries, wait(seconds(1))) {
            const auto answer = std::make_shared<std::optional<OwnedAnswer>>();
            at(via).send(order, [answer](const OwnedAnswer& given) { *answer = given; });
            if (wait_until(patience, [&] { return answer->has_value(); }) &&
                (*answer)->kind == OwnedAnswer::Kind::reply)
                return **answer;
        }
        complain("a request does not succeed");
        return {};
    }
};

Values after_a_quiet_replica_went_back(Sabotage sabotage) {
    DiskStage stage(sabotage);
    stage.purge_after_an_image();
    stage.victim().roll_back();
    stage.start_all();
    stage.wait(seconds(15));
    Values values = stage.get();
    EXPECT_EQ(stage.trouble(), "");
    return values;
}

TEST(RolledBackReplica, ARolledBackDiskDoesNotResurrectAPurgedKey) {
    EXPECT_EQ(after_a_quiet_replica_went_back(Sabotage::none), Values{});
    EXPECT_EQ(after_a_quiet_replica_went_back(Sabotage::trust_old_copy), Values{"personal data"});
}

TEST(RolledBackReplica, ARolledBackNodeStopsServingOnceItReachesTheOtherMembers) {
    DiskStage stage;
    stage.purge_after_an_image();
    stage.victim().roll_back();
    for (const std::size_t place : {0u, 1u, 3u}) stage.at(place).pause(seconds(5));
    stage.victim().start();
    stage.wait(seconds(20));
    ASSERT_TRUE(stage.victim_reports_an_outdated_copy());
    EXPECT_FALSE(stage.victim().node()->facts().serves_requests);
}

void cut_the_power_of_all_others(DiskStage& stage) {
    for (const std::size_t place : {0u, 1u, 3u}) stage.at(place).crash(Loss::everything);
}

TEST(RolledBackReplica, ANodeThatHearsOfALaterIncarnationDoesNotStartAgainWhileTheOthersAreDown) {
    DiskStage stage;
    stage.put(0, "tea");
    stage.stop_victim();
    stage.victim().keep_image();
    for (int start = 0; start < 3; ++start) {
        stage.start_all();
        stage.stop_victim();
    }
    stage.victim().roll_back();
    for (const std::size_t place : {0u, 1u, 3u}) stage.at(place).pause(seconds(5));
    stage.victim().start();
    stage.wait(seconds(20));
    ASSERT_TRUE(stage.victim_reports_an_outdated_copy());
    ASSERT_FALSE(stage.victim().node()->facts().serves_requests);

    cut_the_power_of_all_others(stage);
    stage.victim().crash(Loss::everything);
    stage.victim().start();
    stage.wait(seconds(5));
    EXPECT_FALSE(stage.victim().up());
}

void start_all_others(DiskStage& stage) {
    stage.wait(seconds(5));
    for (const std::size_t place : {0u, 1u, 3u}) stage.at(place).start();
    stage.wait(seconds(5));
}

TEST(RolledBackReplica, ARolledBackDiskDoesNotResurrectAPurgedKeyAfterAllNodesLosePower) {
    DiskStage stage;
    const NodeId before = stage.victim().node_id();
    stage.purge_after_an_image();
    stage.victim().roll_back();
    cut_the_power_of_all_others(stage);
    start_all_others(stage);
    stage.start_all();
    stage.wait(seconds(15));
    EXPECT_NE(stage.victim().node_id(), before);
    EXPECT_EQ(stage.get(), Values{});
    EXPECT_EQ(stage.trouble(), "");
}

class StartsFirstAfterAPowerFailure : public testing::TestWithParam<int> {};

TEST_P(StartsFirstAfterAPowerFailure, ARolledBackNodeIsStoppedByTheFirstMemberThatReturns) {
    DiskStage stage;
    const NodeId before = stage.victim().node_id();
    stage.purge_after_an_image();
    stage.victim().roll_back();
    cut_the_power_of_all_others(stage);
    stage.wait(seconds(3600));
    for (int start = 0; start < GetParam(); ++start) {
        if (start != 0) stage.victim().crash(Loss::everything);
        stage.victim().start();
        stage.wait(seconds(5));
        ASSERT_TRUE(stage.victim().up());
    }
    // A single running member is enough to tell the victim that its disk is outdated.
    stage.at(0).start();
    ASSERT_TRUE(stage.victim_reports_an_outdated_copy());
    EXPECT_FALSE(stage.victim().node()->facts().serves_requests);

    // The victim must refuse to start again, even though the member that detected the rollback is now down.
    stage.wait(seconds(1));
    stage.at(0).crash(Loss::everything);
    stage.victim().crash(Loss::everything);
    stage.victim().start();
    stage.wait(seconds(5));
    EXPECT_FALSE(stage.victim().up());

    stage.start_all();
    stage.wait(seconds(15));
    EXPECT_NE(stage.victim().node_id(), before);
    EXPECT_EQ(stage.get(), Values{});
    EXPECT_EQ(stage.trouble(), "");
}

INSTANTIATE_TEST_SUITE_P(Starts, StartsFirstAfterAPowerFailure, testing::Values(1, 3));

TEST(TwoRolledBackReplicas, StopServingOnceAnUpToDateMemberReturnsAlthoughTheyConfirmedEachOther) {
    DiskStage stage;
    stage.at(1).heal();
    stage.purge_after_an_image({1, 2});
    for (const std::size_t place : {0u, 3u}) stage.at(place).crash(Loss::everything);
    for (const std::size_t place : {1u, 2u}) stage.at(place).roll_back();
    for (int start = 0; start < 2; ++start) {
        for (const std::size_t place : {2u, 1u}) {
            if (start != 0) stage.at(place).crash(Loss::everything);
            stage.at(place).start();
            stage.wait(seconds(5));
        }
    }
    stage.at(0).start();
    stage.wait(seconds(15));
    for (const std::size_t place : {1u, 2u}) EXPECT_FALSE(stage.at(place).node()->facts().serves_requests) << place;
    EXPECT_FALSE(stage.has_key(0));
}

TEST(ClusterWidePowerFailure, ANodeWhoseDiskWasRolledBackByOnlySecondsKeepsItsIdAndServes) {
    DiskStage stage;
    const NodeId before = stage.victim().node_id();
    stage.put(0, "tea");
    stage.wait(seconds(1));
    stage.victim().keep_image();
    stage.victim().crash(Loss::nothing);
    stage.victim().start();
    stage.wait(seconds(2));
    cut_the_power_of_all_others(stage);
    stage.victim().roll_back();
    stage.wait(seconds(3600));
    stage.stop_anti_entropy();
    start_all_others(stage);
    // Restart the other nodes once more. The extra restart must not change how the victim recovers.
    cut_the_power_of_all_others(stage);
    start_all_others(stage);
    stage.victim().start();
    ASSERT_TRUE(stage.victim_reports_an_outdated_copy());
    EXPECT_TRUE(stage.victim().node()->facts().serves_requests);
    EXPECT_GT(stage.victim().gaps_milli(), 0u);
    EXPECT_EQ(stage.victim().node_id(), before);
}

TEST(PartialDiskRollback, AWriteAfterARollbackOfTheEngineDirectoryErasesNoSibling) {
    DiskStage honest;
    honest.add_after_the_engine_went_back();
    EXPECT_EQ(honest.get(), (Values{"milk", "sugar", "tea"}));
    EXPECT_EQ(honest.trouble(), "");

    DiskStage careless(Sabotage::ignore_watermarks);
    careless.add_after_the_engine_went_back();
    EXPECT_EQ(careless.get(), (Values{"sugar", "tea"}));
}

TEST(PartialDiskRollback, RolledBackNodeMetadataIsRejectedEvenIfNoMemberAnswers) {
    DiskStage stage;
    const NodeId before = stage.victim().node_id();
    stage.stop_victim();
    stage.victim().keep_image();
    stage.start_all();
    stage.put(2, "tea");
    stage.stop_victim();
    stage.victim().roll_back_folder("node");
    for (const std::size_t place : {0u, 1u, 3u}) stage.at(place).pause(seconds(5));
    stage.start_all();
    EXPECT_NE(stage.victim().node_id(), before);
    EXPECT_EQ(stage.get(), Values{"tea"});
    EXPECT_EQ(stage.trouble(), "");
}

}  // namespace
}  // namespace ashlar::sim
