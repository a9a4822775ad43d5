// Opens a database whose background jobs wait in a JobQueue instead of running on threads.
#pragma once

#include <rocksdb/listener.h>

#include <memory>
#include <string>

#include "job_queue.h"
#include "versions.h"

namespace ashlar::rocks {

/// Runs the queued jobs when opening the database fails, to avoid a deadlock. DB::Open() queues a job that deletes
/// obsolete files, and waits for that job if it fails later. Just before waiting, it releases its column family handles
/// without holding its mutex, so this listener runs the job from that callback.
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
