// The metadata is encoded in the oldest format that suffices. Every release reads format 1. Format 200 is needed during
// rebalancing, 300 for the table settings of 0.3.0 or a superseded rebalancing, 400 after a change of the replicator,
// 500 once writer IDs contain an epoch, 700 for later settings, 800 for grouped or serial tables and for machines, 1000
// in a large cluster or after a lost majority, 1100 for a change feed, 1200 for a mirror target or a promoted table,
// and 1500 for bearer tokens. docs/internals/disk.md, section "Cluster metadata", describes the fields.
#include "ledger/agreed.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <utility>

#include "kit/bytes.h"
#include "kit/format.h"
#include "kit/serial_entry.h"
#include "kit/setting_text.h"
#include "kit/text.h"
#include "ledger/agreed_machines.h"
#include "ledger/agreed_move.h"
#include "ledger/compact_ring.h"
#include "ledger/fields.h"
#include "wire/roster_entry.h"

namespace ashlar::ledger {
namespace {

struct Format {
    std::uint64_t number;
    std::uint8_t protocol = wire::protocol_min;  ///< The first supported protocol whose nodes can read the format.
};
/// From 300 on, each format has all the fields of the earlier ones.
constexpr Format formats[] = {{1}, {200}, {300}, {400}, {500}, {700}, {800}, {1000}, {1100}, {1200}, {1500}};
constexpr std::uint64_t format_newest = std::end(formats)[-1].number;

/// Checks that each setting belongs to a format listed above, so that older nodes are never asked to read a new one.
constexpr auto has_format = [](const auto& row) {
    return row.since == 100 || std::ranges::count(formats, row.since, &Format::number) == 1;
};
static_assert(std::ranges::all_of(kit::table_settings, has_format) &&
              std::ranges::all_of(kit::cluster_settings, has_format));

/// The highest valid Agreed::named_from. Writer IDs in vector clocks store that epoch in 32 bits (Actor::slice).
constexpr std::uint64_t slice_max = 0xffff'ffff;

// From format 300 on, one byte says whether a rebalancing is in progress, and whether it supersedes an earlier one.
constexpr std::uint8_t kind_moving = 1;
constexpr std::uint8_t kind_overtaken = 2;

/// Checks that either all rings name their replicator or none does.
bool replicators_hold(const Agreed& agreed) {
    return std::ranges::all_of(agreed.move.former, [&agreed](const port::FormerRing& former) {
        return former.replicator.empty() == agreed.replicator.empty();
    });
}

/// Writes the fields that format 700 adds.
void put_later(kit::Writer& out, const Agreed& agreed) {
    for (const port::Table& table : agreed.tables) put_texts(out, kit::texts_of(kit::table_settings, table));
    put_texts(out, kit::texts_of(kit::cluster_settings, agreed.settings));
    out.varint(agreed.placed.value);
    out.varint(agreed.history.size());
    for (const NotedChange& change : agreed.history) {
        out.varint(change.epoch.value);
        out.i64(change.at.us);
        for (const std::string* text : {&change.node, &change.who, &change.what}) out.blob(*text);
    }
}

void take_later(kit::Reader& in, Agreed& agreed) {
    for (port::Table& table : agreed.tables)
        if (!kit::apply_texts(kit::table_settings, take_texts(in), table)) in.spoil();
    if (!kit::apply_texts(kit::cluster_settings, take_texts(in), agreed.settings)) in.spoil();
    agreed.placed.value = in.varint();
    const std::uint64_t changes = in.count(12);
    if (changes > history_max) in.spoil();
    for (std::uint64_t i = 0; i < changes && in.ok(); ++i) {
        NotedChange& change = agreed.history.emplace_back();
        change.epoch.value = in.varint();
        change.at.us = in.i64();
        for (std::string* text : {&change.node, &change.who, &change.what}) *text = take_text(in);
    }
}

void put_recoveries(kit::Writer& out, const std::vector<Recovery>& recoveries) {
    out.varint(recoveries.size());
    for (const Recovery& recovery : recoveries) {
        out.varint(recovery.after.value);
        put_nodes(out, recovery.survivors);
        put_nodes(out, recovery.lost);
    }
}

Recovery take_recovery(kit::Reader& in) {
    return {Epoch{in.varint()}, take_nodes(in), take_nodes(in)};
}

bool recoveries_hold(const Agreed& agreed) {
    const auto holds = [&agreed](const Recovery& one) {
        return one.after < agreed.epoch() && !one.survivors.empty() && !one.lost.empty() &&
               rising(one.survivors, std::less<>()) && rising(one.lost, std::less<>());
    };
    return std::ranges::all_of(agreed.recoveries, holds) &&
           rising(agreed.recoveries, [](const Recovery& a, const Recovery& b) { return a.after < b.after; });
}

bool rest_on_one_ring(const Agreed& a, const Agreed& b) {
    return !a.move.any() && !b.move.any() && a.ring.members == b.ring.members && a.ring.claims == b.ring.claims &&
           a.replicator == b.replicator;
}

/// Whether `a` and `b` have the same tables with the same replicas, and neither is rebalancing. Table names are
/// compared too, because clients refresh their list of grouped and serial tables only when the ring's epoch changes.
bool places_alike(const Agreed& a, const Agreed& b) {
    const auto is_same = [](const port::Table& one, const port::Table& other) {
        return one.id == other.id && one.name == other.name && one.replication == other.replication;
    };
    return rest_on_one_ring(a, b) && a.named_from == b.named_from && std::ranges::equal(a.tables, b.tables, is_same);
}

/// Whether the tables that exist in both `a` and `b` have the same replicas, and neither is rebalancing.
bool owners_alike(const Agreed& a, const Agreed& b) {
    const auto keeps_replicas = [&b](const port::Table& table) {
        const auto later = std::ranges::lower_bound(b.tables, table.name, {}, &port::Table::name);
        return later == b.tables.end() || later->id != table.id || later->replication == table.replication;
    };
    return rest_on_one_ring(a, b) && std::ranges::all_of(a.tables, keeps_replicas);
}

/// Adds newly force-removed or replaced members to each mirror target's count, which makes its mirror check for losses.
void note_lost_nodes(const Agreed& before, Agreed& next) {
    if (std::ranges::none_of(next.tables, &port::Table::mirror_target)) return;
    const auto is_replaced = [&next](const Member& member) { return next.member(member.node) == nullptr; };
    const auto is_newly_dead = [&before](NodeId node) { return !std::ranges::binary_search(before.move.dead, node); };
    const auto lost =
        std::ranges::count_if(before.ring.members, is_replaced) + std::ranges::count_if(next.move.dead, is_newly_dead);
    for (port::Table& table : next.tables)
        if (table.mirror_target) table.mirror_lost_nodes += static_cast<std::uint32_t>(lost);
}

void put_ring(kit::Writer& out, const Ring& ring) {
    out.varint(ring.epoch.value);
    out.varint(ring.members.size());
    for (const Member& member : ring.members) put_member(out, member);
    out.varint(ring.claims.size());
    for (const Claim& claim : ring.claims) {
        out.u64(claim.first);
        out.u64(claim.owner.value);
    }
}

Ring take_ring(kit::Reader& in) {
    Ring out;
    out.epoch.value = in.varint();
    out.members = take_list(in, 11, take_member);
    out.claims = take_list(in, 16, [](kit::Reader& one) { return Claim{one.u64(), NodeId{one.u64()}}; });
    return out;
}

bool ring_holds(const Ring& ring) {
    if (ring.epoch.value == 0) return ring.members.empty() && ring.claims.empty();
    if (ring.members.empty() || ring.members.front().node.value == 0) return false;
    if (!rising(ring.members, [](const Member& a, const Member& b) { return a.node < b.node; })) return false;
    if (!rising(ring.claims, [](const Claim& a, const Claim& b) { return a.first < b.first; })) return false;
    if (ring.claims.empty() || ring.claims.front().first != 0) return false;
    const MemberIndex index(ring);
    return std::ranges::all_of(ring.claims,
                               [&](const Claim& claim) { return index.of(claim.owner) < ring.members.size(); });
}

bool tables_hold(const Agreed& agreed) {
    if (agreed.epoch().value == 0 && !agreed.tables.empty()) return false;
    std::vector<std::uint32_t> ids;
    for (const port::Table& table : agreed.tables) ids.push_back(table.id.value);
    std::sort(ids.begin(), ids.end());
    if (std::adjacent_find(ids.begin(), ids.end()) != ids.end()) return false;
    if (!ids.empty() && (ids.front() == 0 || ids.back() > agreed.last_table)) return false;
    return rising(agreed.tables, [](const port::Table& a, const port::Table& b) { return a.name < b.name; });
}

}  // namespace

std::uint64_t format_of(const Agreed& agreed) {
    std::uint32_t setting = kit::newest_setting(kit::cluster_settings, agreed.settings);
    for (const port::Table& table : agreed.tables)
        setting = std::max(setting, kit::newest_setting(kit::table_settings, table));
    if (agreed.owned_since.value != 0 || agreed.purged_before.us != 0) setting = std::max(setting, 800u);
    if (has_machines(agreed)) setting = std::max(setting, 800u);
    if (agreed.is_compact || !agreed.recoveries.empty()) setting = std::max(setting, 1000u);
    const std::uint32_t rest = agreed.named_from.value != 0 ? 500
                               : !agreed.replicator.empty() ? 400
                               : !agreed.move.any()         ? 1
                               : is_overtaken(agreed.move)  ? 300
                                                            : 200;
    return setting >= 300 ? std::max(setting, rest) : rest;
}

Bytes encode_agreed(const Agreed& agreed) {
    Bytes bytes;
    kit::Writer out(bytes);
    const std::uint64_t format = format_of(agreed);
    const bool moves = agreed.move.any(), overtaken = moves && is_overtaken(agreed.move);
    out.varint(format);
    if (format >= 300) out.u8(overtaken ? kind_overtaken : moves ? kind_moving : 0);
    if (moves)
        put_move(out, agreed.ring, agreed.move, overtaken, format >= 1000);
    else if (format >= 1000)
        put_compact_ring(out, agreed.ring);
    else
        put_ring(out, agreed.ring);
    put_tables(out, agreed.tables);
    out.varint(agreed.last_table);
    out.u64(agreed.origin);
    out.u64(agreed.stamp);
    if (format >= 300)
        for (const port::Table& table : agreed.tables) out.u8(flags_of(table));
    if (format >= 400) {
        out.blob(agreed.replicator);
        for (const port::FormerRing& former : agreed.move.former) out.blob(former.replicator);
    }
    if (format >= 500) out.varint(agreed.named_from.value);
    if (format >= 700) put_later(out, agreed);
    if (format >= 800) {
        out.varint(agreed.owned_since.value);
        out.i64(agreed.purged_before.us);
        put_machines(out, agreed);
    }
    if (format >= 1000) {
        out.u8(agreed.is_compact ? 1 : 0);
        put_recoveries(out, agreed.recoveries);
    }
    if (format >= 1100) put_departures(out, agreed.departures);
    return bytes;
}

Result<Agreed> decode_agreed(View bytes) {
    if (bytes.size() > agreed_bytes_max) {
        return fail(Code::corrupt, kit::text("the cluster metadata is ", bytes.size(),
                                             " bytes long, over the limit of ", agreed_bytes_max));
    }
    kit::Reader in(bytes);
    const std::uint64_t found = in.varint();
    if (found > format_newest) return kit::newer_format("the cluster metadata", found, format_newest);
    Agreed out;
    const std::uint8_t kind = found >= 300 ? in.u8() : found == 200 ? kind_moving : std::uint8_t{0};
    const bool moves = kind != 0;
    if (moves)
        read_move(in, out.ring, out.move, kind == kind_overtaken);
    else
        out.ring = found >= 1000 ? read_compact_ring(in) : take_ring(in);
    out.tables = take_tables(in);
    out.last_table = take_u32(in);
    out.origin = in.u64();
    out.stamp = in.u64();
    if (found >= 300)
        for (port::Table& table : out.tables) take_flags(in.u8(), table);
    if (found >= 400) {
        out.replicator = take_text(in);
        for (port::FormerRing& former : out.move.former) former.replicator = take_text(in);
    }
    if (found >= 500) out.named_from.value = in.varint();
    if (found >= 700) take_later(in, out);
    if (found >= 800) {
        out.owned_since.value = in.varint();
        out.purged_before.us = in.i64();
        read_machines(in, out);
    }
    if (found >= 1000) {
        out.is_compact = in.u8() == 1;
        out.recoveries = take_list(in, 19, take_recovery);
    }
    if (found >= 1100) out.departures = read_departures(in);
    bool holds = in.done() && ring_holds(out.ring) && tables_hold(out) && replicators_hold(out) &&
                 recoveries_hold(out) && out.owned_since <= out.epoch() && out.purged_before.us >= 0 &&
                 out.purged_before.us < kit::SerialEntry::number_max / 4 && out.named_from <= out.epoch() &&
                 out.named_from.value <= slice_max && (out.placed.value == 0 || (out.placed < out.epoch() && !moves));
    for (const port::FormerRing& former : out.move.former) holds = holds && ring_holds(former.ring);
    if (moves) holds = holds && move_holds(out.ring, out.move);
    if (found != 1) holds = holds && View(encode_agreed(out)) == bytes;
    if (!holds) {
        return fail(Code::corrupt, kit::text("the cluster metadata (", bytes.size(), " bytes) is malformed"));
    }
    return out;
}

Epoch epoch_in(View bytes) {
    kit::Reader in(bytes);
    if (in.varint() >= 300) in.u8();
    return Epoch{in.varint()};
}

std::uint8_t protocol_of(const Agreed& agreed) {
    return std::ranges::lower_bound(formats, format_of(agreed), {}, &Format::number)->protocol;
}

void follow(const Agreed& before, Epoch epoch, Agreed& next, const SerialTest& is_serial) {
    next.ring.epoch = epoch;
    forget_unused_machines(next);
    note_departures(before, next);
    note_lost_nodes(before, next);
    if (!is_serial || std::ranges::none_of(next.tables, is_serial)) {
        next.owned_since = {};
        next.purged_before = {};
    } else if (std::ranges::none_of(before.tables, is_serial) || !owners_alike(before, next)) {
        next.owned_since = epoch;
    }
    const bool is_later = format_of(next) >= 700;
    next.placed = is_later && places_alike(before, next) ? before.ring_epoch() : Epoch{};
    const std::size_t kept = is_later ? std::min(next.history.size(), history_max) : 0;
    next.history.erase(next.history.begin(), next.history.end() - static_cast<std::ptrdiff_t>(kept));
    if (!next.history.empty() && next.history.back().epoch.value == 0) next.history.back().epoch = epoch;
}

bool Agreed::has_feed() const {
    return std::ranges::any_of(tables, [](const port::Table& table) { return table.changes.us != 0; });
}

const Member* Agreed::member(NodeId node) const {
    const Member* found = ring.member(node);
    for (auto former = move.former.rbegin(); found == nullptr && former != move.former.rend(); ++former)
        found = former->ring.member(node);
    if (found != nullptr) return found;
    const auto leaving = std::ranges::find(move.leaving, node, &Member::node);
    return leaving == move.leaving.end() ? nullptr : &*leaving;
}

std::vector<Member> Agreed::members() const {
    std::vector<Member> out = ring.members;
    if (!move.any()) return out;
    for (auto former = move.former.rbegin(); former != move.former.rend(); ++former)
        out.insert(out.end(), former->ring.members.begin(), former->ring.members.end());
    out.insert(out.end(), move.leaving.begin(), move.leaving.end());
    // A node may be in several rings. Its entry in the newest ring comes first, and is the one that is kept.
    keep_first_of_each(out);
    return out;
}

void keep_first_of_each(std::vector<Member>& members) {
    std::ranges::stable_sort(members, {}, &Member::node);
    const auto same = [](const Member& a, const Member& b) { return a.node == b.node; };
    members.erase(std::unique(members.begin(), members.end(), same), members.end());
}

std::vector<NodeId> Agreed::voters() const {
    std::vector<NodeId> out;
    const auto add = [&out, this](const Ring& of) {
        const auto before = std::ssize(out);
        for (const Member& member : of.members)
            if (!std::ranges::binary_search(move.dead, member.node)) out.push_back(member.node);
        std::inplace_merge(out.begin(), out.begin() + before, out.end());
    };
    const auto is_read = [this](std::size_t layout) {
        return std::ranges::any_of(move.spans, [this, layout](const port::RingSpan& span) {
            const bool switched = span.stage == port::MoveStage::switched && layout == move.next_of(span);
            return switched || span.layout == layout;
        });
    };
    for (std::size_t i = 0; i < move.former.size(); ++i)
        if (is_read(i)) add(move.former[i].ring);
    if (!move.any() || is_read(move.former.size())) add(ring);
    out.erase(std::unique(out.begin(), out.end()), out.end());
    return out;
}

std::vector<port::Table> gone(const Agreed& before, const Agreed& now) {
    std::vector<port::Table> out;
    for (const port::Table& table : before.tables)
        if (std::ranges::count(now.tables, table.id, &port::Table::id) == 0) out.push_back(table);
    return out;
}

}  // namespace ashlar::ledger
