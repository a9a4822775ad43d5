// Chooses the keys of one page from the fetched records and the snapshot's listing, collects their states, and works
// out how far the cursors may advance. This is a plain value: followers.h does the reads.
//
// A cursor passes a record only if the page delivers its key, and the key is always read after the record was fetched.
// A key that cannot be read thus holds back the logs that name it, and no others.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "feed/log_client.h"

namespace ashlar::feed {

/// The next keys of a snapshot, all within the follower's share.
struct Listing {
    std::vector<tables::ScanPlace> keys;
    std::optional<tables::ScanPlace> next;  ///< Where the snapshot continues after them, unless it ends.
};

class PageBuilder {
public:
    struct Bounds {
        std::size_t keys = 0;
        std::size_t bytes = 0;
    };
    struct Page {
        std::vector<port::ReplyItem> changes;  ///< These point into the builder.
        bool snapshot_ends = false;
        bool has_moved = false;              ///< A cursor has passed a record, or the snapshot has advanced.
        bool is_at_end = true;               ///< All logs that were fetched have been read to their ends.
        std::optional<Instant> oldest = {};  ///< The time of the oldest record that remains.
    };

    PageBuilder(std::shared_ptr<const Fetch> fetch, std::optional<Listing> listing, bool snapshot_first, Bounds bounds);

    /// Chooses up to `most` further keys, oldest record first, and returns their numbers. The results of all earlier
    /// keys must be known. Returns none if the page is complete.
    std::vector<std::size_t> choose(std::size_t most);
    bool is_empty() const { return keys_.empty(); }
    View key(std::size_t number) const { return keys_[number].key; }
    void found(std::size_t number, const port::ReplyItem& item);
    void failed(std::size_t number, const Error& error);
    /// The reason why the first key failed, if any did.
    const std::optional<Error>& failure() const { return failure_; }

    /// Advances the cursors and the snapshot of `position`, for which the logs were fetched.
    Page finish(Position& position);

private:
    struct Key {
        enum class State : std::uint8_t { awaited, read, unread };
        View key;
        State state = State::awaited;
        bool is_delivered = false;
        std::vector<Bytes> values = {};
        std::vector<port::ReplyVersion> versions = {};  ///< These point into `values`.
        Bytes context = {};
    };
    /// How far the keys of a log or of the listing have been chosen, and how far all of them have been read.
    struct Progress {
        std::size_t chosen = 0, read = 0;
    };
    Key* find(View key);
    /// Advances `progress.read`, and returns false if a key that could not be read stands in its way.
    template <class Items>
    bool is_open(const Items& items, Progress& progress);
    void add(View key, std::vector<std::size_t>& numbers);
    void finish_snapshot(Position& position, Page& page);

    std::shared_ptr<const Fetch> fetch_;
    std::optional<Listing> listing_;
    bool is_snapshots_turn_;
    Bounds bounds_;
    std::vector<Progress> logs_;
    Progress listed_;
    std::deque<Key> keys_;
    std::map<View, std::size_t> numbers_;
    std::size_t read_ = 0, bytes_ = 0;
    std::optional<Error> failure_;
};

}  // namespace ashlar::feed
