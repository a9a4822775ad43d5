// A scripted simulation of one key. It uses the simulator's machines, network and disks, but has no random faults.
// Gossip and consensus messages are delivered, but anti-entropy runs and partitions move only when the script allows
// it. A derived class adds the clients, and decides which of their messages arrive. Each method runs the simulation
// until its effect is complete.
//
// A machine is identified by its index, called its place. The key's replicas come first, in the order of its preference
// list, and then the machines that may join. The last machine holds no data, and drives the ring changes.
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
        bool gossips_large = false;        ///< The nodes gossip and purge as those of a large cluster do.
        bool has_one_new_machine = false;  ///< The newcomers all run on the machine "box".
        const char* resolver = "dotted_version_vector";
        std::uint32_t context_actors = port::Limits{}.context_actors;
        std::uint32_t tracked_keys_most = port::Limits{}.tracked_keys_most;
        Duration link_delay_max = milliseconds(1);
    };
    /// The stages of moving the key's partition. New replicas get writes from `joint` on, and reads from `switched` on.
    enum class Move : std::uint8_t { planned, joint, switched, arrived };
    struct Outcome {
        std::string anomaly;  ///< Describes a wrong result that a client got, or is empty.
        std::string trouble;  ///< Describes any other problem, such as a script step that failed, or is empty.
        std::uint64_t trace_hash = 0;
    };

    /// Delivers the last write that holds_back() has withheld from the machine at `place`.
    void deliver_late_write(std::size_t place);
    /// Lets anti-entropy run among these machines for a full round.
    void compare(const Places& among);
    /// Lets anti-entropy run between two machines until `to` has the entry of `from`.
    void copy(std::size_t from, std::size_t to);

    /// Plans and commits a ring change. The key's partition then moves only as far as let_move() allows.
    void change_ring(server::RingRequest request);
    /// Lets the key's partition move up to the stage `until`. Returns when it gets there, or after a timeout.
    void let_move(Move until);

    Machine& at(std::size_t place) { return *machines_[place]; }
    Machine& driver() { return *machines_.back(); }
    /// Starts the machines that are down, and gives the others time to notice.
    void start_all();
    /// Cuts the power of these machines and starts them again.
    void restart(const Places& places);
    void wait(Duration length) { agenda_.run(agenda_.now() + length); }

protected:
    /// The timeout for a metadata change, an anti-entropy round or a node's start, including failed attempts.
    static constexpr Duration patience = seconds(15);

    KeyStage(Cast cast, Sabotage sabotage, bool verbose);
    ~KeyStage() = default;

    /// Creates the table and chooses the key. From then on, the script decides which messages arrive.
    void begin(port::CreateTable order);
    /// Returns true to withhold a message, as a stalled connection would. It is not called for the messages of
    /// anti-entropy, or for those that would move a partition too far.
    virtual bool holds_back(std::size_t from, std::size_t to, const wire::Message& message) = 0;
    bool wait_until(Duration most, const std::function<bool()>& is_so);
    /// Sends an admin call through the last machine, and returns its answer.
    OwnedAnswer ask_driver(port::AdminRequest order);
    /// Does the same, but complains of a refusal.
    OwnedAnswer administer(port::AdminRequest order);
    void complain(const std::string& what);
    /// Changes a setting of the plugins. A machine reads it when it next starts.
    void configure(const std::string& name, const std::string& value) { swarm_.engine_settings[name] = value; }
    Network& network() { return network_; }
    Move move_at(const Machine& machine) const;
    Places all() const;

    Agenda agenda_;
    Trace trace_;
    Bytes key_;
    EntryKey stored_as_;
    Outcome outcome_;
    bool is_open_ = true;  ///< While set, all messages are delivered, whatever the script says.
    Places comparing_;
    Move may_move_ = Move::arrived;

private:
    void build(Cast cast, Sabotage sabotage);
    void choose_key();
    bool intercepts(std::size_t to, const wire::Sender& sender, const wire::Message& message);

    Cast cast_;
    Swarm swarm_;
    Storm storm_;
    Network network_;
    std::vector<std::unique_ptr<Machine>> machines_;
    struct LateWrite {
        std::size_t from = 0;
        Bytes frame;
    };
    std::map<std::size_t, LateWrite> late_writes_;  ///< The last withheld write for each recipient.
    std::optional<std::size_t> late_receiver_;
};

}  // namespace ashlar::sim
