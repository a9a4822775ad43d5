// A follower's state: its position in a table's change feed, and its copy of one share (token range) of the table. It
// applies pages as the manual tells applications to, and checks each response against the feed's guarantees.
#pragma once

#include <optional>
#include <set>
#include <span>
#include <string>

#include "acknowledged_write.h"
#include "feed_counts.h"
#include "table_copy.h"

namespace ashlar::sim {

class FeedCopy {
public:
    struct Subscription {
        std::string table;
        std::int32_t share = 1;
        std::int32_t shares = 1;
        Level level = Level::quorum;
        bool is_from_now = false;
    };

    /// The start and end time of a call to the feed, and the writes that its response is checked against.
    struct Call {
        Instant began, ended;
        /// If the page says that the follower has caught up, the follower must have received each of these writes that
        /// was acknowledged before the call began.
        std::span<const AcknowledgedWrite> writes;
    };

    /// `tokens` may be any machine that has started. It is used only to compute the tokens of keys.
    FeedCopy(Subscription subscription, const Machine& tokens)
        : subscription_(std::move(subscription)), tokens_(&tokens) {}

    OwnedOrder next_call() const;
    /// Applies the response to next_call(). Returns a description of the guarantee that it violates, or an empty
    /// string. If the table was dropped and created again, the copy is emptied.
    std::string apply_answer(const OwnedAnswer& answer, const Call& call, FeedCounts& counts);
    /// Goes back to the feed position of `earlier`, but keeps the keys that were received since then.
    void rewind(const FeedCopy& earlier);
    /// Splits the token range. This object keeps the first half, and the returned follower continues with the second.
    FeedCopy split();

    /// Describes how this copy differs from `read`, the table as read by get requests, or returns an empty string.
    std::string difference(const TableCopy& read, WallTime horizon) const;
    bool is_in_share(const Bytes& key) const;
    const Subscription& subscription() const { return subscription_; }
    const TableCopy& keys() const { return keys_; }
    bool has_position() const { return place_.has_value(); }

private:
    /// The feed position, and the state that an application would store with it.
    struct Place {
        Bytes position;
        TableId table;
        Epoch epoch;                ///< The newest epoch in which a node has accepted one of the follower's calls.
        bool has_all_keys = false;  ///< Set once a snapshot has ended.
        std::optional<std::set<Bytes>> snapshot{};  ///< The keys delivered since the snapshot in progress began.
        /// Writes sent before this time may have overlapped a gap in a change log or a snapshot, and are not checked.
        Instant complete_from{0};
        /// A checksum of the change log gaps that the position has skipped. It changes when another gap is skipped.
        std::uint64_t bridged = 0;
    };

    std::string apply_page(const OwnedAnswer& page, FeedCounts& counts);
    std::string check_caught_up(const OwnedAnswer& page, const Call& call, bool is_first);
    std::string check_failure(const OwnedAnswer& answer);
    void narrow(std::int32_t share);

    Subscription subscription_;
    const Machine* tokens_;
    std::string group_by_;
    std::optional<Place> place_;
    TableCopy keys_;
    std::set<Bytes> given_;  ///< All keys that were ever delivered.
};

}  // namespace ashlar::sim
