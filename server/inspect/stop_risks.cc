#include "server/inspect/stop_risks.h"

#include <algorithm>
#include <map>
#include <optional>
#include <span>
#include <tuple>

#include "kit/joined.h"
#include "kit/text.h"

namespace ashlar::server {
namespace {

using Source = SurveyedMember::Source;

std::string own_trouble(const SurveyedMember& member, Epoch epoch) {
    const wire::ConditionResponse& condition = member.condition;
    if (member.source == Source::down) return "is down";
    if (member.source == Source::silent) return "did not respond";
    if (condition.incarnation != member.about.incarnation) return "has only just restarted";
    if (condition.rebuilding) return "is being rebuilt";
    if (condition.rejects_writes) return "is rejecting writes";
    if (condition.damaged) return "has a corrupt block that it cannot repair";
    if (condition.awaits_hints) return "is still receiving the writes that it missed";
    if (member.source == Source::response && condition.epoch > epoch)
        return "has a newer ring than the node that was asked";
    return {};
}

/// The members by ID.
class MemberIndex {
public:
    explicit MemberIndex(std::vector<SurveyedMember>& members) {
        for (SurveyedMember& member : members) by_id_.emplace(member.about.node, &member);
    }
    /// Returns nullptr for a member that was force-removed.
    SurveyedMember* find(NodeId node) const {
        const auto found = by_id_.find(node);
        return found == by_id_.end() ? nullptr : found->second;
    }

private:
    std::map<NodeId, SurveyedMember*> by_id_;
};

void find_troubles(std::vector<SurveyedMember>& members, const MemberIndex& index, Epoch epoch) {
    for (SurveyedMember& member : members) member.about.trouble = own_trouble(member, epoch);
    const auto blame = [&index](const std::vector<NodeId>& nodes, const std::string& trouble) {
        for (const NodeId node : nodes)
            if (SurveyedMember* member = index.find(node); member != nullptr && member->about.trouble.empty())
                member->about.trouble = trouble;
    };
    for (const SurveyedMember& reporter : members) {
        if (reporter.source < Source::gossip) continue;
        blame(reporter.condition.behind, "has not yet received writes that " + reporter.about.name + " knows of");
        // A node that is cut off suspects all others, which is no reason to keep it running.
        if (!reporter.is_target) blame(reporter.condition.suspects, "cannot be reached by " + reporter.about.name);
    }
}

/// The replicas of a token: those of both rings if `while_moving`, and otherwise those that are read.
std::span<const NodeId> replicas_of(ring::Placement& placement, Token token, bool while_moving) {
    if (!while_moving) return placement.owners(token);
    const Walk& walk = placement.writers(token);
    return std::span(walk.nodes).first(walk.owners);
}

/// A group of replicas in which too few would remain.
struct Shortfall {
    Need need;
    std::uint32_t remaining = 0;
    std::vector<std::string> troubles;  ///< of the replicas that are not counted, other than the targets
    bool lasting = false;               ///< too few would remain even if those were healthy
};

class QuorumCheck {
public:
    QuorumCheck(const MemberIndex& index, ring::Placement& placement, bool moves)
        : index_(index), placement_(placement), moves_(moves) {}

    /// Returns the first lasting shortfall, or else the first one.
    std::optional<Shortfall> of(const Consistency& read, const Consistency& write) {
        for (Token token = 0;; ++token) {
            check(token, read, false);
            check(token, write, true);
            check(token, {Level::quorum, 0}, true, 3);
            const Token last = placement_.run(token).last;
            if ((found_ && found_->lasting) || last == ~Token{0} || last < token) return found_;
            token = last;
        }
    }

private:
    /// Groups of fewer than `replicas_least` replicas are skipped.
    void check(Token token, const Consistency& level, bool writes, std::uint32_t replicas_least = 0) {
        const auto needs_of = [&](const Consistency& at) {
            return writes ? placement_.write_needs(at, token) : placement_.needs(at, token);
        };
        // A local level must hold for the clients of every data centre, not only for those of this node's.
        const bool is_local = level.level == Level::local_one || level.level == Level::local_quorum;
        auto needs = needs_of(is_local ? Consistency{Level::each_quorum, 0} : level);
        if (!needs && is_local) needs = needs_of(level);
        if (!needs) return;  // requests at this level fail whichever nodes are up
        for (std::size_t group = 0; group < (*needs)->groups.size(); ++group) {
            Need need = (*needs)->groups[group];
            if (level.level == Level::local_one) need.count = std::min(need.count, 1u);
            if (need.of >= replicas_least) count(token, need, writes ? (*needs)->side(group) : ring::Sides{0});
        }
    }

    /// `side` selects the old or the new replicas of a moving partition for a write, and is 0 for a read.
    void count(Token token, const Need& need, ring::Sides side) {
        std::uint32_t reliable = 0;
        unreliable_.clear();
        for (const NodeId node : replicas_of(placement_, token, moves_ && side != 0)) {
            if (moves_ && side != 0 && (placement_.sides(token, node) & side) == 0) continue;
            if (!need.datacentre.empty() && placement_.datacentre_of(node) != need.datacentre) continue;
            const SurveyedMember* member = index_.find(node);
            if (member != nullptr && member->is_target) continue;
            if (member != nullptr && member->about.trouble.empty())
                ++reliable;
            else
                unreliable_.push_back(member);
        }
        const bool lasting = reliable + unreliable_.size() < need.count;
        if (reliable >= need.count || (found_ && (found_->lasting || !lasting))) return;
        found_ = Shortfall{need, reliable, {}, lasting};
        for (const SurveyedMember* member : unreliable_)
            found_->troubles.push_back(member == nullptr ? "a replica was force-removed"
                                                         : member->about.name + " " + member->about.trouble);
    }

    const MemberIndex& index_;
    ring::Placement& placement_;
    const bool moves_;
    std::vector<const SurveyedMember*> unreliable_;
    std::optional<Shortfall> found_;
};

std::string shortfall_text(const Shortfall& shortfall) {
    const Need& need = shortfall.need;
    return kit::text("some keys need ", need.count, " of ", need.of, need.of == 1 ? " replica" : " replicas",
                     need.datacentre.empty() ? "" : " in ", need.datacentre, ", but ",
                     shortfall.remaining == 0 ? "none" : kit::text("only ", shortfall.remaining), " would remain",
                     shortfall.troubles.empty() ? "" : kit::text(" (", kit::joined(shortfall.troubles), ")"));
}

void add_table_reasons(const MemberIndex& index, tables::Catalogue& catalogue, const std::vector<std::string>& ignored,
                       port::StopReport& report) {
    using Alike = std::tuple<const ring::Placement*, Level, std::uint32_t, Level, std::uint32_t>;
    std::map<Alike, std::optional<Shortfall>> checked;
    std::map<std::string, std::vector<std::string>> tables_by_reason;
    for (const port::Table& table : catalogue.tables()) {
        if (std::ranges::count(ignored, table.name) != 0) continue;
        ring::Placement& placement = *catalogue.at(table.id).placement;
        const Consistency majority{Level::quorum, 0};
        const Consistency read = table.is_serial() ? majority : table.read;
        const Consistency write = table.is_serial() ? majority : table.write;
        const auto [at, is_new] = checked.try_emplace({&placement, read.level, read.count, write.level, write.count});
        if (is_new) at->second = QuorumCheck(index, placement, catalogue.topology().moves()).of(read, write);
        if (!at->second) continue;
        tables_by_reason[shortfall_text(*at->second)].push_back(table.name);
        report.lasting = report.lasting || at->second->lasting;
    }
    for (const auto& [reason, tables] : tables_by_reason)
        report.reasons.push_back(kit::text(tables.size() == 1 ? "table " : "tables ", kit::joined(tables),
                                           " would have no quorum: ", reason));
}

void add_target_reasons(const SurveyedMember& target, const MemberIndex& index, port::StopReport& report) {
    const std::string& name = target.about.name;
    if (target.source == Source::down) report.notes.push_back(name + " is already down");
    if (target.condition.stores_hints) {
        std::vector<std::string> names;
        for (const NodeId node : target.condition.behind)
            if (const SurveyedMember* member = index.find(node)) names.push_back(member->about.name);
        report.reasons.push_back(kit::text(
            name, " stores hints that it has not delivered", names.empty() ? "" : " to ", kit::joined(names),
            target.condition.is_volatile ? ", and they would be lost" : ", and reads could miss those writes"));
    }
    if (target.condition.damaged)
        report.reasons.push_back(name + " has a corrupt block that it cannot repair: its status says what to do");
}

/// A node whose engine is volatile is rebuilt at its next start, which needs every other replica of its partitions.
void add_rebuild_reasons(const std::vector<SurveyedMember>& members, const MemberIndex& index,
                         tables::Catalogue& catalogue, const std::vector<std::string>& ignored,
                         port::StopReport& report) {
    const auto loses_data = [](const SurveyedMember& one) { return one.is_target && one.condition.is_volatile; };
    if (std::ranges::none_of(members, loses_data)) return;
    std::map<std::string, std::string> troubles;
    std::vector<const ring::Placement*> checked;
    for (const port::Table& table : catalogue.tables()) {
        ring::Placement& placement = *catalogue.at(table.id).placement;
        if (std::ranges::count(ignored, table.name) != 0 || std::ranges::count(checked, &placement) != 0) continue;
        checked.push_back(&placement);
        for (Token token = 0;; ++token) {
            std::vector<const SurveyedMember*> replicas;
            for (const NodeId node : replicas_of(placement, token, catalogue.topology().moves()))
                if (const SurveyedMember* member = index.find(node)) replicas.push_back(member);
            if (std::ranges::any_of(replicas, [&](const SurveyedMember* one) { return loses_data(*one); }))
                for (const SurveyedMember* replica : replicas)
                    if (!replica->is_target && !replica->about.trouble.empty())
                        troubles.emplace(replica->about.name, replica->about.trouble);
            const Token last = placement.run(token).last;
            if (last == ~Token{0} || last < token) break;
            token = last;
        }
    }
    for (const auto& [name, trouble] : troubles)
        report.reasons.push_back(kit::text(
            "the data is held only in memory, and rebuilding it needs all other replicas, but ", name, " ", trouble));
}

}  // namespace

port::StopReport assess_stop(std::vector<SurveyedMember> members, tables::Catalogue& catalogue,
                             const std::vector<std::string>& ignored_tables) {
    const MemberIndex index(members);
    find_troubles(members, index, catalogue.ring()->epoch);
    port::StopReport report;
    add_table_reasons(index, catalogue, ignored_tables, report);
    add_rebuild_reasons(members, index, catalogue, ignored_tables, report);
    std::size_t remaining = 0, older = 0;
    for (const SurveyedMember& member : members) {
        if (member.is_target) add_target_reasons(member, index, report);
        remaining += !member.is_target && member.source >= Source::gossip ? 1 : 0;
        older += member.source == Source::gossip ? 1 : 0;
        report.members.push_back(member.about);
    }
    if (2 * remaining <= members.size() && report.reasons.empty())
        report.notes.push_back(kit::text("only ", remaining, " of ", members.size(),
                                         " members would remain, so tables and the ring could not be changed"));
    if (older != 0)
        report.notes.push_back(
            kit::text("the condition of ", older, older == 1 ? " member" : " members",
                      " of an earlier release is known only from gossip, which is a few seconds old"));
    return report;
}

}  // namespace ashlar::server
