#include "host/startup/identity_check_runner.h"

namespace ashlar::host {
namespace {

constexpr Duration between_looks = milliseconds(20);

}  // namespace

void IdentityCheckRunner::ask(node::IdentityCheck& inquiry, BackgroundTransport& channel) {
    inquiry_ = &inquiry;
    transport_ = &channel;
    // Start the check inside a new turn of the event loop. The reactor's cached time is stale until then, because
    // opening the engine may have taken long.
    reactor_.post([this] { look(); });
    reactor_.run();
    inquiry_ = nullptr;
}

void IdentityCheckRunner::heard(const wire::Sender& from, View proven_name, port::Channel channel,
                                const wire::Message& message) {
    if (inquiry_ == nullptr) return node_.heard(from, proven_name, channel, message);
    send_letters(inquiry_->hear(from, proven_name, message, reactor_.now().steady));
}

void IdentityCheckRunner::lost(NodeId peer) {
    if (inquiry_ == nullptr) node_.lost(peer);
}

void IdentityCheckRunner::send_letters(const std::vector<node::IdentityCheck::Letter>& letters) {
    for (const node::IdentityCheck::Letter& letter : letters) transport_->send({NodeId{}, letter.to}, letter.message);
}

void IdentityCheckRunner::look() {
    const Instant now = reactor_.now().steady;
    send_letters(inquiry_->pump(now));
    if (inquiry_->over(now)) return reactor_.stop();
    timer_.after(between_looks, [this] { look(); });
}

}  // namespace ashlar::host
