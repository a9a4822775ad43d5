// Machine: what it says to others and hears from them, and being paused.
#include <algorithm>
#include <cstdlib>

#include "kit/text.h"
#include "ledger/agreed_machines.h"
#include "machine.h"
#include "node/interfaces.h"
#include "ring/key_groups.h"
#include "ring/machines.h"
#include "tables/deduplicating_resolver.h"
#include "place_replicas.h"

namespace ashlar::sim {
namespace {

std::uint64_t cluster() {
    static const std::uint64_t mark = wire::cluster_mark(node::Identity{}.cluster);
    return mark;
}

/// What the trace says of it: the key, or a refusal in words.
View detail_of(const wire::Message& message) {
    if (const auto* ask = std::get_if<wire::ReadRequest>(&message)) return ask->key.key;
    if (const auto* ask = std::get_if<wire::WriteRequest>(&message)) return ask->key.key;
    if (const auto* ask = std::get_if<wire::ForwardRequest>(&message)) return ask->key.key;
    if (const auto* hint = std::get_if<wire::PushHint>(&message)) return hint->key.key;
    if (const auto* taken = std::get_if<wire::HintAck>(&message)) return taken->fault.detail;
    if (const auto* written = std::get_if<wire::WriteResponse>(&message)) return written->fault.detail;
    if (const auto* read = std::get_if<wire::ReadResponse>(&message)) return read->fault.detail;
    if (const auto* order = std::get_if<wire::ForwardResponse>(&message)) return order->fault.detail;
    if (const auto* ask = wire::get_if<serial::SerialRequest>(message)) return ask->key.key;
    if (const auto* ask = wire::get_if<serial::SerialRead>(message)) return ask->key.key;
    if (const auto* ask = wire::get_if<serial::SerialWrite>(message)) return ask->key.key;
    if (const auto* vote = wire::get_if<serial::SerialVote>(message)) return vote->fault.detail;
    if (const auto* told = wire::get_if<serial::SerialResponse>(message)) return told->fault.detail;
    return {};
}

bool is_feed_message(const wire::Message& message) {
    return wire::holds_one_of<feed::LogRequest, feed::LogResponse, feed::WatchRequest, feed::WatchResponse,
                        feed::WriteNotice>(message);
}

}  // namespace

/// Every founder makes the same epoch 1 of the same seed.
void Machine::found_without_vote() {
    SeededRandom random(seat_.founding_seed);
    ledger::State state;
    state.cluster = node::Identity{}.cluster;
    state.name = seat_.name;
    state.node = seat_.node;
    state.partitioner = recipe_.partitioner;
    state.engine = recipe_.engine;
    state.clean = true;
    auto agreed = node::first_agreed(identity(), seat_.founders, random, *partitioner_);
    if (!agreed) std::abort();
    state.agreed = std::move(*agreed);
    ledger::name_machines(state.agreed, seat_.founders_machines);
    // Founders who vote have heard of each other first.
    for (std::size_t i = 0; i < seat_.founders.size(); ++i) {
        const std::size_t place = seat_.founders_places.empty() ? i : seat_.founders_places[i];
        if (place != place_)
            state.addresses.push_back(
                {seat_.founders[i].node, Network::background_address(place), kit::text("n", place)});
    }
    if (!ledger_->store_now(state)) std::abort();
}

void Machine::describe_self(node::Parts& parts) const {
    parts.cluster.cluster = node::Identity{}.cluster;
    parts.cluster.seeds = seat_.seeds;
    if (seat_.gossips_large) parts.cluster.large_from = parts.limits.survey_from = 2;
    parts.consensus.replace_dead_node_after = seat_.replace_dead_node_after;
    if (seat_.acts_large) {
        parts.consensus.compact_from = 0;
        parts.consensus.bytes_per_window = 1;
    }
    if (recipe_.sabotage == Sabotage::recover_without_leap) parts.consensus.leap = 1;
    parts.self = described();
}

wire::RosterEntry Machine::described() const {
    wire::RosterEntry self;
    self.node = self_.node;
    self.incarnation = self_.incarnation;
    self.name = seat_.name;
    self.datacentre = seat_.datacentre;
    self.rack = seat_.rack;
    self.machine = seat_.machine;
    self.machine_nodes = seat_.machine_nodes;
    self.clients_at = kit::text("m", place_, ":7311");
    self.link_at = Network::link_address(place_);
    self.background_at = Network::background_address(place_);
    self.protocol_max = seat_.protocol;
    if (seat_.joins) self.join = wire::JoinMode::manual;
    self.parts = kit::text("partitioner ", recipe_.partitioner, " 1; replicator ", recipe_.replicator, " 1");
    return self;
}

namespace {

/// The planted bug: a voter says yes to everybody, and does not tell what it has accepted.
wire::Message twice_given(const wire::Message& message) {
    wire::Message bent = message;
    if (auto* promise = std::get_if<wire::Promise>(&bent)) {
        promise->granted = true;
        promise->accepted = {};
        promise->value = {};
    }
    if (auto* accepted = std::get_if<wire::Accepted>(&bent)) accepted->granted = true;
    return bent;
}

}  // namespace

bool Machine::send(const port::Peer& to, port::Channel channel, const wire::Message& message) {
    if (seat_.network == nullptr) return false;
    audit_said(to.node, message);
    if (is_feed_message(message)) ++feed_messages_;
    if (const auto problem = survey_audit_.said(self_.node, to.node, message)) reports_.complain(*problem);
    if (channel == port::Channel::link)
        for (RequestObserver* observer : observers_) observer->sent(*this, to.node, message);
    std::string address(to.address);
    // A link carries both directions: an answer needs no address.
    if (address.empty() && channel == port::Channel::link) address = seat_.network->caller(place_, to.node);
    if (address.empty()) return false;
    if (channel == port::Channel::background) {
        if (seat_.network->loses_hints() && std::holds_alternative<wire::PushHint>(message)) return true;
        if (pretends_survivor(to, message)) return true;
        // Releases 0.15.0 and 0.16.0 use protocol 6 for a node that they do not know yet.
        const bool begins = seat_.protocol < wire::protocol_max && to.node == NodeId{};
        wire::FrameWriter writer(self_, cluster(), begins ? std::uint8_t{6} : to.protocol);
        writer.add(recipe_.sabotage == Sabotage::vote_twice ? twice_given(message) : message);
        Bytes frame;
        writer.take(frame);
        seat_.network->send(place_, address, channel, std::move(frame));
        forget_early(to, message);
        return true;
    }
    if (pretends_stored(to, message) || pretends_vote(to, message) || pretends_touched(to, message)) return true;
    if (bends_feed_read(to, message)) return true;
    if (!seat_.network->has_room(place_, address)) return false;
    const std::uint8_t spoken = seat_.network->common_protocol(place_, address);
    if (spoken < to.protocol) reports_.complain("a node was told what it cannot read");
    auto at = gathered_.try_emplace(std::move(address), self_, cluster(), spoken).first;
    wire::Message room;
    return at->second.add(bend_log(bend_answer(message, room), room));
}

void Machine::say_what_was_gathered() {
    for (auto& [address, writer] : gathered_) {
        Bytes frame;
        writer.take(frame);
        seat_.network->send(place_, address, port::Channel::link, std::move(frame));
    }
    gathered_.clear();
}

/// The planted bug: a hint is taken as acknowledged while it is on its way.
void Machine::forget_early(const port::Peer& to, const wire::Message& message) {
    const auto* hint = std::get_if<wire::PushHint>(&message);
    if (recipe_.sabotage != Sabotage::forget_hint_early || hint == nullptr) return;
    later(Duration{0}, [this, node = to.node, ref = hint->ref] {
        wire::Message taken = wire::HintAck{ref, {}, 0};
        step(port::Heard{wire::Sender{node, 0}, port::Channel::background, &taken});
    });
}

void Machine::arrived(port::Channel channel, const Bytes& frame) {
    if (agenda_.now() < paused_until_) {
        awake(life_, [this, channel, frame] { arrived(channel, frame); });
        return;
    }
    // Whoever dials waits until there is a node to answer.
    if (inquiry_ != nullptr && channel == port::Channel::link) return held_back_.push_back(frame);
    auto reader = wire::FrameReader::open(frame, cluster());
    if (!reader) {
        trace_.note(agenda_.now(), seat_.name, " refuses a frame: ", reader.error().detail);
        return;
    }
    wire::Message message;
    while (inquiry_ != nullptr && reader->next(message)) say(inquiry_->hear(reader->sender(), {}, message, steady()));
    while (up() && reader->next(message)) {
        if (reports_.intercepts && reports_.intercepts(reader->sender(), message)) continue;
        trace_.note(agenda_.now(), seat_.name, " hears ", wire::name_of(message), " from ",
                    seat_.network->name_of(reader->sender().node), " ", detail_of(message));
        // The planted bug: whoever is to finish a write that another was told to make makes it, too.
        if (auto* order = std::get_if<wire::ForwardRequest>(&message);
            order && recipe_.sabotage == Sabotage::make_twice)
            order->again = false;
        if (auto* order = std::get_if<wire::ForwardRequest>(&message);
            order && recipe_.sabotage == Sabotage::forget_forwarded)
            order->may_be_handled = false;
        survey_audit_.heard(reader->sender().node, message, node_->ring());
        bend_gossip(message);
        bend(message);
        bend_groups(message);
        bend_consensus(message);
        bend_feed(reader->sender().node, message);
        bend_waits(reader->sender().node, message);
        if (bend_serial(reader->sender().node, message)) continue;
        audit_heard(reader->sender().node, message);
        if (channel == port::Channel::link)
            for (RequestObserver* observer : observers_) observer->received(*this, reader->sender().node, message);
        step(port::Heard{reader->sender(), channel, &message});
    }
    if (reader->bad()) reports_.complain("a frame whose checksum holds was not understood");
}

void Machine::link_lost(NodeId peer) {
    awake(life_, [this, peer] { step(port::LinkLost{peer}); });
}

void Machine::awake(std::uint64_t life, std::function<void()> act) {
    if (life != life_ || !listening()) return;
    if (paused_until_ <= agenda_.now()) return act();
    agenda_.at(paused_until_, [this, life, act = std::move(act)] { awake(life, act); });
}

void Machine::pause(Duration length) {
    if (!up()) return;
    trace_.note(agenda_.now(), seat_.name, " pauses for ", length.us, " us");
    if (paused_until_ + seconds(1) < agenda_.now()) dozed_off_ = agenda_.now();
    if (paused_until_ <= agenda_.now()) stalled_since_ = agenda_.now();
    paused_until_ = std::max(paused_until_, agenda_.now() + length);
    dozed_ = paused_until_ - dozed_off_;
}

void Machine::check_owners() {
    tables::Catalogue& catalogue = node_->metadata().catalogue;
    const Ring& ring = agreed().ring;
    if (ring.members.size() < 2 || agreed().ring_epoch() != catalogue.ring()->epoch) return;
    ring::ReplicaPlacer placer(replicator(agreed().replicator), ring);
    std::vector<Replication> checked;
    Walk walk;
    for (const port::Table& table : catalogue.tables()) {
        if (std::ranges::count(checked, table.replication) != 0) continue;
        checked.push_back(table.replication);
        const auto& lists = catalogue.at(table.id).placement->lists(agreed().move.former.size());
        // A sample of at most 32 partitions, which changes with the epoch.
        const std::size_t stride = (ring.claims.size() + 31) / 32;
        for (std::size_t at = epoch_.value % stride; at < ring.claims.size(); at += stride) {
            placer.place(ring.claims[at].first, table.replication, walk);
            if (!std::ranges::equal(lists->owners(at), std::span(walk.nodes).first(walk.owners)))
                return reports_.complain(kit::text("in epoch ", epoch_.value, ", partition ", at, " of table ",
                                                   table.name, " has other owners than its replicator gives it"));
        }
    }
}

Result<Machine::Held> Machine::held(const std::string& name, View key, WallTime wall) const {
    Held out;
    Walk walk;
    const auto& tables = node_->tables();
    auto table = std::find_if(tables.begin(), tables.end(), [&](const port::Table& one) { return one.name == name; });
    if (table == tables.end()) return fail(Code::not_found, "no table " + name);
    const Token token = ring::token_of(*partitioner_, key, ring::separator_of(table->group_by));
    ring::place_replicas(replicator(agreed().replicator), node_->ring(), token, table->replication, walk);
    auto last = walk.nodes.begin() + walk.owners;
    out.owner = std::find(walk.nodes.begin(), last, self_.node) != last;
    auto found = engine_->snapshot()->get(EntryKey{token, table->id, key});
    if (!found) return found.error();
    if (found->state != Found::State::present) return out;
    // A duplicate becomes a tombstone when it is next compacted, at each owner in its own time. Nothing else is
    // settled.
    const ashlar::tables::DeduplicatingResolver resolver(*making_);
    auto settled = resolver.settle(found->entry(), Keep{WallTime{0}, WallTime{0}});
    if (!settled) return settled.error();
    out.entry = std::move(*settled);
    Reading reading;
    if (auto read = resolver.read(out.entry, wall, reading); !read) return read.error();
    for (const Version& version : reading.versions) {
        if (version.kind == VersionKind::value) out.values.emplace_back(version.value);
    }
    return out;
}

}  // namespace ashlar::sim
