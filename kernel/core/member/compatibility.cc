#include "member/compatibility.h"

#include <algorithm>
#include <cstdint>

#include "kit/text.h"
#include "member/common_plugins.h"
#include "member/roster.h"
#include "wire/frame.h"

namespace ashlar::member {
namespace {

constexpr std::size_t name_max = 255;
constexpr std::size_t address_max = 300;  ///< A host name of 253 bytes and a port fit.
constexpr std::size_t parts_max = 1024;
constexpr std::size_t remembered_max = 256;
constexpr std::string_view chosen_replicator = "chosen_replicator";

std::string replicator_name(std::string_view parts) {
    const std::string said(values_of(parts)["replicator"]);
    return said.substr(0, said.find(' '));
}

/// Compares the descriptions of the partitioner and the replicator in use (host::cluster_parts), if both nodes have
/// them.
std::string differing_placement(std::string_view ours, std::string_view theirs) {
    auto here = values_of(ours), there = values_of(theirs);
    const std::string_view chosen = std::max(here[chosen_replicator], there[chosen_replicator]);
    const std::string replicator = kit::text("replicator/", chosen.empty() ? replicator_name(ours) : chosen);
    for (const auto& [plugin, described] : here) {
        const std::string_view other = there[plugin];
        if ((plugin.starts_with("partitioner/") || plugin == replicator) && !other.empty() && other != described)
            return kit::text(plugin, " has ", described, " on this node and ", other, " on the other");
    }
    return {};
}

std::string range(const wire::RosterEntry& entry) {
    return kit::text(std::uint32_t{entry.protocol_min}, " to ", std::uint32_t{entry.protocol_max});
}

}  // namespace

std::string printable(View text) {
    std::string out(text);
    std::replace_if(
        out.begin(), out.end(), [](unsigned char c) { return c < 0x20 || c == 0x7f; }, '?');
    return out;
}

bool well_formed(const wire::RosterEntry& entry) {
    for (const std::string* text : {&entry.name, &entry.datacentre, &entry.rack, &entry.machine})
        if (text->size() > name_max) return false;
    for (const std::string* text :
         {&entry.clients_at, &entry.link_at, &entry.background_at, &entry.http_at, &entry.admin_at})
        if (text->size() > address_max) return false;
    for (const std::string* times : {&entry.clients.reads, &entry.clients.writes})
        if (times->size() > wire::client_times_max) return false;
    for (const wire::LargeGroup& group : entry.large_groups)
        if (group.name.size() > wire::group_name_bytes_max) return false;
    return entry.node != NodeId{} && !entry.background_at.empty() && entry.parts.size() <= parts_max &&
           entry.settings.size() <= parts_max && entry.accuses.size() <= accuses_max &&
           entry.heartbeat < heartbeat_end && entry.protocol_min <= entry.protocol_max &&
           std::is_sorted(entry.accuses.begin(), entry.accuses.end());
}

std::string without_replicator(std::string_view parts) {
    std::string out;
    for (const std::string_view piece : pieces_of(parts)) {
        if (piece.starts_with("replicator ") || piece.starts_with("replicator.")) continue;
        out.append(out.empty() ? "" : "; ").append(piece);
    }
    return out;
}

void leave_out_replicator(wire::RosterEntry& self, const std::string& chosen) {
    self.parts = without_replicator(self.parts.substr(0, self.parts.find(kit::text("; ", chosen_replicator, " "))));
    const std::string named = kit::text(self.parts, "; ", chosen_replicator, " ", chosen);
    if (values_of(self.parts).contains("replicator/" + chosen) && named.size() <= parts_max) self.parts = named;
    self.settings = without_replicator(self.settings);
}

std::string difference(const wire::RosterEntry& ours, const wire::RosterEntry& theirs, const Resolvers& used) {
    std::string out;
    if (theirs.protocol_max < ours.protocol_min || theirs.protocol_min > ours.protocol_max)
        return kit::text("protocol is ", range(ours), " on this node and ", range(theirs), " on the other. ",
                         wire::upgrade_advice(ours.protocol_max, theirs.protocol_max));
    if (ours.parts == theirs.parts && ours.settings == theirs.settings && ours.formats == theirs.formats) return out;
    const bool is_new = ours.epoch.value == 0 || theirs.epoch.value == 0;
    // Members may report different replicators, because one of them may not have learned of a change yet.
    const std::string here = replicator_name(ours.parts), there = replicator_name(theirs.parts);
    const bool may_differ = here.empty() || there.empty() || (!is_new && here != there);
    const auto compared = [may_differ](const std::string& text) {
        return may_differ ? without_replicator(text) : text;
    };
    // Only nodes that form a new cluster need every resolver. A member that lacks one still serves the other tables.
    const bool is_first = ours.epoch.value == 0 && theirs.epoch.value == 0;
    const auto add = [&out](const std::string& found) { out += (out.empty() || found.empty() ? "" : "; ") + found; };
    if (ours.parts != theirs.parts) add(differing_parts(compared(ours.parts), compared(theirs.parts)));
    add(differing_formats(ours, theirs, used, is_first));
    if (!is_new) return out;
    if (ours.settings != theirs.settings && !ours.settings.empty() && !theirs.settings.empty())
        add_differing_settings(out, compared(ours.settings), compared(theirs.settings));
    return out.empty() ? differing_placement(ours.parts, theirs.parts) : out;
}

CompatibilityCheck::CompatibilityCheck(Log& log, Meter& meter)
    : log_(log),
      refusals_(meter.metric(R"(ashlar_gossip_entries_refused_total{reason="rejected"})",
                             "Gossip entries that this node discarded, by reason.", "member_entries_refused")),
      malformed_(meter.metric(R"(ashlar_gossip_entries_refused_total{reason="malformed"})",
                              "Gossip entries that this node discarded, by reason.", "member_entries_malformed")) {}

CompatibilityCheck::Answer CompatibilityCheck::judge(const wire::RosterEntry& ours, const wire::RosterEntry& theirs,
                                                     bool by_itself, View cluster, Instant now) {
    if (!well_formed(theirs)) {
        malformed_.add();
        return Answer::refused;
    }
    std::string why = difference(ours, theirs, used_);
    if (why.empty()) {
        refused_.erase(theirs.node);
        return Answer::welcome;
    }
    refusals_.add();
    const std::string who = kit::text("node ", printable(theirs.name), " (", kit::hex16(theirs.node.value), ") at ",
                                      printable(theirs.background_at));
    newest_refusal_ = kit::text(who, ": ", printable(why));
    newest_refused_name_ = theirs.name;
    auto found = refused_.find(theirs.node);
    if (found == refused_.end() && refused_.size() >= remembered_max) return Answer::refused;
    const bool is_known = found != refused_.end() && found->second.why == why;
    Refusal& refusal = refused_[theirs.node];
    if (by_itself) refusal.heard = now;
    if (is_known) return Answer::refused;
    refusal.why = why;
    auto line = said_.say(kit::hex16(theirs.node.value),
                          kit::text(who, " is incompatible with cluster ", cluster, ": ", printable(why)), now);
    if (!line) return Answer::refused;
    log_.write_fields(LogLevel::error, *line, {{"peer", theirs.name}, {"peer_id", kit::hex16(theirs.node.value)}});
    return Answer::refused_aloud;
}

bool CompatibilityCheck::refuses_since(NodeId node, Instant since) const {
    const auto found = refused_.find(node);
    return found != refused_.end() && found->second.heard >= since;
}

std::map<NodeId, std::string> CompatibilityCheck::refused(Instant since) const {
    std::map<NodeId, std::string> out;
    for (const auto& [node, refusal] : refused_)
        if (refusal.heard >= since) out[node] = printable(refusal.why);
    return out;
}

}  // namespace ashlar::member
