#include "large/loop.h"

#include <algorithm>
#include <cstdio>
#include <utility>

#include "kit/invariant.h"
#include "kit/text.h"
#include "node/interfaces.h"
#include "walls.h"

namespace ashlar::sim::large {
namespace {

// These limits match those of the daemon.
constexpr std::size_t inputs_per_turn = 64;
constexpr std::size_t background_frame_max = 2 << 20;
constexpr Duration link_silence = seconds(3);
constexpr Duration busy_interval = seconds(5);
constexpr Duration admin_timeout = seconds(10);

/// How long a worker waits for the disk. Replacing the node metadata takes two syncs.
Duration disk_time(port::WorkQueue queue) {
    return queue == port::WorkQueue::ledger ? milliseconds(5) : microseconds(500);
}

std::uint64_t cluster_mark() {
    static const std::uint64_t mark = wire::cluster_mark(node::Identity{}.cluster);
    return mark;
}

}  // namespace

Loop::Loop(Agenda& agenda, Switch& network, const Options& options, Observer& observer)
    : agenda_(agenda),
      network_(network),
      options_(options),
      observer_(observer),
      port_(network.attach(*this)),
      name_(node_name(port_)) {}

Result<void> Loop::start() {
    auto started = Kernel::start(options_, port_, *this);
    if (!started) return started.error();
    kernel_ = std::move(*started);
    self_ = kernel_->sender();
    observer_.nodes.resize(port_ + 1);
    observer_.nodes[port_].id = self_.node;
    suspects_ = &kernel_->meter().counter("member_suspect");
    marked_down_ = &kernel_->meter().counter("member_marked_down");
    busy_measured_ = agenda_.now();
    post(port::Event(port::Woken{}));
    return {};
}

void Loop::kill() {
    observer_.nodes[port_].is_dead = true;
    kernel_.reset();
    inbox_.clear();
}

void Loop::administer(port::AdminCall call) {
    outcome_.reset();
    ++ticket_.value;
    const bool has_own_deadline = call.as<server::ChangeRing>() != nullptr;
    post(port::AdminRequest{std::move(call), has_own_deadline ? Instant{} : agenda_.now() + admin_timeout, ticket_});
}

void Loop::receive(port::Channel channel, Bytes frame) {
    post(Frame{channel, std::move(frame)});
}

void Loop::post(Input input) {
    if (!is_running()) return;
    inbox_.push_back(std::move(input));
    if (!std::exchange(has_turn_scheduled_, true)) agenda_.at(busy_until_, [this] { turn(); });
}

void Loop::turn() {
    if (!is_running()) return;
    const Duration began = step_began_ = cpu_time();
    longest_step_ = Duration{0};
    for (std::size_t handled = 0; handled < inputs_per_turn && !inbox_.empty(); ++handled) {
        handle(inbox_.front());
        inbox_.pop_front();
    }
    if (agenda_.now() - busy_measured_ >= busy_interval) {
        busy_measured_ = agenda_.now();
        step(port::BusyMeasured{10}, "a load measurement");
    }
    step(port::TurnEnded{}, "the timers");

    const Duration took = step_began_ - began;
    Tally& tally = observer_.tally;
    tally.loop_cpu = tally.loop_cpu + took;
    if (took > Tally::long_turn) ++tally.long_turns;
    if (took > tally.longest_turn) {
        tally.longest_turn = took;
        tally.longest_turn_of = kit::text(name_, ", ", longest_step_.us / 1000, " ms for ", longest_step_of_);
    }
    busy_until_ = agenda_.now() + (options_.charges_cpu ? took : microseconds(20));
    flush();
    count_alarms();
    has_turn_scheduled_ = !inbox_.empty();
    if (has_turn_scheduled_) agenda_.at(busy_until_, [this] { turn(); });
}

void Loop::handle(const Input& input) {
    if (const auto* request = std::get_if<port::AdminRequest>(&input)) return step(request, "an admin call");
    if (const auto* event = std::get_if<port::Event>(&input))
        return step(*event, std::holds_alternative<port::WorkDone>(*event) ? "finished work" : "the timers");
    const Frame& frame = std::get<Frame>(input);
    auto reader = wire::FrameReader::open(frame.bytes, cluster_mark());
    kit::invariant(static_cast<bool>(reader), "a frame that was not damaged can be opened");
    // Ignore frames from this node itself, which a seed node sends because its own address is among the seeds.
    if (reader->sender() == self_) return;
    wire::Message message;
    while (reader->next(message)) {
        if (on_message) on_message(message);
        step(port::Heard{reader->sender(), frame.channel, &message}, wire::name_of(message));
    }
    kit::invariant(!reader->bad(), "a frame that was not damaged can be read");
}

void Loop::step(const port::Event& event, View what) {
    kernel_->node().step(Now{agenda_.now(), Walls::epoch + Duration{agenda_.now().us}}, event, *this);
    const Duration now = cpu_time();
    const Duration took = now - std::exchange(step_began_, now);
    if (took <= longest_step_) return;
    longest_step_ = took;
    longest_step_of_ = what;
}

bool Loop::send(const port::Peer& to, port::Channel channel, const wire::Message& message) {
    if (to.address.empty()) return false;
    const bool is_link = channel == port::Channel::link;
    const wire::FrameWriter empty(self_, cluster_mark(), is_link ? wire::protocol_max : to.protocol);
    wire::FrameWriter& writer =
        outbox_.try_emplace({std::string(to.address), channel}, Outgoing{to.node, empty}).first->second.writer;
    if (writer.protocol() < to.protocol) {
        Bytes frame;
        writer.take(frame);
        if (!frame.empty()) network_.send(port_, std::string(to.address), channel, std::move(frame), agenda_.now());
        writer.speak(to.protocol);
    }
    const std::size_t before = writer.bytes();
    if (!writer.add(message, is_link ? wire::frame_bytes_max : background_frame_max)) return false;
    for (Tally::Traffic* traffic : {&observer_.tally.sent, &observer_.tally.sent_by_type[wire::name_of(message)]}) {
        ++traffic->messages;
        traffic->bytes += writer.bytes() - before;
    }
    return true;
}

void Loop::flush() {
    for (auto& [where, outgoing] : outbox_) {
        if (outgoing.writer.empty()) continue;
        Bytes frame;
        outgoing.writer.take(frame);
        const auto& [address, channel] = where;
        if (!network_.send(port_, address, channel, std::move(frame), busy_until_) && channel == port::Channel::link)
            agenda_.in(link_silence, [this, peer = outgoing.node] { post(port::Event(port::LinkLost{peer})); });
    }
    outbox_.clear();
}

void Loop::run(port::WorkQueue queue, port::WorkId id, Work& work, Instant until) {
    // Model one worker thread per queue. The work runs at once, but is reported as done only after the worker's delay.
    agenda_.at(agenda_.now(), [this, queue, id, &work, until] {
        if (!is_running()) return;
        Instant& busy_until = workers_busy_until_[queue];
        busy_until = std::max({busy_until, busy_until_, agenda_.now()});
        const bool is_in_time = busy_until <= until;
        if (is_in_time) {
            const Duration began = cpu_time();
            work.run();
            const Duration took = cpu_time() - began;
            observer_.tally.worker_cpu = observer_.tally.worker_cpu + took;
            busy_until = busy_until + disk_time(queue) + (options_.charges_cpu ? took : Duration{0});
        }
        agenda_.at(busy_until, [this, id, is_in_time] { post(port::Event(port::WorkDone{id, is_in_time})); });
    });
}

void Loop::wake_at(Instant when) {
    if (when >= wakes_at_) return;
    wakes_at_ = when;
    agenda_.at(when, [this, when] {
        if (when != wakes_at_) return;
        wakes_at_ = port::never;
        post(port::Event(port::Woken{}));
    });
}

void Loop::refuse(port::Ticket ticket, const port::Failure& failure) {
    if (ticket == ticket_) outcome_.emplace(failure.error);
}

void Loop::answer(port::Ticket ticket, const port::AdminAnswer& answer) {
    if (ticket == ticket_) outcome_.emplace(answer);
}

void Loop::write(LogLevel level, View line) noexcept {
    if (options_.verbose && (port_ == 0 || level == LogLevel::error))
        std::printf("%9.3f %s: %.*s\n", static_cast<double>(agenda_.now().us) / 1e6, name_.c_str(),
                    static_cast<int>(line.size()), line.data());
}

/// Counts each peer that this node has newly marked suspect or down, as a false alarm if that peer is running.
/// Examining all peers is slow, so it is skipped unless the node's metrics show a suspect or a newly down peer.
void Loop::count_alarms() {
    const member::Members& members = kernel_->node().peers().members;
    const std::int64_t marked_down = marked_down_->value;
    if (suspects_->value == 0 && !had_suspects_ && marked_down == counted_downs_) return;
    if (std::exchange(counted_changes_, members.changes()) == members.changes()) return;
    counted_downs_ = marked_down;
    had_suspects_ = false;
    peer_states_.resize(observer_.nodes.size(), PeerState::alive);
    Tally& tally = observer_.tally;
    for (std::size_t port = 0; port < observer_.nodes.size(); ++port) {
        const Observer::Node& peer = observer_.nodes[port];
        const PeerState state = members.state(peer.id);
        had_suspects_ = had_suspects_ || state == PeerState::suspect;
        if (state == peer_states_[port] || members.entry(peer.id) == nullptr) continue;
        peer_states_[port] = state;
        if (state == PeerState::suspect) ++(peer.is_dead ? tally.true_suspicions : tally.false_suspicions);
        if (state == PeerState::down) ++(peer.is_dead ? tally.true_downs : tally.false_downs);
    }
}

}  // namespace ashlar::sim::large
