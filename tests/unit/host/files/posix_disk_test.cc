#include "host/files/posix_disk.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <vector>

#include "host/files/directory_lock.h"
#include "host/files/posix_file.h"
#include "scratch.h"

namespace ashlar::host {
namespace {

using test::Scratch;

std::unique_ptr<PosixDisk> disk_on(const Scratch& scratch) {
    return std::move(*PosixDisk::on(scratch.path()));
}

Bytes all_of(Disk& disk, const std::string& path) {
    auto file = disk.open(path);
    Bytes out;
    EXPECT_TRUE(file && (*file)->read(0, static_cast<std::size_t>((*file)->size()), out)) << path;
    return out;
}

TEST(PosixDisk, AppendsAndReadsBack) {
    Scratch scratch;
    auto disk = disk_on(scratch);
    auto file = disk->create("log");
    ASSERT_TRUE(file.has_value());
    ASSERT_TRUE((*file)->append("hello ").has_value());
    ASSERT_TRUE((*file)->append("world").has_value());
    ASSERT_TRUE((*file)->sync().has_value());
    EXPECT_EQ((*file)->size(), 11u);
    EXPECT_EQ(all_of(*disk, "log"), "hello world");
    auto reader = disk->open("log");
    Bytes out = "old";
    ASSERT_TRUE((*reader)->read(6, 100, out).has_value());
    EXPECT_EQ(out, "world");
    ASSERT_TRUE((*reader)->read(50, 1, out).has_value());
    EXPECT_EQ(out, "");
}

TEST(PosixDisk, ASyncFailsIfTheFileWasRemovedAlthoughItHasAHardLinkElsewhere) {
    Scratch scratch, snapshot;
    auto disk = disk_on(scratch);
    auto file = disk->create("new");
    ASSERT_TRUE(file.has_value());
    ASSERT_TRUE(disk->rename("new", "log").has_value());
    std::filesystem::create_hard_link(scratch.path() + "/log", snapshot.path() + "/log");
    EXPECT_TRUE((*file)->sync().has_value());
    std::filesystem::remove(scratch.path() + "/log");
    const auto synced = (*file)->sync();
    ASSERT_FALSE(synced.has_value());
    EXPECT_EQ(synced.error().code, Code::unavailable);
    std::filesystem::create_hard_link(snapshot.path() + "/log", scratch.path() + "/log");
    EXPECT_TRUE((*file)->sync().has_value()) << "the file has been put back";
}

TEST(PosixDisk, AFileThatIsRenamedByLinkingAndRemovingCanStillBeSynced) {
    Scratch scratch;
    auto disk = disk_on(scratch);
    auto file = disk->create("new");
    ASSERT_TRUE(file.has_value());
    ASSERT_TRUE(disk->link("new", "log").has_value());
    ASSERT_TRUE(disk->remove("new").has_value());
    EXPECT_TRUE((*file)->sync().has_value());
}

TEST(PosixDisk, ReadsWithoutWaitingGiveAllOrNothing) {
    Scratch scratch;
    auto disk = disk_on(scratch);
    auto file = disk->create("log");
    ASSERT_TRUE((*file)->append("hello world").has_value());
    auto reader = disk->open("log");
    Bytes out = "old";
    // Whether the file system can tell is its own affair.
    if ((*reader)->read_now(6, 5, out)) {
        EXPECT_EQ(out, "world");
    }
    EXPECT_FALSE((*reader)->read_now(6, 6, out)) << "beyond the end";
    EXPECT_FALSE((*reader)->read_now(~std::uint64_t{0}, 6, out));
    ASSERT_TRUE((*reader)->read(6, 100, out).has_value());
    EXPECT_EQ(out, "world");
}

TEST(PosixDisk, AReaderSeesWhatWasAppendedSinceItOpened) {
    Scratch scratch;
    auto disk = disk_on(scratch);
    auto file = disk->create("log");
    ASSERT_TRUE((*file)->append("hello").has_value());
    auto reader = disk->open("log");
    ASSERT_TRUE((*file)->append(" world").has_value());
    Bytes out;
    ASSERT_TRUE((*reader)->read(3, 100, out).has_value());
    EXPECT_EQ(out, "lo world");
    ASSERT_EQ(::truncate((scratch / "log").c_str(), 4), 0);
    ASSERT_TRUE((*reader)->read(3, 2, out).has_value());
    EXPECT_EQ(out, "l");
}

TEST(PosixDisk, ReservedRoomIsZerosBehindTheLastAppend) {
    Scratch scratch;
    auto disk = disk_on(scratch);
    auto file = disk->create("log");
    ASSERT_TRUE((*file)->append("abc").has_value());
    ASSERT_TRUE((*file)->reserve(1'000'000).has_value());
    struct stat before {};
    ASSERT_EQ(::stat((scratch / "log").c_str(), &before), 0);
    ASSERT_TRUE((*file)->append("def").has_value());
    struct stat after {};
    ASSERT_EQ(::stat((scratch / "log").c_str(), &after), 0);
    EXPECT_EQ(before.st_size, 1'000'003);
    EXPECT_EQ(after.st_size, before.st_size);
    EXPECT_EQ(after.st_blocks, before.st_blocks);
    EXPECT_EQ((*file)->size(), 6u);
    Bytes held = all_of(*disk, "log");
    EXPECT_EQ(held.substr(0, 6), "abcdef");
    EXPECT_EQ(held.find_first_not_of('\0', 6), Bytes::npos);
    ASSERT_TRUE((*file)->reserve(10).has_value()) << "room enough is there already";
    ASSERT_EQ(::stat((scratch / "log").c_str(), &after), 0);
    EXPECT_EQ(after.st_size, before.st_size);
}

/// Bytes that this thread has handed to write calls; 0 where the kernel does not count them.
std::uint64_t bytes_written() {
    std::ifstream counts("/proc/thread-self/io");
    std::string name;
    for (std::uint64_t count = 0; counts >> name >> count;)
        if (name == "wchar:") return count;
    return 0;
}

TEST(PosixDisk, ZerosAreWrittenOnlyAheadOfSmallSyncs) {
    constexpr std::uint64_t room = 200'000;
    Scratch scratch;
    auto disk = disk_on(scratch);
    auto file = disk->create("log");
    const auto zeros_after = [&](std::uint64_t syncs) {
        for (std::uint64_t sync = 0; sync < syncs; ++sync)
            EXPECT_TRUE((*file)->append(Bytes(room / syncs, 'x')).has_value() && (*file)->sync().has_value());
        const std::uint64_t before = bytes_written();
        EXPECT_TRUE((*file)->reserve(room).has_value());
        const std::uint64_t written = bytes_written() - before;
        EXPECT_EQ(all_of(*disk, "log"), Bytes((*file)->size(), 'x') + Bytes(room, '\0'));
        return written;
    };
    const std::vector<std::uint64_t> zeros{zeros_after(4), zeros_after(1), zeros_after(1), zeros_after(4)};
    if (bytes_written() == 0) GTEST_SKIP() << "this kernel does not count what a thread writes";
    EXPECT_EQ(zeros, (std::vector<std::uint64_t>{room, 0, 0, room}));
}

TEST(PosixDisk, NamesFollowTheContract) {
    Scratch scratch;
    auto disk = disk_on(scratch);
    ASSERT_TRUE(disk->make_directory("d").has_value());
    ASSERT_TRUE(disk->make_directory("d").has_value()) << "an existing directory is fine";
    ASSERT_TRUE(disk->create("d/b").has_value());
    ASSERT_TRUE(disk->create("d/a").has_value());
    EXPECT_EQ(disk->create("d/a").error().code, Code::io) << "an existing file is not";
    EXPECT_EQ(disk->make_directory("d/a").error().code, Code::io);
    EXPECT_EQ(disk->make_directory("x/y").error().code, Code::not_found);
    EXPECT_EQ(*disk->list("d"), (std::vector<std::string>{"a", "b"}));
    EXPECT_EQ(*disk->list(""), std::vector<std::string>{"d"});
    EXPECT_EQ(disk->list("none").error().code, Code::not_found);
    EXPECT_EQ(disk->open("none").error().code, Code::not_found);
    EXPECT_NE(disk->open("none").error().detail.find("/none: No such file"), std::string::npos);
    ASSERT_TRUE(disk->link("d/a", "d/c").has_value());
    EXPECT_EQ(disk->link("d/a", "d/b").error().code, Code::io);
    ASSERT_TRUE(disk->rename("d/c", "d/b").has_value());
    EXPECT_EQ(disk->remove("d").error().code, Code::io) << "a full directory stays";
    ASSERT_TRUE(disk->remove("d/a").has_value());
    ASSERT_TRUE(disk->remove("d/b").has_value());
    EXPECT_EQ(disk->remove("d/b").error().code, Code::not_found);
    ASSERT_TRUE(disk->sync_directory("d").has_value());
    ASSERT_TRUE(disk->remove("d").has_value());
    ASSERT_TRUE(disk->sync_directory("").has_value());
    EXPECT_GT(*disk->free_bytes(), 0u);
}

TEST(PosixDisk, PathsMayNotLeaveTheDirectory) {
    Scratch scratch;
    auto disk = disk_on(scratch);
    for (const char* path : {"../x", "a/../x", "/etc/passwd", "a//b", "./a", "", "a/", ".."}) {
        EXPECT_FALSE(disk->create(path).has_value()) << path;
        EXPECT_FALSE(disk->open(path).has_value()) << path;
        EXPECT_FALSE(disk->remove(path).has_value()) << path;
        EXPECT_FALSE(disk->rename(path, "fine").has_value()) << path;
        EXPECT_FALSE(disk->link("fine", path).has_value()) << path;
    }
    EXPECT_FALSE(disk->create(std::string("a\0b", 3)).has_value());
}

/// Counts the files below a directory that this process has open.
int open_below(const std::string& directory) {
    int count = 0;
    for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd")) {
        std::error_code gone;
        if (std::filesystem::read_symlink(entry, gone).string().starts_with(directory + "/")) ++count;
    }
    return count;
}

TEST(PosixDisk, ReadsMoreFilesThanItKeepsOpen) {
    Scratch scratch;
    auto disk = std::move(*PosixDisk::on(scratch.path(), 4));
    std::vector<std::unique_ptr<ReadFile>> readers;
    for (int i = 0; i < 20; ++i) {
        const std::string name = "f" + std::to_string(i);
        ASSERT_TRUE((*disk->create(name))->append(name).has_value());
        readers.push_back(std::move(*disk->open(name)));
        EXPECT_LE(open_below(scratch.path()), 4);
    }
    // A reader keeps its file, open or not, after the file was removed and after its name was given to another.
    ASSERT_TRUE(disk->remove("f0").has_value());
    ASSERT_TRUE(disk->rename("f2", "f1").has_value());
    Bytes out;
    for (int turn = 0; turn < 2; ++turn)
        for (std::size_t i = 0; i < readers.size(); ++i) {
            auto read = readers[i]->read(0, 100, out);
            ASSERT_TRUE(read.has_value()) << read.error().detail;
            EXPECT_EQ(out, "f" + std::to_string(i));
            EXPECT_LE(open_below(scratch.path()), 4 + 3);
        }
    readers.clear();
    EXPECT_EQ(open_below(scratch.path()), 0);
}

TEST(PosixDisk, FilesThatAreOnlyReadMakeRoomForNewOnes) {
    Scratch scratch;
    auto disk = disk_on(scratch);
    std::vector<std::unique_ptr<ReadFile>> readers;
    for (int i = 0; i < 8; ++i) {
        ASSERT_TRUE(disk->create("f" + std::to_string(i)).has_value());
        readers.push_back(std::move(*disk->open("f" + std::to_string(i))));
    }
    rlimit before{};
    ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
    const int highest = ::dup(0);
    ::close(highest);
    rlimit few{static_cast<rlim_t>(highest), before.rlim_max};
    ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &few), 0);
    auto made = disk->create("new");
    auto listed = disk->list("");
    readers.clear();
    std::vector<std::unique_ptr<AppendFile>> all;
    Result<std::unique_ptr<AppendFile>> more = disk->create("more0");
    for (int i = 1; more && i < 1000; more = disk->create("more" + std::to_string(i++)))
        all.push_back(std::move(*more));
    ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &before), 0);
    EXPECT_TRUE(made.has_value()) << made.error().detail;
    EXPECT_TRUE(listed.has_value());
    ASSERT_FALSE(more.has_value());
    EXPECT_EQ(more.error().code, Code::overloaded) << "it passes";
    EXPECT_NE(more.error().detail.find("LimitNOFILE"), std::string::npos) << more.error().detail;
}

TEST(PosixDisk, NoticesThatItsDirectoryIsGone) {
    Scratch scratch;
    std::filesystem::create_directory(scratch / "data");
    auto disk = std::move(*PosixDisk::on(scratch / "data"));
    ASSERT_TRUE(disk->free_bytes().has_value());
    std::filesystem::rename(scratch / "data", scratch / "elsewhere");
    EXPECT_EQ(disk->free_bytes().error().code, Code::unavailable);
    std::filesystem::create_directory(scratch / "data");
    EXPECT_NE(disk->free_bytes().error().detail.find("was replaced while"), std::string::npos);
    std::filesystem::remove(scratch / "data");
    std::filesystem::rename(scratch / "elsewhere", scratch / "data");
    EXPECT_TRUE(disk->free_bytes().has_value()) << "that passes";
    std::filesystem::remove(scratch / "data");
    EXPECT_EQ(disk->free_bytes().error().code, Code::unavailable);
}

TEST(PosixDisk, ADirectoryMayBeALink) {
    Scratch scratch;
    auto disk = disk_on(scratch);
    std::filesystem::create_directory(scratch / "other");
    std::filesystem::create_directory_symlink(scratch / "other", scratch / "engine");
    EXPECT_TRUE(disk->make_directory("engine").has_value());
    std::filesystem::remove(scratch / "other");
    const auto refused = disk->make_directory("engine");
    ASSERT_FALSE(refused.has_value());
    EXPECT_NE(refused.error().detail.find("a dangling symbolic link"), std::string::npos) << refused.error().detail;
}

TEST(PosixDisk, AnAppendWithoutRoomMayBeMadeAgain) {
    Scratch scratch;
    auto disk = disk_on(scratch);
    auto file = std::move(*disk->create("log"));
    ASSERT_TRUE(file->append("one ").has_value());
    rlimit before{};
    ASSERT_EQ(::getrlimit(RLIMIT_FSIZE, &before), 0);
    rlimit few{6, before.rlim_max};
    auto was = ::signal(SIGXFSZ, SIG_IGN);
    ASSERT_EQ(::setrlimit(RLIMIT_FSIZE, &few), 0);
    auto refused = file->append("two three");  // two bytes of it are written
    ASSERT_EQ(::setrlimit(RLIMIT_FSIZE, &before), 0);
    ::signal(SIGXFSZ, was);
    ASSERT_FALSE(refused.has_value());
    EXPECT_EQ(refused.error().code, Code::no_space);
    EXPECT_EQ(file->size(), 4u);
    ASSERT_TRUE(file->append("2").has_value());
    EXPECT_EQ(file->size(), 5u);
    EXPECT_EQ(all_of(*disk, "log").substr(0, 5), "one 2");
}

TEST(PosixDisk, MissingDirectoryIsNotFound) {
    auto disk = PosixDisk::on("/nonexistent/ashlar");
    ASSERT_FALSE(disk.has_value());
    EXPECT_EQ(disk.error().code, Code::not_found);
}

TEST(PosixDisk, FullDiskIsNoSpace) {
    // /dev/full fails every write with ENOSPC.
    PosixAppendFile file(FileDescriptor(::open("/dev/full", O_WRONLY | O_CLOEXEC)), "/dev/full");
    auto refused = file.append("x");
    ASSERT_FALSE(refused.has_value());
    EXPECT_EQ(refused.error().code, Code::no_space);
    EXPECT_EQ(file.size(), 0u);
}

TEST(PosixDisk, NothingIsWrittenAfterAFailedSync) {
    int ends[2];
    ASSERT_EQ(::pipe(ends), 0);
    FileDescriptor reader(ends[0]);
    PosixAppendFile file((FileDescriptor(ends[1])), "pipe");  // a pipe cannot be synced
    EXPECT_FALSE(file.sync().has_value());
    EXPECT_FALSE(file.append("").has_value());
    EXPECT_FALSE(file.sync().has_value());
}

TEST(DirectoryLock, NamesTheOtherProcess) {
    Scratch scratch;
    int ready[2];
    int leave[2];
    ASSERT_EQ(::pipe(ready), 0);
    ASSERT_EQ(::pipe(leave), 0);
    pid_t child = ::fork();
    if (child == 0) {
        auto lock = DirectoryLock::take(scratch.path());
        char note = lock ? 'y' : 'n';
        (void)!::write(ready[1], &note, 1);
        (void)!::read(leave[0], &note, 1);
        ::_exit(0);
    }
    char note = 0;
    ASSERT_EQ(::read(ready[0], &note, 1), 1);
    ASSERT_EQ(note, 'y');
    auto refused = DirectoryLock::take(scratch.path());
    ASSERT_FALSE(refused.has_value());
    EXPECT_EQ(refused.error().code, Code::closed);
    EXPECT_NE(refused.error().detail.find("process " + std::to_string(child)), std::string::npos)
        << refused.error().detail;
    EXPECT_NE(refused.error().detail.find(scratch.path()), std::string::npos);
    ASSERT_EQ(::write(leave[1], &note, 1), 1);
    ASSERT_EQ(::waitpid(child, nullptr, 0), child);
    EXPECT_TRUE(DirectoryLock::take(scratch.path()).has_value()) << "the lock left with its holder";
}

}  // namespace
}  // namespace ashlar::host
