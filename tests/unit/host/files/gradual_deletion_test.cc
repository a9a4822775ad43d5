// Tests that deleted files are shortened in steps, and never while anybody can still read them.
#include "host/files/gradual_deletion.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/mman.h>
#include <sys/sysmacros.h>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "scratch.h"

namespace ashlar::host {
namespace {

class GradualDeletionTest : public testing::Test {
protected:
    static constexpr std::size_t bytes = 3 * GradualDeletion::step_bytes + 1;

    GradualDeletionTest() { std::ofstream(path) << std::string(bytes, 'x'); }
    void remove(const std::string& name) {
        ASSERT_TRUE(deletion.remove(AT_FDCWD, name.c_str()));
        EXPECT_FALSE(std::filesystem::exists(name));
        deletion.wait();
    }

    test::Scratch scratch;
    const std::string path = scratch / "table";
    GradualDeletion deletion{4};
};

TEST_F(GradualDeletionTest, ShortensALargeFileInSteps) {
    if (std::filesystem::space(path).available < std::uint64_t{2} << 30) GTEST_SKIP() << "the disk is nearly full";
    if (::fcntl(FileDescriptor(::open(path.c_str(), O_WRONLY)).get(), F_SETLEASE, F_WRLCK) != 0)
        GTEST_SKIP() << "the file system has no leases";
    remove(path);
    EXPECT_EQ(deletion.steps(), 4u);
}

TEST_F(GradualDeletionTest, LeavesTheDataOfAHardLink) {
    std::filesystem::create_hard_link(path, scratch / "checkpoint");
    remove(path);
    EXPECT_EQ(std::filesystem::file_size(scratch / "checkpoint"), bytes);
}

TEST_F(GradualDeletionTest, LeavesTheTargetOfASymbolicLink) {
    std::filesystem::create_symlink(path, scratch / "link");
    remove(scratch / "link");
    EXPECT_EQ(std::filesystem::file_size(path), bytes);
}

TEST_F(GradualDeletionTest, LeavesTheDataForAReader) {
    const FileDescriptor reader(::open(path.c_str(), O_RDONLY));
    remove(path);
    EXPECT_EQ(::lseek(reader.get(), 0, SEEK_END), static_cast<off_t>(bytes));
}

TEST_F(GradualDeletionTest, LeavesTheDataOfAMappingWhoseDescriptorIsClosed) {
    // An overlay file system does not know of mappings, but is never mounted with that option.
    if (!is_mounted_with_discard(path)) GTEST_SKIP() << "the file system is not mounted with discard";
    void* map = ::mmap(nullptr, bytes, PROT_READ, MAP_SHARED, FileDescriptor(::open(path.c_str(), O_RDONLY)).get(), 0);
    ASSERT_NE(map, MAP_FAILED);
    remove(path);
    EXPECT_EQ(static_cast<const char*>(map)[bytes - 1], 'x');
    ::munmap(map, bytes);
}

TEST_F(GradualDeletionTest, ReportsTheErrorsOfUnlink) {
    EXPECT_FALSE(deletion.remove(AT_FDCWD, (scratch / "missing").c_str()));
    EXPECT_EQ(errno, ENOENT);
    EXPECT_FALSE(deletion.remove(AT_FDCWD, scratch.path().c_str()));
    EXPECT_EQ(errno, EISDIR);
}

TEST(DiscardOption, CountsOnlyIfItIsSynchronousAndOfTheSameDevice) {
    const auto discards = [](unsigned number) {
        std::istringstream mounts(
            "21 1 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw,discard,errors=remount-ro\n"
            "22 21 8:2 / /discard rw - ext4 /dev/sda2 rw,nodiscard\n"
            "23 21 8:3 / /data rw - btrfs /dev/sda3 rw,discard=async\n"
            "24 21 8:11 / /my\\040disk rw - xfs /dev/sda11 rw,discard\n");
        return is_mounted_with_discard(mounts, makedev(8, number));
    };
    for (const unsigned number : {1u, 11u}) EXPECT_TRUE(discards(number)) << number;
    for (const unsigned number : {2u, 3u, 4u}) EXPECT_FALSE(discards(number)) << number;
}

}  // namespace
}  // namespace ashlar::host
