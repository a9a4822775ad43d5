#include "backup/transfer.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <thread>

#include "backup/file_check.h"
#include "backup/side_by_side.h"
#include "common/signals.h"
#include "import/batch.h"
#include "kit/hash.h"

namespace ashlar::cli::backup {
namespace {

constexpr int upload_tries = 4;
constexpr std::chrono::seconds upload_pause{1};

/// Calls act(again) until it succeeds or the attempts run out. `act` clears `again` if a retry would not help.
Result<Done> with_tries(const Store& store, const std::function<Result<Done>(bool& again)>& act) {
    auto pause = upload_pause;
    for (int tries = 1;; ++tries) {
        bool again = store.directory().empty() && tries < upload_tries;
        auto done = act(again);
        if (done || !again || interrupted() != 0) return done;
        std::this_thread::sleep_for(pause);
        pause *= 2;
    }
}

}  // namespace

Result<Done> store_text(Store& store, const std::string& name, const std::string& text) {
    return with_tries(store, [&](bool&) -> Result<Done> {
        auto file = store.write(name);
        if (!file) return file.failure();
        if (auto written = (*file)->write(text); !written) return written;
        return (*file)->finish();
    });
}

Result<Done> Transfer::copy_one(Job& job, NodeCheckpoint::Link& link, ByteProgress& progress) {
    const NodeCheckpoint& checkpoint = checkpoints_[job.node];
    return with_tries(store_, [&](bool& again) -> Result<Done> {
        job.file.object = job.file.identity(checkpoint.node().node) + "-" + random_name_part() + ".data";
        kit::Hasher hash;
        bool stored = true;
        auto file = store_.write(job.file.object);
        if (!file) return file.failure();
        auto done = checkpoint.copy(link, job.from, [&](std::string_view piece) {
            hash.add(piece);
            progress.add(piece.size());
            auto written = (*file)->write(piece);
            stored = static_cast<bool>(written);
            return written;
        });
        again = again && (done || !stored);  // Retry only failures of the store; node reads were retried already.
        if (done) done = (*file)->finish();
        job.file.checksum = hash.value();
        job.copied = static_cast<bool>(done);
        return done;
    });
}

Result<Done> Transfer::copy(std::vector<Job*>& jobs, ByteProgress& progress,
                            const std::function<Result<Done>(Job&)>& copied,
                            const std::function<Result<Done>()>& meanwhile) {
    std::mutex mutex;
    std::vector<std::map<std::size_t, std::unique_ptr<NodeCheckpoint::Link>>> links(std::max<std::size_t>(lanes_, 1));
    return side_by_side(
        jobs.size(), lanes_,
        [&](std::size_t i, std::size_t lane) -> Result<Done> {
            if (interrupted() != 0) return failed("interrupted");
            Job& job = *jobs[i];
            auto& link = links[lane][job.node];
            if (!link) {
                Route route = session_.admin_route;
                route.endpoints = {checkpoints_[job.node].endpoint()};
                link = std::make_unique<NodeCheckpoint::Link>(route);
            }
            if (auto done = copy_one(job, *link, progress); !done) return done;
            const std::scoped_lock lock(mutex);
            return copied(job);
        },
        meanwhile);
}

Result<std::vector<Transfer::Bad>> Transfer::check(std::vector<Job*> jobs, std::uint64_t bytes_most,
                                                   const std::function<Result<Done>()>& meanwhile) {
    std::ranges::stable_sort(jobs, {}, [](const Job* job) { return job->file.read_us; });
    std::size_t count = 0;
    for (std::uint64_t bytes = 0; count < jobs.size() && bytes < bytes_most; ++count) bytes += jobs[count]->file.bytes;
    std::uint64_t bytes = 0;
    for (std::size_t i = 0; i < count; ++i) bytes += jobs[i]->file.bytes;
    ByteProgress progress(session_.out, "read back", bytes);
    std::vector<Bad> out;
    std::mutex mutex;
    auto done = side_by_side(
        count, lanes_,
        [&](std::size_t i, std::size_t) -> Result<Done> {
            BackupFile& file = jobs[i]->file;
            const FileState state = repeated(store_, [&] {
                return read_file(store_, file, [&](std::string_view piece) -> Result<Done> {
                    progress.add(piece.size());
                    return Done{};
                });
            });
            if (interrupted() != 0) return failed("interrupted");
            const std::scoped_lock lock(mutex);
            if (state.whole()) file.read_us = import::now_us();
            if (!state.whole()) out.push_back({jobs[i], state.why});
            return Done{};
        },
        meanwhile);
    if (!done) return done.failure();
    return out;
}

}  // namespace ashlar::cli::backup
