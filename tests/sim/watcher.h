// A client that watches a key or a key group as the libraries do. It gets the position from which to wait for writes,
// reads the key, and reads it again only when a wait reports a change.
#pragma once

#include <optional>
#include <string>

#include "feed_context.h"
#include "table_copy.h"

namespace ashlar::sim {

class Watcher {
public:
    struct Habits {
        std::string table;
        Bytes key;  ///< The watched key, or the prefix of the watched key group.
        bool is_group = false;
        Level level = Level::quorum;
        Duration wait = FeedContext::longest_wait;
        Duration pause = milliseconds(1);  ///< The longest time between a read and the next wait.
        std::uint64_t moves = 0;  ///< The watcher switches to another node once in this many waits; 0 means never.
    };

    Watcher(FeedContext& context, std::string name, Habits habits, std::uint64_t seed)
        : context_(context), name_(std::move(name)), habits_(std::move(habits)), random_(seed) {}

    void wait();
    bool covers(const Bytes& key) const { return habits_.is_group ? key.starts_with(habits_.key) : key == habits_.key; }
    /// Returns the time at which the last read began, or nothing unless every wait since then has reported no change.
    std::optional<Instant> believes_current_since() const { return current_since_; }
    /// Describes how the watcher's last read differs from the expected keys in `read`, or returns an empty string.
    std::string difference(const TableCopy& read, WallTime horizon) const;
    std::string describe() const;
    const Habits& habits() const { return habits_; }
    const TableCopy& keys() const { return keys_; }

private:
    void woken(const OwnedAnswer& answer);
    void read(OwnedOrder order, Instant began, TableCopy found);
    void start_again();

    FeedContext& context_;
    std::string name_;
    Habits habits_;
    SeededRandom random_;
    Machine* machine_ = nullptr;
    std::optional<Bytes> mark_;
    std::optional<Instant> current_since_;
    TableCopy keys_;
};

}  // namespace ashlar::sim
