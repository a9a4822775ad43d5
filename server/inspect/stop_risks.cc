#include "server/inspect/stop_risks.h"

#include <algorithm>
#include <map>
#include <optional>
#include <span>
#include <tuple>

#include "kit/joined.h"
#include "kit/text.h"
#include "ring/table_rules.h"

namespace ashlar::server {
namespace {

using Source = SurveyedMember::Source;

std::string own_trouble(const SurveyedMember& member, Epoch epoch) {
    const ConditionResponse& condition = member.condition;
    if (member.source == Source::down) return "is down";
    if (member.source == Source::silent) return "did not respond";
    if (condition.incarnation != member.about.incarnation) return "has only just restarted";
    if (condition.disk_hangs) return "has a disk that does not complete syncs";
    if (condition.rebuilding) return "is being rebuilt";
    if (condition.rejects_writes) return "is rejecting writes";
    if (condition.damaged) return "has a damaged data file";
    if (condition.awaits_hints) return "is still receiving the writes that it missed";
    if (condition.epoch > epoch) return "has a newer ring than the node that was asked";
    return {};
}

/// Looks up the surveyed members by node ID.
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
        if (reporter.source != Source::response) continue;
        blame(reporter.condition.behind, "has not yet received writes that " + reporter.about.name + " knows of");
        // Ignore the suspicions of a node that is to be stopped, since a node that is cut off suspects all others.
        if (!reporter.is_target) blame(reporter.condition.suspects, "cannot be reached by " + reporter.about.name);
    }
}

/// Returns a token's old and new replicas if `while_moving` is set, and otherwise only those that serve reads.
std::span<const NodeId> replicas_of(ring::Placement& placement, Token token, bool while_moving) {
    if (!while_moving) return placement.owners(token);
    const Walk& walk = placement.writers(token);
    return std::span(walk.nodes).first(walk.owners);
}

/// Whether the table's requests, at its default levels, stay within one data centre.
bool has_local_levels(const tables::ServedTable& served) {
    return !served.is_serial() && ring::is_local(served.table->read) && ring::is_local(served.table->write);
}

/// A replica set in which too few replicas would remain if the nodes were stopped.
struct Shortfall {
    Need need;
    std::uint32_t remaining = 0;
    std::vector<std::string> troubles;  ///< Why the replicas that would keep running cannot be relied on.
    std::vector<std::string> names;     ///< The members that have those troubles.
};

/// The first permanent shortfall that was found, and the first that will end once unhealthy replicas recover.
struct Shortfalls {
    std::optional<Shortfall> lasting;  ///< Too few would remain even if all other replicas were healthy.
    std::optional<Shortfall> passing;
};

class QuorumCheck {
public:
    QuorumCheck(const MemberIndex& index, ring::Placement& placement, const ring::Topology& topology)
        : index_(index), placement_(placement), next_ring_(*topology.layouts().back()), moves_(topology.moves()) {}

    Shortfalls of(const Consistency& read, const Consistency& write) {
        const Consistency majority{ring::is_local(read) && ring::is_local(write) ? Level::local_quorum : Level::quorum,
                                   0};
        for (Token token = 0;; ++token) {
            check(token, read, false);
            check(token, write, true);
            check(token, majority, true, 3);
            const Token last = placement_.run(token).last;
            if ((found_.lasting && found_.passing) || last == ~Token{0} || last < token) return found_;
            token = last;
        }
    }

private:
    /// Checks one consistency level for a token. Replica sets smaller than `replicas_least` are skipped.
    void check(Token token, const Consistency& level, bool writes, std::uint32_t replicas_least = 0) {
        const auto needs_of = [&](const Consistency& at) {
            return writes ? placement_.write_needs(at, token) : placement_.needs(at, token);
        };
        // The stop must be safe for clients in every data centre, so check a local consistency level as each_quorum.
        const bool is_local = ring::is_local(level);
        auto needs = needs_of(is_local ? Consistency{Level::each_quorum, 0} : level);
        if (!needs && is_local) needs = needs_of(level);
        // Use a plain quorum if the table lies in a single data centre and this node is in another one.
        if (!needs && is_local) needs = needs_of({Level::quorum, 0});
        if (!needs) return;  // Requests at this level fail whichever nodes are up.
        for (std::size_t group = 0; group < (*needs)->groups.size(); ++group) {
            Need need = (*needs)->groups[group];
            if (level.level == Level::local_one) need.count = std::min(need.count, 1u);
            if (need.of >= replicas_least) count(token, need, writes ? (*needs)->side(group) : ring::Sides{0});
        }
    }

    /// Counts the reliable replicas of a token that would keep running, and records a shortfall if they do not meet
    /// `need`. For a write to a moving partition, `side` selects its old or its new replicas. For a read, `side` is 0.
    void count(Token token, const Need& need, ring::Sides side) {
        std::uint32_t reliable = 0, leaving = 0;
        bool has_target = false;
        unreliable_.clear();
        for (const NodeId node : replicas_of(placement_, token, moves_ && side != 0)) {
            if (moves_ && side != 0 && (placement_.sides(token, node) & side) == 0) continue;
            if (!need.datacentre.empty() && placement_.datacentre_of(node) != need.datacentre) continue;
            const SurveyedMember* member = index_.find(node);
            // Waiting helps if the node is leaving, because another one will take its place.
            if (member != nullptr && member->is_target && next_ring_.member(node) == nullptr) ++leaving;
            if (member != nullptr && member->is_target)
                has_target = true;
            else if (member != nullptr && member->about.trouble.empty())
                ++reliable;
            else
                unreliable_.push_back(member);
        }
        if (!has_target || reliable >= need.count) return;
        std::optional<Shortfall>& found =
            reliable + unreliable_.size() + leaving < need.count ? found_.lasting : found_.passing;
        if (found) return;
        found = Shortfall{need, reliable, {}, {}};
        for (const SurveyedMember* member : unreliable_) {
            if (member != nullptr) found->names.push_back(member->about.name);
            found->troubles.push_back(member == nullptr ? "a replica was force-removed"
                                                        : member->about.name + " " + member->about.trouble);
        }
    }

    const MemberIndex& index_;
    ring::Placement& placement_;
    const Ring& next_ring_;
    const bool moves_;
    std::vector<const SurveyedMember*> unreliable_;
    Shortfalls found_;
};

void add_passing_reason(std::string reason, StopReport& report) {
    report.reasons.push_back(reason);
    report.passing_reasons.push_back(std::move(reason));
}

std::string shortfall_text(const Shortfall& shortfall) {
    const Need& need = shortfall.need;
    return kit::text("some keys need ", need.count, " of ", need.of, need.of == 1 ? " replica" : " replicas",
                     need.datacentre.empty() ? "" : " in ", need.datacentre, ", but ",
                     shortfall.remaining == 0 ? "none" : kit::text("only ", shortfall.remaining), " would remain",
                     shortfall.troubles.empty() ? "" : kit::text(" (", kit::joined(shortfall.troubles), ")"));
}

void add_table_reasons(const MemberIndex& index, tables::Catalogue& catalogue, const std::vector<std::string>& ignored,
                       StopReport& report) {
    using Alike = std::tuple<const ring::Placement*, Level, std::uint32_t, Level, std::uint32_t>;
    std::map<Alike, Shortfalls> checked;
    std::map<std::string, std::vector<std::string>> lasting, passing;  // Table names, indexed by the reason.
    for (const port::Table& table : catalogue.tables()) {
        if (std::ranges::count(ignored, table.name) != 0) continue;
        ring::Placement& placement = *catalogue.at(table.id).placement;
        const Consistency majority{Level::quorum, 0};
        const Consistency read = catalogue.is_serial(table) ? majority : table.read;
        const Consistency write = catalogue.is_serial(table) ? majority : table.write;
        const auto [at, is_new] = checked.try_emplace({&placement, read.level, read.count, write.level, write.count});
        if (is_new) at->second = QuorumCheck(index, placement, catalogue.topology()).of(read, write);
        const auto note = [&](const Shortfall& found, auto& into) {
            into[shortfall_text(found)].push_back(table.name);
            report.missed_members.insert(found.names.begin(), found.names.end());
        };
        if (at->second.lasting) note(*at->second.lasting, lasting);
        if (at->second.passing) note(*at->second.passing, passing);
    }
    const auto sentence = [](const std::string& reason, const std::vector<std::string>& tables) {
        return kit::text(tables.size() == 1 ? "table " : "tables ", kit::joined(tables),
                         " would have no quorum: ", reason);
    };
    report.lasting = !lasting.empty();
    for (const auto& [reason, tables] : lasting) report.reasons.push_back(sentence(reason, tables));
    for (const auto& [reason, tables] : passing) add_passing_reason(sentence(reason, tables), report);
}

/// Whether `target` keeps its hints on disk, and all of them are for nodes that are down in other data centres.
bool stores_only_remote_hints(const SurveyedMember& target, const MemberIndex& index) {
    const auto is_remote_and_down = [&](NodeId node) {
        const SurveyedMember* member = index.find(node);
        return member != nullptr && member->source == Source::down &&
               member->about.datacentre != target.about.datacentre;
    };
    const ConditionResponse& condition = target.condition;
    return target.source == Source::response && !condition.is_volatile && !condition.behind.empty() &&
           std::ranges::all_of(condition.behind, is_remote_and_down);
}

/// Reports why `target` itself is unsafe to stop, such as undelivered hints. `reads_are_local` is true if no table
/// promises that reads see writes from other data centres.
void add_target_reasons(const SurveyedMember& target, const MemberIndex& index, bool reads_are_local,
                        StopReport& report) {
    const std::string& name = target.about.name;
    if (target.source == Source::down) report.notes.push_back(name + " is already down");
    if (target.condition.stores_hints) {
        std::vector<std::string> names;
        for (const NodeId node : target.condition.behind)
            if (const SurveyedMember* member = index.find(node)) names.push_back(member->about.name);
        const std::string hints =
            kit::text(name, " stores hints that it has not delivered", names.empty() ? "" : " to ", kit::joined(names));
        if (reads_are_local && stores_only_remote_hints(target, index))
            report.notes.push_back(hints + ", and keeps them on its disk");
        else if (target.condition.is_volatile)
            add_passing_reason(hints + ", and they would be lost", report);
        else
            add_passing_reason(hints + ", and reads could miss those writes", report);
    }
    if (target.condition.damaged)
        add_passing_reason(name + " has a damaged data file: its status says what to do", report);
}

/// A node with an in-memory engine loses its data when it stops, and must be rebuilt from the other replicas. If such a
/// node is to be stopped, this reports each of those replicas that is unhealthy.
void add_rebuild_reasons(const std::vector<SurveyedMember>& members, const MemberIndex& index,
                         tables::Catalogue& catalogue, const std::vector<std::string>& ignored, StopReport& report) {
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
            const auto is_lost = [&](const SurveyedMember* one) { return loses_data(*one); };
            report.only_in_memory =
                report.only_in_memory || (!replicas.empty() && std::ranges::all_of(replicas, is_lost));
            if (std::ranges::any_of(replicas, is_lost))
                for (const SurveyedMember* replica : replicas)
                    if (!replica->is_target && !replica->about.trouble.empty())
                        troubles.emplace(replica->about.name, replica->about.trouble);
            const Token last = placement.run(token).last;
            if (last == ~Token{0} || last < token) break;
            token = last;
        }
    }
    report.only_in_memory = report.only_in_memory || !troubles.empty();
    for (const auto& [name, trouble] : troubles) {
        report.missed_members.insert(name);
        add_passing_reason(
            kit::text("the data is held only in memory, and rebuilding it needs all other replicas, but ", name, " ",
                      trouble),
            report);
    }
}

}  // namespace

StopReport assess_stop(std::vector<SurveyedMember> members, tables::Catalogue& catalogue,
                       const std::vector<std::string>& ignored_tables) {
    const MemberIndex index(members);
    find_troubles(members, index, catalogue.ring()->epoch);
    StopReport report;
    add_table_reasons(index, catalogue, ignored_tables, report);
    add_rebuild_reasons(members, index, catalogue, ignored_tables, report);
    const bool reads_are_local = std::ranges::all_of(catalogue.tables(), [&](const port::Table& table) {
        return has_local_levels(catalogue.at(table.id)) || std::ranges::count(ignored_tables, table.name) != 0;
    });
    std::size_t remaining = 0;
    for (const SurveyedMember& member : members) {
        if (member.is_target) add_target_reasons(member, index, reads_are_local, report);
        remaining += !member.is_target && member.source == Source::response ? 1 : 0;
        report.members.emplace_back(member.about).is_down = member.source == Source::down;
    }
    if (2 * remaining <= members.size() && report.reasons.empty())
        report.notes.push_back(kit::text("only ", remaining, " of ", members.size(),
                                         " members would remain, so tables and the ring could not be changed"));
    return report;
}

}  // namespace ashlar::server
