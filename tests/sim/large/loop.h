// The event loop of one node of a large cluster, in place of kernel/host. It passes batches of events (turns) to the
// kernel, carries out the kernel's I/O in virtual time, and measures the node's traffic and the CPU time of each turn.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "large/kernel.h"
#include "large/switch.h"
#include "large/tally.h"
#include "wire/frame.h"

namespace ashlar::sim::large {

class Loop final : port::Effects, Switch::Endpoint, Log {
public:
    Loop(Agenda& agenda, Switch& network, const Options& options, Observer& observer);

    Result<void> start();
    /// Simulates a power failure, of which the node's peers get no notice.
    void kill();
    bool is_running() const override { return kernel_ != nullptr; }
    /// Returns the node's kernel. Call it only while the node is running.
    Kernel& kernel() { return *kernel_; }
    NodeId id() const { return self_.node; }
    const std::string& name() const { return name_; }

    /// Starts an admin call. Its result appears in outcome(), and the result of any earlier call is discarded.
    void administer(port::AdminCall call);
    const std::optional<Result<port::AdminAnswer>>& outcome() const { return outcome_; }
    /// Called for each message before the node handles it. It must not kill the node.
    std::function<void(const wire::Message&)> on_message;

private:
    struct Frame {
        port::Channel channel;
        Bytes bytes;
    };
    using Input = std::variant<Frame, port::AdminRequest, port::Event>;
    struct Outgoing {
        NodeId node;
        wire::FrameWriter writer;
    };

    // The implementation of port::Effects.
    void reply(port::Ticket, const port::Reply&) override {}
    void refuse(port::Ticket ticket, const port::Failure& failure) override;
    void answer(port::Ticket ticket, const port::AdminAnswer& answer) override;
    bool send(const port::Peer& to, port::Channel channel, const wire::Message& message) override;
    void run(port::WorkQueue queue, port::WorkId id, Work& work, Instant until) override;
    void wake_at(Instant when) override;
    void stopped() override {}

    // The implementation of Switch::Endpoint.
    void receive(port::Channel channel, Bytes frame) override;

    // The implementation of Log.
    void write(LogLevel level, View line) noexcept override;

    void post(Input input);
    void turn();
    void handle(const Input& input);
    void step(const port::Event& event, View what);
    void flush();
    void count_alarms();

    Agenda& agenda_;
    Switch& network_;
    const Options& options_;
    Observer& observer_;
    const std::uint32_t port_;
    const std::string name_;
    std::unique_ptr<Kernel> kernel_;
    wire::Sender self_;
    std::deque<Input> inbox_;
    std::map<std::pair<std::string, port::Channel>, Outgoing> outbox_;
    std::map<port::WorkQueue, Instant> workers_busy_until_;
    std::optional<Result<port::AdminAnswer>> outcome_;
    port::Ticket ticket_{0};
    bool has_turn_scheduled_ = false;
    Instant busy_until_{0};
    Instant busy_measured_{0};
    Instant wakes_at_ = port::never;
    // These fields track which event has taken the most CPU time in the current iteration of the loop.
    Duration step_began_{0};
    Duration longest_step_{0};
    View longest_step_of_;
    // The metrics and peer states with which count_alarms() detects that a peer became suspect or down.
    const Meter::Counter* suspects_ = nullptr;
    const Meter::Counter* marked_down_ = nullptr;
    std::vector<PeerState> peer_states_;  ///< Indexed by the peer's switch port.
    std::uint64_t counted_changes_ = 0;
    std::int64_t counted_downs_ = 0;
    bool had_suspects_ = false;
};

}  // namespace ashlar::sim::large
