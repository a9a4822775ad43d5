// Tests saving Merkle trees to disk. After a power failure at any moment, a restart must restore most of the leaves
// (called buckets in the code), and every restored leaf must be correct.
#include <gtest/gtest.h>

#include "hashed_store.h"
#include "random.h"
#include "repair/hash_tree/tree_saver.h"

namespace ashlar::repair {
namespace {

class SavedTreesTest : public testing::Test {
protected:
    SavedTreesTest() {
        state_.node = NodeId{42};
        state_.agreed.tables.emplace_back().id = summed_table;
        for (Token token = 0; token < 256; ++token) store_.put(token << 56, "value");
        store_.maintain();
        store_.expect_true(whole_circle);
        save();
    }
    /// Lets the trees catch up with the writes, and runs one save to its end.
    void save() {
        store_.trees->pass(limits_.tree_save_interval);
        do saver_.pump(store_.trees->turn);
        while (saver_.due() != port::never);
        store_.maintain();
        saver_.pump(store_.trees->turn);
        store_.trees->run();
    }
    /// Restarts from the disks as a power failure would leave them, checks every restored leaf, and returns their
    /// number.
    std::size_t restored_after_crash(std::uint64_t seed = 1) {
        const auto engine_disk = store_.disk.crash(seed), own_disk = files_.crash(seed);
        sim::PlainHost host(*engine_disk, store_.joiner);
        const auto engine =
            std::move(*sim::make_plugin<StorageEngine>(*sim::find_plugin(PluginKind::storage_engine, "lsm"), host));
        TreeFile file(*own_disk);
        EXPECT_TRUE(file.load(state_, *engine));
        const auto trees = file.take();
        if (!trees) return 0;
        for (const auto& [place, bucket] : trees->buckets.buckets())
            EXPECT_EQ(bucket.content.sum,
                      plain_hash_of(*engine, store_.joiner, bucket.table, bucket.tokens, store_.keep).sum)
                << "seed " << seed << ", token " << bucket.tokens.first;
        return trees->buckets.buckets().size();
    }
    /// Returns a sealed load with one new key in the first leaf.
    std::unique_ptr<BulkLoad> sealed_load() {
        std::unique_ptr<BulkLoad> load = store_.trees->tracked.load(summed_table, whole_circle);
        const Bytes entry = store_.held({0, summed_table, HashedStore::key_at(0)});
        const Write write{{1, summed_table, "loaded"}, entry};
        EXPECT_TRUE(load->add({&write, 1}) && load->seal());
        return load;
    }
    /// Syncs and maintains the engine until the load can be committed.
    std::unique_ptr<Work> commit_of(BulkLoad& load) {
        for (;; store_.maintain())
            if (std::unique_ptr<Work> commit = load.commit()) return commit;
    }
    std::size_t buckets() const { return store_.trees->forest.buckets(); }

    HashedStore store_{StoreOptions{8, "lsm"}};
    sim::FaultyDisk files_;
    TreeFile file_{files_};
    ledger::State state_;
    port::Limits limits_;
    tables::GroupCommit commits_{*store_.engine, store_.trees->works(), limits_};
    TreeSaver saver_{&file_,
                     [this] {
                         return TreeHeader{state_.node, state_.life(), kit::hash64(state_.engine), 9, 8};
                     },
                     store_.trees->forest,
                     *store_.engine,
                     commits_,
                     store_.trees->works(),
                     limits_,
                     store_.host.log()};
};

TEST_F(SavedTreesTest, ACrashLosesOnlyTheLeavesWrittenSinceTheLastSave) {
    ASSERT_EQ(buckets(), 64u);
    EXPECT_EQ(restored_after_crash(), 64u);
    store_.put(0, "changed");
    store_.remove(Token{1} << 63);
    store_.maintain();
    EXPECT_EQ(restored_after_crash(), 62u);
    save();
    EXPECT_EQ(restored_after_crash(), 64u) << "a bucket with a tombstone is saved too";
}

TEST_F(SavedTreesTest, OnlyTheFirstWriteToASavedLeafMarksItAsDirtyOnDisk) {
    const Sequence before = store_.engine->applied();
    store_.put(0, "first");
    const Sequence first = store_.engine->applied();
    store_.put(0, "second");
    EXPECT_EQ(first - before, 2 * (store_.engine->applied() - first));
}

TEST_F(SavedTreesTest, ALoadMakesItsLeavesStaleWhenItIsCommitted) {
    const auto load = sealed_load();
    const auto commit = commit_of(*load);
    commit->run();
    EXPECT_EQ(store_.expect_true(whole_circle), 0);
    const std::uint64_t written = store_.trees->forest.tree(summed_table).written_bytes();
    ASSERT_TRUE(commit->finish());
    EXPECT_EQ(store_.expect_true(whole_circle), 1);
    EXPECT_GT(store_.trees->forest.tree(summed_table).written_bytes(), written) << "a quota notices the load";
    EXPECT_EQ(restored_after_crash(), 63u);
    save();
    EXPECT_EQ(restored_after_crash(), 64u);
}

TEST_F(SavedTreesTest, ALoadWaitsUntilTheDirtyMarkOfItsLeavesIsSynced) {
    const auto load = sealed_load();
    EXPECT_EQ(load->commit(), nullptr);
    EXPECT_EQ(load->commit(), nullptr);
    commit_of(*load)->run();
    EXPECT_EQ(restored_after_crash(), 63u);
}

TEST_F(SavedTreesTest, ALoadAlsoWaitsForTheDirtyMarkOfAnEarlierWrite) {
    store_.put(0, "not synced");
    EXPECT_EQ(sealed_load()->commit(), nullptr);
}

TEST_F(SavedTreesTest, ALeafIsNotSavedWhileALoadIntoItIsBeingCommitted) {
    const auto load = sealed_load();
    const auto commit = commit_of(*load);
    store_.put(0, "changed");
    save();
    commit->run();
    EXPECT_EQ(restored_after_crash(), 63u);
}

TEST_F(SavedTreesTest, ALeafIsSavedAgainAfterALoadIsAbandoned) {
    EXPECT_EQ(sealed_load()->commit(), nullptr);
    store_.put(0, "changed");
    save();
    EXPECT_EQ(restored_after_crash(), 64u);
}

TEST_F(SavedTreesTest, NothingIsLoadedPastAnObserverThatNeedsTheWrites) {
    struct Observer final : tables::WriteObserver {
        void written(std::span<const Write>) override {}
        bool needs_writes(TableId, const TokenRange&) override { return true; }
    } observer;
    store_.trees->tracked.observers().push_back(&observer);
    const auto load = sealed_load();
    observer.is_active = true;
    EXPECT_EQ(store_.trees->tracked.load(summed_table, whole_circle), nullptr);
    const auto commit = commit_of(*load);
    commit->run();
    EXPECT_FALSE(commit->finish());
    EXPECT_EQ(store_.truth(whole_circle).keys, 256u);
}

TEST_F(SavedTreesTest, AnIdleNodeWritesNothing) {
    const std::uint64_t calls = files_.calls();
    const Sequence applied = store_.engine->applied();
    ASSERT_TRUE(store_.ask({whole_circle}, true)) << "a scan finds what the tree already had";
    save();
    EXPECT_EQ(files_.calls(), calls);
    EXPECT_EQ(store_.engine->applied(), applied);
}

TEST_F(SavedTreesTest, AHashIsNotSavedBeforeTheWritesThatItCoversAreSynced) {
    store_.put(0, "not synced");
    const std::uint64_t calls = files_.calls();
    store_.trees->pass(limits_.tree_save_interval);
    saver_.pump(store_.trees->turn);
    store_.trees->run();
    EXPECT_EQ(files_.calls(), calls);
    EXPECT_EQ(restored_after_crash(), 64u);
}

TEST_F(SavedTreesTest, EveryRestoredLeafIsCorrectAfterRandomWritesFaultsAndCrashes) {
    sim::SeededRandom random(7);
    std::size_t restored = 0;
    for (std::uint64_t step = 1; step <= 300; ++step) {
        const Token token = random.below(1024) << 54;
        if (random.one_in(4))
            store_.remove(token);
        else if (random.one_in(30))
            ASSERT_TRUE(store_.trees->tracked.retire({{token, token | (~Token{0} >> 5)}, summed_table, true}));
        else
            store_.put(token, "value");
        if (random.one_in(3)) store_.expect_true(whole_circle);
        if (random.one_in(2)) store_.maintain();
        if (random.one_in(20)) files_.fail_call(files_.calls() + 1 + random.below(3));
        if (random.one_in(5)) save();
        if (step % 3 == 0) restored += restored_after_crash(step);
    }
    EXPECT_GT(restored, 100u * 32);
}

TEST_F(SavedTreesTest, SavingContinuesAfterTheDiskWasFull) {
    files_.set_capacity(files_.used());
    store_.put(0, "changed");
    save();
    EXPECT_EQ(restored_after_crash(), 63u);
    files_.set_capacity(std::nullopt);
    store_.trees->pass(seconds(60));
    save();
    EXPECT_EQ(restored_after_crash(), 64u);
}

TEST_F(SavedTreesTest, TheFileDoesNotGrowWithTheNumberOfSaves) {
    std::uint64_t largest = 0;
    for (int round = 0; round < 600; ++round) {
        for (Token token = 0; token < 64; ++token) store_.remove(token << 58);
        store_.expect_true(whole_circle);
        save();
        largest = std::max(largest, files_.used());
    }
    EXPECT_LT(largest, 1u << 20);
    EXPECT_EQ(restored_after_crash(), 64u);
}

TEST_F(SavedTreesTest, ATreeFileSavedByAnotherNodeAnEarlierRunOrAnotherEngineIsDeleted) {
    const auto expect_removed = [&](const ledger::State& state, StorageEngine& engine, View reason) {
        const auto disk = files_.crash(1);
        TreeFile file(*disk);
        ASSERT_TRUE(file.load(state, engine));
        EXPECT_NE(file.take().error().detail.find(reason), std::string::npos) << reason;
        EXPECT_TRUE(disk->crash(2)->files().empty());
    };
    expect_removed(state_, *HashedStore().engine, "the storage engine has only 0");
    expect_removed(ledger::State{}, *store_.engine, "another node");
    ledger::State restarted = state_, converted = state_;
    ++restarted.starts;
    converted.engine = "rocksdb";
    for (const ledger::State& state : {restarted, converted}) expect_removed(state, *store_.engine, "the last run");
}

TEST_F(SavedTreesTest, AllLeavesAreSavedAgainWhenTheNodesIncarnationChanges) {
    ++state_.starts;
    save();
    EXPECT_EQ(restored_after_crash(), 64u);
}

TEST_F(SavedTreesTest, ATreeFileThatCanBeNeitherReadNorRemovedPreventsTheStart) {
    const auto disk = files_.crash(1);
    disk->fail_from(disk->calls() + 1);
    EXPECT_FALSE(TreeFile(*disk).load(state_, *store_.engine));
}

TEST_F(SavedTreesTest, ADamagedTreeFileIsLoadedUpToThePointOfDamage) {
    const Bytes first_save = files_.contents("trees");
    store_.put(0, "changed");
    save();
    const Bytes bytes = files_.contents("trees");
    const auto hash_in = [](const SavedTrees& trees) { return trees.buckets.buckets().begin()->second.content.sum; };
    const SetHash earlier = hash_in(*read_trees(first_save));
    ASSERT_NE(hash_in(*read_trees(bytes)), earlier);
    for (std::size_t at = 0; at < bytes.size(); ++at) {
        Bytes flipped = bytes;
        flipped[at] = static_cast<char>(flipped[at] ^ 1 << at % 8);
        for (const View damaged : {View(flipped), View(bytes).substr(0, at)}) {
            const auto trees = read_trees(damaged);
            if (at < first_save.size())
                ASSERT_TRUE(!trees || trees->buckets.buckets().empty()) << at;
            else
                ASSERT_EQ(hash_in(*trees), earlier) << at;
        }
    }
}

TEST_F(SavedTreesTest, AllSavedLeavesAreInvalidatedBeforeACorruptBlockOfDirtyMarksIsDiscarded) {
    WriteTrackingEngine tracked(*store_.engine, store_.trees->forest, true);
    const BadBlock block{"no such file", 0, {0, 5}, {}};
    for (int attempt = 0; attempt < 2; ++attempt) EXPECT_EQ(tracked.give_up(block).error().code, Code::overloaded);
    store_.maintain();
    EXPECT_EQ(restored_after_crash(), 0u);
    EXPECT_EQ(tracked.give_up(block).error().code, Code::not_found) << "this is the engine's own answer";
    save();
    EXPECT_EQ(restored_after_crash(), 64u);
}

TEST_F(SavedTreesTest, TheDirtyMarksOfADroppedTableArePurgedAfterTheNextStart) {
    store_.put(0, "changed");
    const auto count_marks = [this] {
        int marks = 0;
        EXPECT_TRUE(read_dirty_marks(*store_.engine->snapshot(), [&marks](const DirtyMark&) { ++marks; }));
        return marks;
    };
    ASSERT_EQ(count_marks(), 1);
    state_.agreed.tables.clear();
    ASSERT_TRUE(file_.load(state_, *store_.engine));
    ASSERT_TRUE(file_.take()->buckets.prepare({}, *store_.engine));
    EXPECT_EQ(count_marks(), 0);
}

TEST(HashingMethod, TheHashingMethodIdChangesWithTheResolversAndTheirCapabilities) {
    EXPECT_NE(hashing_method({{"a", 0}}), hashing_method({{"b", 0}}));
    EXPECT_NE(hashing_method({{"a", 0}}), hashing_method({{"a", 1}}));
    EXPECT_NE(hashing_method({{"a", 0}}), hashing_method({{"a", 0}, {"b", 0}}));
}

}  // namespace
}  // namespace ashlar::repair
