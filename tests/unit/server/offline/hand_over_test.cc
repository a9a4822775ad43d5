// Tests which files `ashlard --give-to` transfers to the node's user. The tests need root.
#include "server/offline/hand_over.h"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "scratch.h"

namespace ashlar::server {
namespace {

constexpr uid_t node = 4711;

uid_t owner(const std::string& path) {
    struct stat facts {};
    return ::lstat(path.c_str(), &facts) == 0 ? facts.st_uid : static_cast<uid_t>(-1);
}

std::string file(const std::string& path, mode_t mode) {
    std::ofstream(path) << "text";
    ::chmod(path.c_str(), mode);
    return path;
}

class GiveToUserTest : public testing::Test {
protected:
    void SetUp() override {
        if (::geteuid() != 0) GTEST_SKIP() << "needs root";
    }
    host::test::Scratch root_;
};

TEST_F(GiveToUserTest, TheStandardDirectoryIsCreatedAndTheFilesOfTheNodeChangeOwner) {
    const std::string data = root_ / "data";
    ASSERT_TRUE(give_directory(data + "/", data, node));
    EXPECT_EQ(owner(data), node);
    std::filesystem::create_directories(data + "/engine/deep");
    file(data + "/engine/deep/table", 0600);
    const std::string other = file(root_ / "other", 0600);
    std::filesystem::create_symlink(other, data + "/engine/link");
    std::filesystem::create_hard_link(other, data + "/engine/second-name");
    ASSERT_TRUE(give_directory(data, data, node));
    EXPECT_EQ(owner(data + "/engine/deep/table"), node) << "also where the top is the node's already";
    EXPECT_EQ(owner(data + "/engine/link"), node);
    EXPECT_EQ(owner(other), 0U) << "what the node has laid there leads to nothing of others";
}

TEST_F(GiveToUserTest, TheTargetOfALinkIsTreatedLikeAnyOtherDirectory) {
    std::filesystem::create_directory(root_ / "disk");
    std::filesystem::create_directory_symlink(root_ / "disk", root_ / "data");
    ASSERT_TRUE(give_directory(root_ / "data", root_ / "data", node));
    EXPECT_EQ(owner(root_ / "disk"), 0U) << "it may be a mount point without its volume";
    file(root_ / "disk/ledger", 0600);
    ASSERT_TRUE(give_directory(root_ / "data", root_ / "data", node));
    EXPECT_EQ(owner(root_ / "disk"), node);
    std::filesystem::remove_all(root_ / "disk");
    EXPECT_TRUE(give_directory(root_ / "data", root_ / "data", node));
    EXPECT_FALSE(std::filesystem::exists(root_ / "disk"));
}

TEST_F(GiveToUserTest, AnotherDirectoryChangesOwnerOnlyIfItHoldsTheDataOfANode) {
    const std::string data = root_ / "data", standard = root_ / "standard";
    ASSERT_TRUE(give_directory(data, standard, node));
    ASSERT_TRUE(std::filesystem::create_directory(data)) << "root has not created it";
    std::filesystem::create_directory(data + "/lost+found");
    ASSERT_TRUE(give_directory(data, standard, node));
    EXPECT_EQ(owner(data), 0U) << "it may be a mount point without its volume";
    file(data + "/ledger", 0600);
    ASSERT_TRUE(give_directory(data, standard, node));
    EXPECT_EQ(owner(data), node);
    EXPECT_EQ(owner(data + "/ledger"), node);
    EXPECT_EQ(owner(data + "/lost+found"), 0U);
}

TEST_F(GiveToUserTest, ASharedDirectoryAndTheFilesOfOthersKeepTheirOwner) {
    const std::string shared = root_ / "shared", standard = root_ / "standard";
    std::filesystem::create_directories(shared + "/postgres");
    std::filesystem::create_directory_symlink(shared, standard);
    file(shared + "/ledger", 0600);
    for (const std::string& path : {shared, standard}) {
        ASSERT_TRUE(give_directory(path, standard, node));
        EXPECT_EQ(owner(shared + "/ledger"), node);
        EXPECT_EQ(owner(shared + "/postgres"), 0U);
        EXPECT_EQ(owner(shared), 0U);
    }
}

TEST_F(GiveToUserTest, ADirectoryNamedLedgerIsNotTheDataOfANode) {
    const std::string data = root_ / "data";
    for (const char* name : {"/ledger", "/feed"}) std::filesystem::create_directories(data + name);
    ASSERT_TRUE(give_directory(data, root_ / "standard", node));
    for (const char* name : {"", "/ledger", "/feed"}) EXPECT_EQ(owner(data + name), 0U) << name;
}

TEST_F(GiveToUserTest, TheStandardDirectoryIsPreparedForANodeBelowItUnlessAnotherNodeUsesIt) {
    const std::string standard = root_ / "standard";
    ASSERT_TRUE(give_directory(standard + "/node-2", standard, node));
    EXPECT_EQ(owner(standard), node);
    file(standard + "/ledger", 0600);
    ASSERT_TRUE(give_directory(standard + "/node-2", standard, node + 1));
    EXPECT_EQ(owner(standard), node);
}

TEST_F(GiveToUserTest, ADirectoryWithOtherFilesChangesOwnerIfItBelongsToTheOwnerOfTheLedger) {
    const std::string data = root_ / "data";
    std::filesystem::create_directory(data);
    file(data + "/ledger", 0600);
    ASSERT_TRUE(give_directory(data, root_ / "standard", node));
    file(data + "/notes", 0600);
    ASSERT_TRUE(give_directory(data, root_ / "standard", node + 1));
    EXPECT_EQ(owner(data), node + 1);
    EXPECT_EQ(owner(data + "/ledger"), node + 1);
    EXPECT_EQ(owner(data + "/notes"), 0U);
}

TEST_F(GiveToUserTest, AFileBelowTheDataDirectoryChangesOwnerUnlessALinkLeadsToIt) {
    const std::string data = root_ / "data";
    std::filesystem::create_directories(data + "/logs");
    const std::string audit = file(data + "/logs/audit", 0600), other = file(root_ / "other", 0600);
    std::filesystem::create_symlink(other, data + "/link");
    std::filesystem::create_symlink(root_.path(), data + "/above");
    for (const std::string& path :
         {audit, other, data + "/link", data + "/above/other", data + "/../other", std::string()})
        EXPECT_TRUE(give_file(path, data, node)) << path;
    EXPECT_EQ(owner(audit), node);
    EXPECT_EQ(owner(other), 0U);
    EXPECT_EQ(owner(data + "/logs"), 0U);
    ASSERT_EQ(::chown((data + "/logs").c_str(), node, 0), 0);
    ASSERT_TRUE(give_file(audit, data, node + 1));
    EXPECT_EQ(owner(data + "/logs"), node + 1);
}

TEST_F(GiveToUserTest, OnlyPrivateFilesInsideTheGivenDirectoryChangeOwner) {
    std::filesystem::create_directory(root_ / "etc");
    const std::string key = file(root_ / "etc/node.pem", 0600);
    const std::string open = file(root_ / "etc/ca.crt", 0644);
    const std::string elsewhere = file(root_ / "shared.key", 0600);
    std::filesystem::create_symlink(elsewhere, root_ / "etc/link.key");
    std::filesystem::create_directory_symlink(root_.path(), root_ / "etc/linked");
    for (const std::string& path : {key, open, root_ / "etc/linked/shared.key", elsewhere, root_ / "etc/link.key",
                                    root_ / "etc/../shared.key", root_ / "etc/none", std::string()})
        EXPECT_TRUE(give_secret(path, root_ / "etc", node)) << path;
    EXPECT_EQ(owner(key), node);
    EXPECT_EQ(owner(open), 0U);
    EXPECT_EQ(owner(elsewhere), 0U);
}

TEST_F(GiveToUserTest, AUserMayBeGivenByNameOrByNumericId) {
    EXPECT_EQ(*user_of("root"), 0U);
    EXPECT_EQ(*user_of("4711"), node);
    EXPECT_FALSE(user_of("no-such-user"));
    EXPECT_FALSE(user_of(""));
}

}  // namespace
}  // namespace ashlar::server
