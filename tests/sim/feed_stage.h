// A scripted simulation of one key in a table with a change feed (see key_stage.h). The follower calls the machine that
// holds no data, and only when the script says so. Hinted handoff is off, because a delivered hint would be logged as
// another change.
#pragma once

#include <optional>

#include "feed_copy.h"
#include "key_stage.h"

namespace ashlar::sim {

class FeedStage final : public KeyStage {
public:
    /// After construction, the follower has taken its first snapshot and the key does not exist.
    FeedStage(std::uint32_t newcomers, Sabotage sabotage, bool verbose);

    /// Writes the key with a TTL of an hour. The write reaches only the replicas in `reached`, the first of which
    /// coordinates it. Returns how long the client waited.
    Duration put(const Places& reached, Sync sync = Sync::always);
    /// Like put(), but also records the write as acknowledged by a quorum. Use it only for the key's first put.
    void put_at_quorum(const Places& reached);
    /// Extends the value's TTL at all replicas.
    void touch();
    /// Lets the follower catch up, while the feed's reads of the key reach only the machines in `readers`.
    void follow(const Places& readers);
    /// Makes one call to the feed for `follower` at the machine `place`, and applies the response to the follower.
    OwnedAnswer call(FeedCopy& follower, std::size_t place, Duration wait = {}, std::uint32_t limit = 0);
    /// Sends `calls` feed calls to one machine at once. They stay pending, because no other replica answers reads.
    void crowd_with_followers(std::size_t place, int calls);
    /// Makes a few feed calls. The machines in `silent` ignore change log requests, and reads reach only `readers`.
    void follow_without(const Places& silent, const Places& readers);
    /// Crashes the machines `down` and writes many keys. The feed must deliver each key that a quorum can still read.
    void write_while_down(const Places& down);
    /// From now on, drops the messages by which replicas notify waiting nodes of a write.
    void lose_notices() { loses_notices_ = true; }

    /// Starts a watcher, which gets the position from which to wait for writes and then reads the key.
    void begin_watch();
    /// Lets the watcher wait from its position, and checks that it has read the latest put within a few seconds.
    void continue_watch();
    /// Revokes a user's read permission during a wait. Checks that the wait ends and that the next call is refused.
    void revoke_during_wait(port::Call call);

    /// Drops the table and creates it again. The machines in `ignorant` learn only of the drop.
    void recreate_table(const Places& ignorant = {});
    void alter_table(const std::string& setting, const std::string& value);
    void restart_cleanly(const Places& places);
    /// Rebalances until both the old and the new replicas receive the key's writes, but does not let them be compared.
    void move_until_joint();
    /// Rebalances until both the old and the new replicas receive the key's writes and are verified in sync.
    void move_until_verified();
    /// Runs the rebalancing to its end, including the departure of leaving members.
    void finish_move();
    /// Cancels a rebalancing that is waiting for anti-entropy.
    void cancel_move();

    /// Ends the script: delivers all messages, lets the follower catch up, and compares its copy with a get.
    Outcome end();
    const FeedCounts& counts() const { return counts_; }
    FeedCopy& follower() { return *follower_; }

private:
    static constexpr const char* table = "followed";

    bool holds_back(std::size_t from, std::size_t to, const wire::Message& message) override;
    OwnedOrder order_of(port::Call call) const;
    OwnedAnswer ask(Machine& machine, const OwnedOrder& order, Duration most = patience);
    void note_anomaly(const std::string& what);

    std::optional<FeedCopy> follower_;
    FeedCounts counts_;
    Bytes mark_;
    std::vector<Bytes> watched_, other_keys_;
    std::uint64_t puts_ = 0;
    Places readers_, written_, ignorant_, silent_;
    std::vector<AcknowledgedWrite> acknowledged_;
    bool loses_notices_ = false;
};

}  // namespace ashlar::sim
