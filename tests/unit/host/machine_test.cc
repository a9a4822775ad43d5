// Tests the node's use of its machine: the data directory, the log, the ready file and the ports.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <boost/asio/io_context.hpp>
#include <filesystem>
#include <fstream>
#include <set>
#include <thread>

#include "host/files/data_directory.h"
#include "host/files/volumes.h"
#include "host/log/console_line.h"
#include "host/log/console_log.h"
#include "host/log/log_writer.h"
#include "host/metrics/metrics.h"
#include "host/net/bound_port.h"
#include "kit/text.h"
#include "scratch.h"
#include "server/main/ready_file.h"

namespace {

std::set<ino_t>& synced_directories() {
    static std::set<ino_t> inodes;
    return inodes;
}

}  // namespace

/// Replaces the C library's fsync() and records what is synced.
extern "C" int fsync(int file) {
    struct stat facts {};
    if (::fstat(file, &facts) == 0) synced_directories().insert(facts.st_ino);
    return static_cast<int>(::syscall(SYS_fsync, file));
}

namespace ashlar::host {
namespace {

using test::Scratch;

ino_t inode_of(const std::string& path) {
    struct stat facts {};
    return ::stat(path.c_str(), &facts) == 0 ? facts.st_ino : 0;
}

TEST(DataDirectory, OpeningSyncsTheDirectoryAndItsParent) {
    Scratch scratch;
    for (const char* start : {"first", "second"}) {
        SCOPED_TRACE(start);
        synced_directories().clear();
        ASSERT_TRUE(DataDirectory::open(scratch / "data", 100).has_value());
        EXPECT_TRUE(synced_directories().contains(inode_of(scratch.path()))) << "the directory above";
        EXPECT_TRUE(synced_directories().contains(inode_of(scratch / "data")));
    }
}

TEST(DataDirectory, TheEngineDirectoryMayBeALinkToAnotherDisk) {
    Scratch scratch;
    std::filesystem::create_directories(scratch / "disk2/engine");
    std::filesystem::create_directory(scratch / "data");
    std::filesystem::create_directory_symlink(scratch / "disk2/engine", scratch / "data/engine");
    synced_directories().clear();
    auto opened = DataDirectory::open(scratch / "data", 100);
    ASSERT_TRUE(opened.has_value()) << opened.error().detail;
    ASSERT_TRUE(opened->engine->create("file").has_value());
    EXPECT_TRUE(std::filesystem::exists(scratch / "disk2/engine/file"));
    EXPECT_TRUE(synced_directories().contains(inode_of(scratch / "disk2")));
}

TEST(DataDirectory, OnlyTheInnermostFileSystemOfTheDirectoryMustBeMounted) {
    Scratch scratch;
    const auto is_mounted = [&](const std::string& path, const std::string& listed, const std::string& mounted) {
        std::ofstream(scratch / "fstab") << "# A comment\n/dev/sda2 none swap sw 0 0\n" << listed;
        std::ofstream(scratch / "mounts") << "/dev/sda1 / ext4 rw 0 0\n" << mounted;
        return !missing_volume(path, scratch / "mounts", scratch / "fstab");
    };
    const std::string outer = "/dev/sdb /my\\040disk/ xfs nofail\n", inner = "/dev/sdc /my\\040disk/a xfs rw 0 0\n";
    EXPECT_FALSE(is_mounted("/my disk", outer, ""));
    EXPECT_FALSE(is_mounted("/my disk/a", outer, ""));
    EXPECT_FALSE(is_mounted("/my disk/a", outer + inner, outer));
    EXPECT_TRUE(is_mounted("/my disk/a", outer, outer));
    EXPECT_TRUE(is_mounted("/my disk/a", outer + inner, inner));
    EXPECT_TRUE(is_mounted("/my disk/ab", outer + inner, outer));
    EXPECT_FALSE(missing_volume("/my disk", scratch / "mounts", scratch / "no fstab"));
}

TEST(DataDirectory, AMissingVolumeIsFoundThroughSymbolicLinks) {
    Scratch scratch;
    const auto is_missing = [&](const std::string& path, const std::string& listed, const std::string& mounted) {
        std::ofstream(scratch / "fstab") << "/dev/sdb " << scratch / listed << " xfs nofail\n";
        std::ofstream(scratch / "mounts")
            << "/dev/sda / ext4 rw\n/dev/sdb " << real_path(scratch / mounted) << " xfs rw\n";
        return missing_volume(scratch / path, scratch / "mounts", scratch / "fstab").has_value();
    };
    std::filesystem::create_directories(scratch / "var/mnt/disk");
    std::filesystem::create_symlink("var/mnt", scratch / "mnt");
    std::filesystem::create_symlink(scratch / "mnt/disk", scratch / "link");
    std::filesystem::create_symlink("var/../mnt/disk/absent", scratch / "dangling");
    std::filesystem::create_symlink(scratch / "elsewhere", scratch / "var/mnt/disk/out");
    for (const char* listed : {"mnt/disk", "var/mnt/disk", "link"})
        for (const char* path : {"mnt/disk/a", "var/mnt/disk", "link", "dangling/", "dangling/a", "link/out"}) {
            EXPECT_TRUE(is_missing(path, listed, "other")) << path << " on " << listed;
            EXPECT_FALSE(is_missing(path, listed, "var/mnt/disk")) << path << " on " << listed;
        }
    std::filesystem::create_symlink("loop", scratch / "loop");
    EXPECT_FALSE(is_missing("loop", "link", "other"));
}

TEST(DataDirectory, TheOperatorIsWarnedIfMountingAVolumeWouldHideData) {
    Scratch scratch;
    std::filesystem::create_directory(scratch / "data");
    std::ofstream(scratch / "fstab") << "/dev/sdb " << scratch / "data"
                                     << " xfs nofail\n";
    std::ofstream(scratch / "mounts") << "/dev/sda / ext4 rw\n";
    const auto message = [&] {
        return missing_volume(scratch / "data", scratch / "mounts", scratch / "fstab").value().message();
    };
    EXPECT_NE(message().find("not mounted: mount it"), std::string::npos);
    std::ofstream(scratch / "data/ledger") << "text";
    EXPECT_NE(message().find("mounting would hide that data"), std::string::npos);
}

/// A pipe with the smallest buffer.
class SmallPipe {
public:
    SmallPipe() {
        int ends[2];
        if (::pipe2(ends, O_CLOEXEC) != 0) std::abort();
        reader_ = FileDescriptor(ends[0]);
        writer = FileDescriptor(ends[1]);
        (void)::fcntl(writer.get(), F_SETPIPE_SZ, 4096);
    }
    /// Reads until `words` appear or the pipe ends.
    std::string read_until(const std::string& words) {
        std::string out;
        char piece[1000];
        while (out.find(words) == std::string::npos) {
            const ssize_t n = ::read(reader_.get(), piece, sizeof piece);
            if (n <= 0) break;
            out.append(piece, static_cast<std::size_t>(n));
        }
        return out;
    }
    void close_reader() { reader_ = FileDescriptor(); }
    FileDescriptor writer;

private:
    FileDescriptor reader_;
};

std::string lost_note(std::uint64_t lost) {
    return kit::text("lost ", lost, "\n");
}

std::size_t lines_in(const std::string& text) {
    return static_cast<std::size_t>(std::count(text.begin(), text.end(), '\n'));
}

TEST(LogWriter, DropsAndCountsLinesInsteadOfBlockingWhenTheReaderStalls) {
    SmallPipe pipe;
    auto meter = std::make_shared<Metrics>();
    LogWriter lines(pipe.writer.get(), meter, lost_note);
    const std::string line = std::string(99, 'x') + "\n";
    const std::size_t written = 2 * LogWriter::room_bytes / line.size();
    for (std::size_t i = 0; i < written; ++i) lines.write(line);  // This must not block.
    const auto lost = static_cast<std::size_t>(meter->counter("log_lines_lost").value.load());
    EXPECT_GT(lost, written / 3);
    std::string said = pipe.read_until("lost ");
    if (!said.ends_with('\n')) said += pipe.read_until("\n");
    EXPECT_NE(said.find(kit::text("lost ", lost, "\n")), std::string::npos) << said.substr(said.size() - 200);
    EXPECT_EQ(lines_in(said), written - lost + 1) << "each line is there or counted";
    ASSERT_TRUE(lines.drain(seconds(60)));
    lines.write("again\n");
    EXPECT_EQ(pipe.read_until("again\n"), "again\n");
}

TEST(LogWriter, ShutsDownEvenIfNobodyReads) {
    SmallPipe pipe;
    auto meter = std::make_shared<Metrics>();
    std::atomic<bool> has_ended = false;
    {
        // The log thread outlives its LogWriter, and releases the meter when it ends.
        LogWriter lines(pipe.writer.get(), std::shared_ptr<Meter>(meter.get(), [&](Meter*) { has_ended = true; }),
                        lost_note);
        for (int i = 0; i < 1000; ++i) lines.write(std::string(99, 'x') + "\n");
    }
    pipe.close_reader();  // Let the log thread end.
    ::signal(SIGPIPE, SIG_IGN);
    while (!has_ended) ::usleep(1000);
    LogWriter lines(pipe.writer.get(), meter, lost_note);
    lines.write("to nobody\n");
    EXPECT_TRUE(lines.drain(seconds(60))) << "what is refused is not waited for";
    EXPECT_GE(meter->counter("log_lines_lost").value.load(), 1);
}

TEST(ConsoleLog, ALineHasTheLocalTimeWithItsOffsetAndTheLevel) {
    const auto lines_in = [](const char* zone) {
        ::setenv("TZ", zone, 1);
        ::tzset();
        std::string lines;
        for (LogLevel level : {LogLevel::debug, LogLevel::info, LogLevel::warn, LogLevel::error})
            lines += console_line(WallTime{86'400'007'999}, level, "{text}");
        return lines;
    };
    const char* const zone = ::getenv("TZ");
    const std::string before = zone == nullptr ? "" : zone;
    EXPECT_EQ(lines_in("UTC0"),
              "1970-01-02T00:00:00.007+00:00 debug {text}\n1970-01-02T00:00:00.007+00:00 info {text}\n"
              "1970-01-02T00:00:00.007+00:00 warning {text}\n1970-01-02T00:00:00.007+00:00 error {text}\n");
    EXPECT_TRUE(lines_in("NST3:30").starts_with("1970-01-01T20:30:00.007-03:30 debug "));
    zone == nullptr ? ::unsetenv("TZ") : ::setenv("TZ", before.c_str(), 1);
    ::tzset();
}

TEST(ConsoleLog, QueuedLinesAreFlushedAtACrash) {
    constexpr int lines = 3000;
    for (int number : {SIGABRT, SIGSEGV}) {
        SmallPipe pipe;
        const pid_t child = ::fork();
        ASSERT_GE(child, 0);
        if (child == 0) {
            ::dup2(pipe.writer.get(), STDERR_FILENO);
            ConsoleLog log(LogLevel::info, std::make_shared<Metrics>());
            for (int i = 1; i <= lines; ++i) log.write(LogLevel::info, kit::text("line ", i, "."));
            ::raise(number);
            ::_exit(0);
        }
        pipe.writer = FileDescriptor();
        const std::string said = pipe.read_until("never said");
        int status = 0;
        ASSERT_EQ(::waitpid(child, &status, 0), child);
        EXPECT_NE(said.find(kit::text("line ", lines, ".")), std::string::npos);
        EXPECT_TRUE(!WIFEXITED(status) || WEXITSTATUS(status) != 0) << "it ends as it would have";
    }
}

TEST(ReadyFile, ExistsOnlyWhileItsProcessServes) {
    Scratch scratch;
    const std::string path = scratch / "ready";
    std::ofstream(path) << "of a process that was killed\n";
    server::ReadyFile first(path);
    EXPECT_FALSE(std::filesystem::exists(path)) << "before a start";
    ASSERT_TRUE(first.write("first").has_value());
    {
        server::ReadyFile refused(path);
        EXPECT_TRUE(std::filesystem::exists(path)) << "a second start does not take it from a node that runs";
    }
    EXPECT_TRUE(std::filesystem::exists(path));
    std::string line;
    std::getline(std::ifstream(path), line);
    EXPECT_EQ(line, "first");
    first.remove();
    EXPECT_FALSE(std::filesystem::exists(path));
}

TEST(BoundPort, IsExclusiveEvenBeforeItListens) {
    boost::asio::io_context io;
    boost::asio::ip::tcp::acceptor first(io);
    auto at = bind_port(first, *parse_address("127.0.0.1:0"), "clients");
    ASSERT_TRUE(at.has_value()) << at.error().detail;
    boost::asio::ip::tcp::acceptor second(io);
    auto refused = bind_port(second, *parse_address(*at), "clients");
    ASSERT_FALSE(refused.has_value());
    EXPECT_NE(refused.error().detail.find(*at), std::string::npos) << refused.error().detail;
}

TEST(BoundPort, CanBeBoundAgainWhileOldConnectionsAreInTimeWait) {
    boost::asio::io_context io;
    std::string at = "127.0.0.1:0";
    for (int start = 0; start < 3; ++start) {
        SCOPED_TRACE(start);
        boost::asio::ip::tcp::acceptor acceptor(io);
        auto bound = bind_port(acceptor, *parse_address(at), "clients");
        ASSERT_TRUE(bound.has_value()) << bound.error().detail;
        at = *bound;
        ASSERT_TRUE(listen_port(acceptor, "clients").has_value());
        // This side closes first, so that the connection lingers on this port (TIME_WAIT).
        boost::asio::ip::tcp::socket client(io);
        client.connect(acceptor.local_endpoint());
        acceptor.accept().close();
        char nothing = 0;
        boost::system::error_code ended;
        client.read_some(boost::asio::buffer(&nothing, 1), ended);
        client.close();
    }
}

}  // namespace
}  // namespace ashlar::host
