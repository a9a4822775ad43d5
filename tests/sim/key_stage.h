// A stage for one key: the simulator's machines, network and disks, but a script in the place of chance. Nothing goes
// wrong by itself. Gossip and consensus pass, while anti-entropy runs and partitions move only where the script lets
// them. A derived class adds the clients, and decides which of their messages arrive. Each call returns when it is
// over.
//
// Machines are named by their place: first the key's owners, in the order in which they are asked to lead, then those
// that may join. One more owns nothing, and proposes the steps of the ring.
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
    /// How far the key's partition is on its way.
    enum class Move : std::uint8_t { planned, joint, switched, arrived };
    struct Outcome {
        std::string anomaly;  ///< what clients were told, but should not have been; empty: nothing
        std::string trouble;  ///< anything else: the script could not be played, or a machine complains
        std::uint64_t trace_hash = 0;
    };

    // Messages.
    /// The last write that did not reach this machine does now.
    void deliver_late_write(std::size_t place);
    /// Anti-entropy runs among these, long enough for a round.
    void compare(const Places& among);
    /// Anti-entropy runs between the two, until the second has the entry of the first.
    void copy(std::size_t from, std::size_t to);

    // The ring. It goes no further than it is let.
    void change_ring(port::RingRequest request);
    /// Returns when the partition is that far, or the nodes have had ample time to take it there.
    void let_move(Move until);

    // Machines.
    Machine& at(std::size_t place) { return *machines_[place]; }
    /// Starts those that are down, and gives the others time to take them in.
    void start_all();
    /// These lose their power, and start again.
    void restart(const Places& places);
    void wait(Duration length) { agenda_.run(agenda_.now() + length); }

protected:
    /// For a vote, a comparison or a start, also after tries that have failed.
    static constexpr Duration patience = seconds(15);

    KeyStage(Cast cast, Sabotage sabotage, bool verbose);
    ~KeyStage() = default;

    /// Creates the table and chooses the key. From then on, the script decides which messages arrive.
    void begin(port::CreateTable order);
    /// Whether a message that concerns neither anti-entropy nor the ring is as late as on a connection that hangs.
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
    bool is_open_ = true;  ///< everything arrives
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
    std::map<std::size_t, LateWrite> late_writes_;  ///< by whom it is for
    std::optional<std::size_t> late_receiver_;
};

}  // namespace ashlar::sim
