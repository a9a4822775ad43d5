// Tests a backup store that several clusters share: which backup is chosen, which are retained, and which files are
// deleted.
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>

#include "backup/choice.h"
#include "backup/clusters.h"
#include "backup/deletion.h"
#include "backup/retention.h"
#include "backup/transfer.h"
#include "import/batch.h"

namespace ashlar::cli::backup {
namespace {

constexpr const char* orders_id = "00000000000000aa";
constexpr const char* wiki_id = "00000000000000bb";

Manifest made(const std::string& id, const std::string& cluster_id, const std::string& node,
              const std::string& name = "ashlar") {
    Manifest out;
    out.id = id;
    out.cluster = name;
    out.cluster_id = cluster_id;
    out.began_us = 1;
    out.tables = {{1, "default", "last_write_wins", 1, {{"name", "default"}, {"resolver", "last_write_wins"}}}};
    out.nodes = {{node, "n-" + node.substr(14), "", "engine", "lsm", {}}};
    return out;
}

ThisCluster cluster(const std::string& id, const std::string& node, const std::string& name = "ashlar") {
    ThisCluster out;
    out.name = name;
    out.id = id;
    out.nodes = {node};
    out.node_names = {"n-" + node.substr(14)};
    return out;
}

class SharedBackupStore : public testing::Test {
protected:
    void SetUp() override {
        std::string path = std::filesystem::temp_directory_path() / "ashlar-place.XXXXXX";
        ASSERT_NE(::mkdtemp(path.data()), nullptr);
        place_.directory = path;
        auto store = open_store(place_, true);
        ASSERT_TRUE(store);
        store_ = std::move(*store);
    }
    void TearDown() override { std::filesystem::remove_all(place_.directory); }

    void write(const std::string& name, const std::string& text) { ASSERT_TRUE(store_text(*store_, name, text)); }
    void add(Manifest manifest, std::string_view end = complete_end) {
        for (BackupNode& node : manifest.nodes) {
            node.files = {{"f", node.id + "-f-" + manifest.id + ".data", 4, 1}};
            write(node.files[0].object, "data");
        }
        write(manifest.id + std::string(end), manifest_text(manifest));
    }
    Result<Found> find(const std::optional<ThisCluster>& here, const std::string& cluster = "") {
        return find_backup(*store_, {"", cluster, true}, here);
    }
    std::string found(const std::optional<ThisCluster>& here, const std::string& cluster = "") {
        auto out = find(here, cluster);
        return out ? out->manifest.id : out.failure().sentence;
    }
    std::set<std::string> names() {
        auto contents = contents_of(*store_);
        std::set<std::string> out;
        for (const auto& [name, bytes] : contents->names) out.insert(name);
        return out;
    }

    BackupPlace place_;
    std::unique_ptr<Store> store_;
};

const std::string n1 = "1111111111111101", n2 = "1111111111111102", n3 = "1111111111111103";

TEST_F(SharedBackupStore, ClustersWithTheSameNameEachFindTheirOwnBackup) {
    add(made("20260101-000000", orders_id, n1));
    add(made("20260102-000000", wiki_id, n2));
    EXPECT_EQ(found(cluster(orders_id, n1)), "20260101-000000");
    EXPECT_EQ(found(cluster(wiki_id, n2)), "20260102-000000");
    EXPECT_TRUE(find(cluster(wiki_id, n2))->whose.empty());
    EXPECT_EQ(found(cluster(wiki_id, n2), orders_id), "20260101-000000");
    EXPECT_EQ(found(cluster(wiki_id, n2), "ashlar"), "20260102-000000") << "its own of several with one name";
}

TEST_F(SharedBackupStore, ANewClusterFindsABackupByItsNodeNamesOrElseAsksTheUserToChoose) {
    add(made("20260101-000000", orders_id, n1));
    add(made("20260102-000000", wiki_id, n2));
    auto again = cluster("00000000000000cc", n3);
    EXPECT_NE(found(again).find("specify which backup to use"), std::string::npos);
    EXPECT_NE(found(again).find(std::string("--cluster ") + wiki_id), std::string::npos) << found(again);
    again.node_names = {"n-01"};
    EXPECT_EQ(found(again), "20260101-000000");
    EXPECT_TRUE(find(again)->guessed);
    EXPECT_NE(find(again)->whose.find(orders_id), std::string::npos);
    EXPECT_EQ(find(again, "ashlar").failure().exit, Exit::usage) << "two have this name";
    EXPECT_EQ(find(std::nullopt).failure().exit, Exit::usage) << "nobody says which it is";
    EXPECT_EQ(find(again, "nobody").failure().exit, Exit::not_found);
}

TEST_F(SharedBackupStore, ABackupWithoutAClusterIdIsMatchedByClusterNameWithANoteToTheUser) {
    add(made("20260101-000000", "", n1));
    add(made("20260102-000000", "", n2));
    add(made("20260103-000000", wiki_id, n2));
    auto own = find(cluster(orders_id, n1));
    EXPECT_EQ(own->manifest.id, "20260101-000000") << "the other one shares a node with the wiki";
    EXPECT_NE(own->whose.find("by name"), std::string::npos);
    EXPECT_FALSE(own->guessed);
}

TEST_F(SharedBackupStore, ACompleteBackupIsChosenOverANewerPartialBackupWithANoteToTheUser) {
    add(made("20260101-000000", orders_id, n1));
    Manifest half = made("20260102-000000", orders_id, n1);
    half.missing = {"n9"};
    add(half);
    auto found = find(cluster(orders_id, n1));
    EXPECT_EQ(found->manifest.id, "20260101-000000");
    ASSERT_EQ(found->passed_over.size(), 1u);
    EXPECT_NE(found->passed_over[0].find("20260102-000000"), std::string::npos);
    // A backup that has lost a file is as incomplete as one that lacks a node.
    ASSERT_TRUE(store_->remove(n1 + "-f-20260101-000000.data"));
    EXPECT_EQ(find(cluster(orders_id, n1))->manifest.id, "20260102-000000");
    EXPECT_EQ(find(cluster(orders_id, n1))->lacks, (std::vector<std::string>{"default"}));
}

TEST_F(SharedBackupStore, ADamagedManifestIsSkippedAndAnOlderBackupIsFound) {
    add(made("20260101-000000", orders_id, n1));
    write("20260102-000000.backup", "{\"ashlar_backup\":");
    auto found = find(cluster(orders_id, n1));
    EXPECT_EQ(found->manifest.id, "20260101-000000");
    EXPECT_EQ(found->passed_over.size(), 1u);
    EXPECT_FALSE(find(cluster(wiki_id, n2))) << "it may be the one";
}

TEST(BackupRetention, PartialBackupsNeverCauseCompleteOnesToBePruned) {
    BackupPrune rule;
    rule.last = 2;
    const std::vector<std::string> whole = {"20260101-000000", "20260102-000000"};
    std::vector<std::string> all = whole;
    for (const char* id : {"20260103-000000", "20260104-000000", "20260105-000000"}) all.emplace_back(id);
    EXPECT_EQ(kept(all, whole, rule),
              (std::set<std::string>{"20260101-000000", "20260102-000000", "20260104-000000", "20260105-000000"}));
    EXPECT_EQ(kept(all, {}, rule), (std::set<std::string>{"20260104-000000", "20260105-000000"}));
}

Result<std::int64_t> delete_from(Store& store, const std::set<std::string>& ids) {
    const auto contents = contents_of(store);
    Manifests manifests(store, *contents);
    return delete_backups(manifests, ids);
}

TEST_F(SharedBackupStore, DeletingAnAbandonedBackupKeepsTheFilesOfABackupInProgress) {
    Manifest broken = made("20260102-000000", orders_id, n1);
    broken.given_up = true;
    EXPECT_FALSE(is_being_made(broken, import::now_us()));
    Manifest running = made("20260103-000000", wiki_id, n2);
    running.ended_us = import::now_us();
    EXPECT_TRUE(is_being_made(running, import::now_us()));
    EXPECT_FALSE(is_being_made(running, import::now_us() + std::int64_t{7200} * 1'000'000));
    add(made("20260101-000000", orders_id, n1));
    add(broken, unfinished_end);
    add(running, unfinished_end);
    write(n2 + "-not-listed-yet.data", "data");
    EXPECT_EQ(*delete_from(*store_, {"20260102-000000"}), 1);
    EXPECT_EQ(names(), (std::set<std::string>{"20260101-000000.backup", "20260103-000000.unfinished",
                                              n1 + "-f-20260101-000000.data", n2 + "-f-20260103-000000.data",
                                              n2 + "-not-listed-yet.data"}));
}

TEST_F(SharedBackupStore, OnlyThisClustersBackupsWithADamagedOrEmptyManifestArePrunedAsBroken) {
    auto text_of = [](const char* id, const char* cluster_id, const std::string& node) {
        Manifest manifest = made(id, cluster_id, node);
        manifest.nodes[0].files = {{"f", node + "-f-" + id + ".data", 4, 1}};
        return manifest_text(manifest);
    };
    auto changed = [](std::string text) {
        text[text.find("resolver")] = '~';
        return text;
    };
    const std::string half = text_of("20260102-000000", orders_id, n1),
                      whole = text_of("20260103-000000", orders_id, n1);
    write("20260102-000000.backup", half.substr(0, half.size() - 30));
    write("20260103-000000.unfinished", whole.substr(0, whole.size() - 30));
    write("20260104-000000.backup", "");
    write("20260105-000000.backup", std::string(3000, '\0'));
    write("20260106-000000.backup", changed(text_of("20260106-000000", orders_id, n1)));
    const std::set<std::string> cut = {"20260102-000000", "20260103-000000", "20260104-000000", "20260105-000000"};
    // Files of another cluster, of a later release and of another program must never count as broken backups.
    const std::string theirs = text_of("20260107-000000", wiki_id, n2);
    write("20260107-000000.backup", theirs.substr(0, theirs.size() - 30));
    write("20260108-000000.backup", "{\"ashlar_backup\":2,\"id\":\"20260108-000000\"}\n");
    write("notes.backup", "");
    auto contents = contents_of(*store_);
    const ThisCluster orders = cluster(orders_id, n1);
    const auto broken_before = [&](const std::string& id) {
        Manifests manifests(*store_, *contents);
        return broken_backups(manifests, orders, id);
    };
    EXPECT_EQ(broken_before(""), cut);
    EXPECT_EQ(broken_before("20260106-000000"), cut) << "it may be the newest that can be mended";
    std::set<std::string> with_changed = cut;
    with_changed.insert("20260106-000000");
    EXPECT_EQ(broken_before("20260109-000000"), with_changed);
    // If the store lists no file sizes, a truncated file cannot be told from a read that failed silently. No backup may
    // then count as broken.
    for (auto& [name, bytes] : contents->names) bytes = std::nullopt;
    EXPECT_TRUE(broken_before("").empty());
}

TEST_F(SharedBackupStore, DeletingABackupKeepsTheFilesOfAnotherClusterWhoseManifestIsDamaged) {
    add(made("20260101-000000", orders_id, n1));
    add(made("20260102-000000", wiki_id, n2));
    auto text = store_->read_whole("20260102-000000.backup", manifest_bytes_max);
    write("20260102-000000.backup", text->substr(0, text->size() - 30));
    EXPECT_EQ(*delete_from(*store_, {"20260101-000000"}), 1);
    EXPECT_EQ(names(), (std::set<std::string>{"20260102-000000.backup", n2 + "-f-20260102-000000.data"}));
    // The manifest of a later release cannot be read and may refer to any file, so nothing may be deleted.
    write("20260103-000000.backup", "{\"ashlar_backup\":2,\"id\":\"20260103-000000\"}\n");
    EXPECT_FALSE(delete_from(*store_, {"20260102-000000"}));
}

Manifest counted(const std::string& id, const std::string& cluster_id, const std::string& node, std::int64_t began_us,
                 std::uint64_t entries) {
    Manifest out = made(id, cluster_id, node);
    out.began_us = began_us;
    out.nodes[0].entries = std::map<std::int64_t, std::uint64_t>{{1, entries}};
    return out;
}

TEST_F(SharedBackupStore, ARestoreAsksWhichBackupToUseIfTheClusterMayHaveBeenRebuiltOrEmptied) {
    const auto restored = [this](const std::string& named = "") {
        auto out = find_backup(*store_, {"", named, true, true}, cluster(wiki_id, n2));
        return out ? out->manifest.id : out.failure().sentence;
    };
    add(counted("20260101-000000", orders_id, n1, 1, 900));
    add(counted("20260102-000000", wiki_id, n2, 2, 500));
    EXPECT_NE(restored().find("\n  20260101-000000  cluster ashlar"), std::string::npos) << restored();
    EXPECT_EQ(restored(wiki_id), "20260102-000000");
    add(counted("20260103-000000", orders_id, n1, 3, 900));
    EXPECT_EQ(restored(), "20260102-000000") << "the two clusters run side by side";
    add(counted("20260104-000000", wiki_id, n2, 4, 49));
    EXPECT_NE(restored(wiki_id).find("500 entries: an older backup"), std::string::npos) << restored(wiki_id);
    add(counted("20260105-000000", wiki_id, n2, 5, 50));
    EXPECT_EQ(restored(), "20260105-000000");
    write("20260106-000000.backup", "{\"ashlar_backup\":");
    EXPECT_NE(restored().find("There may have been a newer backup"), std::string::npos) << restored();
}

TEST_F(SharedBackupStore, ABackupIdMayBeShortenedToItsStartTimeUnlessThatIsAmbiguous) {
    add(made("20260101-000000-0000000a", orders_id, n1));
    EXPECT_EQ(*full_backup_id(*contents_of(*store_), "20260101-000000"), "20260101-000000-0000000a");
    EXPECT_EQ(*full_backup_id(*contents_of(*store_), "20260101"), "20260101");
    add(made("20260101-000000-0000000b", wiki_id, n2));
    EXPECT_EQ(full_backup_id(*contents_of(*store_), "20260101-000000").failure().exit, Exit::usage);
    add(made("20260101-000000", wiki_id, n2));
    EXPECT_EQ(*full_backup_id(*contents_of(*store_), "20260101-000000"), "20260101-000000");
}

}  // namespace
}  // namespace ashlar::cli::backup
