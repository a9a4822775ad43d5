#include "host/runtime/node_access.h"

#include "kit/setting_text.h"

namespace ashlar::host {

NodeAccess::NodeAccess(Reactor& reactor, PortSecurity& security, const ledger::Ledger& ledger, const Config& config,
                       const ConsoleLog& log)
    : reactor_(reactor), security_(security), ledger_(ledger), config_(config), log_(log), timer_(reactor) {
    update_revocations();
}

NodeAccess::~NodeAccess() {
    security_.on_user({});
}

void NodeAccess::serve(access::Guard& guard, std::function<void()> revoked) {
    guard_ = &guard;
    revoked_ = std::move(revoked);
    security_.on_user([this](const port::User& user) { guard_->connected(reactor_.now(), user); });
    reactor_.at_turn_end([this] {
        if (guard_->obeys() != epoch_) update_revocations();
        if (security_.nodes_changed() != nodes_changed_) update_guard();
    });
    security_changed();
    check_each_second();
}

void NodeAccess::check_each_second() {
    timer_.after(seconds(1), [this] {
        if (security_.poll_node_expiry()) revoked_();
        if (log_.audit_problem().empty() == guard_->own().audit_fails) update_guard();
        log_.check_audit_file();
        check_each_second();
    });
}

kit::Names NodeAccess::revoked_here() const {
    const std::vector<View> entries = kit::comma_parts(config_.section("security").text("revoked"));
    return {entries.begin(), entries.end()};
}

void NodeAccess::security_changed() {
    update_guard();
    update_revocations();
}

void NodeAccess::update_guard() {
    access::OwnSecurity own{security_.mode() == SecurityMode::required,
                            {},
                            revoked_here(),
                            !log_.audit_problem().empty(),
                            security_.nodes()};
    if (security_.mode() != SecurityMode::off)
        own.certificate = security_.id_of(security_.keys()->own(), security_.keys()->chain());
    nodes_changed_ = security_.nodes_changed();
    guard_->set_own(std::move(own));
}

void NodeAccess::update_revocations() {
    kit::Revocations all(revoked_here());
    if (ledger_.has_state()) {
        epoch_ = ledger_.state().agreed.epoch();
        all.add(ledger_.state().agreed.settings.revoked);
    }
    if (security_.use_revocations(std::move(all)) && revoked_) revoked_();
}

}  // namespace ashlar::host
