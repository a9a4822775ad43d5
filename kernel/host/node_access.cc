#include "host/node_access.h"

#include "kit/setting_text.h"

namespace ashlar::host {

NodeAccess::NodeAccess(Reactor& reactor, PortSecurity& security, const ledger::Ledger& ledger, const Config& config)
    : reactor_(reactor), security_(security), ledger_(ledger), config_(config) {
    follow();
}

NodeAccess::~NodeAccess() {
    security_.on_user({});
}

void NodeAccess::serve(access::Guard& guard, std::function<void()> revoked) {
    guard_ = &guard;
    revoked_ = std::move(revoked);
    security_.on_user([this](const port::User& user) { guard_->connected(reactor_.now(), user); });
    reactor_.at_turn_end([this] {
        if (guard_->obeys() != epoch_) follow();
    });
    security_changed();
}

kit::Names NodeAccess::revoked_here() const {
    const std::vector<View> entries = kit::comma_parts(config_.section("security").text("revoked"));
    return {entries.begin(), entries.end()};
}

void NodeAccess::security_changed() {
    access::OwnSecurity own{security_.mode() == SecurityMode::required, {}, revoked_here()};
    if (security_.mode() != SecurityMode::off) own.certificate = id_of(security_.keys()->own());
    guard_->set_own(std::move(own));
    follow();
}

void NodeAccess::follow() {
    kit::Revocations all(revoked_here());
    if (ledger_.has_state()) {
        epoch_ = ledger_.state().agreed.epoch();
        all.add(ledger_.state().agreed.settings.revoked);
    }
    if (security_.use_revocations(std::move(all)) && revoked_) revoked_();
}

}  // namespace ashlar::host
