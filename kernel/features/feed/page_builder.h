// Chooses the keys of one page from the fetched records and the snapshot's listing, collects their values, and works
// out how far the cursors may advance. This is a plain value: followers.h does the reads.
//
// A cursor passes a record only if the page delivers its key, and the key is always read after the record was fetched.
// The exception is a key that cannot be read, which must not delay the keys behind it. The cursor moves past that key's
// record too, but remembers its place in LogCursor::held. Each page tries the key again, and once the read succeeds,
// the log is read a second time from that place.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "features/feed/log_client.h"

namespace ashlar::feed {

/// The next keys that a snapshot delivers, all within the follower's token range.
struct Listing {
    std::vector<request::ScanPlace> keys;
    std::optional<request::ScanPlace> next;  ///< Where the snapshot continues after them, unless it ends.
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
        bool is_held = false;                ///< A fetched log has a key that is still unreadable (LogCursor::held).
        std::optional<Instant> oldest = {};  ///< The time of the oldest record that was not delivered.
    };

    PageBuilder(std::shared_ptr<const Fetch> fetch, std::optional<Listing> listing, bool snapshot_first, Bounds bounds);

    /// Chooses up to `most` further keys to read, oldest record first, and returns their indexes. The results of all
    /// earlier keys must be known. Returns no keys if the page is complete.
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
        enum class State : std::uint8_t { awaited, read, unread, passed };
        View key;
        State state = State::awaited;
        bool is_delivered = false;
        std::vector<Bytes> values = {};
        std::vector<port::ReplyVersion> versions = {};  ///< These point into `values`.
        Bytes context = {};
    };
    /// For one log or the snapshot's listing: how many of its keys have been chosen, and how many have been read.
    struct Progress {
        std::size_t chosen = 0, read = 0;
    };
    /// A sequence of records from one log: either the new records, or those that are read again (LogCursor::held).
    struct Lane {
        const FetchedLog* log = nullptr;
        bool passes = false;  ///< Later records may be delivered even if an earlier key cannot be read.
        Progress progress = {};
    };
    Key* find(View key);
    /// Advances `progress.read` past the keys that have been read. Returns false if an unreadable key blocks it.
    template <class Items>
    bool is_open(const Items& items, Progress& progress, bool passes = false);
    std::vector<std::size_t> choose_held_keys(std::size_t most);
    std::uint64_t finish_lane(Lane& lane, Page& page);
    void finish_log(std::size_t place, LogCursor& cursor, Page& page);
    void add(View key, std::vector<std::size_t>& numbers);
    void finish_snapshot(Position& position, Page& page);

    std::shared_ptr<const Fetch> fetch_;
    std::optional<Listing> listing_;
    bool is_snapshots_turn_;
    Bounds bounds_;
    std::vector<Lane> lanes_;  ///< One for each of Fetch::logs, followed by one for each of Fetch::held.
    bool has_tried_held_ = false;
    /// The index of a key that is delivered even if the page is over its size limit, so that the feed always advances.
    std::size_t certain_ = 0;
    Progress listed_;
    std::deque<Key> keys_;
    std::map<View, std::size_t> numbers_;
    std::size_t read_ = 0, bytes_ = 0;
    std::optional<Error> failure_;
};

}  // namespace ashlar::feed
