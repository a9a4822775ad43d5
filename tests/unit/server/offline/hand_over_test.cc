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

TEST_F(GiveToUserTest, TheDirectoryIsCreatedAndItsContentsChangeOwner) {
    const std::string data = root_ / "parent/data";
    ASSERT_TRUE(give_directory(data, node));
    EXPECT_EQ(owner(data), node);
    std::filesystem::create_directories(data + "/engine/deep");
    file(data + "/engine/deep/table", 0600);
    const std::string other = file(root_ / "other", 0600);
    std::filesystem::create_symlink(other, data + "/link");
    std::filesystem::create_hard_link(other, data + "/second-name");
    ASSERT_TRUE(give_directory(data, node));
    EXPECT_EQ(owner(data + "/engine/deep/table"), node) << "also where the top is the node's already";
    EXPECT_EQ(owner(data + "/link"), node);
    EXPECT_EQ(owner(other), 0U) << "what the node has laid there leads to nothing of others";
}

TEST_F(GiveToUserTest, TheDataDirectoryMayBeASymbolicLinkUnlessTheLinkIsDangling) {
    std::filesystem::create_directory(root_ / "disk");
    std::filesystem::create_directory_symlink(root_ / "disk", root_ / "data");
    ASSERT_TRUE(give_directory(root_ / "data", node));
    EXPECT_EQ(owner(root_ / "disk"), node);
    std::filesystem::remove(root_ / "disk");
    EXPECT_FALSE(give_directory(root_ / "data", node));
    EXPECT_FALSE(std::filesystem::exists(root_ / "disk"));
}

TEST_F(GiveToUserTest, OnlyPrivateFilesInsideTheGivenDirectoryChangeOwner) {
    std::filesystem::create_directory(root_ / "etc");
    const std::string key = file(root_ / "etc/node.pem", 0600);
    const std::string open = file(root_ / "etc/ca.crt", 0644);
    const std::string elsewhere = file(root_ / "shared.key", 0600);
    std::filesystem::create_symlink(elsewhere, root_ / "etc/link.key");
    for (const std::string& path :
         {key, open, elsewhere, root_ / "etc/link.key", root_ / "etc/../shared.key", root_ / "etc/none", std::string()})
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
