// A checkpoint can be restored, opens as an engine with the same content, and does not disturb the original.
#include "engine_test.h"
#include "host/files/read_only_disk.h"
#include "server/offline/object_disk.h"
#include "sub_disk.h"

namespace ashlar::contract {
namespace {

ON_CRASH_ENGINES(EngineCheckpoint);
ON_EVERY_ENGINE(EngineBackup);

/// Runs a checkpoint, and returns false if the engine leaves backups to the node.
bool write_checkpoint(std::unique_ptr<Work> work) {
    EXPECT_NE(work, nullptr) << "checkpoint() must return Work, which may fail with unsupported";
    if (!work) return false;
    const Result<void> written = carry_out(std::move(work));
    if (!written && written.error().code == Code::unsupported) return false;
    EXPECT_OK(written);
    return written.has_value();
}

/// Reads the checkpoint "copy" through the disks that a restore uses (server/offline/backup_reader.cc).
Result<Content> restore(const EngineCase& engine, sim::FaultyDisk& disk) {
    std::map<std::string, std::string> objects;
    for (const std::string& path : disk.files()) {
        if (!path.starts_with("copy/")) continue;
        if (path.find('/', 5) != std::string::npos)
            return fail(Code::invalid_request, "a checkpoint must not have subdirectories, but it contains " + path);
        objects[path.substr(5)] = path;
    }
    server::ObjectDisk backup(disk, std::move(objects));
    Rig rig(engine, std::make_shared<host::ReadOnlyDisk>(backup), small());
    if (!rig.open()) return fail(Code::io, "the engine must start on a disk that discards all changes\n" + rig.log());
    if (!backup.was_read()) return fail(Code::io, "the engine opened none of the files of its checkpoint");
    return rig.content();
}

/// Leaves some of the entries flushed, some only in the log and some only in memory.
void fill_all_layers(Rig& rig, Content& model) {
    fill(rig, model, 150, 3, 600);
    for (std::uint64_t n = 0; n < 20; ++n) {
        if (n == 10) {
            ASSERT_OK(rig.sync());
        }
        const Key key = key_of(n, static_cast<std::uint32_t>(1 + n % 2));
        ASSERT_OK(rig.put_patiently({{key, slot_of(70'000 + n, 100)}}));
        join_into(model, key, slot_of(70'000 + n, 100));
    }
}

TEST_P(EngineBackup, IsReadTheWayARestoreReadsIt) {
    Rig rig(GetParam(), disk_);
    ASSERT_TRUE(rig.open()) << rig.log();
    Content model;
    fill_all_layers(rig, model);
    const bool has_files = write_checkpoint(rig->checkpoint("copy"));
    const auto backup = rig.crash(0, sim::Loss::everything);
    const Result<Content> restored = has_files ? restore(GetParam(), *backup) : rig.content();
    ASSERT_OK(restored);
    EXPECT_TRUE(same_content(model, *restored));
    EXPECT_OK(rig.put_patiently({{key_of(1), slot_of(80'000)}})) << "a checkpoint must not stop writes";
}

TEST_P(EngineBackup, HasLaterWritesOnlyIfItIsNotDeclaredExact) {
    Rig rig(GetParam(), disk_);
    ASSERT_TRUE(rig.open()) << rig.log();
    Content model, later;
    fill_all_layers(rig, model);
    auto work = rig->checkpoint("copy");
    fill(rig, later, 150, 2, 600, 100'000, 1000);
    if (!write_checkpoint(std::move(work))) GTEST_SKIP() << "the engine does not support checkpoints";
    Result<Content> restored = restore(GetParam(), *disk_);
    ASSERT_OK(restored);
    const auto extra = std::erase_if(*restored, [&](const auto& held) { return later.contains(held.first); });
    EXPECT_TRUE(same_content(model, *restored));
    EXPECT_TRUE(extra == 0 || (GetParam().descriptor->capabilities & exact_checkpoints) == 0)
        << "the engine declares exact_checkpoints, but the checkpoint has " << extra << " later writes";
}

TEST_P(EngineCheckpoint, OpensAsAnEngine) {
    Rig rig(GetParam(), disk_);
    ASSERT_TRUE(rig.open()) << rig.log();
    Content model;
    fill_all_layers(rig, model);
    const Sequence applied = rig->stats().applied;
    if (!write_checkpoint(rig->checkpoint("copy"))) GTEST_SKIP() << "the engine does not support checkpoints";
    Content later = model;
    fill(rig, later, 150, 3, 600, 100'000);
    ASSERT_TRUE(rig.reopen()) << "the engine must reopen with a checkpoint in its directory\n" << rig.log();
    EXPECT_TRUE(same_content(later, taken(rig.content())));

    auto after = rig.crash(0, sim::Loss::everything);
    Rig copy(GetParam(), std::make_shared<sim::SubDisk>(*after, "copy"), small());
    ASSERT_TRUE(copy.open()) << copy.log();
    EXPECT_TRUE(same_content(model, taken(copy.content()))) << copy.log();
    EXPECT_GE(copy->stats().applied, applied);
    fill(copy, model, 50, 2, 600, 200'000);
    EXPECT_TRUE(same_content(model, taken(copy.content())));
    copy.close();
    Rig original(GetParam(), after);
    ASSERT_TRUE(original.open()) << original.log();
    EXPECT_TRUE(same_content(later, taken(original.content())))
        << "neither the checkpoint nor the engine may modify the files that they share";
}

}  // namespace
}  // namespace ashlar::contract
