// The fields of the core's messages, in the form that fields.h describes. Private to codec.cc.
#pragma once

#include "wire/fields.h"

namespace ashlar::wire {

template <class Io, class B>
void ballot_fields(Io& io, B& ballot) {
    io.number(ballot.round);
    io.word(ballot.node.value);
}
template <class Io, class M>
void mark_fields(Io& io, M& mark) {
    io.word(mark.node.value);
    io.u32(mark.incarnation);
    io.number(mark.heartbeat);
}
inline constexpr std::size_t mark_least = 10;
inline constexpr std::size_t entry_least = 45;
inline constexpr std::size_t line_least = 10;
inline constexpr std::size_t value_least = 28;
inline constexpr std::size_t load_least = 12;

template <class Io, class M>
void fields(Io& io, M& m, const Greeting*) {
    io.text(m.cluster);
    io.text(m.name);
    io.u8(m.protocol_min);
    io.u8(m.protocol_max);
    io.text(m.parts);
}
template <class Io, class M>
void fields(Io& io, M& m, const ReadRequest*) {
    io.number(m.ref.value);
    io.number(m.epoch.value);
    key_fields(io, m.key);
    io.flag(m.digest);
    io.span(m.left);
    io.speaks(protocol_of_reasons) ? io.flag(m.checks_retry) : io.lacks(m.checks_retry);
    if (!m.checks_retry || !io.speaks(protocol_of_reasons)) return io.lacks(m.request, m.request_age);
    for (auto& byte : m.request.bytes) io.u8(byte);
    io.span(m.request_age);
}
template <class Io, class M>
void fields(Io& io, M& m, const ReadResponse*) {
    io.number(m.ref.value);
    fault_fields(io, m.fault);
    io.bytes(m.entry);
    io.word(m.digest);
    io.flag(m.complete);
    io.flag(m.returned);
    waited_fields(io, m.waited);
    io.speaks(protocol_of_reasons) ? io.flag(m.may_have_seen) : io.lacks(m.may_have_seen);
}
template <class Io, class M>
void fields(Io& io, M& m, const WriteRequest*) {
    io.number(m.ref.value);
    io.number(m.epoch.value);
    key_fields(io, m.key);
    io.bytes(m.entry);
    io.mode(m.sync);
    io.word(m.absent.value);
    io.span(m.left);
    io.speaks(protocol_of_early_writes) ? io.flag(m.is_early_copy) : io.lacks(m.is_early_copy);
}
template <class Io, class M>
void fields(Io& io, M& m, const WriteResponse*) {
    io.number(m.ref.value);
    fault_fields(io, m.fault);
    io.flag(m.synced);
    waited_fields(io, m.waited);
}
template <class Io, class M>
void fields(Io& io, M& m, const ScanRequest*) {
    io.number(m.ref.value);
    io.number(m.epoch.value);
    io.u32(m.table.value);
    io.word(m.tokens.first);
    io.word(m.tokens.last);
    io.flag(m.reverse);
    io.flag(m.resume);
    io.word(m.after_token);
    io.bytes(m.after_key);
    io.u32(m.entries_max);
    io.u32(m.bytes_max);
    io.span(m.left);
    io.flag(m.list);
    io.bytes(m.stop);
    io.flag(m.digest);
}
template <class Io, class L>
void lines_fields(Io& io, L& lines) {
    io.list(lines, line_least, lines_max, [](Io& one, auto& line) {
        one.word(line.token);
        one.bytes(line.key);
        one.bytes(line.entry);
    });
}
template <class Io, class M>
void fields(Io& io, M& m, const ScanResponse*) {
    io.number(m.ref.value);
    fault_fields(io, m.fault);
    lines_fields(io, m.lines);
    io.flag(m.more);
    io.flag(m.complete);
    io.flag(m.returned);
    io.number(m.digest);
    waited_fields(io, m.waited);
}
template <class Io, class C>
void consistency_fields(Io& io, C& consistency) {
    io.level(consistency.level);
    io.u32(consistency.count);
}
template <class Io, class M>
void fields(Io& io, M& m, const ForwardRequest*) {
    io.number(m.ref.value);
    io.number(m.epoch.value);
    io.u8(m.call);
    key_fields(io, m.key);
    io.bytes(m.value);
    io.bytes(m.seen);
    io.moment(m.stamp);
    io.flag(m.again);
    io.flag(m.has_context);
    io.flag(m.overwrite);
    io.flag(m.strict);
    io.span(m.ttl);
    io.mode(m.sync);
    for (auto& byte : m.request.bytes) io.u8(byte);
    io.flag(m.drawn);
    consistency_fields(io, m.read);
    consistency_fields(io, m.write);
    io.span(m.left);
    io.moment(m.unused);
    io.flag(m.waits);
    io.moment(m.expires);
    io.moment(m.written);
    io.speaks(protocol_of_reasons) ? io.flag(m.may_repeat) : io.lacks(m.may_repeat);
    io.speaks(protocol_of_reasons) ? io.flag(m.may_be_handled) : io.lacks(m.may_be_handled);
}
template <class Io, class M>
void fields(Io& io, M& m, const ForwardResponse*) {
    io.number(m.ref.value);
    fault_fields(io, m.fault);
    io.flag(m.retry_safe);
    io.flag(m.found);
    io.flag(m.stored);
    io.list(m.values, value_least, lines_max, [](Io& one, auto& value) {
        one.bytes(value.value);
        one.moment(value.wall);
        one.moment(value.expires);
        one.word(value.dot.actor.node.value);
        one.u32(value.dot.actor.incarnation);
        one.u32(value.dot.actor.slice);
        one.number(value.dot.counter);
    });
    io.bytes(m.context);
    for (auto* count : {&m.answered, &m.owners, &m.synced, &m.hints, &m.needed, &m.replicas}) io.u32(*count);
    io.number(m.epoch.value);
    io.flag(m.merged);
    io.choice(m.landed, Landed::maybe);
    waited_fields(io, m.waited);
}
template <class Io, class M>
void fields(Io& io, M& m, const ForwardReady*) {
    io.number(m.ref.value);
    io.number(m.there.value);
    waited_fields(io, m.waited);
}
template <class Io, class M>
void fields(Io& io, M& m, const ForwardStart*) {
    io.number(m.ref.value);
    io.number(m.there.value);
}
// Gossip is read in every protocol, including those below protocol_min (codec.h).
template <class Io, class H>
void heartbeat_fields(Io& io, H& heartbeats) {
    if (io.speaks(13))
        io.heartbeats(heartbeats);
    else
        io.lacks(heartbeats);
}
template <class Io, class M>
void fields(Io& io, M& m, const GossipDigest*) {
    io.list(m.marks, mark_least, members_max, [](Io& one, auto& mark) { mark_fields(one, mark); });
    heartbeat_fields(io, m.heartbeats);
}
/// A reader always starts with a new entry, so the fields that a protocol lacks keep their default values.
template <class Io, class E>
void roster_fields(Io& io, E& e) {
    mark_fields(io, e);
    io.text(e.name);
    io.text(e.datacentre);
    io.text(e.rack);
    io.u32(e.capacity);
    io.text(e.clients_at);
    io.text(e.link_at);
    io.text(e.background_at);
    io.u8(e.protocol_min);
    io.u8(e.protocol_max);
    io.text(e.parts);
    io.number(e.epoch.value);
    io.flag(e.stopping);
    io.u32(e.load_milli);
    io.number(e.hints);
    nodes_fields(io, e.accuses);
    io.number(e.counters);
    io.word(e.known);
    io.span(e.convergence_age);
    io.u32(e.refilling_milli);
    io.u32(e.expect);
    io.moment(e.wall);
    if (!io.speaks(2)) return;
    io.choice(e.disk, DiskRoom::none);
    io.number(e.disk_free_bytes);
    if (!io.speaks(4)) return;
    io.choice(e.join, JoinMode::automatic);
    io.number(e.joint_proven.value);
    io.number(e.data_bytes);
    io.u32(e.filling_milli);
    io.u32(e.hot_key.table.value);
    io.text(e.hot_key.key);
    io.flag(e.hot_key.cut);
    io.u32(e.hot_key.share_milli);
    io.u32(e.hot_key.load_milli);
    if (!io.speaks(5)) return;
    io.text(e.settings);
    if (!io.speaks(6)) return;
    io.u32(e.busy_milli);
    io.u32(e.requests);
    if (!io.speaks(8)) return;
    io.text(e.http_at);
    io.text(e.clients.reads);
    io.text(e.clients.writes);
    io.u32(e.clients.failed);
    io.list(e.kept, sizeof(std::uint64_t) + 1, kept_hints_max, [](Io& one, auto& kept) {
        one.word(kept.node.value);
        one.number(kept.entries);
    });
    if (!io.speaks(9)) return;
    io.list(e.formats, 2, loaded_formats_max, [](Io& one, auto& loaded) {
        one.u32(loaded.tag);
        one.u8(loaded.format);
    });
    if (!io.speaks(11)) return;
    io.list(e.large_groups, 5, large_groups_max, [](Io& one, auto& group) {
        one.u32(group.table.value);
        one.text(group.name);
        one.flag(group.cut);
        one.u32(group.keys);
        one.number(group.bytes);
    });
    io.text(e.machine);
    io.u32(e.machine_nodes);
    io.u32(e.disk_device);
    if (!io.speaks(13)) return;
    io.text(e.admin_at);
    io.u32(e.news_age);
    if (!io.speaks(15)) return;
    io.u32(e.alarms);
    if (!io.speaks(protocol_of_resources)) return;
    io.flag(e.resources.is_reported);
    io.u32(e.resources.disk_reads);
    io.u32(e.resources.disk_active_milli);
    io.u32(e.resources.disk_queued_milli);
    io.u32(e.resources.backlog_percent);
    io.u32(e.resources.slowdown_percent);
    io.u32(e.resources.memory_milli);
    io.flag(e.resources.has_hot_writes);
    if (io.speaks(protocol_of_early_writes)) io.number(e.received_bytes_per_second);
}
template <class Io, class M>
void fields(Io& io, M& m, const GossipDelta*) {
    io.list(m.entries, entry_least, members_max, [](Io& one, auto& entry) { roster_fields(one, entry); });
    io.list(m.wanted, mark_least, members_max, [](Io& one, auto& mark) { mark_fields(one, mark); });
    heartbeat_fields(io, m.heartbeats);
}
template <class Io, class M>
void fields(Io& io, M& m, const Probe*) {
    io.number(m.ref.value);
    io.word(m.target.value);
    io.span(m.wait);
}
template <class Io, class M>
void fields(Io& io, M& m, const ProbeResponse*) {
    io.number(m.ref.value);
    io.word(m.target.value);
    io.flag(m.alive);
}
template <class Io, class M>
void fields(Io& io, M& m, const Prepare*) {
    io.number(m.epoch.value);
    ballot_fields(io, m.ballot);
    io.word(m.voters);
    ballot_fields(io, m.known);
    nodes_fields(io, m.lost);
}
template <class Io, class M>
void fields(Io& io, M& m, const Decided*) {
    io.number(m.epoch.value);
    ballot_fields(io, m.ballot);
}
template <class Io, class M>
void fields(Io& io, M& m, const Promise*) {
    io.number(m.epoch.value);
    ballot_fields(io, m.ballot);
    io.flag(m.granted);
    ballot_fields(io, m.promised);
    ballot_fields(io, m.accepted);
    io.bytes(m.value);
}
template <class Io, class M>
void fields(Io& io, M& m, const Accept*) {
    io.number(m.epoch.value);
    ballot_fields(io, m.ballot);
    io.word(m.voters);
    io.bytes(m.value);
}
template <class Io, class M>
void fields(Io& io, M& m, const Accepted*) {
    io.number(m.epoch.value);
    ballot_fields(io, m.ballot);
    io.flag(m.granted);
    ballot_fields(io, m.promised);
}
template <class Io, class M>
void fields(Io& io, M& m, const StateRequest*) {
    io.number(m.have.value);
}
template <class Io, class M>
void fields(Io& io, M& m, const PushState*) {
    io.number(m.epoch.value);
    io.bytes(m.state);
}
template <class Io, class M>
void fields(Io& io, M& m, const PushHint*) {
    io.number(m.ref.value);
    key_fields(io, m.key);
    io.bytes(m.entry);
}
template <class Io, class M>
void fields(Io& io, M& m, const HintAck*) {
    io.number(m.ref.value);
    fault_fields(io, m.fault);
    io.u32(m.load_milli);
}
template <class Io, class M>
void fields(Io& io, M& m, const RelayRequest*) {
    fields(io, m.write, static_cast<const WriteRequest*>(nullptr));
    io.word(m.origin.value);
    io.list(m.onward, 2 * sizeof(std::uint64_t), onward_max, [](Io& one, auto& to) {
        one.word(to.node.value);
        one.word(to.absent.value);
    });
}

template <class Io, class M>
void fields(Io& io, M& m, const LoadRequest*) {
    io.number(m.ref.value);
}
template <class Io, class M>
void fields(Io& io, M& m, const RightsRequest*) {
    io.number(m.ref.value);
    io.number(m.epoch.value);
    io.flag(m.with_users);
}
template <class Io, class M>
void fields(Io& io, M& m, const RightsResponse*) {
    constexpr std::size_t use_least = 6;
    io.number(m.ref.value);
    io.number(m.epoch.value);
    io.flag(m.requires_tls);
    io.text(m.name);
    io.text(m.serial);
    io.text(m.issuer);
    io.list(m.uses, use_least, counted_uses_max, [](Io& one, auto& use) {
        one.text(use.user);
        one.u32(use.table.value);
        one.u8(use.right);
        one.number(use.times);
        one.span(use.ago);
        one.text(use.address);
    });
    io.list(m.users, 1, counted_uses_max, [](Io& one, auto& user) { one.text(user); });
}
template <class Io, class M>
void fields(Io& io, M& m, const HintsRequest*) {
    io.number(m.ref.value);
}
template <class Io, class M>
void fields(Io& io, M& m, const HintsResponse*) {
    io.number(m.ref.value);
    io.flag(m.none);
}
template <class Io, class M>
void fields(Io& io, M& m, const LoadResponse*) {
    io.number(m.ref.value);
    io.span(m.counted);
    io.list(m.partitions, load_least, pieces_max, [](Io& one, auto& load) {
        one.word(load.first);
        one.u32(load.reads);
        one.u32(load.writes);
        one.number(load.written_bytes);
        one.number(load.held_bytes);
    });
    table_bytes_fields(io, m.tables);
    io.list(m.replicators, 1, plugins_max, [](Io& one, auto& replicator) { one.text(replicator); });
}

}  // namespace ashlar::wire
