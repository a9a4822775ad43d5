// Checks that RocksDB returns an error, and does not hang, if opening a database fails after background jobs were
// scheduled. No thread runs those jobs, so the failed open must not wait for them.
//
// usage: failed_open_test EMPTY_DIRECTORY
#include <rocksdb/convenience.h>
#include <rocksdb/file_system.h>
#include <unistd.h>

#include <cstdio>

#include "host_env.h"
#include "open_with_queue.h"

namespace {

using namespace ashlar::rocks;

/// A file system that cannot create the OPTIONS file. This makes an open fail at its very end, after scheduling jobs.
class FilesWithoutOptions final : public rocksdb::FileSystemWrapper {
public:
    FilesWithoutOptions() : FileSystemWrapper(rocksdb::FileSystem::Default()) {}
    const char* Name() const override { return "FilesWithoutOptions"; }
    rocksdb::IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                      std::unique_ptr<rocksdb::FSWritableFile>* out,
                                      rocksdb::IODebugContext* debug) override {
        if (path.find("/OPTIONS") != std::string::npos) return rocksdb::IOStatus::IOError("refused by the test");
        return target()->NewWritableFile(path, options, out, debug);
    }
};

/// Opens the database, runs `work` if that succeeds, and closes it.
template <class Work>
rocksdb::Status with_database(const std::shared_ptr<rocksdb::FileSystem>& files, const char* path, Work work) {
    JobQueue jobs;
    HostEnv env(files, std::make_shared<HostClock>(), jobs);
    rocksdb::Options options;
    options.env = &env;
    options.info_log = std::make_shared<SilentLogger>();
    options.create_if_missing = options.avoid_unnecessary_blocking_io = true;
    require_options_file(options, true);
    std::unique_ptr<rocksdb::DB> db;
    if (auto opened = open_with_queue(options, path, jobs, db); !opened.ok()) return opened;
    rocksdb::Status status = work(*db);
    rocksdb::CancelAllBackgroundWork(db.get(), false);
    while (jobs.run(JobQueue::flush) || jobs.run(JobQueue::compaction)) continue;
    return status;
}

}  // namespace

int main(int count, char** words) {
    if (count != 2) return 2;
    ::alarm(300);  // SIGALRM ends the process if an open hangs.
    const auto usual = rocksdb::FileSystem::Default();
    std::string value;
    const auto put = [](rocksdb::DB& db) { return db.Put({}, "key", "value"); };
    const auto get = [&value](rocksdb::DB& db) { return db.Get({}, "key", &value); };
    const rocksdb::Status written = with_database(usual, words[1], put);
    const rocksdb::Status failed = with_database(std::make_shared<FilesWithoutOptions>(), words[1], get);
    const rocksdb::Status read = with_database(usual, words[1], get);
    std::printf("first open: %s\nsecond open: %s\nthird open: %s\n", written.ToString().c_str(),
                failed.ToString().c_str(), read.ToString().c_str());
    const bool has_reason = failed.ToString().find("refused by the test") != std::string::npos;
    return written.ok() && has_reason && read.ok() && value == "value" ? 0 : 1;
}
