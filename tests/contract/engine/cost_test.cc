// What the bundled persistent engines promise beyond the contract: a table costs only its own size, compaction rests
// when it would free nothing, and space comes back. The tests count the calls of the disk, with small settings.
#include "engine_test.h"
#include "kit/entry.h"
#include "resolver_joiner.h"

namespace ashlar::contract {
namespace {

class EngineCost : public EngineTest {
protected:
    static constexpr Duration hour = seconds(3600), purge_delay = seconds(600);
    /// The tiny table lies between two large ones, and nothing is ever written to the empty one.
    static constexpr std::uint32_t large = 1, tiny = 2, empty = 3, medium = 4;
    static constexpr std::uint64_t large_keys = 2000, tiny_keys = 20, medium_keys = 500, value_bytes = 1000;

    struct Value {
        std::size_t bytes = value_bytes;  ///< 0 writes a tombstone.
        Duration ttl{0};
    };
    struct Traffic {
        std::uint64_t reads = 0, read_bytes = 0, written_bytes = 0;
    };

    void SetUp() override {
        if (!is_bundled(GetParam()) || !is_small(GetParam()))
            GTEST_SKIP() << "the contract does not require this of an engine";
        settings_["disk_reserve_bytes"] = "64KiB";
    }

    void start() {
        rig_.reset();
        rig_.emplace(GetParam(), disk_, settings_, joiner_);
        ASSERT_TRUE(rig_->open()) << rig_->log();
    }

    /// Replaces a key's value by one that does not compress. Every few writes, it syncs them.
    Result<void> put(const Key& key, Value value) {
        Bytes bytes;
        while (bytes.size() < value.bytes) kit::Writer(bytes).u64(random_.next());
        kit::StoredVersion version;
        version.dot = {Actor{NodeId{1}, 1, 0}, ++counter_};
        version.kind = value.bytes == 0 ? VersionKind::removed : VersionKind::value;
        version.wall = now_ = now_ + milliseconds(1);
        if (value.ttl.us != 0) version.expires = now_ + value.ttl;
        version.value = bytes;
        kit::CausalContext seen;
        seen.raise(version.dot.actor, counter_);
        const Bytes entry = kit::write_entry({kit::resolver_tag("dotted_version_vector"), 1}, seen, {&version, 1});
        const Write write{key.at(), entry};
        if (const auto applied = (*rig_)->apply({&write, 1}); !applied) return applied.error();
        if (value.bytes == 0)
            model_.erase(key);
        else
            model_[key] = entry;
        if (counter_ % 16 != 0) return {};
        const Result<void> synced = rig_->sync();
        return synced && is_maintained_ ? rig_->maintain(now_) : synced;
    }

    /// Starts the engine, fills the tables side by side, and waits until the engine has flushed all of it.
    void load(const std::function<Duration(std::uint64_t)>& ttl_of = [](std::uint64_t) { return Duration{0}; }) {
        ASSERT_NO_FATAL_FAILURE(start());
        for (std::uint64_t n = 0; n < large_keys; ++n)
            for (const auto& [table, keys] : {std::pair(large, large_keys), {tiny, tiny_keys}, {medium, medium_keys}}) {
                if (n % (large_keys / keys) != 0) continue;
                ASSERT_OK(put(spread_key(n, table), {value_bytes, ttl_of(n)})) << rig_->log();
            }
        ASSERT_NO_FATAL_FAILURE(idle(30));
        ASSERT_GE(sstable_bytes(), large_keys * value_bytes) << "the test does not recognise the engine's SSTables";
    }

    /// Lets time pass without writes. Like a node, it keeps granting permits to purge tombstones.
    void idle(int hours) {
        for (int n = 0; n < hours; ++n) {
            now_ = now_ + hour;
            for (const std::uint32_t table : tables_)
                ASSERT_OK((*rig_)->retire({TokenRange{}, TableId{table}, false, WallTime{now_.us - purge_delay.us}}));
            ASSERT_OK(rig_->sync());
            ASSERT_OK(rig_->maintain(now_, 20'000)) << rig_->log();
            ASSERT_TRUE((*rig_)->maintain(64 << 10, now_) == nullptr) << "maintain() never runs out of work";
        }
    }

    void drop(std::uint32_t table) {
        ASSERT_OK((*rig_)->retire({TokenRange{}, TableId{table}, true, WallTime{0}}));
        std::erase(tables_, table);
        std::erase_if(model_, [table](const auto& held) { return held.first.table == table; });
    }

    /// docs/storage_engines.md lists what this engine cannot do.
    static bool is_rocksdb() { return name_of(GetParam()) == "rocksdb"; }
    static bool is_sstable(const std::string& path) { return path.starts_with("table-") || path.ends_with(".sst"); }

    std::uint64_t sstable_bytes() const {
        std::uint64_t sum = 0;
        for (const std::string& path : disk_->files()) sum += is_sstable(path) ? disk_->contents(path).size() : 0;
        return sum;
    }

    /// Counts what an action reads from SSTables and writes to them.
    Traffic traffic_of(const std::function<void()>& action) {
        disk_->record(true);
        action();
        Traffic sum;
        for (const sim::Call& call : disk_->trace()) {
            if (!is_sstable(call.path)) continue;
            if (call.kind == sim::CallKind::read) ++sum.reads, sum.read_bytes += call.bytes;
            if (call.kind == sim::CallKind::append) sum.written_bytes += call.bytes;
        }
        disk_->record(false);
        return sum;
    }

    /// Scans a table, or all tables, after a restart has emptied the engine's caches.
    Traffic cold_scan(std::uint32_t table, bool reverse = false) {
        if (start(); HasFatalFailure()) return {};
        ScanRange range;
        range.table = TableId{table};
        range.reverse = reverse;
        return traffic_of(
            [&] { EXPECT_TRUE(taken(walk(*(*rig_)->snapshot(), range)) == expected_scan(model_, range)); });
    }

    void expect_space_back(std::uint64_t percent_of_live = 130) {
        std::uint64_t live_bytes = 0;
        for (const auto& [key, entry] : model_) live_bytes += sizeof key.token + key.key.size() + entry.size();
        EXPECT_LE(sstable_bytes(), live_bytes * percent_of_live / 100)
            << "the live data has " << live_bytes << " bytes";
        EXPECT_LE(disk_->used() - sstable_bytes(), 128u << 10) << "the logs or the manifest hold on to space";
        Content values = taken(rig_->content());
        std::erase_if(values, [this](const auto& held) {
            return !kit::has_value(taken(joiner_->settle(TableId{held.first.table}, held.second, Keep{now_})));
        });
        EXPECT_TRUE(same_content(model_, values));
    }

    /// Flips a bit in the value of a table's middle key, and reads that key so that the engine notices.
    void corrupt(std::uint32_t table) {
        ScanRange range;
        range.table = TableId{table};
        const auto entries = expected_scan(model_, range);
        const auto& [key, entry] = entries[entries.size() / 2];
        for (const std::string& path : disk_->files())
            if (const auto at = disk_->contents(path).find(entry.substr(500, 16));
                at != Bytes::npos && is_sstable(path))
                disk_->flip_bit(path, at * 8);
        ASSERT_NO_FATAL_FAILURE(start());
        ASSERT_EQ(code_of(rig_->get(key)), static_cast<int>(Code::corrupt));
    }

    void expect_no_damage() {
        EXPECT_TRUE((*rig_)->bad_blocks().empty());
        EXPECT_EQ(rig_->health().damaged_files, 0u);
        const auto scrub = (*rig_)->scrub();
        scrub->run();
        EXPECT_OK(scrub->finish());
        EXPECT_TRUE(scrub->bad.empty()) << scrub->bad.front().file << ": " << scrub->bad.front().detail;
    }

    Overrides settings_ = small();
    std::shared_ptr<const Joiner> joiner_ = std::make_shared<ResolverJoiner>();
    std::optional<Rig> rig_;
    std::vector<std::uint32_t> tables_{large, tiny, empty, medium};
    Content model_;  ///< The keys that have a value.
    WallTime now_ = WallTime{0} + seconds(1'700'000'000);
    sim::SeededRandom random_{80};
    std::uint64_t counter_ = 0;
    bool is_maintained_ = true;  ///< Whether put() runs the maintenance.
};
GTEST_ALLOW_UNINSTANTIATED_PARAMETERIZED_TEST(EngineCost);
INSTANTIATE_TEST_SUITE_P(Engines, EngineCost, testing::ValuesIn(persistent_engines()), case_name);

TEST_P(EngineCost, AColdScanReadsOnlyItsOwnTable) {
    ASSERT_NO_FATAL_FAILURE(load());
    constexpr std::uint64_t overhead_bytes = 64 << 10;
    for (const bool reverse : {false, true})
        for (const auto& [table, keys] : {std::pair(tiny, tiny_keys), {empty, 0}, {medium, medium_keys}})
            EXPECT_LE(cold_scan(table, reverse).read_bytes, keys * value_bytes * 5 / 4 + overhead_bytes)
                << "table " << table << (reverse ? " in reverse" : "");
}

TEST_P(EngineCost, ALongColdScanReadsAhead) {
    settings_["table_bytes"] = "256KiB";
    ASSERT_NO_FATAL_FAILURE(load());
    for (const std::uint32_t table : {large, 0u}) {
        const Traffic scan = cold_scan(table);
        // A block has about 4 KiB. With a small memtable, the files are too short for much larger reads.
        EXPECT_LE(scan.reads, scan.read_bytes / (7 << 10)) << "table " << table;
        EXPECT_LE(scan.read_bytes, sstable_bytes() * 5 / 4) << "table " << table;
    }
}

TEST_P(EngineCost, ADropWritesLittleAndNothingIfTheTableWasEmpty) {
    ASSERT_NO_FATAL_FAILURE(load());
    const auto written_to_drop = [&](std::uint32_t table) {
        return traffic_of([&] { drop(table), idle(48); }).written_bytes;
    };
    EXPECT_EQ(written_to_drop(empty), 0u);
    EXPECT_LE(written_to_drop(tiny), is_rocksdb() ? 1536u << 10 : 256u << 10);
    EXPECT_LE(written_to_drop(large), 256u << 10);
    expect_space_back();
}

TEST_P(EngineCost, AnIdleEngineDoesNotRewriteValuesThatHaveNotExpired) {
    ASSERT_NO_FATAL_FAILURE(load([](std::uint64_t n) { return seconds(86'400 * static_cast<int>(60 + n % 30)); }));
    EXPECT_EQ(traffic_of([&] { idle(72); }).written_bytes, 0u);
}

TEST_P(EngineCost, SpaceReturnsWithinTwoIdleDaysOfAMassRemoval) {
    ASSERT_NO_FATAL_FAILURE(load());
    for (const auto& [key, entry] : Content(model_)) {
        if (key.token % 10 == 0) continue;
        ASSERT_OK(put(key, {0}));
    }
    ASSERT_NO_FATAL_FAILURE(idle(48));
    expect_space_back();
}

/// The tombstones are too few to fill a memtable, although they cover most of the data.
TEST_P(EngineCost, SpaceReturnsWithinTwoIdleDaysOfRemovingAFewLargeValues) {
    ASSERT_NO_FATAL_FAILURE(start());
    for (std::uint64_t n = 0; n < 200; ++n) {
        ASSERT_OK(put(spread_key(n), {8000}));
        ASSERT_OK(rig_->maintain(now_));
    }
    for (std::uint64_t n = 20; n < 200; ++n) ASSERT_OK(put(spread_key(n), {0}));
    ASSERT_NO_FATAL_FAILURE(idle(48));
    expect_space_back();
}

TEST_P(EngineCost, SpaceReturnsWithinTwoIdleDaysOfAMassExpiry) {
    ASSERT_NO_FATAL_FAILURE(load([](std::uint64_t n) { return seconds(n % 10 == 0 ? 0 : 40 * 3600); }));
    std::erase_if(model_, [](const auto& held) { return kit::open_entry(held.second)->versions[0].expires.us != 0; });
    ASSERT_NO_FATAL_FAILURE(idle(10 + 48));
    expect_space_back();
}

TEST_P(EngineCost, SpaceReturnsWithinTwoIdleDaysOfShorteningTheValues) {
    ASSERT_NO_FATAL_FAILURE(load());
    for (const auto& [key, entry] : Content(model_)) ASSERT_OK(put(key, {key.token % 10 == 0 ? value_bytes : 80}));
    ASSERT_NO_FATAL_FAILURE(idle(48));
    expect_space_back(is_rocksdb() ? 150 : 130);
}

TEST_P(EngineCost, ADropFreesADiskThatAnImportHasFilled) {
    disk_->set_capacity(2 << 20);
    ASSERT_NO_FATAL_FAILURE(start());
    // The import outruns the compactions, which get time only while writes are rejected. RocksDB cannot choose
    // compactions that fit, so it gets no backlog, and drops three quarters of the data instead of one.
    is_maintained_ = is_rocksdb();
    for (std::uint64_t n = 0, rejected = 0; rejected < 200; ++n) {
        const Key key = spread_key(n, n % 4 == 0 ? medium : large);
        rejected = put(key, {}) ? 0 : rejected + 1;
        if (rejected != 0) (void)rig_->sync(), (void)rig_->maintain(now_ = now_ + seconds(1), 1);
    }
    const std::uint64_t full = disk_->used();
    ASSERT_NO_FATAL_FAILURE(drop(is_rocksdb() ? large : medium));
    for (int second = 0; second < 120; ++second) {
        (void)rig_->sync();
        (void)rig_->maintain(now_ = now_ + seconds(1), 1000);
    }
    EXPECT_LE(disk_->used(), full * 85 / 100) << rig_->log();
    ASSERT_OK(put(spread_key(1, tiny), {})) << rig_->log();
    ASSERT_NO_FATAL_FAILURE(idle(48));
    expect_space_back();
}

/// The slowdown is also how the capacity advice learns that the disks limit the writes.
TEST_P(EngineCost, WritesAreSlowedDownBeforeWaitingFlushesRejectThem) {
    ASSERT_NO_FATAL_FAILURE(start());
    is_maintained_ = false;
    std::uint64_t accepted = 0, slowed = 0;
    for (; accepted < large_keys && put(spread_key(accepted, large), {}); ++accepted)
        slowed += rig_->health().write_slowdown_percent != 0;
    ASSERT_LT(accepted, large_keys);
    EXPECT_GE(slowed, accepted / 5);
    EXPECT_LE(slowed, accepted / 2);
    ASSERT_NO_FATAL_FAILURE(idle(1));
    EXPECT_EQ(rig_->health().write_slowdown_percent, 0u);
}

TEST_P(EngineCost, ACorruptBlockAffectsOnlyItsTableAndGoesWithIt) {
    ASSERT_NO_FATAL_FAILURE(load());
    for (const std::uint32_t victim : {medium, tiny}) {
        SCOPED_TRACE(kit::text("table ", victim));
        // In RocksDB, a small table shares its blocks with its neighbours.
        if (victim == tiny && is_rocksdb()) break;
        ASSERT_NO_FATAL_FAILURE(corrupt(victim));
        for (const BadBlock& bad : (*rig_)->bad_blocks()) EXPECT_EQ((*rig_)->table_of(bad).value, victim);
        ScanRange other;
        other.table = TableId{large};
        EXPECT_EQ(taken(rig_->content(other)).size(), large_keys);
        ASSERT_NO_FATAL_FAILURE(drop(victim));
        ASSERT_NO_FATAL_FAILURE(idle(1));
        expect_no_damage();
        ASSERT_NO_FATAL_FAILURE(start());
        expect_no_damage();
        expect_space_back();
    }
}

}  // namespace
}  // namespace ashlar::contract
