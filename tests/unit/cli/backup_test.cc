// Tests the manifest of a backup, and which tables are complete when nodes are missing.
#include <gtest/gtest.h>

#include "ashlar_constants.h"
#include "backup/coverage.h"
#include "backup/manifest.h"
#include "backup/store.h"

namespace ashlar::cli::backup {
namespace {

Manifest example() {
    Manifest out;
    out.id = "20260131-235959";
    out.version = "0.1.0";
    out.cluster = "shop";
    out.began_us = 1;
    out.ended_us = 2;
    out.missing = {"n3"};
    out.cluster_id = "00000000000000ff";
    out.given_up = true;
    out.tables = {{3, "cart", "crdt", 2, {{"name", "cart"}, {"resolver", "crdt"}}},
                  {4, "log", "last_write_wins", 1, {{"name", "log"}, {"resolver", "last_write_wins"}}}};
    out.nodes = {{"00000000000000ab", "n1", "east", "engine", "lsm", {{"current", "x.data", 10, 0xffffffffffffffff}}}};
    return out;
}

TEST(BackupManifest, IsUnchangedAfterBeingWrittenAndParsed) {
    const std::string text = manifest_text(example());
    auto back = manifest_from(text, "it");
    ASSERT_TRUE(back) << back.failure().sentence;
    EXPECT_EQ(manifest_text(*back), text);
    EXPECT_EQ(back->nodes[0].files[0].checksum, 0xffffffffffffffff);
    EXPECT_EQ(back->table("cart")->copies, 2);
    EXPECT_EQ(back->bytes(), 10u);
    EXPECT_EQ(back->cluster_id, "00000000000000ff");
    EXPECT_TRUE(back->given_up);
}

TEST(BackupManifest, EveryTruncationAndEveryChangedByteIsRejected) {
    const std::string text = manifest_text(example());
    for (std::size_t at = 0; at < text.size(); ++at) {
        EXPECT_FALSE(manifest_from(text.substr(0, at), "it")) << at;
        std::string changed = text;
        changed[at] = changed[at] == 'x' ? 'y' : 'x';
        EXPECT_FALSE(manifest_from(changed, "it")) << at;
    }
}

TEST(BackupManifest, AnUnsafeFileNameIsRejected) {
    for (const char* name : {"../x", "/x", ".x", "", "a b", "a\n", "$(x)"}) {
        Manifest bad = example();
        bad.nodes[0].files[0].object = name;
        EXPECT_FALSE(manifest_from(manifest_text(bad), "it")) << name;
        bad = example();
        bad.nodes[0].files[0].name = name;
        EXPECT_FALSE(manifest_from(manifest_text(bad), "it")) << name;
    }
}

TEST(BackupCoverage, TheWriteLevelDeterminesHowManyReplicasHoldAnAcknowledgedWrite) {
    const auto& level = thrift::g_ashlar_constants;
    thrift::TableDescription table;
    const std::vector<Copies> three = {{"", 3, 3}}, alone = {{"", 3, 1}}, two_places = {{"east", 3, 3}, {"west", 3, 3}};
    auto copies = [&](std::int32_t at, const std::vector<Copies>& replicas) {
        table.write_level = at;
        return copies_when_acknowledged(table, replicas);
    };
    EXPECT_EQ(copies(level.LEVEL_QUORUM, three), 2);
    EXPECT_EQ(copies(level.LEVEL_QUORUM, alone), 1);
    EXPECT_EQ(copies(level.LEVEL_QUORUM, two_places), 4);
    EXPECT_EQ(copies(level.LEVEL_LOCAL_QUORUM, two_places), 2);
    EXPECT_EQ(copies(level.LEVEL_EACH_QUORUM, two_places), 4);
    EXPECT_EQ(copies(level.LEVEL_ALL, three), 3);
    EXPECT_EQ(copies(level.LEVEL_ONE, three), 1);
    EXPECT_EQ(copies(level.LEVEL_ANY, three), 1);
    table.write_replicas = 3;
    EXPECT_EQ(copies(level.LEVEL_COUNT, three), 3);
}

TEST(BackupCoverage, ATableIsIncompleteIfAnAcknowledgedWriteMayExistOnlyOnNodesNotBackedUp) {
    const Manifest manifest = example();
    EXPECT_TRUE(uncovered(manifest.tables, 0).empty());
    EXPECT_EQ(uncovered(manifest.tables, 1), (std::vector<std::string>{"log"}));
    EXPECT_EQ(uncovered(manifest.tables, 2), (std::vector<std::string>{"cart", "log"}));
}

}  // namespace
}  // namespace ashlar::cli::backup
