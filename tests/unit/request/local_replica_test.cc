// One key read or written on this node: what memory answers at once, what needs a worker thread, and what is never
// begun.
#include <gtest/gtest.h>

#include "base/forwarding_engine.h"
#include "kit/entry.h"
#include "port/turn.h"
#include "request/replica/local_replica.h"
#include "request/replica/waits.h"
#include "test_node.h"

namespace ashlar::test {
namespace {

using request::LocalReplica;
using request::MemoryPools;
using request::Reservation;

/// Records the calls. Has space for `room` bytes.
struct Keeper final : tables::HintStore {
    Result<void> admit(const tables::HintWrite& record) override {
        if (record.bytes() <= room) return {};
        return fail(Code::overloaded, "no room");
    }
    void kept(NodeId owner, const tables::HintWrite&) override { owners.push_back(owner); }
    void store(NodeId, const EntryKey&, View, bool) override {}
    std::size_t room = 1000;
    std::vector<NodeId> owners;
};

class ReplicaRoom : public ::testing::Test, protected LocalReplica::Listener {
protected:
    void read_done(const port::Turn&, base::SlotId, const request::LocalReadResult& answer) override {
        read_ = answer.ok ? Bytes(answer.entry) : "failed: " + answer.error.detail;
    }
    void write_done(const port::Turn&, base::SlotId name, const request::LocalWriteResult& answer) override {
        done.push_back(name.index);
        synced_all = synced_all && answer.ok && answer.synced;
        pause = answer.pause;
    }
    port::Turn turn() { return port::Turn{stage.now, stage}; }
    EntryKey key(View name) { return EntryKey{stage.partitioner.token(name), TableId{1}, name}; }
    request::LocalWrite write_ask(std::uint32_t name, Sync sync, NodeId absent = {}) {
        return {base::SlotId{name, 1}, key("other"), entry, sync, absent};
    }
    /// Runs the work that the replica has started.
    void run_lanes() {
        while (!stage.works.empty()) works.done(turn(), stage.run_oldest());
    }

    tables::WritePause pause;  ///< The pause that the latest finished write reported.
    TestNode stage;            // its node has written an entry; afterwards only the replica uses its engine
    Bytes entry = [this] {
        EXPECT_TRUE(stage.put("key", "value").ok());
        return stage.engine->last_entry;
    }();
    port::Limits limits;
    port::Works works;
    tables::GroupCommit syncs{*stage.engine, works, limits};
    Keeper keeper;
    std::shared_ptr<MemoryPools> pools = std::make_shared<MemoryPools>(limits);
    LocalReplica replica{*stage.engine, works, syncs, keeper, *pools, *this};
    std::optional<Bytes> read_;
    std::vector<std::uint32_t> done;
    bool synced_all = true;
};

TEST_F(ReplicaRoom, WhatMemoryHoldsIsAnsweredAtOnce) {
    auto held = replica.read(turn(), {base::SlotId{1, 1}, key("key"), true});
    ASSERT_TRUE(held && held->ok);
    EXPECT_EQ(held->entry, View(entry));
    auto nothing = replica.read(turn(), {base::SlotId{1, 1}, key("none"), true});
    ASSERT_TRUE(nothing && nothing->ok);
    EXPECT_TRUE(nothing->entry.empty());
}

TEST_F(ReplicaRoom, WhatMemoryCannotTellWaitsForALaneOrStaysUnknown) {
    stage.engine->needs_disk = true;
    EXPECT_FALSE(replica.read(turn(), {base::SlotId{1, 1}, key("key"), false}));
    EXPECT_TRUE(stage.works.empty());
    EXPECT_FALSE(replica.read(turn(), {base::SlotId{1, 1}, key("key"), true}));
    run_lanes();
    EXPECT_EQ(read_, entry);
    stage.engine->fail_reads = fail(Code::corrupt, "bad block");
    EXPECT_FALSE(replica.read(turn(), {base::SlotId{1, 1}, key("key"), true}));
    run_lanes();
    EXPECT_EQ(read_, "failed: bad block");
}

TEST_F(ReplicaRoom, ALargeEntryIsNotKeptForTheLoopWhileOthersUseUpTheBudget) {
    stage.engine->needs_disk = true;
    limits.entry_bytes = 4;
    limits.large_bytes = 32;
    pools = std::make_shared<MemoryPools>(limits);
    LocalReplica reader{*stage.engine, works, syncs, keeper, *pools, *this};
    const auto read = [&] {
        EXPECT_FALSE(reader.read(turn(), {base::SlotId{1, 1}, key("key"), true}));
        run_lanes();
        return *read_;
    };
    std::vector<Reservation> others(3);
    for (Reservation& other : others) ASSERT_TRUE(pools->reserve_entry(other, 1'000));
    EXPECT_EQ(read(), entry) << "no entry counts as more than a quarter of the budget";
    ASSERT_TRUE(pools->reserve_entry(others.emplace_back(), 1'000));
    EXPECT_TRUE(read().starts_with("failed: too many large values"));
    others.pop_back();
    EXPECT_EQ(read(), entry);
    EXPECT_EQ(read(), entry) << "a result counts only until it is delivered";
}

TEST_F(ReplicaRoom, ALookUpThatWaitsPastItsTimeIsNotMadeAndSaysSo) {
    stage.engine->needs_disk = true;
    EXPECT_FALSE(
        replica.read(turn(), {base::SlotId{1, 1}, key("key"), true, true, stage.now.steady + milliseconds(5)}));
    stage.pass(milliseconds(6));
    run_lanes();
    EXPECT_EQ(read_, "failed: deadline exceeded while queued for a storage thread");
    EXPECT_EQ(works.under_way(), 0u);
}

TEST_F(ReplicaRoom, AWriteIsAnsweredWhenItIsAsSafeAsAsked) {
    auto soon = replica.write(turn(), write_ask(1, Sync::interval));
    ASSERT_TRUE(soon && soon->ok);
    EXPECT_FALSE(soon->synced);
    EXPECT_FALSE(replica.write(turn(), write_ask(2, Sync::always)));
    EXPECT_FALSE(replica.confirm(turn(), base::SlotId{3, 1}, replica.applied(), Sync::always)) << "nor a retry of it";
    syncs.pump(turn());
    run_lanes();
    EXPECT_EQ(done, (std::vector<std::uint32_t>{2, 3}));
    EXPECT_TRUE(synced_all);
    auto known = replica.confirm(turn(), base::SlotId{4, 1}, replica.applied(), Sync::always);
    ASSERT_TRUE(known) << "it is on the disk";
    EXPECT_TRUE(known->synced);
}

TEST_F(ReplicaRoom, ASyncWaitsAMomentForTheClientsThatWereJustAnswered) {
    const auto ask = [&](std::uint32_t name) {
        EXPECT_FALSE(replica.write(turn(), write_ask(name, Sync::always)));
        syncs.pump(turn());
    };
    ask(1);
    ask(2);  // while the first one is synced
    ask(3);
    stage.pass(milliseconds(4));
    works.done(turn(), stage.run_oldest());
    EXPECT_EQ(done, (std::vector<std::uint32_t>{1}));
    syncs.pump(turn());
    EXPECT_TRUE(stage.works.empty()) << "the first one will soon write again";
    EXPECT_EQ(syncs.due(), stage.now.steady + milliseconds(2)) << "but is not waited for longer than half a sync";
    ask(4);
    EXPECT_EQ(stage.works.size(), 1u);
    stage.pass(milliseconds(4));
    run_lanes();
    EXPECT_EQ(done, (std::vector<std::uint32_t>{1, 2, 3, 4}));

    ask(5);
    EXPECT_TRUE(stage.works.empty());
    stage.pass(syncs.due() - stage.now.steady);
    syncs.pump(turn());
    run_lanes();
    EXPECT_EQ(done.back(), 5u);
    EXPECT_TRUE(synced_all);
}

TEST_F(ReplicaRoom, APauseDuringASyncDoesNotHoldBackTheNextForLong) {
    for (const std::uint32_t name : {1u, 2u}) {
        EXPECT_FALSE(replica.write(turn(), write_ask(name, Sync::always)));
        syncs.pump(turn());
    }
    stage.pass(seconds(40));
    works.done(turn(), stage.run_oldest());
    syncs.pump(turn());
    EXPECT_EQ(syncs.due(), stage.now.steady + milliseconds(500));
}

struct BehindEngine final : base::ForwardingEngine {
    using ForwardingEngine::ForwardingEngine;
    void health(EngineHealth& out) const noexcept override { out.write_slowdown_percent = percent; }
    std::uint32_t percent = 0;
};

TEST_F(ReplicaRoom, AWriteBlamesTheSlowdownOnlyIfThePauseWasLongerThanItsSync) {
    BehindEngine engine{*stage.engine};
    engine.percent = 50;
    tables::GroupCommit slowed{engine, works, limits};
    LocalReplica writer{engine, works, slowed, keeper, *pools, *this};
    // Returns the longest wait of a write that arrives `after` the previous sync, and whose own sync takes `sync`.
    const auto longest_wait = [&](Duration after, Duration sync) {
        stage.pass(after);
        const Instant arrived = stage.now.steady;
        EXPECT_FALSE(writer.write(turn(), write_ask(1, Sync::always)));
        slowed.pump(turn());
        if (stage.works.empty()) {
            stage.pass(slowed.due() - stage.now.steady);
            slowed.pump(turn());
        }
        stage.pass(sync);
        run_lanes();
        request::Waits waits;
        waits.note_sync(turn(), arrived, pause, NodeId{7});
        return std::pair(waits.longest().is_write_slowdown(), waits.longest().time);
    };
    EXPECT_EQ(longest_wait(seconds(10), milliseconds(2)), std::pair(false, milliseconds(2)));
    EXPECT_EQ(longest_wait(milliseconds(5), milliseconds(2)), std::pair(true, milliseconds(20)));
    EXPECT_EQ(longest_wait(milliseconds(5), milliseconds(90)), std::pair(false, milliseconds(90)));
    EXPECT_EQ(longest_wait(milliseconds(30), milliseconds(2)), std::pair(false, milliseconds(2)));
}

TEST_F(ReplicaRoom, OnlyAClientsWriteThatArrivesInAPauseCountsAsHeldBack) {
    BehindEngine engine{*stage.engine};
    engine.percent = 50;
    tables::GroupCommit slowed{engine, works, limits};
    LocalReplica writer{engine, works, slowed, keeper, *pools, *this};
    const auto is_held_back = [&](Duration after, bool is_handoff) {
        stage.pass(after);
        auto write = write_ask(1, Sync::always);
        write.is_handoff = is_handoff;
        EXPECT_FALSE(writer.write(turn(), write));
        stage.pass(milliseconds(30));
        slowed.pump(turn());
        run_lanes();
        return slowed.take_has_held_back();
    };
    EXPECT_FALSE(is_held_back(seconds(5), false));
    EXPECT_TRUE(is_held_back(milliseconds(5), false));
    EXPECT_FALSE(is_held_back(milliseconds(5), true));
    EXPECT_FALSE(is_held_back(seconds(5), false));
}

TEST_F(ReplicaRoom, WritesWaitLongerAsTheEngineAsksForMoreSlowdown) {
    BehindEngine engine{*stage.engine};
    tables::GroupCommit slowed{engine, works, limits};
    LocalReplica writer{engine, works, slowed, keeper, *pools, *this};
    // Returns how long a write without a sync takes, directly after a sync at this slowdown.
    const auto delay_at = [&](std::uint32_t percent) {
        engine.percent = percent;
        stage.pass(seconds(10));
        EXPECT_FALSE(writer.write(turn(), write_ask(1, Sync::always)));
        slowed.pump(turn());
        run_lanes();
        if (writer.write(turn(), write_ask(2, Sync::never))) return Duration{0};
        slowed.pump(turn());
        const Duration delay = slowed.due() - stage.now.steady;
        stage.pass(delay);
        slowed.pump(turn());
        run_lanes();
        EXPECT_EQ(done.back(), 2u);
        return delay;
    };
    EXPECT_EQ(delay_at(0), Duration{0});
    EXPECT_EQ(delay_at(10), microseconds(200));
    EXPECT_EQ(delay_at(50), milliseconds(25));
    EXPECT_EQ(delay_at(1000), milliseconds(200));
    EXPECT_EQ(delay_at(0), Duration{0});
}

TEST_F(ReplicaRoom, AHintIsKeptInTheSameBatchOrNothingIs) {
    const auto applies = stage.engine->applies;
    keeper.room = 0;
    auto refused = replica.write(turn(), write_ask(1, Sync::interval, NodeId{9}));
    ASSERT_TRUE(refused);
    EXPECT_FALSE(refused->ok);
    EXPECT_EQ(refused->error.code, Code::overloaded);
    EXPECT_EQ(stage.engine->applies, applies) << "so that the next stand-in can be asked";
    keeper.room = 1000;
    ASSERT_TRUE(replica.write(turn(), write_ask(1, Sync::interval, NodeId{9}))->ok);
    EXPECT_EQ(stage.engine->applies, applies + 1);
    EXPECT_EQ(keeper.owners, std::vector<NodeId>{NodeId{9}});
}

TEST_F(ReplicaRoom, WhatTheEngineRefusesIsTold) {
    stage.engine->refuse_writes = fail(Code::no_space, "full");
    auto answer = replica.write(turn(), write_ask(1, Sync::always));
    ASSERT_TRUE(answer);
    EXPECT_EQ(answer->error.code, Code::no_space);
}

}  // namespace
}  // namespace ashlar::test
