// One bulk load (BulkLoad) of fetched entries into the storage engine, from its first page to the commit.
//
// A load must be created before its first page is requested, so that the engine can cancel it if a purge or a drop
// makes its entries outdated. The engine's calls run on worker threads, one at a time. Event loop only.
#pragma once

#include <memory>
#include <optional>

#include "repair/session/fetched_page.h"
#include "repair/session/round_state.h"

namespace ashlar::repair {

class RangeLoad : public std::enable_shared_from_this<RangeLoad> {
public:
    /// The entries that have been added.
    struct Added {
        std::uint64_t entries = 0, bytes = 0;
        TokenRange tokens;
    };

    RangeLoad(RoundTools& tools, std::shared_ptr<Task> task, std::unique_ptr<BulkLoad> load)
        : tools_(tools), task_(std::move(task)), load_(std::move(load)) {}

    /// Opens a page and adds its entries. The first page waits while too many other loads hold memory.
    void add(const port::Turn& turn, std::shared_ptr<FetchedPage> page, Done done);
    // These two must not be called while a page is being added.
    bool is_full() const { return load_->is_full(); }
    const Added& added() const { return added_; }
    /// Makes the entries visible and durable, unless the round has been stopped.
    void commit(const port::Turn& turn, Done done);

private:
    void try_commit(const port::Turn& turn, Done done, unsigned tries);

    RoundTools& tools_;
    std::shared_ptr<Task> task_;
    std::unique_ptr<BulkLoad> load_;
    LoadLimits::Slot slot_;
    Added added_;
};

}  // namespace ashlar::repair
