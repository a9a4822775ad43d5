// The migration of SSTables that releases up to 0.15.0 wrote. The process tests migrate real samples of each release.
#include <map>
#include <tuple>

#include "kit/hash.h"
#include "lsm_stage.h"
#include "names.h"
#include "old_backup.h"

namespace ashlar::lsm {
namespace {

constexpr std::uint64_t old_home = 9;
using Entries = std::map<std::tuple<Token, std::uint32_t, Bytes>, Bytes>;

EntryKey key_in(const Entries::value_type& entry) {
    return at(std::get<0>(entry.first), std::get<2>(entry.first), std::get<1>(entry.first));
}

/// Writes an SSTable in format 1.
OldFacts write_old_table(Disk& disk, std::uint64_t number, std::uint32_t level, const Entries& entries) {
    OldFacts facts{number, level, 0, OwnedKey(key_in(*entries.begin())), OwnedKey(key_in(*entries.rbegin())), 100};
    Bytes out;
    const auto seal = [&](View raw) {
        const std::uint64_t offset = out.size();
        return BlockPlace{offset, seal_block(out, raw, false, SealSeed{old_home, number}.value(offset))};
    };
    BlockBuilder block;
    BlockIndex index;
    for (auto entry = entries.begin(); entry != entries.end();) {
        const EntryKey key = key_in(*entry);
        block.add(key, entry->second);
        const EntryKey next = ++entry == entries.end() ? key : key_in(*entry);
        if (block.bytes() >= 500 || entry == entries.end()) index.add(key, &next, seal(block.finish()));
    }
    Bytes coded_index, coded_facts, footer;
    kit::Writer index_writer(coded_index), facts_writer(coded_facts), footer_writer(footer);
    index.encode(index_writer);
    encode_old_facts(facts_writer, facts);
    for (const BlockPlace place : {seal(""), seal(coded_index), seal(coded_facts)}) {
        footer_writer.u64(place.offset);
        footer_writer.u32(place.bytes);
    }
    footer_writer.u64(old_home);
    footer_writer.u64(kit::hash64(footer, table_magic));
    footer_writer.u32(1);
    footer_writer.u64(table_magic);
    auto file = disk.create(table_name(number));
    EXPECT_TRUE((*file)->append(out + footer) && (*file)->sync());
    facts.file_bytes = (*file)->size();
    return facts;
}

/// A directory with three tables of very different sizes in two levels, and a fourth that has been dropped.
class OldDirectory : public LsmTest {
protected:
    OldDirectory() {
        tuning.table_bytes = 16 << 10;
        tuning.compress = false;
    }
    void create(std::uint64_t keys, std::uint32_t listed_tables = 3) {
        disk = std::make_unique<sim::FaultyDisk>();
        model.clear();
        Entries older, newer;
        for (std::uint64_t n = 0; n < keys; ++n) {
            const std::uint32_t table = n % 100 == 0 ? 3 : n % 10 == 0 ? 2 : n % 7 == 0 ? 4 : 1;
            // Table 2 has all its keys in one token.
            const Entries::key_type key{table == 2 ? spread(1) : spread(n), table,
                                        kit::text("key-", n, Bytes(60, '.'))};
            older[key] = "a";
            if (n % 25 == 0) newer[key] = "b";
            if (table != 4) model[key] = n % 25 == 0 ? "ab" : "a";
        }
        Edit edit;
        edit.added_old.push_back(write_old_table(*disk, 1, 0, newer));
        while (!older.empty()) {
            Entries part;
            while (!older.empty() && part.size() < 150) part.insert(older.extract(older.begin()));
            edit.added_old.push_back(write_old_table(*disk, edit.added_old.size() + 1, 2, part));
        }
        edit.flushed = 100;
        edit.range_tombstones = {{{101, TokenRange{}, TableId{4}}}};
        edit.used.emplace();
        for (std::uint32_t table = 1; table <= listed_tables; ++table) edit.used->insert(TableId{table});
        std::atomic<std::uint64_t> next_file{1000};
        Manifest manifest(*disk, "", old_home, 1, {}, next_file, 1 << 20);
        ASSERT_TRUE(fine(manifest.commit(edit)));
        ASSERT_TRUE(fine(disk->remove(std::string(current_name))));
        const auto current = std::move(*disk->create(std::string(current_name)));
        ASSERT_TRUE(current->append(encode_current({manifest.number(), old_home, 1})) && current->sync());
        ASSERT_TRUE(fine(disk->sync_directory("")));
    }
    static Entries scan_all(StorageEngine& from, int* errors = nullptr) {
        Entries out;
        const auto snapshot = from.snapshot();
        const auto cursor = std::move(*snapshot->scan({}));
        for (;;) {
            const auto more = cursor->next();
            if (more && !*more) return out;
            if (more)
                out[{cursor->key().token, cursor->key().table.value, Bytes(cursor->key().key)}] = cursor->entry();
            else if (errors != nullptr)
                ++*errors;
            else
                return ADD_FAILURE() << more.error().detail, out;
        }
    }
    void expect_migrated() {
        ASSERT_TRUE(fine(open()));
        ASSERT_TRUE(scan_all(*engine) == model);
        EXPECT_EQ(files("table-").size(), static_cast<std::size_t>(table_count()));
    }
    std::int64_t table_count() {
        std::int64_t count = 0;
        for (std::size_t level = 0; level < level_count; ++level) count += fact(kit::text("level_", level, "_tables"));
        return count;
    }
    /// The steps are short if there is little room.
    void leave_room(std::uint64_t bytes) { disk->set_capacity(disk->used() + bytes); }

    Entries model;
};

TEST_F(OldDirectory, IsMigratedInOnePassWithLittleFreeSpace) {
    create(20'000);
    const std::uint64_t before = disk->used();
    leave_room(before / 4);
    disk->record(true);
    expect_migrated();
    std::uint64_t written = 0;
    for (const sim::Call& call : disk->trace()) written += call.kind == sim::CallKind::append ? call.bytes : 0;
    EXPECT_LT(written, before * 6 / 5);
    EXPECT_LE(table_count(), static_cast<std::int64_t>(before / tuning.table_bytes + 3));
    EXPECT_EQ(host->meter().counter("lsm_migrated_bytes").value, host->meter().counter("lsm_migration_bytes").value);
    EXPECT_FALSE(engine->may_hold(TableId{4}));
    const auto snapshot = engine->snapshot();
    for (const auto& entry : model) ASSERT_EQ(snapshot->get(key_in(entry))->entry(), entry.second);
    disk->set_capacity(std::nullopt);
    maintain(WallTime{0} + seconds(30 * 86'400));
    EXPECT_EQ(fact("compacted_bytes"), 0) << "the migration leaves no work behind";
}

TEST_F(OldDirectory, SurvivesAPowerCutAtEveryCall) {
    tuning.table_bytes = 2 << 10;
    create(500);
    const auto original = disk->crash(0, sim::Loss::nothing);
    disk = original->crash(0, sim::Loss::nothing);
    disk->record(true);
    ASSERT_TRUE(fine(open()));
    for (const sim::Call& call : disk->trace()) {
        if (!call.changes()) continue;
        SCOPED_TRACE(call.number);
        engine.reset();
        disk = original->crash(0, sim::Loss::nothing);
        disk->cut_power_at(call.number);
        (void)open();
        engine.reset();
        disk = disk->crash(call.number);
        expect_migrated();
        maintain();
        ASSERT_TRUE(scan_all(*engine) == model);
    }
}

TEST_F(OldDirectory, IsLeftUnchangedIfTheDiskIsTooFullToBegin) {
    create(5'000);
    leave_room(100 << 10);
    const std::vector<std::string> before = disk->files();
    const auto refused = open();
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, Code::no_space);
    EXPECT_EQ(disk->files(), before);
    disk->set_capacity(std::nullopt);
    expect_migrated();
}

TEST_F(OldDirectory, ResumesOnADiskThatTheFilesOfItsFirstStepHaveFilled) {
    create(5'000);
    disk->judge([](const sim::Call& call) {
        const bool ends_step = call.kind == sim::CallKind::sync && call.path.starts_with("table-");
        return ends_step ? std::optional(Code::io) : std::nullopt;
    });
    ASSERT_FALSE(open());
    disk->heal();
    // In this small directory, the files of a step take less room than a manifest, so one of them is made larger.
    ASSERT_TRUE(fine((*disk->create(table_name(2'000)))->append(Bytes(200 << 10, 'x'))));
    leave_room(0);
    expect_migrated();
}

TEST_F(OldDirectory, IsLeftUnchangedIfTooFewFilesCanBeOpened) {
    create(500, 200);
    const std::vector<std::string> before = disk->files();
    disk->judge([created = 0](const sim::Call& call) mutable {
        return call.kind == sim::CallKind::create && ++created > 100 ? std::optional(Code::overloaded) : std::nullopt;
    });
    ASSERT_FALSE(open());
    EXPECT_EQ(disk->files(), before);
    disk->heal();
    expect_migrated();
}

TEST_F(OldDirectory, ResumesAfterTheDiskHasFilledUpOrStoppedResponding) {
    for (const Code code : {Code::no_space, Code::io})
        for (const std::uint64_t call : {100u, 200u, 300u, 400u}) {
            create(8'000);
            disk->fail_from(disk->calls() + call, code);
            ASSERT_FALSE(open());
            disk = disk->crash(0, sim::Loss::nothing);
            expect_migrated();
            EXPECT_TRUE(engine->bad_blocks().empty());
        }
}

TEST_F(OldDirectory, StopsAtAReadErrorAndLosesNothing) {
    create(5'000);
    // The footer and the index of the file stay readable, as they would in the page cache, but its data does not.
    disk->judge([fails = false](const sim::Call& call) mutable -> std::optional<Code> {
        if (call.kind != sim::CallKind::read || call.path != table_name(7)) return std::nullopt;
        fails = fails || call.bytes > 4096;
        return fails && call.bytes > 64 ? std::optional(Code::io) : std::nullopt;
    });
    const auto stopped = open();
    ASSERT_FALSE(stopped);
    EXPECT_EQ(stopped.error().code, Code::io);
    disk->heal();
    expect_migrated();
    EXPECT_TRUE(engine->bad_blocks().empty());
}

TEST_F(OldDirectory, KeepsDamageVisibleUntilItIsRepaired) {
    for (const bool is_footer : {false, true}) {
        create(5'000);
        const std::string victim = table_name(is_footer ? 7 : 1);
        ASSERT_TRUE(disk->flip_bit(victim, (is_footer ? disk->contents(victim).size() - 30 : 3'000) * 8));
        ASSERT_TRUE(fine(open()));
        ASSERT_TRUE(fine(open()));
        const std::vector<BadBlock> bad = engine->bad_blocks();
        ASSERT_EQ(bad.size(), 3u) << "one for each table that the block may have held";
        auto snapshot = engine->snapshot();
        for (const auto& entry : model) {
            const auto found = snapshot->get(key_in(entry));
            ASSERT_EQ(found.has_value(), !bad[0].tokens.holds(key_in(entry).token)) << "never the older half alone";
            ASSERT_TRUE(!found || found->entry() == entry.second);
        }
        snapshot.reset();
        ASSERT_TRUE(fine(engine->retire({TokenRange{}, engine->table_of(bad[2]), true, {}})));
        EXPECT_EQ(engine->bad_blocks().size(), 2u) << "it goes with its table";
        for (const BadBlock& block : engine->bad_blocks()) ASSERT_TRUE(fine(engine->give_up(block)));
        maintain();
        EXPECT_EQ(fact("damaged_tables"), 0);
        std::erase_if(model, [&](const auto& entry) {
            return key_in(entry).table == TableId{3} || bad[0].tokens.holds(key_in(entry).token);
        });
        expect_migrated();
    }
}

/// The disk of a restore: changes succeed, but are discarded.
class DiscardingDisk final : public Disk {
public:
    explicit DiscardingDisk(Disk& disk) : disk_(disk) {}
    Result<std::unique_ptr<AppendFile>> create(const std::string&) noexcept override {
        return nowhere_.create(kit::text(++created_));
    }
    Result<std::unique_ptr<ReadFile>> open(const std::string& path) noexcept override { return disk_.open(path); }
    Result<std::vector<std::string>> list(const std::string& path) noexcept override { return disk_.list(path); }
    Result<void> make_directory(const std::string&) noexcept override { return {}; }
    Result<void> remove(const std::string&) noexcept override { return {}; }
    Result<void> rename(const std::string&, const std::string&) noexcept override { return {}; }
    Result<void> link(const std::string&, const std::string&) noexcept override { return {}; }
    Result<void> sync_directory(const std::string&) noexcept override { return {}; }
    Result<std::uint64_t> free_bytes() noexcept override { return std::uint64_t{0}; }

private:
    Disk& disk_;
    sim::FaultyDisk nowhere_;
    int created_ = 0;
};

TEST_F(OldDirectory, IsReadWithoutAMigrationAsABackup) {
    create(5'000);
    DiscardingDisk discarding(*disk);
    sim::PlainHost reader(discarding, joiner, 1);
    const auto backup = open_old_backup(reader);
    ASSERT_TRUE(fine(backup));
    ASSERT_NE(*backup, nullptr);
    EXPECT_TRUE(scan_all(**backup) == model);
    EXPECT_EQ((*backup)->snapshot()->get(key_in(*model.rbegin()))->entry(), model.rbegin()->second);

    ASSERT_TRUE(disk->flip_bit(table_name(7), 800));
    int errors = 0;
    EXPECT_GT(scan_all(**backup, &errors).size(), model.size() - 10) << "a scan goes on behind a bad block";
    EXPECT_EQ(errors, 1);

    sim::PlainHost writer(*disk, joiner, 1);
    EXPECT_EQ(*open_old_backup(writer), nullptr) << "a checkpoint on a real disk is migrated";
}

}  // namespace
}  // namespace ashlar::lsm
