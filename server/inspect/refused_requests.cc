#include "server/inspect/refused_requests.h"

#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "features/serial/votes.h"
#include "request/coordinator/quorum.h"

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

class Look {
public:
    /// `writes` selects the check for writes instead of reads, and `moves` says that a rebalancing is in progress.
    Look(const tables::Health& health, bool writes, bool moves) : health_(health), writes_(writes), moves_(moves) {}

    /// Whether enough nodes are up to meet the consistency level `level` for each of `tokens`.
    bool reaches(ring::Placement& placement, const std::vector<Token>& tokens, const Consistency& level) {
        for (const Token token : tokens) {
            auto needs = writes_ ? placement.write_needs(level, token) : placement.needs(level, token);
            if (!needs) return true;  // This level is invalid for the table, whichever nodes are up.
            if (!reaches(placement, *needs, token)) return false;
        }
        return true;
    }

private:
    bool reaches(ring::Placement& placement, const std::shared_ptr<const ring::Needs>& needs, Token token) {
        const Walk& walk = writes_ ? placement.writers(token) : placement.walk(token);
        if (writes_)
            tables::choose_writers(walk, {}, WithRoom(health_), targets_);
        else
            tables::choose_readers(walk, {}, health_, false, targets_);
        quorum_.init(needs, walk.owners, placement.ring().epoch, true);
        for (const tables::Target& target : targets_) {
            const View datacentre = placement.datacentre_of(target.node);
            // While a partition moves, a write needs a quorum of both its old and its new replicas. A read does not.
            if (writes_)
                quorum_.ask(datacentre, !target.owner(),
                            placement.sides(token, target.owner() ? target.node : target.absent));
            else if (moves_ || health_.is_whole(target.node))
                quorum_.ask(datacentre, false);
        }
        return !quorum_.impossible({});
    }

    const tables::Health& health_;
    bool writes_;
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
    Look reads(health, false, moves);
    Look writes(health, true, moves);
    std::map<std::pair<const ring::Placement*, std::pair<Level, std::uint32_t>>, std::pair<bool, bool>> known;
    std::map<const ring::Placement*, std::vector<Token>> tokens;
    for (const port::Table& table : catalogue.tables()) {
        const ring::Placement& placement = *catalogue.at(table.id).placement;
        if (const auto [at, is_new] = tokens.try_emplace(&placement); is_new)
            at->second = tokens_to_check(placement, catalogue.topology(), health);
    }
    auto look = [&](ring::Placement& placement, const Consistency& level) {
        auto [at, is_new] = known.try_emplace({&placement, {level.level, level.count}});
        if (is_new)
            at->second = {reads.reaches(placement, tokens[&placement], level),
                          writes.reaches(placement, tokens[&placement], level)};
        return at->second;
    };
    for (const port::Table& table : catalogue.tables()) {
        ring::Placement& placement = *catalogue.at(table.id).placement;
        const bool is_served = catalogue.at(table.id).is_serial()
                                   ? has_majorities(placement, tokens[&placement], health, moves)
                                   : look(placement, table.read).first && look(placement, table.write).second;
        if (!is_served) out.tables.push_back(table.name);
    }
    for (Level level : {Level::one, Level::quorum, Level::all}) {
        bool read = true;
        bool written = true;
        for (const port::Table& table : catalogue.tables()) {
            const auto [reads_reach, writes_reach] = look(*catalogue.at(table.id).placement, {level, 0});
            read = read && reads_reach;
            written = written && writes_reach;
        }
        if (!read) out.reads.push_back(level);
        if (!written) out.writes.push_back(level);
    }
    return out;
}

}  // namespace ashlar::server
