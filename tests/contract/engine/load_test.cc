// Bulk loads: what they show and when, what cancels them, and what is left of them after a crash.
#include <optional>

#include "engine_test.h"

namespace ashlar::contract {
namespace {

constexpr TokenRange loaded_tokens{0, (Token{1} << 63) - 1};
constexpr TableId loaded_table{1};
constexpr int overloaded = static_cast<int>(Code::overloaded);

/// Entries for those of the first `keys` spread keys that lie in `tokens`.
Content entries_to_load(std::uint64_t keys, std::uint64_t stamp, std::size_t length = 300, std::uint8_t slot = 7,
                        TokenRange tokens = loaded_tokens, std::uint32_t table = 1) {
    Content out;
    for (std::uint64_t n = 0; n < keys; ++n)
        if (const Key key = spread_key(n, table); tokens.holds(key.token))
            out[key] = encode(slot_of(stamp + n, length, slot));
    return out;
}

std::vector<Write> writes_of(const Content& entries) {
    std::vector<Write> out;
    for (const auto& [key, entry] : entries) out.push_back({key.at(), entry});
    return out;
}

Content joined(Content model, const Content& entries) {
    for (const auto& [key, entry] : entries) {
        const std::vector<Slot> slots = taken(decode(entry));
        for (const Slot& slot : slots) join_into(model, key, slot);
    }
    return model;
}

Result<void> add_pages(BulkLoad& load, const Content& entries) {
    const std::vector<Write> writes = writes_of(entries);
    for (std::size_t from = 0; from < writes.size(); from += 16)
        if (auto done = load.add(std::span(writes).subspan(from, std::min<std::size_t>(16, writes.size() - from)));
            !done)
            return done;
    return {};
}

Result<void> add_and_seal(BulkLoad& load, const Content& entries) {
    auto done = add_pages(load, entries);
    return done ? load.seal() : done;
}

/// Asks for the commit until the engine grants it, with a slice of maintenance after each refusal.
std::unique_ptr<Work> await_commit(Rig& rig, BulkLoad& load) {
    for (int asked = 0; asked < 10'000; ++asked) {
        if (auto work = load.commit()) return work;
        (void)rig.maintain(WallTime{0}, 1);
    }
    ADD_FAILURE() << "a sealed load was refused its commit 10,000 times";
    return nullptr;
}

Result<void> commit_load(Rig& rig, BulkLoad& load) {
    return carry_out(await_commit(rig, load));
}

Result<void> load_entries(Rig& rig, const Content& entries, TokenRange tokens = loaded_tokens,
                          TableId table = loaded_table) {
    const auto load = rig->load(table, tokens);
    if (load == nullptr) return fail(Code::unsupported, "the engine has declined a load");
    auto done = add_and_seal(*load, entries);
    return done ? commit_load(rig, *load) : done;
}

Result<void> apply_entries(Rig& rig, const Content& entries) {
    for (const auto& [key, entry] : entries)
        if (auto done = rig.put_patiently({{key, taken(decode(entry)).at(0)}}); !done) return done.error();
    return rig.sync();
}

/// Compares both scans and gets with the model.
testing::AssertionResult serves(Rig& rig, const Content& model) {
    if (auto same = same_content(model, taken(rig.content())); !same) return same;
    for (const auto& [key, entry] : model) {
        if (taken(rig.get(key)) != entry) return testing::AssertionFailure() << "a get of " << show(key) << " is wrong";
        if (!rig->may_hold(TableId{key.table})) return testing::AssertionFailure() << "may_hold() denies the table";
    }
    return testing::AssertionSuccess();
}

/// Adds the rule that every test here is skipped for an engine without loads.
template <class Base>
class WithLoads : public Base {
protected:
    void SetUp() override {
        rig_.emplace(this->GetParam(), this->disk_);
        ASSERT_TRUE(rig().open()) << rig().log();
        if (rig()->load(loaded_table, loaded_tokens) == nullptr) GTEST_SKIP() << "the engine has no bulk loads";
        Base::SetUp();
    }
    Rig& rig() { return *rig_; }
    std::unique_ptr<BulkLoad> begin() { return rig()->load(loaded_table, loaded_tokens); }

    /// Checks the content now, after maintenance, and after a crash that follows each.
    void expect_lasting(const Content& model) {
        for (const char* when : {"before maintenance", "after maintenance"}) {
            EXPECT_TRUE(serves(rig(), model)) << when;
            ASSERT_OK(rig().sync());
            if (this->GetParam().persistent()) {
                Rig after(this->GetParam(), rig().crash(0, sim::Loss::everything));
                ASSERT_TRUE(after.open()) << after.log();
                EXPECT_TRUE(serves(after, model)) << "after a crash " << when;
            }
            ASSERT_OK(rig().maintain());
        }
    }

    std::optional<Rig> rig_;
};

class EngineLoad : public WithLoads<EngineTest> {};
INSTANTIATE_TEST_SUITE_P(Engines, EngineLoad, testing::ValuesIn(all_engines()), case_name);

class EngineLoadOnDisk : public WithLoads<PersistentEngineTest> {
protected:
    /// Loads a tombstone, corrupts it on the disk, and returns the bad blocks that a read then finds.
    std::vector<BadBlock> corrupt_tombstone(const Key& key) {
        const std::vector<std::string> earlier = disk_->files();
        EXPECT_OK(load_entries(rig(), {{key, encode(tombstone_of(9000, WallTime{1}, 7))}}));
        for (const std::string& path : disk_->files())
            if (const std::size_t at = disk_->contents(path).find(key.key);
                at != Bytes::npos && std::ranges::count(earlier, path) == 0)
                disk_->flip_bit(path, at * 8);
        (void)rig().get(key);
        return rig()->bad_blocks();
    }
};
GTEST_ALLOW_UNINSTANTIATED_PARAMETERIZED_TEST(EngineLoadOnDisk);
INSTANTIATE_TEST_SUITE_P(Engines, EngineLoadOnDisk, testing::ValuesIn(persistent_engines()), case_name);

TEST_P(EngineLoad, ShowsNothingBeforeTheCommitAndJoinsEverythingAfterIt) {
    const Content held = entries_to_load(300, 1, 300, 0, TokenRange{}), entries = entries_to_load(400, 1000);
    ASSERT_OK(apply_entries(rig(), held));
    const auto load = begin();
    ASSERT_OK(add_and_seal(*load, entries));
    auto work = await_commit(rig(), *load);
    ASSERT_NE(work, nullptr);
    work->run();
    EXPECT_TRUE(serves(rig(), held)) << "loaded entries must become visible only in finish()";
    const auto earlier = rig()->snapshot();
    ASSERT_OK(work->finish());
    work.reset();
    EXPECT_TRUE(same_content(held, taken(content_of(*earlier))));
    expect_lasting(joined(held, entries));
}

TEST_P(EngineLoad, ALoadWithoutEntriesSucceeds) {
    ASSERT_OK(load_entries(rig(), {}));
    expect_lasting({});
}

/// An engine may remember that an entry in memory is all that it has of a key.
TEST_P(EngineLoad, IsNotHiddenByWhatWasReadOrUpdatedBeforeIt) {
    const Content held = entries_to_load(40, 1, 20, 0), entries = entries_to_load(40, 1000);
    ASSERT_OK(apply_entries(rig(), held));
    ASSERT_TRUE(serves(rig(), held));
    const auto earlier = rig()->snapshot();
    const Sequence seen = rig()->applied();
    ASSERT_OK(load_entries(rig(), entries));
    for (const auto& [key, entry] : held) ASSERT_EQ(taken(get_from(*earlier, key)), entry);
    const Content model = joined(held, entries);
    auto next = held.begin();
    for (int n = 0; n < 5; ++n, ++next) {
        ASSERT_OK(rig()->apply_update({next->first.at(), next->second}, seen));
        const Write blind{(++next)->first.at(), next->second};
        ASSERT_OK(rig()->apply({&blind, 1}));
    }
    expect_lasting(model);
}

TEST_P(EngineLoad, IsNotHiddenByAnUpdateThatWasPreparedDuringItsCommit) {
    const Content entries = entries_to_load(40, 1000);
    const auto load = begin();
    ASSERT_OK(add_and_seal(*load, entries));
    auto work = await_commit(rig(), *load);
    const Sequence seen = rig()->applied();
    ASSERT_OK(carry_out(std::move(work)));
    const Content update{{entries.begin()->first, encode(slot_of(1))}};
    ASSERT_OK(rig()->apply_update(writes_of(update)[0], seen));
    expect_lasting(joined(entries, update));
}

TEST_P(EngineLoad, RejectsEntriesThatAreUnsortedOrOutsideItsRange) {
    const Bytes entry = encode(slot_of(1));
    const Key first{5, 1, "b"};
    for (const Key& next : {first, Key{5, 1, "a"}, Key{4, 1, "c"}, Key{6, 2, "c"}, Key{loaded_tokens.last + 1, 1, "c"}})
        for (const std::size_t on_first_page : {1u, 2u}) {
            const auto load = begin();
            const Write writes[]{{first.at(), entry}, {next.at(), entry}};
            Result<void> done = load->add(std::span(writes).first(on_first_page));
            if (on_first_page == 1 && done) done = load->add(std::span(writes).last(1));
            EXPECT_EQ(code_of(done), static_cast<int>(Code::invalid_request)) << show(next) << " after " << show(first);
        }
    expect_lasting({});
}

TEST_P(EngineLoad, ARetirementAtAnyStepCancelsItForGood) {
    const Content entries = entries_to_load(100, 1000);
    const Token token = entries.begin()->first.token;
    for (const bool whole : {true, false})
        for (int step = 0; step < 5; ++step) {
            SCOPED_TRACE(kit::text(whole ? "a drop" : "a permit to purge", " before step ", step));
            const auto retire_before = [&](int one) {
                if (one != step) return;
                EXPECT_OK(rig()->retire({{token, token}, loaded_table, whole, WallTime{whole ? 0 : 5}}));
            };
            auto load = begin();
            retire_before(0);
            ASSERT_OK(add_pages(*load, entries));
            retire_before(1);
            ASSERT_OK(load->seal());
            retire_before(2);
            auto work = await_commit(rig(), *load);
            ASSERT_NE(work, nullptr);
            retire_before(3);
            work->run();
            retire_before(4);
            ASSERT_EQ(code_of(work->finish()), overloaded);
            work.reset();
            load.reset();
            ASSERT_TRUE(serves(rig(), {}));
            if (!GetParam().persistent()) continue;
            // The rest of a failed load may appear after a start, but what was dropped must not.
            for (int pass = 0; pass < 2; ++pass) {
                ASSERT_OK(rig().sync());
                Rig after(GetParam(), rig().crash(0, sim::Loss::everything));
                ASSERT_TRUE(after.open()) << after.log();
                EXPECT_TRUE(!whole || taken(after.get(entries.begin()->first)).empty()) << "a dropped entry is back";
                ASSERT_OK(rig().maintain());
            }
        }
}

TEST_P(EngineLoad, AnEarlierDropDoesNotHideIt) {
    ASSERT_OK(apply_entries(rig(), entries_to_load(400, 5000)));
    ASSERT_OK(rig()->retire({TokenRange{}, loaded_table, true, WallTime{0}}));
    const Content entries = entries_to_load(100, 1000);
    ASSERT_OK(load_entries(rig(), entries));
    expect_lasting(entries);
}

TEST_P(EngineLoad, ALaterDropHidesIt) {
    Content entries = entries_to_load(100, 1000);
    ASSERT_OK(load_entries(rig(), entries));
    const TokenRange dropped{0, loaded_tokens.last / 2};
    ASSERT_OK(rig()->retire({dropped, loaded_table, true, WallTime{0}}));
    std::erase_if(entries, [&](const auto& one) { return dropped.holds(one.first.token); });
    expect_lasting(entries);
}

TEST_P(EngineLoad, ATombstoneIsPurgedOnlyWithTheValueThatItCoversWhicheverWasLoaded) {
    const Content values = entries_to_load(200, 1);
    Content tombstones;
    for (const auto& [key, entry] : values) tombstones[key] = encode(tombstone_of(9000, WallTime{1}, 7));
    WallTime now{0};
    for (const bool loads_values : {true, false}) {
        ASSERT_OK(apply_entries(rig(), loads_values ? tombstones : values));
        ASSERT_OK(load_entries(rig(), loads_values ? values : tombstones));
        for (int day = 0; day < 30; ++day) {
            now = now + seconds(86'400);
            ASSERT_OK(rig()->retire({TokenRange{}, loaded_table, false, now}));
            ASSERT_OK(rig().sync());
            ASSERT_OK(rig().maintain(now));
            for (const auto& [key, entry] : taken(rig().content())) ASSERT_EQ(entry, tombstones.at(key)) << show(key);
        }
        EXPECT_TRUE(!is_bundled(GetParam()) || taken(rig().content()).empty()) << "the tombstones were not purged";
    }
}

/// Several loads are open at a time, and they are committed, abandoned and cancelled between slices of maintenance.
TEST_P(EngineLoad, MatchesAModelBesideWritesDropsAndMaintenance) {
    struct Open {
        std::unique_ptr<BulkLoad> load;
        Content entries;
    };
    sim::SeededRandom random(11);
    Content model;
    std::vector<Open> open;
    std::uint64_t committed = 0;
    for (std::uint64_t step = 1; step <= scaled(1500, 20'000); ++step) {
        const auto table = static_cast<std::uint32_t>(1 + random.below(2));
        const Token first = random.below(16) << 60;
        const TokenRange tokens{first, first | ~Token{0} >> (2 + random.below(3))};
        const std::uint64_t choice = random.below(100);
        if (choice < 30) {
            const Content written = entries_to_load(random.below(600), step, 200, 0, tokens, table);
            ASSERT_OK(apply_entries(rig(), written));
            model = joined(std::move(model), written);
        } else if (choice < 45 && open.size() < 3) {
            Open one{rig()->load(TableId{table}, tokens), entries_to_load(600, step, 200, 1, tokens, table)};
            if (one.load == nullptr) continue;
            ASSERT_OK(add_and_seal(*one.load, one.entries));
            open.push_back(std::move(one));
        } else if (choice < 65 && !open.empty()) {
            auto work = choice == 64 ? nullptr : open.front().load->commit();
            if (work == nullptr && choice != 64) continue;
            if (work != nullptr) {
                work->run();
                ASSERT_OK(rig().maintain(WallTime{0}, 1, 4096));
                const Result<void> done = work->finish();
                ASSERT_TRUE(done || code_of(done) == overloaded) << done.error().detail;
                if (done) model = joined(std::move(model), open.front().entries);
                committed += done ? 1 : 0;
            }
            work.reset();
            open.erase(open.begin());
        } else if (choice < 67) {
            ASSERT_OK(rig()->retire({tokens, TableId{table}, true, WallTime{0}}));
            std::erase_if(model,
                          [&](const auto& one) { return one.first.table == table && tokens.holds(one.first.token); });
        } else {
            ASSERT_OK(rig().maintain(WallTime{0}, 4, 8192));
        }
        if (step % 100 != 0) continue;
        ASSERT_TRUE(serves(rig(), model)) << "at step " << step;
    }
    open.clear();
    EXPECT_GE(committed, 10u);
    expect_lasting(model);
}

TEST_P(EngineLoad, GetsItsTurnWhileMaintenanceIsAlwaysBusy) {
    const auto load = begin();
    ASSERT_OK(add_and_seal(*load, entries_to_load(100, 1)));
    std::unique_ptr<Work> slice, commit;
    // The load asks only while a slice is running, or else right after the engine has declined to begin one.
    for (std::uint64_t n = 0; commit == nullptr; ++n) {
        ASSERT_LT(n, 3000u) << "maintenance never lets a sealed load commit";
        for (std::uint64_t i = 0; i < (n == 0 ? 400 : 2); ++i)
            ASSERT_OK(rig().put_patiently({{spread_key(n * 2 + i, 2), slot_of(n, 500)}}));
        slice = rig()->maintain(4096, WallTime{0} + seconds(10 * static_cast<std::int64_t>(n + 1)));
        commit = load->commit();
        ASSERT_OK(carry_out(std::move(slice)));
    }
    ASSERT_OK(carry_out(std::move(commit)));
}

TEST_P(EngineLoad, ALoadThatStopsAskingDoesNotStallMaintenance) {
    const auto load = begin();
    ASSERT_OK(add_and_seal(*load, entries_to_load(100, 1)));
    auto slice = rig()->maintain(4096, WallTime{0} + seconds(3600));
    (void)load->commit();
    ASSERT_OK(carry_out(std::move(slice)));
    Content model;
    fill(rig(), model, 500, 4, 600);
    expect_lasting(model);
}

TEST_P(EngineLoadOnDisk, IsInCheckpointsScrubsAndSizes) {
    const Content entries = entries_to_load(400, 1000);
    ASSERT_OK(load_entries(rig(), entries));
    const std::uint64_t random_bytes = entries.size() * 300 / 4;
    EXPECT_GE(rig()->stats().disk_bytes + rig()->stats().log_bytes, random_bytes);
    if (auto sizes = rig()->table_sizes()) {
        EXPECT_GE((*sizes)[loaded_table].keys, entries.size() / 2);
    }
    const auto scrub = rig()->scrub();
    scrub->run();
    ASSERT_OK(scrub->finish());
    EXPECT_TRUE(scrub->bad.empty());
    EXPECT_GE(scrub->bytes, random_bytes);

    const Result<void> done = carry_out(rig()->checkpoint("copy"));
    if (code_of(done) == static_cast<int>(Code::unsupported)) return;
    ASSERT_OK(done);
    const auto copy = std::make_shared<sim::FaultyDisk>();
    for (const std::string& name : taken(disk_->list("copy")))
        ASSERT_OK(taken(copy->create(name))->append(disk_->contents("copy/" + name)));
    Rig restored(GetParam(), copy);
    ASSERT_TRUE(restored.open()) << restored.log();
    EXPECT_TRUE(serves(restored, entries));
}

TEST_P(EngineLoadOnDisk, AnAbandonedLoadFreesItsSpaceWithoutDiskCallsOnTheEventLoop) {
    const Content entries = entries_to_load(1000, 1000, 3000);
    ASSERT_OK(rig().maintain());
    const std::uint64_t before = disk_->used();
    for (int steps = 1; steps <= 3; ++steps) {
        std::uint64_t calls = disk_->calls();
        auto load = begin();
        EXPECT_EQ(disk_->calls(), calls) << "load() must not call the disk";
        ASSERT_OK(steps == 1 ? add_pages(*load, entries) : add_and_seal(*load, entries));
        calls = disk_->calls();
        if (steps == 3) (void)load->commit();
        load.reset();
        EXPECT_EQ(disk_->calls(), calls) << "neither commit() nor the destructor of a load may call the disk";
        ASSERT_OK(rig().maintain());
        EXPECT_LE(disk_->used(), before + (64 << 10)) << "after " << steps << " steps";
    }
    expect_lasting({});
}

/// Cuts the power at each disk call of a load, and also fails each call on a disk that otherwise works.
TEST_P(EngineLoadOnDisk, AFaultAtAnyCallLeavesAllOfItOrNothing) {
    const Content held = entries_to_load(100, 1, 300, 0), entries = entries_to_load(120, 1000);
    const Content both = joined(held, entries);
    ASSERT_OK(apply_entries(rig(), held));
    for (const std::optional<Code> code : {std::optional<Code>(), {Code::io}, {Code::no_space}})
        for (std::uint64_t call = 1, calls = 1; call <= calls + 1; ++call) {
            SCOPED_TRACE(kit::text(code ? "an error" : "a power cut", " at call ", call, " of the load"));
            Rig faulty(GetParam(), rig().crash(0, sim::Loss::nothing));
            ASSERT_TRUE(faulty.open()) << faulty.log();
            const std::uint64_t before = faulty.disk().calls(), used = faulty.disk().used();
            code ? faulty.disk().fail_call(before + call, *code) : faulty.disk().cut_power_at(before + call);
            const bool is_committed = load_entries(faulty, entries).has_value();
            calls = faulty.disk().calls() - before;
            if (code) {
                faulty.disk().heal();
                (void)faulty.maintain();
                ASSERT_TRUE(serves(faulty, is_committed ? both : held));
            }
            for (std::uint64_t seed = 0; seed < scaled(3, 20); ++seed) {
                Rig after(GetParam(), faulty.crash(seed, seed == 0 ? sim::Loss::everything : sim::Loss::lottery));
                ASSERT_TRUE(after.open()) << after.log();
                const bool has_load = is_committed || taken(after.content()) != held;
                ASSERT_TRUE(serves(after, has_load ? both : held)) << "with seed " << seed;
                ASSERT_TRUE(has_load || !is_bundled(GetParam()) || after.disk().used() <= used + 2000)
                    << "the file of an unfinished load has outlasted a start";
            }
        }
}

/// The numbers that the engine gave out before the crash may be lost with the end of its log.
TEST_P(EngineLoadOnDisk, ADropAfterACrashHidesItEvenOnAFullDisk) {
    for (const auto& [key, entry] : entries_to_load(40, 1, 20)) ASSERT_OK(rig().put(key, slot_of(1)));
    ASSERT_OK(load_entries(rig(), entries_to_load(100, 1000)));
    for (const bool is_full : {false, true}) {
        const auto disk = rig().crash(0, sim::Loss::everything);
        if (is_full) disk->set_capacity(0);
        Rig after(GetParam(), disk);
        ASSERT_TRUE(after.open()) << after.log();
        ASSERT_OK(after->retire({loaded_tokens, loaded_table, true, WallTime{0}}));
        EXPECT_TRUE(serves(after, {})) << (is_full ? "on a full disk" : "");
        disk->set_capacity(std::nullopt);
        ASSERT_OK(after.sync());
        ASSERT_TRUE(after.reopen()) << after.log();
        EXPECT_TRUE(serves(after, {}));
    }
}

TEST_P(EngineLoadOnDisk, FailsWithNoSpaceBeforeItUsesTheReserve) {
    const Descriptor& descriptor = *GetParam().descriptor;
    Overrides overrides = small();
    const auto* declared = std::ranges::find(descriptor.resources, Resource::Kind::disk_reserve, &Resource::kind);
    if (declared != descriptor.resources.end()) overrides[declared->setting] = "1MiB";
    rig_.emplace(GetParam(), disk_, overrides);
    ASSERT_TRUE(rig().open()) << rig().log();
    const std::uint64_t reserve = rig().health().disk_reserve_bytes, before = disk_->used();
    disk_->set_capacity(before + reserve + (300 << 10));
    const Content entries = entries_to_load(2000, 1000, 3000);
    auto load = begin();
    Result<void> done;
    for (const Write& write : writes_of(entries)) {
        if (done) done = load->add({&write, 1});
        ASSERT_GE(taken(disk_->free_bytes()), reserve) << "a load has used the reserve";
    }
    if (done) done = load->seal();
    ASSERT_EQ(code_of(done), static_cast<int>(Code::no_space));
    load.reset();
    ASSERT_OK(rig().maintain());
    EXPECT_LE(disk_->used(), before + (64 << 10)) << "a failed load must free its space";
    EXPECT_FALSE(rig().health().is_stopped);
    disk_->set_capacity(std::nullopt);
    ASSERT_OK(load_entries(rig(), entries));
    expect_lasting(entries);
}

TEST_P(EngineLoadOnDisk, ADiscardedBlockCancelsItButNotTheNextOne) {
    const Content entries = entries_to_load(100, 1000);
    const std::vector<BadBlock> bad = corrupt_tombstone(entries.begin()->first);
    if (bad.empty()) GTEST_SKIP() << "the test has found no block to discard";
    // The discard hides everything up to this permit, and nothing is written between it and the next load.
    ASSERT_OK(rig()->retire({TokenRange{}, loaded_table, false, WallTime{1}}));
    auto load = begin();
    ASSERT_OK(add_and_seal(*load, entries));
    for (const BadBlock& block : bad) ASSERT_OK(rig()->give_up(block));
    EXPECT_EQ(code_of(commit_load(rig(), *load)), overloaded);
    load.reset();
    EXPECT_TRUE(serves(rig(), {}));
    ASSERT_OK(load_entries(rig(), entries));
    ASSERT_OK(rig().maintain());
    expect_lasting(entries);
}

/// The other replicas may have purged the tombstone, so nothing would ever cover the value again.
TEST_P(EngineLoadOnDisk, DiscardingTheBlockOfATombstoneHidesTheLoadedValueThatItCovered) {
    const Content entries = entries_to_load(100, 1000);
    const Key removed = entries.begin()->first;
    for (const bool is_value_first : {false, true}) {
        // Each start below replays this drop, which must not undo what the discard has hidden.
        ASSERT_OK(rig()->retire({TokenRange{}, loaded_table, true, WallTime{0}}));
        ASSERT_OK(load_entries(rig(), is_value_first ? entries : Content{}));
        const std::vector<BadBlock> bad = corrupt_tombstone(removed);
        if (bad.empty()) GTEST_SKIP() << "the test has found no block to discard";
        ASSERT_OK(load_entries(rig(), is_value_first ? Content{} : entries));
        for (const BadBlock& block : bad) ASSERT_OK(rig()->give_up(block));
        for (int slices = 0; slices < 10; ++slices) {
            EXPECT_EQ(taken(rig().get(removed)), "");
            ASSERT_OK(rig().sync());
            Rig after(GetParam(), rig().crash(0, sim::Loss::everything));
            ASSERT_TRUE(after.open()) << after.log();
            const Result<Bytes> found = after.get(removed);
            EXPECT_TRUE(!found || found->empty()) << "a removed value is back after a crash";
            ASSERT_OK(rig().maintain(WallTime{0}, 1));
        }
    }
}

}  // namespace
}  // namespace ashlar::contract
