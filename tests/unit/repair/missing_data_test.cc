// Tests how a node fetches the ranges that it is missing, and how the other replicas treat it meanwhile.
#include <gtest/gtest.h>

#include "node/internals.h"
#include "test_cluster.h"

namespace ashlar::test {
namespace {

/// What the loads of an engine do, and have done.
struct LoadScript {
    enum class Step : std::uint8_t { none, add, seal, commit };
    Step failing = Step::none;
    std::size_t commits_before_failure = 0;
    bool defers_commits = false;
    std::function<void()> during_commit;
    std::size_t opened = 0, commits = 0, loaded = 0;
    std::size_t holding = 0, holding_most = 0;  ///< The loads that have entries and are not yet committed.
};

/// Keeps its entries in memory, and applies them at the commit.
class ScriptedLoad final : public BulkLoad {
public:
    ScriptedLoad(StorageEngine& engine, LoadScript& script) : engine_(engine), script_(script) { ++script_.opened; }
    ~ScriptedLoad() override { script_.holding -= entries_.empty() ? 0u : 1u; }

    Result<void> add(std::span<const Write> page) noexcept override {
        if (entries_.empty()) script_.holding_most = std::max(script_.holding_most, ++script_.holding);
        for (const auto& [key, entry] : page) entries_.push_back({key.token, Bytes(key.key), Bytes(entry)});
        return outcome_of(LoadScript::Step::add);
    }
    bool is_full() const noexcept override { return entries_.size() >= 20; }
    Result<void> seal() noexcept override { return outcome_of(LoadScript::Step::seal); }
    std::unique_ptr<Work> commit() noexcept override {
        return script_.defers_commits ? nullptr : std::make_unique<Commit>(*this);
    }

private:
    struct Commit final : Work {
        explicit Commit(ScriptedLoad& of) : load(of) {}
        void run() noexcept override {
            if (load.script_.during_commit) load.script_.during_commit();
        }
        Result<void> finish() noexcept override {
            if (auto outcome = load.outcome_of(LoadScript::Step::commit); !outcome) return outcome;
            for (const repair::Line& line : load.entries_) {
                const Write write{EntryKey{line.token, TableId{1}, line.key}, line.entry};
                EXPECT_TRUE(load.engine_.apply({&write, 1}));
            }
            ++load.script_.commits;
            load.script_.loaded += load.entries_.size();
            return {};
        }
        ScriptedLoad& load;
    };
    Result<void> outcome_of(LoadScript::Step step) const {
        if (step != script_.failing || script_.commits < script_.commits_before_failure) return {};
        return fail(Code::overloaded, "the load was cancelled");
    }

    StorageEngine& engine_;
    LoadScript& script_;
    std::vector<repair::Line> entries_;
};

class MissingData : public testing::Test {
protected:
    /// So many keys that the partitions are compared in several rounds.
    static constexpr std::size_t keys = 3'200;

    void fill(ClusterOptions options = {}) {
        options.limits.convergence_target = seconds(3);
        cluster_.emplace(options);
        put(0, keys);
        cluster_->run(seconds(2));
        cluster_->change([this](std::uint32_t from, wire::Message& message) {
            if (const auto* request = std::get_if<wire::HashRequest>(&message)) token_scans_ += request->by_token;
            if (change_) change_(from, message);
        });
    }
    void put(std::size_t first, std::size_t count) {
        for (std::size_t i = first; i < first + count; ++i)
            ASSERT_TRUE(cluster_->put(1, "key " + std::to_string(i), Bytes(500, 'x')).ok());
    }
    /// Replaces a node by an empty one that can load. No comparison begins until the test calls let_go().
    std::uint32_t wipe(std::uint32_t node = 3) {
        cluster_->hold_back_comparisons();
        empty_ = cluster_->come_home_empty(node);
        ScriptedEngine& engine = *cluster_->at(empty_).engine;
        engine.make_load = [this, &engine] { return std::make_unique<ScriptedLoad>(engine, script_); };
        anti_entropy().load_limits().bytes_least = 10'000;
        cluster_->run(seconds(2));  // Gossip reports that the node is missing data.
        return empty_;
    }
    void rebuild() {
        cluster_->let_go();
        cluster_->run(seconds(8));
    }
    repair::AntiEntropy& anti_entropy() { return cluster_->at(empty_).node->controls().anti_entropy; }
    std::uint64_t fetched() { return anti_entropy().convergence().entries_fetched; }
    bool is_missing_data(std::uint32_t node) { return !cluster_->at(node).ledger->state().gaps.empty(); }
    std::size_t stored(std::uint32_t node) {
        ScanRange range;
        range.table = TableId{1};
        const auto snapshot = cluster_->at(node).engine->snapshot();
        std::size_t count = 0;
        for (const auto cursor = std::move(*snapshot->scan(range)); *cursor->next();) ++count;
        return count;
    }
    void expect_rebuilt(std::size_t count = keys) {
        EXPECT_EQ(stored(empty_), count);
        EXPECT_FALSE(is_missing_data(empty_));
        EXPECT_LT(anti_entropy().oldest(), seconds(4)) << "the replicas are verified in sync";
    }

    LoadScript script_;
    std::optional<TestCluster> cluster_;
    std::function<void(std::uint32_t, wire::Message&)> change_;
    std::size_t token_scans_ = 0;
    std::uint32_t empty_ = 0;
};

TEST_F(MissingData, ALargeRangeIsLoadedInSeveralCommits) {
    fill();
    wipe();
    rebuild();
    expect_rebuilt();
    EXPECT_EQ(script_.loaded, keys);
    EXPECT_GT(script_.commits, 2u);
    EXPECT_EQ(fetched(), keys);
    EXPECT_EQ(token_scans_, 0u) << "the Merkle tree includes the loaded entries";
}

TEST_F(MissingData, ASmallRangeIsApplied) {
    fill();
    wipe();
    anti_entropy().load_limits().bytes_least = 2'000'000;
    rebuild();
    expect_rebuilt();
    EXPECT_GT(script_.opened, 0u);
    EXPECT_EQ(script_.holding_most, 0u);
}

TEST_F(MissingData, ANodeWithLittleMemoryFillsOneLoadAtATime) {
    ClusterOptions options;
    options.limits.scan_bytes = 2 << 20;
    fill(options);
    wipe();
    rebuild();
    expect_rebuilt();
    EXPECT_EQ(script_.loaded, keys);
    EXPECT_EQ(script_.holding_most, 1u);
}

TEST_F(MissingData, ALoadIsOpenedBeforeItsFirstPageIsRequested) {
    fill();
    wipe();
    std::size_t first_pages = 0;
    change_ = [&](std::uint32_t, wire::Message& message) {
        const auto* request = std::get_if<wire::FetchRequest>(&message);
        if (request == nullptr || request->resume) return;
        EXPECT_LE(++first_pages, script_.opened);
    };
    rebuild();
    EXPECT_GT(first_pages, 0u);
}

TEST_F(MissingData, TheEntriesOfAFailedLoadAreFetchedAgainAndCountOnce) {
    for (const auto step : {LoadScript::Step::add, LoadScript::Step::seal, LoadScript::Step::commit}) {
        fill();
        script_ = {};
        script_.failing = step;
        script_.commits_before_failure = 3;
        wipe();
        rebuild();
        expect_rebuilt();
        EXPECT_EQ(script_.commits, 3u);
        EXPECT_EQ(fetched(), keys);
    }
}

TEST_F(MissingData, ARangeStaysMissingUntilItsLoadIsCommitted) {
    fill();
    wipe();
    script_.defers_commits = true;
    rebuild();
    EXPECT_EQ(stored(empty_), 0u);
    EXPECT_EQ(fetched(), 0u);
    EXPECT_TRUE(is_missing_data(empty_));
    script_.defers_commits = false;
    rebuild();
    expect_rebuilt();
}

TEST_F(MissingData, ACommitThatIsAlwaysPutOffDoesNotPreventARebuild) {
    fill();
    wipe();
    script_.defers_commits = true;
    rebuild();
    cluster_->run(seconds(130));
    expect_rebuilt();
}

TEST_F(MissingData, AStoppedRoundCommitsNoLoad) {
    fill();
    wipe();
    script_.defers_commits = true;
    rebuild();
    ASSERT_GT(script_.holding, 0u);
    cluster_->hold_back_comparisons();
    port::AdminRequest new_epoch{new_table("another")};
    new_epoch.deadline = cluster_->at(1).now.steady + seconds(10);
    cluster_->at(1).ask(new_epoch);
    script_.during_commit = [] { ADD_FAILURE() << "a load of the former epoch was committed"; };
    cluster_->run(seconds(2));
    script_.defers_commits = false;
    cluster_->run(seconds(1));
    EXPECT_EQ(script_.holding, 0u);
}

TEST_F(MissingData, StoppingARoundCancelsItsRunningCommit) {
    fill();
    TestNode& node = cluster_->at(wipe());
    std::optional<std::size_t> retirements;
    script_.during_commit = [&] {
        if (retirements) return;
        node.engine->retirements.clear();
        anti_entropy().stop(port::Turn{node.now, node});
        retirements = node.engine->retirements.size();
    };
    rebuild();
    ASSERT_GT(retirements.value_or(0), 0u);
    EXPECT_FALSE(node.engine->retirements.front().whole);
    EXPECT_LE(node.engine->retirements.front().forget_before.us, 1);
}

TEST_F(MissingData, ARangeWithNewWritesIsStreamedAndItsOwnEntriesReachTheOthers) {
    fill();
    TestNode& node = cluster_->at(wipe());
    put(keys, 100);
    Change change;
    change.value = "value";
    change.dot = Dot{Actor{NodeId{9}, 9, 0}, 1};
    const Bytes entry = *node.resolver->update({}, change);
    const wire::Message hint = wire::PushHint{wire::Ref{1}, EntryKey{kit::hash64("own"), TableId{1}, "own"}, entry};
    node.step(port::Heard{wire::Sender{NodeId{1}, 1}, port::Channel::background, &hint});
    ASSERT_EQ(stored(empty_), 101u);
    std::size_t stored_at_first_proof = 0;
    change_ = [&](std::uint32_t, wire::Message& message) {
        const auto* result = std::get_if<wire::SyncResult>(&message);
        if (result != nullptr && result->proven && result->tokens.holds(kit::hash64("own")) && !stored_at_first_proof)
            stored_at_first_proof = std::min(stored(1), stored(2));
    };
    rebuild();
    expect_rebuilt(keys + 101);
    EXPECT_EQ(script_.loaded, keys + 100);
    EXPECT_EQ(stored_at_first_proof, keys + 101);
    EXPECT_LE(token_scans_, 4u) << "only the bucket of the node's own entry is compared token by token";
}

TEST_F(MissingData, OtherReplicasSendNothingAndVerifyNothingWhileANodeFetches) {
    fill();
    wipe();
    script_.defers_commits = true;
    std::size_t proofs = 0, spared = 0;
    change_ = [&](std::uint32_t, wire::Message& message) {
        if (const auto* result = std::get_if<wire::SyncResult>(&message)) ++(result->proven ? proofs : spared);
    };
    const std::uint64_t pushed = cluster_->said("push_entries");
    rebuild();
    EXPECT_EQ(cluster_->said("push_entries"), pushed);
    EXPECT_GT(spared, 0u);
    EXPECT_EQ(proofs, 0u);
    EXPECT_GT(cluster_->at(1).node->facts().convergence.oldest, seconds(8));
}

TEST_F(MissingData, NothingIsSentToANewMemberWhoseGossipIsLate) {
    fill();
    change_ = [](std::uint32_t, wire::Message& message) {
        if (auto* gossip = std::get_if<wire::GossipDelta>(&message))
            for (wire::RosterEntry& entry : gossip->entries)
                if (std::exchange(entry.refilling_milli, 0) != 0) entry.epoch = Epoch{};
    };
    wipe();
    script_.defers_commits = true;
    const std::uint64_t pushed = cluster_->said("push_entries");
    rebuild();
    EXPECT_EQ(cluster_->said("push_entries"), pushed);
}

TEST_F(MissingData, AReplicaStopsSendingOnceItHearsThatTheReceiverIsMissingData) {
    fill();
    change_ = [](std::uint32_t, wire::Message& message) {
        if (auto* gossip = std::get_if<wire::GossipDelta>(&message))
            for (wire::RosterEntry& entry : gossip->entries) entry.refilling_milli = 0;
    };
    wipe();
    script_.defers_commits = true;
    cluster_->let_go();
    cluster_->hold_back("entries_ack");
    cluster_->run(seconds(2));
    ASSERT_GT(stored(empty_), 0u);
    change_ = nullptr;
    cluster_->run(seconds(4));
    rebuild();
    EXPECT_LT(stored(empty_), keys / 2);
}

TEST_F(MissingData, TwoEmptyReplicasBothFetchTheirDataThemselves) {
    fill(ClusterOptions{5, 5});
    const std::uint32_t first = wipe(4);
    cluster_->run(seconds(2));
    wipe(5);
    put(keys, 50);
    cluster_->run(seconds(2));
    const std::uint64_t pushed = cluster_->said("push_entries");
    rebuild();
    expect_rebuilt(keys + 50);
    EXPECT_EQ(stored(first), keys + 50);
    EXPECT_FALSE(is_missing_data(first));
    EXPECT_EQ(cluster_->said("push_entries"), pushed);
}

TEST_F(MissingData, ARangeIsNotFetchedAgainFromAReplicaThatHasJustReceivedIt) {
    fill();
    // Node 2 seems to be rebuilt too. Its hashes show a single key, but it has all of them when it is asked to send it.
    bool has_sent = false;
    change_ = [&](std::uint32_t from, wire::Message& message) {
        if (auto* gossip = std::get_if<wire::GossipDelta>(&message))
            for (wire::RosterEntry& entry : gossip->entries)
                if (entry.node == NodeId{2}) entry.refilling_milli = 1000;
        if (from != 2) return;
        has_sent = has_sent || std::holds_alternative<wire::FetchResponse>(message);
        if (auto* hashes = std::get_if<wire::HashResponse>(&message); hashes != nullptr && !has_sent)
            for (wire::PieceSum& piece : hashes->pieces) piece = wire::PieceSum{1, 1, 1};
    };
    wipe();
    rebuild();
    ASSERT_TRUE(has_sent);
    expect_rebuilt();
    EXPECT_LT(fetched(), keys + keys / 5);
}

TEST_F(MissingData, AWriteInFlightCausesNoScan) {
    ClusterOptions options;
    options.limits.keys_per_bucket = 200;
    fill(options);
    std::size_t wrong_hashes = 0;
    change_ = [&](std::uint32_t, wire::Message& message) {
        auto* response = std::get_if<wire::HashResponse>(&message);
        if (response != nullptr && !response->pieces.empty() && ++wrong_hashes <= 3) ++response->pieces.front().low;
    };
    TestNode& node = cluster_->at(1);
    std::optional<bool> is_repaired;
    repair::RepairRequest request;
    request.tokens = node.node->ring().range_of(0);
    ASSERT_TRUE(node.node->controls().anti_entropy.request(
        port::Turn{node.now, node}, request,
        [&](const port::Turn&, const auto& report) { is_repaired = report && report->partitions_failed == 0; }));
    cluster_->run(seconds(3));
    EXPECT_EQ(is_repaired, true);
    EXPECT_GT(wrong_hashes, 3u);
    EXPECT_EQ(token_scans_, 0u);
}

TEST_F(MissingData, PagesAreCompressedOnlyBetweenNodesThatCanReadThem) {
    for (const bool has_older_nodes : {false, true}) {
        ClusterOptions options;
        if (has_older_nodes) options.older = {1, 2};
        fill(options);
        wipe();
        // A sender must not rely on the request, because it may know less of the receiver's protocol.
        change_ = [](std::uint32_t, wire::Message& message) {
            if (auto* request = std::get_if<wire::FetchRequest>(&message)) request->may_compress = true;
        };
        const std::uint64_t before = cluster_->repair_bytes();
        rebuild();
        expect_rebuilt();
        EXPECT_EQ(fetched(), keys);
        EXPECT_EQ(cluster_->repair_bytes() - before > keys * 250, has_older_nodes);
    }
}

TEST_F(MissingData, ADamagedCompressedPageFailsTheRound) {
    fill();
    wipe();
    change_ = [](std::uint32_t, wire::Message& message) {
        if (auto* page = std::get_if<wire::FetchResponse>(&message)) ++page->compressed.decoded_bytes;
    };
    rebuild();
    EXPECT_EQ(stored(empty_), 0u);
    EXPECT_TRUE(is_missing_data(empty_));
    change_ = nullptr;
    rebuild();
    expect_rebuilt();
}

TEST_F(MissingData, LoadedTimestampsAdvanceTheClockOfLastWriteWins) {
    ClusterOptions options;
    options.resolver = "last_write_wins";
    fill(options);
    cluster_->at(2).now.wall = cluster_->at(2).now.wall + seconds(50);
    ASSERT_TRUE(cluster_->put(2, "key 7", "from a fast clock").ok());
    wipe();
    rebuild();
    ASSERT_EQ(script_.loaded, keys);
    ASSERT_TRUE(cluster_->put(empty_, "another key", "later").ok());
    EXPECT_GT(cluster_->get(empty_, "another key").item.versions.at(0).wall, cluster_->at(empty_).now.wall);
}

}  // namespace
}  // namespace ashlar::test
