// A scripted simulation of one key. It uses the simulator's machines, network and disks, but has no random faults.
// Gossip and consensus messages pass, while anti-entropy runs and partitions move only where the script allows it. A
// derived class adds the clients, and decides which of their messages arrive. Each call returns when its effect is
// complete.
//
// Machines are identified by their place. The key's owners come first, in the order in which they are asked to lead,
// and then the machines that may join. The last machine owns nothing, and proposes the steps of ring changes.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "machine.h"

namespace ashlar::sim {

class KeyStage {
public:
    using Places = std::set<std::size_t>;
    struct Cast {
        std::uint32_t owners = 3;
        std::uint32_t newcomers = 0;
        bool has_feed = false;
        bool has_hints = true;
    };
    /// How far the key's partition has moved.
    enum class Move : std::uint8_t { planned, joint, switched, arrived };
    struct Outcome {
        std::string anomaly;  ///< What clients were wrongly told, or empty if nothing was wrong.
        std::string trouble;  ///< Any other problem: the script could not be played, or a machine reported an error.
        std::uint64_t trace_hash = 0;
    };

    // Messages
    /// Delivers the last write that was held back from this machine.
    void deliver_late_write(std::size_t place);
    /// Lets anti-entropy run among these machines for a full round.
    void compare(const Places& among);
    /// Lets anti-entropy run between two machines until `to` has the entry of `from`.
    void copy(std::size_t from, std::size_t to);

    // Plans and commits a ring change. The partition moves only as far as let_move() allows.
    void change_ring(server::RingRequest request);
    /// Lets the partition move up to this stage, and returns when it has got there or has had ample time to.
    void let_move(Move until);

    // Machines
    Machine& at(std::size_t place) { return *machines_[place]; }
    /// Starts the machines that are down, and gives the others time to notice.
    void start_all();
    /// Cuts the power of these machines and starts them again.
    void restart(const Places& places);
    void wait(Duration length) { agenda_.run(agenda_.now() + length); }

protected:
    /// Enough time for a vote, a comparison or a start, including failed attempts.
    static constexpr Duration patience = seconds(15);

    KeyStage(Cast cast, Sabotage sabotage, bool verbose);
    ~KeyStage() = default;

    /// Creates the table and chooses the key. From then on, the script decides which messages arrive.
    void begin(port::CreateTable order);
    /// Whether to hold a message back, as a stalled connection would. It is not called for anti-entropy or ring
    /// changes.
    virtual bool holds_back(std::size_t from, std::size_t to, const wire::Message& message) = 0;
    bool wait_until(Duration most, const std::function<bool()>& is_so);
    OwnedAnswer administer(port::AdminRequest order);
    void complain(const std::string& what);
    Machine& driver() { return *machines_.back(); }
    Move move_at(const Machine& machine) const;
    Places all() const;

    Agenda agenda_;
    Trace trace_;
    Bytes key_;
    EntryKey stored_as_;
    Outcome outcome_;
    bool is_open_ = true;  ///< All messages arrive.
    Places comparing_;

private:
    void build(Cast cast, Sabotage sabotage);
    void choose_key();
    bool intercepts(std::size_t to, const wire::Sender& sender, const wire::Message& message);

    Cast cast_;
    Swarm swarm_;
    Storm storm_;
    Network network_;
    std::vector<std::unique_ptr<Machine>> machines_;
    Move may_move_ = Move::arrived;
    struct LateWrite {
        std::size_t from = 0;
        Bytes frame;
    };
    std::map<std::size_t, LateWrite> late_writes_;  ///< By recipient.
    std::optional<std::size_t> late_receiver_;
};

}  // namespace ashlar::sim
