// The part of Machine that tells the node when its event loop has stalled, as the real host does, and injects bugs into
// the report of slow requests.
#include "machine.h"
#include "request/slow/slow_requests.h"

namespace ashlar::sim {

void Machine::report_stall(const Now& now) {
    if (agenda_.now() < paused_until_) return;
    const port::Stall stall{*stalled_since_ + steady_offset_, paused_until_ + steady_offset_};
    stalled_since_.reset();
    node_->step(now, stall, *this);
}

void Machine::bend_slow_log() {
    if (recipe_.sabotage != Sabotage::blame_helper) return;
    request::SlowRequests& slow = node_->calls().slow_requests();
    slow.observe([this, honest = slow.observe(nullptr)](Instant now, wire::SlowEntry entry) {
        if (entry.wait.cause == wire::WaitCause::silent) entry.wait.node = last_reader_;
        honest(now, entry);
    });
}

void Machine::bend_waits(NodeId from, wire::Message& message) {
    if (std::holds_alternative<wire::ReadResponse>(message)) last_reader_ = from;
    if (recipe_.sabotage != Sabotage::disk_counts_as_network) return;
    const auto forget = [](auto& response) {
        if constexpr (requires { response.waited.total; }) response.waited = {};
    };
    std::visit(forget, message);
    if (auto* response = wire::get_if<serial::SerialResponse>(message)) forget(*response);
    if (auto* vote = wire::get_if<serial::SerialVote>(message)) forget(*vote);
}

void Machine::bend_slow_call(port::AdminRequest& order) {
    if (recipe_.sabotage != Sabotage::show_revoked_keys || order.call.as<server::AskSlow>() == nullptr) return;
    if (!shown_keys_.insert(order.user.name()).second) order.user = port::node_user();
}

}  // namespace ashlar::sim
