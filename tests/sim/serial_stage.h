// A stage for one key of a serial table: the simulator's machines, network and disks, but a script in the place of
// chance. Nothing goes wrong by itself. Gossip and consensus pass. What leaders and anti-entropy say arrives only where
// the script lets it, and is otherwise as late as on a connection that hangs. Each call returns when it is over.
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
#include "serial_history.h"

namespace ashlar::sim {

class SerialStage {
public:
    using Places = std::set<std::size_t>;
    struct Cast {
        std::uint32_t owners = 3;
        std::uint32_t newcomers = 0;
    };
    /// Who leads a request, and which other machines its reads and its writes reach.
    struct Via {
        Via(std::size_t at, const Places& both) : Via(at, both, both) {}
        Via(std::size_t at, Places read, Places written) : leader(at), reads(read), writes(written) {}
        std::size_t leader;
        Places reads, writes;
    };
    /// Each has a value of its own. 0 stands for nothing.
    struct Write {
        std::uint64_t value = 0;
        std::optional<std::uint64_t> expected{};
        Duration ttl{0};
    };
    /// How far the key's partition is on its way.
    enum class Move : std::uint8_t { planned, joint, switched, arrived };
    struct Outcome {
        std::string anomaly;  ///< of what clients were told; empty: one order explains it
        std::string trouble;  ///< anything else: the script could not be played, or a machine complains
        std::uint64_t trace_hash = 0;
    };

    /// The table is there, and machine 0 leads.
    SerialStage(Cast cast, Sabotage sabotage, bool verbose);

    // Clients. What has no answer may have been made, or may yet.
    void get(const Via& via);
    /// Of a key in another partition.
    void get_another(const Via& via);
    void write(const Via& via, const Write& write);
    /// Sends it as a repeat, and returns its first try, which is still on its way.
    OwnedOrder repeat(const Via& via, const Write& write);
    /// Nobody waits for the answer any more.
    void arrive(const Via& via, const OwnedOrder& first_try);

    // Messages.
    /// The last write of a leader that did not reach this machine does now.
    void deliver_late_write(std::size_t place);
    /// Anti-entropy runs among these, long enough for a round.
    void compare(const Places& among);
    /// Anti-entropy runs between the two, until the second has the entry of the first.
    void copy(std::size_t from, std::size_t to);
    /// Anti-entropy runs until no owner holds anything of the key.
    void purge();
    /// These vote, but are not told what was decided.
    void keep_ignorant(Places places) { ignorant_ = std::move(places); }

    // The ring. It goes no further than it is let.
    void change_ring(port::RingRequest request);
    /// Returns when the partition is that far, or the nodes have had ample time to take it there.
    void let_move(Move until);

    // Machines.
    Machine& at(std::size_t place) { return *machines_[place]; }
    /// Starts those that are down, and gives the others time to take them in.
    void start_all();
    void restart(const Places& places);
    void wait(Duration length) { agenda_.run(agenda_.now() + length); }

    /// Lets all messages pass, reads the key a last time, and judges its history.
    Outcome end();

private:
    static constexpr const char* table = "seats";

    void build(Cast cast, Sabotage sabotage);
    void choose_key();
    bool intercepts(std::size_t to, const wire::Sender& sender, const wire::Message& message);
    bool wait_until(Duration most, const std::function<bool()>& is_so);
    OwnedAnswer administer(port::AdminRequest order);
    OwnedAnswer ask(const Via& via, OwnedOrder order);
    OwnedOrder order_of(const Write& write);
    bool read(const Via& via);
    void send(const Via& via, const Write& write, const OwnedOrder& order);
    void note_value(std::uint64_t value, const OwnedAnswer& answer);
    void complain(const std::string& what);
    Machine& driver() { return *machines_.back(); }
    Move move_at(const Machine& machine) const;
    Places all() const;

    Agenda agenda_;
    Trace trace_;
    Swarm swarm_;
    Storm storm_;
    Network network_;
    std::vector<std::unique_ptr<Machine>> machines_;
    Bytes key_;
    EntryKey stored_as_;
    SerialHistory history_;
    std::map<std::uint64_t, Bytes> contexts_;  ///< by value
    std::uint8_t requests_ = 0;
    Outcome outcome_;

    // What arrives.
    bool is_open_ = true;  ///< everything
    std::optional<Via> via_;
    Places comparing_, ignorant_;
    Move may_move_ = Move::arrived;
    struct LateWrite {
        std::size_t from = 0;
        Bytes frame;
    };
    std::map<std::size_t, LateWrite> late_writes_;  ///< by whom it is for
};

}  // namespace ashlar::sim
