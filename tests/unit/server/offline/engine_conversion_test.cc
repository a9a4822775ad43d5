// Tests conversions between two real engines on a disk that fails, fills up and loses power.
#include "server/offline/engine_conversion.h"

#include <gtest/gtest.h>

#include <map>
#include <tuple>

#include "base/forwarding_engine.h"
#include "faulty_disk.h"
#include "host/config/setting_value.h"
#include "kit/hash.h"
#include "kit/text.h"
#include "ledger/stored_engine.h"
#include "plain_host.h"
#include "plain_log.h"
#include "sub_disk.h"
#include "tables/hint_record.h"

extern "C" {
extern const ashlar::Descriptor ashlar_plugin_storage_engine_lsm;
extern const ashlar::Descriptor ashlar_plugin_storage_engine_memory;
}

namespace ashlar::server {
namespace {

using Entries = std::map<std::tuple<Token, std::uint32_t, Bytes>, Bytes>;
using Outcome = Conversion::Outcome;

constexpr TableId kept_table{1}, dropped_table{2};

class GreatestWins final : public Joiner {
public:
    Result<Bytes> join(TableId table, View a, View b) const noexcept override {
        return table == tables::hint_table ? tables::join_hints(a, b) : Bytes(std::max(a, b));
    }
    Result<Bytes> settle(TableId, View entry, const Keep&) const noexcept override { return Bytes(entry); }
};

/// A faulty engine that acknowledges a batch, but omits or corrupts the batch's last entry.
class CarelessEngine final : public base::ForwardingEngine {
public:
    CarelessEngine(std::shared_ptr<StorageEngine> engine, bool omits)
        : ForwardingEngine(*engine), owned_(std::move(engine)), omits_(omits) {}
    Result<Sequence> apply(std::span<const Write> batch) noexcept override {
        std::vector<Write> writes(batch.begin(), batch.end());
        writes.back().entry = "something else";
        if (omits_) writes.pop_back();
        return engine_.apply(writes);
    }

private:
    std::shared_ptr<StorageEngine> owned_;
    bool omits_;
};

/// Simulates a process that is killed before disk call number `killed_at`. Later directory syncs are not passed on to
/// the FaultyDisk, because after a failed sync that disk would make the next process's sync fail too.
class KilledDisk final : public Disk {
public:
    KilledDisk(sim::FaultyDisk& disk, std::uint64_t killed_at) : disk_(disk), killed_at_(killed_at) {
        disk.fail_from(killed_at);
    }
    ~KilledDisk() override { disk_.heal(); }
    Result<void> sync_directory(const std::string& path) noexcept override {
        if (disk_.calls() + 1 < killed_at_) return disk_.sync_directory(path);
        return disk_.free_bytes().error();
    }
    Result<std::unique_ptr<AppendFile>> create(const std::string& path) noexcept override { return disk_.create(path); }
    Result<std::unique_ptr<ReadFile>> open(const std::string& path) noexcept override { return disk_.open(path); }
    Result<std::vector<std::string>> list(const std::string& path) noexcept override { return disk_.list(path); }
    Result<void> make_directory(const std::string& path) noexcept override { return disk_.make_directory(path); }
    Result<void> remove(const std::string& path) noexcept override { return disk_.remove(path); }
    Result<void> rename(const std::string& from, const std::string& to) noexcept override {
        return disk_.rename(from, to);
    }
    Result<void> link(const std::string& from, const std::string& to) noexcept override { return disk_.link(from, to); }
    Result<std::uint64_t> free_bytes() noexcept override { return disk_.free_bytes(); }

private:
    sim::FaultyDisk& disk_;
    std::uint64_t killed_at_;
};

/// A data directory on a faulty disk.
class StoppedNode final : public ConversionHost {
public:
    explicit StoppedNode(std::unique_ptr<sim::FaultyDisk> on) : disk(std::move(on)) {}
    /// Stores `count` entries in a table and some in a dropped one, with a pending and a delivered hint.
    StoppedNode(const std::string& engine_name, int count, std::uint64_t members = 1)
        : StoppedNode(std::make_unique<sim::FaultyDisk>()) {
        disk->make_directory("engine").value();
        for (const char* directory : {"engine/lost+found", "engine/backup-7"}) disk->make_directory(directory).value();
        for (const char* file : {"trees", "engine/last-backup-5", "engine/backup-7/file"})
            disk->create(file).value()->sync().value();
        const auto engine = open(engine_name, "").value();
        const auto store = [&](const Write& write, bool is_kept) {
            engine->apply({&write, 1}).value();
            if (is_kept) expected[{write.key.token, write.key.table.value, Bytes(write.key.key)}] = write.entry;
        };
        const auto sync = [&engine] {
            if (const auto work = engine->sync(SyncDepth::synced)) {
                work->run();
                work->finish().value();
            }
        };
        for (int i = 0; i < count; ++i) {
            if (i % 100 == 0) sync();
            const std::string key = kit::text("key-", i);
            store({{kit::hash64(key), kept_table, key}, kit::text("the value of ", key)}, true);
            if (i % 10 == 0) store({{kit::hash64(key), dropped_table, key}, "dropped"}, false);
        }
        const auto pending = tables::HintWrite::pending(hint("pending"), "entry", 5000);
        store(pending.write(), false);
        expected[{tables::hint_token, tables::hint_table.value, Bytes(pending.where())}] =
            tables::encode_hint({1, 0, pending.bytes()});
        store(tables::HintWrite::delivered(tables::encode_hint_key(hint("delivered")), 4000).write(), false);
        sync();
        for (const char* directory : {"engine/backup-7", "engine"}) disk->sync_directory(directory).value();
        ledger::Ledger::open(*disk).value()->store_now(first_state(engine_name, members)).value();
    }

    static tables::HintKey hint(View key) { return {NodeId{9}, EntryKey{1, kept_table, key}}; }
    StoppedNode after_crash(std::uint64_t seed = 0, sim::Loss loss = sim::Loss::nothing) const {
        StoppedNode next(disk->crash(seed, loss));
        next.expected = expected;
        return next;
    }
    Result<Conversion> convert(const std::string& target) { return convert_on(*disk, target); }
    Result<Conversion> convert_on(Disk& data, const std::string& target) {
        auto ledger = ledger::Ledger::open(data);
        if (!ledger) return ledger.error();
        sim::SubDisk files(data, "engine");
        return convert_engine(**ledger, data, files, target, *this);
    }
    ledger::State state() const { return ledger::Ledger::open(*disk).value()->state(); }
    bool has(const std::string& directory, const std::string& name) const {
        return std::ranges::count(disk->list(directory).value(), name) != 0;
    }

    /// Opens the data as a starting node would, and checks that the table and the pending hint are intact.
    void expect_complete() {
        sim::SubDisk files(*disk, "engine");
        ASSERT_TRUE(discard_unfinished_copy(*ledger::Ledger::open(*disk).value(), files));
        EXPECT_FALSE(has("engine", conversion_directory));
        const auto engine = open(state().engine, "");
        ASSERT_TRUE(engine) << engine.error().detail;
        Entries found = entries_of(**engine);
        std::erase_if(found, [this](const auto& one) { return !expected.contains(one.first); });
        ASSERT_EQ(found.size(), expected.size());
        for (const auto& [key, entry] : found)
            ASSERT_TRUE(std::get<1>(key) == kept_table.value ? entry == expected[key]
                                                             : tables::decode_hint(entry)->open());
    }
    static Entries entries_of(StorageEngine& engine) {
        Entries found;
        const auto snapshot = engine.snapshot();
        for (const auto cursor = std::move(snapshot->scan({}).value()); cursor->next().value();)
            found[{cursor->key().token, cursor->key().table.value, Bytes(cursor->key().key)}] = cursor->entry();
        return found;
    }

    Result<Traits> traits(const std::string& engine) override {
        return Traits{(descriptor_of(engine).capabilities & persistent) != 0, reserve_bytes};
    }
    Result<std::shared_ptr<StorageEngine>> open(const std::string& engine, const std::string& directory) override {
        struct World {
            explicit World(sim::SubDisk on) : files(std::move(on)) {}
            sim::SubDisk files;
            GreatestWins joiner;
            sim::PlainHost host{files, joiner};
        };
        const Descriptor& descriptor = descriptor_of(engine);
        const auto world =
            std::make_shared<World>(sim::SubDisk(*disk, directory.empty() ? "engine" : "engine/" + directory));
        const Settings settings = small_settings(descriptor);
        Error error;
        auto* made = static_cast<StorageEngine*>(descriptor.create(&world->host, &settings, &error));
        if (made == nullptr) return error;
        std::shared_ptr<StorageEngine> opened(made,
                                              [world, &descriptor](StorageEngine* one) { descriptor.destroy(one); });
        if (careless_omits && !directory.empty()) opened = std::make_shared<CarelessEngine>(opened, *careless_omits);
        return opened;
    }
    void report(Stage stage, std::uint64_t entries, std::uint64_t) override {
        reached[stage] = entries;
        if (stage == Stage::verifying) verified_at = disk->calls();
    }

    std::unique_ptr<sim::FaultyDisk> disk;
    Entries expected;  ///< The entries that a conversion must preserve.
    std::uint64_t reserve_bytes = 0;
    std::optional<bool> careless_omits;
    std::map<Stage, std::uint64_t> reached;
    std::uint64_t verified_at = 0;  ///< The number of the last disk call before the commit began.

private:
    static const Descriptor& descriptor_of(const std::string& engine) {
        return engine == "lsm"      ? ashlar_plugin_storage_engine_lsm
               : engine == "memory" ? ashlar_plugin_storage_engine_memory
                                    : contract::plain_log;
    }
    static Settings small_settings(const Descriptor& descriptor) {
        const std::map<std::string, std::string> small{
            {"memtable_bytes", "64KiB"}, {"log_reserve_bytes", "0"}, {"disk_reserve_bytes", "0"}, {"frozen_max", "64"}};
        Settings settings;
        for (const SettingSpec& spec : std::span(descriptor.settings, descriptor.settings_count))
            settings.set(spec.name,
                         host::parse_setting(spec, small.contains(spec.name) ? small.at(spec.name) : spec.default_value)
                             .value());
        return settings;
    }
    static ledger::State first_state(const std::string& engine, std::uint64_t members) {
        ledger::State state;
        state.node = NodeId{1};
        state.engine = engine;
        state.clean = true;
        state.agreed.ring.epoch = Epoch{1};
        for (std::uint64_t node = 1; node <= members; ++node)
            state.agreed.ring.members.push_back({NodeId{node}, "dc1", "rack1", 1});
        state.agreed.ring.claims = {{0, state.node}};
        state.agreed.tables.push_back({{}, kept_table, "default"});
        state.agreed.last_table = dropped_table.value;
        return state;
    }
};

bool says(const Result<Conversion>& outcome, View words) {
    return !outcome && outcome.error().detail.find(words) != std::string::npos;
}

/// The parameter is the old engine.
class EngineConversion : public testing::TestWithParam<std::string> {
protected:
    const std::string source_ = GetParam();
    const std::string target_ = source_ == "lsm" ? "plain_log" : "lsm";

    /// Checks that after a crash the node either starts with all its data or refuses to start, and that another run
    /// then completes the conversion.
    void expect_recovery(const StoppedNode& interrupted, std::uint64_t seed, sim::Loss loss) {
        StoppedNode node = interrupted.after_crash(seed, loss);
        if (!ledger::StoredEngine::parse(node.state().engine).is_converting()) node.after_crash().expect_complete();
        const auto again = node.convert(target_);
        ASSERT_TRUE(again) << again.error().detail;
        StoppedNode restarted = node.after_crash(0, sim::Loss::everything);
        ASSERT_EQ(restarted.state().engine, target_);
        ASSERT_FALSE(restarted.has("", "trees"));
        restarted.expect_complete();
    }
    std::vector<sim::Call> calls_of_conversion(StoppedNode& node) {
        node.disk->record(true);
        EXPECT_TRUE(node.convert(target_));
        return node.disk->trace();
    }
};
INSTANTIATE_TEST_SUITE_P(From, EngineConversion, testing::Values("lsm", "plain_log"),
                         [](const auto& one) { return one.param; });

TEST_P(EngineConversion, KeepsTheEntriesTheNodesIdentityAndPendingHints) {
    StoppedNode node(source_, 3000);
    ledger::State state = node.state();
    const auto done = node.convert(target_);
    ASSERT_TRUE(done) << done.error().detail;
    EXPECT_EQ(done->outcome, Outcome::converted);
    EXPECT_EQ(done->copied.entries, 3001u);
    EXPECT_EQ(done->copied.hints, 1u);
    EXPECT_EQ(node.reached[ConversionHost::Stage::copying], 3001u);
    EXPECT_EQ(node.reached[ConversionHost::Stage::verifying], 3001u);
    state.engine = target_;
    EXPECT_TRUE(node.state() == state);
    EXPECT_TRUE(node.has("engine", "lost+found") && node.has("engine", "last-backup-5"));
    EXPECT_FALSE(node.has("", "trees") || node.has("engine", "backup-7") || node.has("engine", conversion_directory));
    EXPECT_TRUE(StoppedNode::entries_of(*node.open(target_, "").value()) == node.expected);
    EXPECT_EQ(node.convert(target_)->outcome, Outcome::unnecessary);
    ASSERT_TRUE(node.convert(source_));
    EXPECT_TRUE(StoppedNode::entries_of(*node.open(source_, "").value()) == node.expected);
}

TEST_P(EngineConversion, AHintStoredAfterTheConversionIsNotMistakenForADeliveredOne) {
    StoppedNode node(source_, 10);
    ASSERT_TRUE(node.convert(target_));
    const auto engine = node.open(target_, "").value();
    for (const View key : {"pending", "delivered"}) {
        const auto delivered = tables::HintWrite::delivered(tables::encode_hint_key(StoppedNode::hint(key)), 1);
        const auto pending = tables::HintWrite::pending(StoppedNode::hint(key), "entry", engine->applied() + 1);
        const Write writes[] = {delivered.write(), pending.write()};
        ASSERT_TRUE(engine->apply(writes));
        EXPECT_TRUE(tables::decode_hint(engine->snapshot()->get(writes[1].key)->entry())->open()) << key;
    }
}

TEST_P(EngineConversion, SurvivesAPowerCutAtEveryDiskCall) {
    const StoppedNode original(source_, 300);
    StoppedNode rehearsal = original.after_crash();
    const auto calls = calls_of_conversion(rehearsal);
    ASSERT_GT(calls.size(), 50u);
    for (const sim::Call& call : calls) {
        if (!call.changes()) continue;
        SCOPED_TRACE(kit::text(call.number, ": ", sim::name_of(call.kind), " ", call.path));
        StoppedNode node = original.after_crash();
        node.disk->cut_power_at(call.number);
        (void)node.convert(target_);
        for (const sim::Loss loss : {sim::Loss::nothing, sim::Loss::everything, sim::Loss::lottery})
            ASSERT_NO_FATAL_FAILURE(expect_recovery(node, call.number, loss));
    }
}

/// The second run sees the writes that the killed process had not synced, although a power cut can still lose them.
TEST_P(EngineConversion, SurvivesAKillDuringTheCommitAndThenAPowerCut) {
    const StoppedNode original(source_, 5);
    StoppedNode rehearsal = original.after_crash();
    for (const sim::Call& kill : calls_of_conversion(rehearsal)) {
        if (kill.number <= rehearsal.verified_at || !kill.changes()) continue;
        const auto killed = [&] {
            StoppedNode node = original.after_crash();
            KilledDisk killed_disk(*node.disk, kill.number);
            (void)node.convert_on(killed_disk, target_);
            return node;
        };
        StoppedNode resumed = killed();
        if (resumed.state().engine == source_) continue;
        resumed = killed();
        for (const sim::Call& cut : calls_of_conversion(resumed)) {
            if (!cut.changes()) continue;
            SCOPED_TRACE(kit::text("killed at ", kill.number, " ", kill.path, ", cut at ", cut.number, " ", cut.path));
            StoppedNode node = killed();
            node.disk->cut_power_at(cut.number);
            (void)node.convert(target_);
            ASSERT_NO_FATAL_FAILURE(expect_recovery(node, kill.number * 1000 + cut.number, sim::Loss::lottery));
        }
    }
}

TEST_P(EngineConversion, SurvivesAnErrorOfEveryDiskCall) {
    const StoppedNode original(source_, 20);
    StoppedNode rehearsal = original.after_crash();
    for (const sim::Call& call : calls_of_conversion(rehearsal)) {
        for (const Code code : {Code::io, Code::no_space}) {
            SCOPED_TRACE(kit::text(call.number, ": ", sim::name_of(call.kind), " ", call.path));
            StoppedNode node = original.after_crash();
            node.disk->fail_call(call.number, code);
            (void)node.convert(target_);
            ASSERT_NO_FATAL_FAILURE(expect_recovery(node, call.number, sim::Loss::lottery));
        }
    }
}

TEST_P(EngineConversion, ChecksTheFreeSpaceBeforeItCopies) {
    StoppedNode node(source_, 1000);
    node.reserve_bytes = 8 << 20;
    node.disk->set_capacity(node.disk->used() + node.reserve_bytes);
    const auto refused = node.convert(target_);
    EXPECT_TRUE(says(refused, "needs 9 MiB of free disk space"));
    EXPECT_TRUE(node.reached.empty());
    node.disk->set_capacity(node.disk->used() + (9 << 20));
    EXPECT_TRUE(node.convert(target_));
}

TEST_P(EngineConversion, DeletesItsCopyWhenTheDiskFillsUp) {
    StoppedNode node(source_, 3000);
    node.disk->judge([&node](const sim::Call& call) -> std::optional<Code> {
        const bool is_full = node.reached[ConversionHost::Stage::copying] > 2000;
        return is_full && call.kind == sim::CallKind::append ? std::optional(Code::no_space) : std::nullopt;
    });
    const auto refused = node.convert(target_);
    ASSERT_TRUE(says(refused, "The node still uses " + source_));
    EXPECT_EQ(refused.error().code, Code::no_space);
    EXPECT_FALSE(node.has("engine", conversion_directory));
    node.disk->heal();
    node.expect_complete();
}

TEST_P(EngineConversion, RejectsACopyWithMissingOrAlteredEntries) {
    for (const bool omits : {true, false}) {
        StoppedNode node(source_, 10);
        node.careless_omits = omits;
        EXPECT_TRUE(says(node.convert(target_),
                         omits ? "11 entries were written, but 10 were read" : "differ from those written"));
        EXPECT_EQ(node.state().engine, source_);
        node.expect_complete();
    }
}

TEST_P(EngineConversion, AnInterruptedConversionMustBeFinishedBeforeAnotherCanBegin) {
    StoppedNode node(source_, 10);
    node.disk->judge([&node](const sim::Call& call) -> std::optional<Code> {
        const bool is_replacing = node.reached.contains(ConversionHost::Stage::replacing);
        return is_replacing && call.kind == sim::CallKind::remove ? std::optional(Code::io) : std::nullopt;
    });
    EXPECT_TRUE(says(node.convert(target_), "The conversion is unfinished"));
    node.disk->heal();
    EXPECT_TRUE(says(node.convert(source_), "first finish it with `ashlard --convert-engine " + target_));
    // If the copy is missing, the conversion must not delete the old engine's files.
    ASSERT_TRUE(node.disk->rename("engine/conversion", "elsewhere"));
    const auto files = node.disk->files();
    EXPECT_TRUE(says(node.convert(target_), "is missing"));
    EXPECT_EQ(node.disk->files(), files);
    ASSERT_TRUE(node.disk->rename("elsewhere", "engine/conversion"));
    EXPECT_EQ(node.convert(target_)->outcome, Outcome::resumed);
    node.expect_complete();
}

TEST(EngineConversions, ACorruptSSTableFailsTheConversionAndSuggestsAScrub) {
    StoppedNode node("lsm", 3000);
    node.expect_complete();  // Opening the engine flushes the commit log to SSTables.
    const auto files = node.disk->files();
    const auto table =
        std::ranges::find_if(files, [](const std::string& file) { return file.starts_with("engine/table-"); });
    ASSERT_TRUE(table != files.end() && node.disk->flip_bit(*table, 800));
    EXPECT_TRUE(says(node.convert("plain_log"), "ashlar scrub"));
    EXPECT_EQ(node.state().engine, "lsm");
}

TEST(EngineConversions, TheNewEngineMustBePersistent) {
    StoppedNode node("lsm", 10);
    EXPECT_TRUE(says(node.convert("memory"), "keeps nothing on disk"));
    node.expect_complete();
}

TEST(EngineConversions, AClusterMemberConvertedFromTheMemoryEngineIsMarkedForARebuild) {
    for (const std::uint64_t members : {1u, 3u}) {
        StoppedNode node("memory", 10, members);
        EXPECT_EQ(node.convert("lsm")->outcome, Outcome::nothing_stored);
        EXPECT_EQ(node.state().engine, "lsm");
        EXPECT_EQ(node.state().gaps.empty(), members == 1);
        EXPECT_EQ(node.state().incarnation, members == 1 ? 1u : 2u);
    }
}

}  // namespace
}  // namespace ashlar::server
