#include "host/runtime/peer_transports.h"

#include <sys/stat.h>

#include "host/startup/advertised.h"
#include "kit/text.h"
#include "node/first_start.h"

namespace ashlar::host {

PeerTransports::PeerTransports(PeerContext shared, const Setup& setup, PortSecurity& security)
    : setup_(setup),
      security_(security),
      questions_(shared.reactor, shared.handler),
      budget_(peer_limits(setup.config).all_queues_bytes) {
    if (!setup.clustered) return;
    const PeerContext ours{shared.reactor, questions_, shared.random, shared.meter, shared.log};
    link_ = std::make_unique<RequestTransport>(ours, peer_limits(setup.config), budget_);
    background_ = std::make_unique<BackgroundTransport>(ours, peer_limits(setup.config), budget_, security);
}

Result<void> PeerTransports::bind() {
    if (!link_) return {};
    auto link_at = link_->bind(setup_.peers);
    if (!link_at) return link_at.error();
    link_->secure(security_);
    auto background_at = background_->bind(setup_.background);
    if (!background_at) return background_at.error();
    link_at_ = std::move(*link_at);
    background_at_ = std::move(*background_at);
    return {};
}

void PeerTransports::security_changed() {
    if (!link_) return;
    link_->security_changed();
    background_->security_changed();
}

wire::RosterEntry PeerTransports::self(const ledger::State& state, const std::string& clients_at) const {
    const Settings& node = setup_.config.section("node");
    wire::RosterEntry out;
    out.node = state.node;
    out.incarnation = state.known_life();
    out.name = state.name;
    out.datacentre = node.text("datacentre");
    out.rack = node.text("rack");
    out.machine = node.text("machine");
    if (!out.machine.empty()) {
        out.machine_nodes = static_cast<std::uint32_t>(node.integer("machine_nodes"));
        struct stat engine {};
        if (::stat((node.text("data_directory") + "/engine").c_str(), &engine) == 0)
            out.disk_device = static_cast<std::uint32_t>(engine.st_dev ^ engine.st_dev >> 32);
    }
    out.capacity = static_cast<std::uint32_t>(node.integer("capacity"));
    const std::string& join = setup_.config.section("cluster").text("join");
    if (join != "no") out.join = join == "auto" ? wire::JoinMode::automatic : wire::JoinMode::manual;
    out.clients_at = advertised(setup_, "advertise", clients_at);
    if (link_) {
        out.link_at = advertised(setup_, "advertise_peers", link_at_);
        out.background_at = advertised(setup_, "advertise_background", background_at_);
    }
    const std::string replicator = node::replicator_of(state, setup_.config.section("replicator").text("use"));
    out.parts = cluster_parts(setup_, replicator);
    out.settings = cluster_settings(setup_, replicator);
    out.epoch = state.agreed.epoch();
    return out;
}

member::Rules PeerTransports::rules() const {
    member::Rules out;
    out.cluster = setup_.config.section("cluster").text("name");
    out.seeds = setup_.seeds;
    return out;
}

PeerSelf PeerTransports::greeting_of(const wire::RosterEntry& self, std::uint32_t incarnation) const {
    PeerSelf out{{self.node, incarnation}, {}};
    out.greeting.cluster = setup_.config.section("cluster").text("name");
    out.greeting.name = self.name;
    out.greeting.parts = self.parts;
    return out;
}

Result<node::RememberedIdentity> PeerTransports::check_identity(const ledger::State& state,
                                                                const std::string& clients_at,
                                                                const node::LastRun& last_run, WallTime now,
                                                                Duration tombstone_grace) {
    if (!link_) return node::RememberedIdentity{};
    const wire::RosterEntry self = this->self(state, clients_at);
    inquiry_.emplace(state, self, setup_.seeds, last_run, now, tombstone_grace);
    background_->serve(greeting_of(self, node::no_incarnation));
    questions_.ask(*inquiry_, *background_);
    auto past = inquiry_->past();
    if (past) duplicate_at_ = past->duplicate_at;
    return past;
}

Result<void> PeerTransports::serve(const wire::RosterEntry& self, NodeLoop& loop) {
    if (!link_) return {};
    if (duplicate_at_.empty()) {
        // Other nodes may connect at once. Their connections wait until the node exists.
        if (auto listening = link_->listen(); !listening) return listening;
        background_->serve(greeting_of(self, self.incarnation));
        if (inquiry_) {
            inquiry_->announce(self.incarnation);
            questions_.ask(*inquiry_, *background_);
            duplicate_at_ = inquiry_->rival_at();
        }
    }
    inquiry_.reset();
    loop.connect(*link_, *background_);
    if (duplicate_at_.empty()) return link_->serve(greeting_of(self, self.incarnation));
    background_->serve(greeting_of(self, node::no_incarnation));
    return {};
}

std::string PeerTransports::newest_refusal() const {
    if (!link_) return {};
    const std::string& heard = background_->newest_refusal();
    return heard.empty() ? link_->newest_refusal() : heard;
}

std::set<std::string> PeerTransports::encrypted_nodes() const {
    std::set<std::string> out;
    if (!link_) return out;
    link_->add_encrypted_peers(out);
    background_->add_encrypted_peers(out);
    return out;
}

std::string PeerTransports::told() const {
    return link_ ? kit::text(" peers ", link_at_, " background ", background_at_) : std::string();
}

}  // namespace ashlar::host
