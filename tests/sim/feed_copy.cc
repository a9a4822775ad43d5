#include "feed_copy.h"

#include <algorithm>

#include "features/feed/position.h"
#include "kit/text.h"

namespace ashlar::sim {

OwnedOrder FeedCopy::next_call() const {
    OwnedOrder order;
    order.call = port::Call::changes;
    order.table = subscription_.table;
    order.consistency = Consistency{subscription_.level, 0};
    order.following.share = subscription_.share;
    order.following.shares = subscription_.shares;
    order.following.is_from_now = subscription_.is_from_now;
    if (place_) order.position = place_->position;
    return order;
}

std::string FeedCopy::apply_answer(const OwnedAnswer& answer, const Call& call, FeedCounts& counts) {
    if (answer.kind == OwnedAnswer::Kind::failure) return check_failure(answer);
    if (answer.kind != OwnedAnswer::Kind::reply) return {};
    const bool is_first = !place_;
    const std::string problem = apply_page(answer, counts);
    return problem.empty() ? check_caught_up(answer, call, is_first) : problem;
}

/// If the page says that the follower has caught up, checks that the follower has received all acknowledged writes.
/// Writes that were in flight when a snapshot began or a change log was lost are exempt, because some replicas may
/// record them only later. The comparison at the end of the run covers those writes.
std::string FeedCopy::check_caught_up(const OwnedAnswer& page, const Call& call, bool is_first) {
    const port::Followed& followed = page.followed;
    if (is_first || followed.snapshot_begins) place_->complete_from = call.ended;
    if (!followed.is_caught_up && followed.lag.us == 0 && !place_->snapshot) return "a page that is behind has no lag";
    if (followed.is_caught_up && subscription_.level == Level::quorum) {
        for (const AcknowledgedWrite& write : call.writes) {
            const bool is_due = place_->complete_from < write.sent && write.acknowledged < call.began;
            if (is_due && write.table == subscription_.table && !given_.contains(write.key) && is_in_share(write.key))
                return kit::text("a page is caught up without the acknowledged write of key '",
                                 View(write.key).substr(0, 40), "' at ", write.acknowledged.us, " us");
        }
    }
    const auto position = feed::decode_position(page.position);
    if (!position) return "a page has a damaged position";
    std::uint64_t bridged = 0;
    for (const feed::LogCursor& log : position->logs) bridged += log.is_bridged ? log.gap_end : 0;
    if (std::exchange(place_->bridged, bridged) != bridged) place_->complete_from = call.ended;
    return {};
}

std::string FeedCopy::apply_page(const OwnedAnswer& page, FeedCounts& counts) {
    const port::Followed& followed = page.followed;
    if (!page.table) return "a page came from a table that does not exist";
    if (place_ && place_->table != page.table->id) return "the position of a dropped table was accepted";
    if (!place_ && followed.snapshot_begins == subscription_.is_from_now)
        return "the first page must begin a snapshot unless the follower starts from now";
    if (followed.snapshot_begins && !page.items.empty()) return "the page that begins a snapshot is not empty";

    ++counts.pages;
    if (followed.snapshot_begins) ++(place_ ? counts.later_snapshots : counts.first_snapshots);
    if (!place_) place_ = Place{{}, page.table->id, {}};
    group_by_ = page.table->group_by;
    place_->position = page.position;
    place_->epoch = std::max(place_->epoch, page.epoch);
    std::optional<std::set<Bytes>>& snapshot = place_->snapshot;
    if (followed.snapshot_begins) snapshot.emplace();

    std::set<View> in_page;
    for (const OwnedAnswer::One& item : page.items) {
        if (item.error) return "a page contains a key that could not be read";
        if (!in_page.insert(item.key).second) return kit::text("a page contains key '", item.key, "' twice");
        if (!is_in_share(item.key)) return kit::text("key '", item.key, "' was delivered to the wrong share");
        given_.insert(item.key);
        KeyState state = state_of(item);
        const auto [held, is_new] = keys_.try_emplace(item.key);
        if (snapshot) snapshot->insert(item.key);
        if (!snapshot) ++counts.changes;
        if (!snapshot && !is_new && held->second == state) ++counts.duplicates;
        held->second = std::move(state);
    }

    if (followed.snapshot_ends) {
        if (!snapshot) return "a snapshot ends that has not begun";
        std::erase_if(keys_, [&snapshot](const auto& held) { return !snapshot->contains(held.first); });
        snapshot.reset();
        place_->has_all_keys = true;
    }
    return followed.is_caught_up && snapshot ? "a page is marked as caught up during a snapshot" : "";
}

/// Checks that a permanent error, which clients do not retry, has a real cause. A node must not return such an error
/// merely because its cluster metadata is outdated.
std::string FeedCopy::check_failure(const OwnedAnswer& answer) {
    const Error& error = answer.failure.error;
    const bool is_current = !place_ || answer.epoch >= place_->epoch;
    bool is_justified = false;
    switch (error.code) {
        case Code::conflict:
            is_justified = place_ && answer.table && answer.table->id > place_->table;
            place_.reset();
            keys_.clear();
            given_.clear();
            break;
        case Code::not_found:
            is_justified = (is_current && !answer.table) || answer.has_epoch_changed;
            break;
        case Code::unsupported:
            is_justified = is_current && answer.table && answer.table->changes.us == 0;
            break;
        default:
            is_justified = error.code != Code::invalid_request && error.code != Code::not_authorized;
    }
    return is_justified ? std::string() : "a valid call failed with a permanent error: " + error.detail;
}

void FeedCopy::rewind(const FeedCopy& earlier) {
    if (place_ && earlier.place_ && place_->table == earlier.place_->table) place_ = earlier.place_;
}

FeedCopy FeedCopy::split() {
    subscription_.shares *= 2;
    FeedCopy second = *this;
    second.narrow(2 * subscription_.share);
    narrow(2 * subscription_.share - 1);
    return second;
}

void FeedCopy::narrow(std::int32_t share) {
    subscription_.share = share;
    std::erase_if(keys_, [this](const auto& held) { return !is_in_share(held.first); });
}

bool FeedCopy::is_in_share(const Bytes& key) const {
    return feed::tokens_of_share(subscription_.share, subscription_.shares)->holds(tokens_->token_of(key, group_by_));
}

std::string FeedCopy::difference(const TableCopy& read, WallTime horizon) const {
    const bool has_all_keys = !subscription_.is_from_now || (place_ && place_->has_all_keys);
    return first_difference(keys_, read, horizon,
                            [&](const Bytes& key) { return has_all_keys ? is_in_share(key) : keys_.contains(key); });
}

}  // namespace ashlar::sim
