// What consensus needs from gossip: the known nodes, their addresses, and this node's own gossip entry.
#pragma once

#include <string>
#include <vector>

#include "ashlar/failure_detector.h"
#include "kit/text.h"
#include "port/turn.h"

namespace ashlar::consensus {

struct PeerView {
    const wire::RosterEntry* entry = nullptr;
    PeerState state = PeerState::alive;
    bool is_hearsay = false;  ///< The peer is known only from entries that other nodes have relayed.
};

/// Returns text such as "n1 (0000000000000001)".
inline std::string called(const wire::RosterEntry& entry) {
    return kit::text(entry.name, " (", kit::hex16(entry.node.value), ")");
}

/// Returns text such as "n1, n2 and 5 more". `name_of` is called only for the first few items.
template <class Items, class NameOf>
std::string first_names(const Items& items, NameOf name_of) {
    constexpr std::size_t most = 8;
    std::string out;
    for (std::size_t i = 0; i < items.size() && i < most; ++i) out += (i == 0 ? "" : ", ") + name_of(items[i]);
    return items.size() <= most ? out : kit::text(out, " and ", items.size() - most, " more");
}

class ClusterView {
public:
    virtual ~ClusterView() = default;
    /// Returns the node's address for background messages, which is empty while it is unknown.
    virtual port::Peer peer(NodeId node) const = 0;
    /// Returns all known nodes including this one, sorted by ID. The result is valid until gossip changes them.
    virtual std::vector<PeerView> all() const = 0;
    virtual wire::RosterEntry& self() = 0;
    /// Returns the name stored on disk for a node that gossip has not reported yet, or an empty string.
    virtual std::string noted_name(NodeId) const { return {}; }

    /// Sends a background message, or drops it if the node's address is not known yet.
    void say(const port::Turn& turn, NodeId node, const wire::Message& message) const {
        port::Peer to = peer(node);
        if (!to.address.empty()) turn.effects.send(to, port::Channel::background, message);
    }
    std::string names(const std::vector<NodeId>& nodes) const {
        return first_names(nodes, [this](NodeId node) { return name(node); });
    }
    /// The node's name, for log lines and errors.
    std::string name(NodeId node) const {
        for (const PeerView& seen : all()) {
            if (seen.entry->node == node) return called(*seen.entry);
        }
        const std::string noted = noted_name(node);
        return noted.empty() ? kit::hex16(node.value) : kit::text(noted, " (", kit::hex16(node.value), ")");
    }
};

}  // namespace ashlar::consensus
