// A scripted simulation of one key in a table with a change feed (see key_stage.h). The follower calls the machine that
// owns nothing, and only when the script says so. There are no hints, because a hint would be recorded as another
// write.
#pragma once

#include <optional>

#include "feed_copy.h"
#include "key_stage.h"

namespace ashlar::sim {

class FeedStage final : public KeyStage {
public:
    /// After construction, the follower has taken its first snapshot and the key does not exist.
    FeedStage(std::uint32_t newcomers, Sabotage sabotage, bool verbose);

    /// The first of these replicas coordinates a put, which reaches only them. The value lives for an hour.
    /// Returns how long the client has waited.
    Duration put(const Places& reached, Sync sync = Sync::always);
    /// Like put(), but for the key's first put, which counts as acknowledged by a quorum.
    void put_at_quorum(const Places& reached);
    /// Extends the value's TTL at all replicas.
    void touch();
    /// The follower catches up, and its reads of the key reach only `readers`.
    void follow(const Places& readers);
    /// Any follower makes one call at this machine, and processes the response.
    OwnedAnswer call(FeedCopy& follower, std::size_t place, Duration wait = {}, std::uint32_t limit = 0);
    /// Sends `calls` follower calls to this machine at once. No other replica responds to their reads.
    void crowd_with_followers(std::size_t place, int calls);
    /// The follower makes a few calls, during which the logs of `silent` do not respond and reads reach only `readers`.
    void follow_without(const Places& silent, const Places& readers);
    /// Two machines crash, and many keys are written. The follower must be given all that a quorum can still read.
    void write_while_down(const Places& down);
    /// From now on, no replica's notice of a write arrives.
    void lose_notices() { loses_notices_ = true; }

    /// A watcher takes a mark and reads the key.
    void begin_watch();
    /// The watcher waits with its mark. It must have read the latest put after a few seconds.
    void continue_watch();
    /// A user waits, and the operator revokes the read permission. The wait must end, and the next call be refused.
    void revoke_during_wait(port::Call call);

    /// The machines `ignorant` learn that the table was dropped, but not that it was created again.
    void recreate_table(const Places& ignorant = {});
    void alter_table(const std::string& setting, const std::string& value);
    void restart_cleanly(const Places& places);
    /// Lets the key's partition move until it is joint and its replicas have been verified in sync.
    void move_until_verified();
    /// Lets all partitions arrive, and the members that are leaving leave.
    void finish_move();

    /// Lets all messages pass and the follower catch up, and compares its copy with a get.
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
