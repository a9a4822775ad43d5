// Tests that an output file is replaced atomically and keeps its permissions.
#include "output/output_file.h"

#include <gtest/gtest.h>

#include <fstream>
#include <iterator>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "test_folder.h"

namespace ashlar::cli {
namespace {

std::string text_in(const std::string& path) {
    std::ifstream file(path, std::ios::binary);
    return {std::istreambuf_iterator<char>(file), {}};
}

mode_t mode_of(const std::string& path) {
    struct stat facts {};
    EXPECT_EQ(::lstat(path.c_str(), &facts), 0);
    return facts.st_mode;
}

bool write_whole(const std::string& path, const std::string& text) {
    auto file = OutputFile::open(path);
    return file && (*file)->write(text) && (*file)->finish();
}

using Names = std::vector<std::string>;

TEST(OutputFile, ReplacesAFileAtomicallyAndKeepsItsPermissions) {
    TestFolder folder;
    const mode_t mask = ::umask(027);
    EXPECT_TRUE(write_whole(folder / "new", "1"));
    ::umask(mask);
    EXPECT_EQ(mode_of(folder / "new") & 0777, 0640u);
    ::chmod((folder / "new").c_str(), 0600);
    {
        auto file = OutputFile::open(folder / "new");
        ASSERT_TRUE(file);
        ASSERT_TRUE((*file)->write(std::string(1'000'000, 'x')));
        EXPECT_EQ(text_in(folder / "new"), "1") << "until it is whole";
    }
    EXPECT_EQ(folder.names(), Names{"new"}) << "not finished: nothing is left";
    EXPECT_TRUE(write_whole(folder / "new", "2"));
    EXPECT_EQ(text_in(folder / "new"), "2");
    EXPECT_EQ(mode_of(folder / "new") & 0777, 0600u);
}

TEST(OutputFile, WritesToTheTargetOfASymbolicLinkAndKeepsTheLink) {
    TestFolder folder;
    std::filesystem::create_directory(folder / "far");
    std::filesystem::create_symlink("far/file", folder / "link");
    for (const char* text : {"made", "replaced"}) {
        EXPECT_TRUE(write_whole(folder / "link", text));
        EXPECT_TRUE(S_ISLNK(mode_of(folder / "link")));
        EXPECT_EQ(text_in(folder / "far/file"), text);
    }
}

TEST(OutputFile, WritesDirectlyToDevicesAndPipes) {
    TestFolder folder;
    EXPECT_TRUE(write_whole("/dev/null", "gone"));
    EXPECT_TRUE(S_ISCHR(mode_of("/dev/null")));
    ASSERT_EQ(::mkfifo((folder / "pipe").c_str(), 0600), 0);
    const int reader = ::open((folder / "pipe").c_str(), O_RDONLY | O_NONBLOCK);
    EXPECT_TRUE(write_whole(folder / "pipe", "through"));
    char text[16] = {};
    EXPECT_EQ(::read(reader, text, sizeof text), 7);
    EXPECT_STREQ(text, "through");
    ::close(reader);
    EXPECT_TRUE(S_ISFIFO(mode_of(folder / "pipe")));
}

TEST(OutputFile, FailuresAreReportedAndLeaveNoFiles) {
    TestFolder folder;
    EXPECT_FALSE(write_whole("/dev/full", "x"));
    EXPECT_FALSE(write_whole(folder / "no/such", "x"));
    EXPECT_FALSE(write_whole(folder / "", "x")) << "a directory";
    EXPECT_TRUE(folder.names().empty());
}

}  // namespace
}  // namespace ashlar::cli
