// Hash trees over every engine: the sums of a store are those of its contents, through flushes, compaction, retired
// ranges, permits, power cuts and starts. An engine knows nothing of trees; this shows that its contract is enough.
#include <optional>

#include "dotted_version_vector.h"
#include "engine_test.h"
#include "hash_driver.h"
#include "node/entry_joiner.h"

namespace ashlar::contract {
namespace {

constexpr TableId followed{1};
constexpr std::uint32_t full = 8;

/// The resolver outlives the joiner that is made of it.
struct Resolving {
    dotted_version_vector::DottedVersionVector resolver;
    node::EntryJoiner joiner{{{"dotted_version_vector", &resolver}}};
};

class EngineSums : public EngineTest {
protected:
    /// A node starts on what the disk holds: it knows nothing of it.
    void start(const std::shared_ptr<sim::FaultyDisk>& disk) {
        trees_.reset();
        rig_ = std::make_unique<Rig>(GetParam(), disk, small(),
                                     std::shared_ptr<const Joiner>(resolving_, &resolving_->joiner));
        ASSERT_TRUE(rig_->open()) << rig_->log();
        trees_.emplace(**rig_, resolving_->joiner, full);
    }
    void write(const Key& key, bool remove, WallTime expires = {}) {
        Change change;
        change.remove = remove;
        const Bytes value = value_of(counter_, 300);
        if (!remove) change.value = value;
        change.dot = Dot{Actor{NodeId{1}, 1, 0}, ++counter_};
        change.wall = keep_.now;
        change.expires = expires;
        auto entry = resolving_->resolver.update({}, change);
        ASSERT_OK(entry);
        const Write writes[] = {Write{key.at(), *entry}};
        auto done = trees_->tracked.apply(writes);
        for (int patience = 0; !done && patience < 10; ++patience) {
            ASSERT_EQ(code_of(done), static_cast<int>(Code::overloaded)) << done.error().detail;
            tidy();
            done = trees_->tracked.apply(writes);
        }
        ASSERT_OK(done);
    }
    void tidy() {
        ASSERT_OK(rig_->sync());
        ASSERT_OK(rig_->maintain(keep_.now));
    }
    void retire(const TokenRange& tokens, bool whole, WallTime forget_before = {}) {
        ASSERT_OK(trees_->tracked.retire(Retirement{tokens, followed, whole, forget_before}));
    }

    /// By the tree, which scans what it does not know.
    repair::Content told(const TokenRange& range) {
        const auto report = trees_->ask(repair::HashRequest{followed, keep_, false, {range}});
        EXPECT_OK(report);
        return report ? report->pieces.front() : repair::Content{};
    }
    /// By what the engine answers to a plain scan of everything.
    void expect_followed(const TokenRange& range) {
        repair::SetHash sum;
        std::uint32_t held = 0;
        auto content = rig_->content();
        ASSERT_OK(content);
        for (const auto& [key, entry] : *content) {
            if (TableId{key.table} != followed || !range.holds(key.token)) continue;
            auto settled = resolving_->joiner.settle(followed, entry, keep_);
            ASSERT_OK(settled);
            if (settled->empty()) continue;
            sum += repair::hash_of(key.key, *settled);
            ++held;
        }
        const repair::Content by_tree = told(range);
        EXPECT_EQ(by_tree.sum, sum) << kit::hex16(range.first) << " to " << kit::hex16(range.last);
        EXPECT_EQ(by_tree.keys, held);
    }
    TokenRange some_range() {
        const Token a = random_.next(), b = random_.next();
        return {std::min(a, b), std::max(a, b)};
    }
    /// A while of everything that may happen to a store.
    void live(int steps) {
        for (int i = 0; i < steps && !HasFatalFailure(); ++i) {
            const std::uint64_t n = random_.below(250);
            const Token token = kit::hash64(kit::text(n));
            const auto what = random_.below(20);
            if (what < 14) {
                const WallTime expires{what == 0 ? keep_.now.us + 40 : 0};
                write(Key{token, what == 1 ? 2u : 1u, kit::text("key-", n)}, false, expires);
            } else if (what < 17) {
                write(Key{token, 1, kit::text("gone-", counter_)}, true);
            } else if (what == 17) {
                tidy();
            } else if (what == 18 && random_.one_in(4)) {
                const Token first = random_.next();
                retire({first, first + std::min(~first, Token{1} << 61)}, true);
            } else {
                keep_.now.us += 10;
                keep_.forget_before = WallTime{std::max(keep_.forget_before.us, keep_.now.us - 100)};
                retire(TokenRange{}, false, keep_.forget_before);
            }
            if (i % 9 == 0) expect_followed(some_range());
        }
        expect_followed(repair::whole_circle);
    }

    std::shared_ptr<Resolving> resolving_ = std::make_shared<Resolving>();
    std::unique_ptr<Rig> rig_;
    std::optional<repair::HashDriver> trees_;
    Keep keep_{WallTime{1'000}, WallTime{0}};
    sim::SeededRandom random_{11};
    std::uint64_t counter_ = 0;
};
INSTANTIATE_TEST_SUITE_P(Engines, EngineSums, testing::ValuesIn(all_engines()), case_name);

TEST_P(EngineSums, FollowTheContents) {
    start(disk_);
    live(static_cast<int>(scaled(600, 6000)));
    EXPECT_GT(trees_->forest.buckets(), 16u);
}

TEST_P(EngineSums, FollowTheContentsOverStartsAndPowerCuts) {
    auto disk = disk_;
    for (std::uint64_t life = 0; life < scaled(6, 60) && !HasFatalFailure(); ++life) {
        start(disk);
        if (HasFatalFailure()) return;
        expect_followed(repair::whole_circle);
        live(80);
        if (life % 2 == 0) {
            tidy();
            const repair::Content before = told(repair::whole_circle);
            trees_.reset();
            ASSERT_TRUE(rig_->reopen()) << rig_->log();
            trees_.emplace(**rig_, resolving_->joiner, full);
            expect_followed(repair::whole_circle);
            if (GetParam().persistent()) {
                EXPECT_EQ(told(repair::whole_circle).sum, before.sum) << "a clean restart changed the hashes";
            }
        }
        disk = rig_->crash(life);
    }
}

TEST_P(EngineSums, StayKnownWithoutAScan) {
    start(disk_);
    for (std::uint64_t n = 0; n < 200; ++n) write(Key{kit::hash64(kit::text(n)), 1, kit::text(n)}, false);
    (void)told(repair::whole_circle);
    const std::int64_t scans = trees_->scans();
    tidy();  // flushes and compaction change no content
    write(Key{7, 2, "of another table"}, false);
    expect_followed(repair::whole_circle);
    EXPECT_EQ(trees_->scans(), scans);
    write(Key{kit::hash64("0"), 1, "0"}, false);
    tidy();
    expect_followed(repair::whole_circle);
    EXPECT_EQ(trees_->scans(), scans);
}

TEST_P(EngineSums, LetGoOfADroppedTable) {
    start(disk_);
    for (std::uint64_t n = 0; n < 200; ++n) write(Key{kit::hash64(kit::text(n)), 1, kit::text(n)}, false);
    (void)told(repair::whole_circle);
    ASSERT_GT(trees_->forest.buckets(), 16u);
    retire(TokenRange{}, true);
    EXPECT_EQ(trees_->forest.buckets(), 0u);
    expect_followed(repair::whole_circle);
    EXPECT_EQ(told(repair::whole_circle).keys, 0u);
}

TEST_P(EngineSums, AreNotMadeOfAnEntryThatCannotBeRead) {
    start(disk_);
    for (std::uint64_t n = 0; n < 50; ++n) write(Key{kit::hash64(kit::text(n)), 1, kit::text(n)}, false);
    const Write spoiled[] = {Write{EntryKey{5, followed, "spoiled"}, "no resolver wrote this"}};
    ASSERT_OK(trees_->tracked.apply(spoiled));
    EXPECT_FALSE(trees_->ask(repair::HashRequest{followed, keep_, false, {{0, 10}}}));
    retire({5, 5}, true);
    expect_followed(repair::whole_circle);
}

}  // namespace
}  // namespace ashlar::contract
