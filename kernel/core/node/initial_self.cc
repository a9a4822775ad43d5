#include "node/initial_self.h"

#include <utility>

#include "kit/entry_access.h"
#include "member/compatibility.h"
#include "node/address_book.h"

namespace ashlar::node {

namespace {

/// Finds a resolver's entry format by creating an entry, because the plugin contract has no call that returns it.
std::uint8_t format_of(const ConflictResolver& resolver) {
    Change removal;
    removal.remove = true;
    removal.dot = Dot{Actor{NodeId{1}, 1, 0}, 1};
    removal.wall = WallTime{1};
    const auto entry = resolver.update({}, removal);
    return entry ? kit::format_of(*entry) : std::uint8_t{0};
}

}  // namespace

std::map<std::string, tables::LoadedResolver> loaded_resolvers(const Parts& parts) {
    std::map<std::string, tables::LoadedResolver> out;
    for (const auto& [name, resolver] : parts.resolvers) {
        auto capabilities = parts.resolver_capabilities.find(name);
        out[name] = tables::LoadedResolver{std::make_shared<tables::DeduplicatingResolver>(*resolver),
                                           capabilities == parts.resolver_capabilities.end() ? 0 : capabilities->second,
                                           kit::resolver_tag(name)};
    }
    return out;
}

ring::Replicators loaded_replicators(const Parts& parts) {
    ring::Replicators out = parts.replicators.empty()
                                ? ring::Replicators(*parts.replicator)
                                : ring::Replicators(parts.ledger->state().replicator, parts.replicators);
    if (parts.ring_cache != nullptr) out.share_cache(parts.ring_cache);
    return out;
}

member::Rules cluster_of(const Parts& parts) {
    member::Rules rules = parts.cluster;
    rules.seeds = AddressBook::seeds(std::move(rules.seeds), parts.ledger->state());
    rules.clock_skew = parts.limits.clock_skew;
    rules.is_confirmed = parts.past.is_confirmed || parts.past.life == 0;
    return rules;
}

wire::RosterEntry self_of(const Parts& parts) {
    const ledger::State& state = parts.ledger->state();
    wire::RosterEntry self = parts.self;
    self.node = state.node;
    self.incarnation = state.known_life();
    self.epoch = state.agreed.ring.epoch;
    if (!state.agreed.replicator.empty()) member::leave_out_replicator(self, state.agreed.replicator);
    if (const Member* member = state.agreed.member(state.node)) self.datacentre = member->datacentre;
    for (const auto& [name, resolver] : parts.resolvers)
        if (self.formats.size() < wire::loaded_formats_max)
            self.formats.push_back({kit::resolver_tag(name), format_of(*resolver)});
    return self;
}

}  // namespace ashlar::node
