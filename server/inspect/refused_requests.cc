#include "server/inspect/refused_requests.h"

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <tuple>
#include <utility>

#include "ashlar/plugin.h"
#include "features/serial/votes.h"
#include "request/coordinator/operation/quorum.h"

namespace ashlar::server {
namespace {

/// A view of the nodes' health for writes, in which a node with a full disk counts as down.
class WithRoom final : public tables::Health {
public:
    explicit WithRoom(const tables::Health& health) : health_(health) {}
    PeerState state(NodeId node) const override {
        return health_.takes_writes(node) ? health_.state(node) : PeerState::down;
    }
    View datacentre(NodeId node) const override { return health_.datacentre(node); }

private:
    const tables::Health& health_;
};

/// Returns the first token of each partition that has to be checked. These are all partitions with an unhealthy replica
/// and, during a rebalancing, one partition for each stage of the move. The healthy partitions in one stage all give
/// the same result, so one sample is enough.
std::vector<Token> tokens_to_check(const ring::Placement& placement, const ring::Topology& topology,
                                   const tables::Health& health) {
    const Ring& ring = placement.ring();
    std::vector<bool> is_checked(ring.claims.size());
    for (const Member& member : ring.members) {
        const NodeId node = member.node;
        if (health.state(node) != PeerState::down && health.takes_writes(node) && health.is_whole(node)) continue;
        for (const std::uint32_t partition : placement.partitions_of(node)) is_checked[partition] = true;
    }
    std::set<std::tuple<std::uint32_t, port::MoveStage, std::uint32_t>> stages;
    for (const port::RingSpan& span : topology.move().spans)
        if (stages.emplace(span.layout, span.stage, span.towards).second)
            is_checked[ring.partition_of(span.first)] = true;
    std::vector<Token> out;
    for (std::size_t partition = 0; partition < is_checked.size(); ++partition)
        if (is_checked[partition]) out.push_back(ring.claims[partition].first);
    return out;
}

/// How well requests are served, from best to worst.
enum class Service : std::uint8_t { full, degraded, refused };

/// Makes a coordinator's quorum checks, on the assumption that exactly the nodes that are up will respond.
class Look {
public:
    /// `moves` says that a rebalancing is in progress.
    Look(const tables::Health& health, bool moves) : health_(health), moves_(moves) {}

    /// Returns how the worst of `tokens` is read at the consistency level `level`.
    Service reads(ring::Placement& placement, const std::vector<Token>& tokens, const Consistency& level, bool strict) {
        Service worst = Service::full;
        for (const Token token : tokens) {
            const auto needs = placement.needs(level, token);
            if (!needs) break;  // This level is invalid for the table, whichever nodes are up.
            if (has_read_quorum(placement, *needs, token, false)) continue;
            if (strict || !has_read_quorum(placement, *needs, token, true)) return Service::refused;
            worst = Service::degraded;
        }
        return worst;
    }

    /// Whether each of `tokens` can be written at the consistency level `level`.
    /// With `needs_replica`, a fallback node cannot coordinate the write.
    bool writes(ring::Placement& placement, const std::vector<Token>& tokens, const Consistency& level, bool strict,
                bool needs_replica) {
        for (const Token token : tokens) {
            const auto needs = placement.write_needs(level, token);
            if (!needs) break;
            if (!has_coordinator(placement.walk(token), needs_replica)) return false;
            if (!has_write_quorum(placement, *needs, token, strict)) return false;
        }
        return true;
    }

private:
    /// A replica with a full disk hands a write only to another replica, because reads would not find it elsewhere.
    bool has_coordinator(const Walk& walk, bool needs_replica) const {
        bool is_any_up = false;
        for (const NodeId replica : std::span(walk.nodes).first(walk.owners)) {
            if (health_.state(replica) == PeerState::down) continue;
            if (health_.takes_writes(replica)) return true;
            is_any_up = true;
        }
        return !is_any_up && !needs_replica;
    }

    /// With `substitutes`, fallback nodes and replicas that are being rebuilt count too. They hold only some of the
    /// keys, so a complete replica must still be among the nodes that are asked (read/degraded_read.h).
    bool has_read_quorum(ring::Placement& placement, const std::shared_ptr<const ring::Needs>& needs, Token token,
                         bool substitutes) {
        const Walk& walk = placement.walk(token);
        tables::choose_readers(walk, {}, health_, substitutes, targets_);
        quorum_.init(needs, walk.owners, placement.ring().epoch, true);
        bool is_known = false;
        for (const tables::Target& target : targets_) {
            const View datacentre = placement.datacentre_of(target.node);
            const bool is_complete = target.owner() && (moves_ || health_.is_whole(target.node));
            is_known = is_known || (is_complete && quorum_.awaits(datacentre));
            if (is_complete || substitutes) quorum_.ask(datacentre, false);
        }
        return is_known && !quorum_.impossible({});
    }

    bool has_write_quorum(ring::Placement& placement, const std::shared_ptr<const ring::Needs>& needs, Token token,
                          bool strict) {
        const Walk& walk = placement.writers(token);
        tables::choose_writers(walk, {}, WithRoom(health_), targets_);
        quorum_.init(needs, walk.owners, placement.ring().epoch, !strict);
        for (const tables::Target& target : targets_) {
            const NodeId replica = target.owner() ? target.node : target.absent;
            // As in WritePhase, a fallback node counts for a data centre only if its replica is there too.
            const View datacentre = placement.datacentre_of(target.node);
            // While a partition moves, a write needs a quorum of both its old and its new replicas. A read does not.
            quorum_.ask(datacentre == placement.datacentre_of(replica) ? datacentre : View{}, !target.owner(),
                        placement.sides(token, replica));
        }
        return !quorum_.impossible({});
    }

    const tables::Health& health_;
    bool moves_;
    std::vector<tables::Target> targets_;
    request::Quorum quorum_;
};

/// Whether every key of a serial table can be read and written. Fallback nodes do not count in such a table.
bool has_majorities(ring::Placement& placement, const std::vector<Token>& tokens, const tables::Health& health,
                    bool moves) {
    serial::SerialVotes votes;
    for (const Token token : tokens) {
        votes.begin(placement, token);
        for (serial::SerialVotes::Voter& voter : votes.voters) {
            voter.state = serial::SerialVotes::Voter::State::yes;
            voter.counts = health.state(voter.node) != PeerState::down && health.takes_writes(voter.node) &&
                           (moves || health.is_whole(voter.node));
        }
        if (!votes.is_won(serial::SerialVotes::Of::both_sides)) return false;
    }
    return true;
}

}  // namespace

RefusedRequests refused_now(tables::Catalogue& catalogue, const tables::Health& health) {
    RefusedRequests out;
    if (catalogue.ring()->claims.empty()) return out;
    const bool moves = catalogue.topology().moves();
    Look look(health, moves);
    struct Served {
        Service reads = Service::full;
        bool writes = true;
    };
    std::map<std::tuple<const ring::Placement*, Level, std::uint32_t, bool, bool>, Served> known;
    std::map<const ring::Placement*, std::vector<Token>> tokens;
    for (const port::Table& table : catalogue.tables()) {
        const ring::Placement& placement = *catalogue.at(table.id).placement;
        if (const auto [at, is_new] = tokens.try_emplace(&placement); is_new)
            at->second = tokens_to_check(placement, catalogue.topology(), health);
    }
    const auto served = [&](const port::Table& table, const Consistency& level) {
        ring::Placement& placement = *catalogue.at(table.id).placement;
        const bool needs_replica = catalogue.at(table.id).resolver.counts_per_key();
        const auto [at, is_new] =
            known.try_emplace({&placement, level.level, level.count, table.owners_only, needs_replica});
        if (is_new)
            at->second = {look.reads(placement, tokens[&placement], level, table.owners_only),
                          look.writes(placement, tokens[&placement], level, table.owners_only, needs_replica)};
        return at->second;
    };
    for (const port::Table& table : catalogue.tables()) {
        if (catalogue.at(table.id).is_serial()) {
            ring::Placement& placement = *catalogue.at(table.id).placement;
            if (!has_majorities(placement, tokens[&placement], health, moves)) out.tables.push_back(table.name);
            continue;
        }
        const Service reads = served(table, table.read).reads;
        const bool writes = served(table, table.write).writes;
        if (reads == Service::refused || !writes)
            out.tables.push_back(table.name);
        else if (reads == Service::degraded)
            out.degraded_tables.push_back(table.name);
        if (reads == Service::refused && writes) out.writable_tables.push_back(table.name);
    }
    for (Level level : {Level::one, Level::quorum, Level::all}) {
        Served worst;
        for (const port::Table& table : catalogue.tables()) {
            if (catalogue.at(table.id).is_serial()) continue;  // Its requests cannot choose a level.
            const Served one = served(table, {level, 0});
            worst = {std::max(worst.reads, one.reads), worst.writes && one.writes};
        }
        if (worst.reads == Service::refused) out.reads.push_back(level);
        if (worst.reads == Service::degraded) out.degraded_reads.push_back(level);
        if (!worst.writes) out.writes.push_back(level);
    }
    return out;
}

}  // namespace ashlar::server
