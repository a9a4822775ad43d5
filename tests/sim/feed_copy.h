// What a follower keeps: its position in a table's change feed, and its copy of one share of the table. It applies
// pages as the manual tells applications to, and checks each response against the contract of the call.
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

    /// What is known about a call apart from its response.
    struct Call {
        Instant began, ended;
        /// If the page is caught up, the follower must have received every one of these that was acknowledged before
        /// the call.
        std::span<const AcknowledgedWrite> writes;
    };

    /// `tokens` is any machine that has started, and only computes the tokens of keys.
    FeedCopy(Subscription subscription, const Machine& tokens)
        : subscription_(std::move(subscription)), tokens_(&tokens) {}

    OwnedOrder next_call() const;
    /// Applies the response to next_call(). Returns how it breaks the contract, or an empty string. If the table was
    /// dropped and created again, the copy starts from nothing.
    std::string take(const OwnedAnswer& answer, const Call& call, FeedCounts& counts);
    /// Goes back to the position of an earlier copy of itself, but keeps the keys that it has received since.
    void rewind(const FeedCopy& earlier);
    /// Keeps the first half of its share, and returns a copy that follows the second half from the same position.
    FeedCopy split();

    /// Describes how the copy differs from `read`, or returns an empty string.
    std::string difference(const TableCopy& read, WallTime horizon) const;
    bool is_in_share(const Bytes& key) const;
    const Subscription& subscription() const { return subscription_; }
    const TableCopy& keys() const { return keys_; }
    bool has_position() const { return place_.has_value(); }

private:
    /// What an application stores together with the position.
    struct Place {
        Bytes position;
        TableId table;
        Epoch epoch;                ///< The newest epoch in which a node has accepted one of the follower's calls.
        bool has_all_keys = false;  ///< False for `from_now` until a snapshot has ended.
        std::optional<std::set<Bytes>> snapshot{};  ///< The keys delivered since the snapshot in progress began.
        Instant complete_from{
            0};  ///< Writes that were sent earlier may have been in flight across a gap or a snapshot.
        std::uint64_t bridged = 0;  ///< Changes whenever another gap is bridged.
    };

    std::string take_page(const OwnedAnswer& page, FeedCounts& counts);
    std::string check_caught_up(const OwnedAnswer& page, const Call& call, bool is_first);
    std::string take_failure(const OwnedAnswer& answer);
    void narrow(std::int32_t share);

    Subscription subscription_;
    const Machine* tokens_;
    std::string group_by_;
    std::optional<Place> place_;
    TableCopy keys_;
    std::set<Bytes> given_;  ///< All keys that were ever delivered.
};

}  // namespace ashlar::sim
