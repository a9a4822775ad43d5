// Opens a database whose background jobs wait in a JobQueue instead of running on threads.
#pragma once

#include <rocksdb/listener.h>

#include <memory>
#include <string>

#include "job_queue.h"
#include "versions.h"

namespace ashlar::rocks {

/// An open schedules the deletion of obsolete files before its last steps. If one of those fails, RocksDB closes the
/// database within the same call and waits for that job, which it cannot cancel. Just before, it releases its handles
/// without holding its mutex, and that is the last opportunity to run the job on this thread.
class DrainBeforeClose final : public rocksdb::EventListener {
public:
    explicit DrainBeforeClose(JobQueue& jobs) : jobs_(jobs) {}
    void OnColumnFamilyHandleDeletionStarted(rocksdb::ColumnFamilyHandle*) override {
        while (jobs_.run(JobQueue::flush)) continue;
    }

private:
    JobQueue& jobs_;
};

/// `options.env` must schedule its jobs in `jobs`. After a successful open, the replayed log files have been deleted.
inline rocksdb::Status open_with_queue(rocksdb::Options options, const std::string& path, JobQueue& jobs,
                                       std::unique_ptr<rocksdb::DB>& out) {
    options.listeners.push_back(std::make_shared<DrainBeforeClose>(jobs));
    rocksdb::Status status = open_db(options, path, out);
    while (status.ok() && jobs.run(JobQueue::flush)) continue;
    return status;
}

}  // namespace ashlar::rocks
