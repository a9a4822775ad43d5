#include "node/proven_names.h"

#include <algorithm>

#include "kit/text.h"
#include "ledger/noted_name.h"
#include "member/compatibility.h"

namespace ashlar::node {
namespace {

/// Returns the name that the sender gives itself in its gossip, or an empty string.
View own_name_in(const wire::GossipDelta& gossip, NodeId sender) {
    const auto own = std::ranges::find(gossip.entries, sender, &wire::RosterEntry::node);
    return own == gossip.entries.end() ? View() : View(own->name);
}

}  // namespace

View ProvenNames::known_name(NodeId node) const {
    if (const View noted = ledger::noted_name(changes_.state(), node); !noted.empty()) return noted;
    const wire::RosterEntry* entry = members_.entry(node);
    return entry == nullptr ? View() : View(entry->name);
}

bool ProvenNames::admits(const port::Heard& heard, const Ring& ring, Instant now) {
    const View proven = heard.proven_name;
    if (proven.empty()) return true;
    const NodeId sender = heard.from.node;
    View claimed;
    if (const auto* gossip = std::get_if<wire::GossipDelta>(heard.message)) claimed = own_name_in(*gossip, sender);
    // Ring members must use their recorded name. Other nodes may still be renamed, so their own gossip is trusted.
    if (claimed.empty() || ring.member(sender) != nullptr) {
        const View known = known_name(sender);
        if (!known.empty()) claimed = known;
    }
    if (claimed.empty() || claimed == proven) return true;
    refused_.add();
    const std::string words =
        kit::text("a peer authenticated as '", member::printable(proven), "' claims to be '",
                  member::printable(claimed), "' (", kit::hex16(sender.value),
                  "); discarding its messages. Each node needs a certificate issued for its own node.name");
    if (const auto line = said_.say(proven, words, now)) log_.write(LogLevel::error, *line);
    return false;
}

}  // namespace ashlar::node
