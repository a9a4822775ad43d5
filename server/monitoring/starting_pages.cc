#include "server/monitoring/starting_pages.h"

#include "ashlar/version.h"
#include "host/os/threads.h"
#include "server/monitoring/fixed_pages.h"
#include "server/monitoring/metric_text.h"

namespace ashlar::server {
namespace {

/// Uses a short idle timeout, because every connection here closes after its first response.
HttpLimits limits() {
    HttpLimits out;
    out.idle = out.request;
    return out;
}

std::string metrics() {
    MetricText out;
    out.metric("ashlar_build_info", "The version of this node, as a label.")
        .value(1, label_text({{"version", ASHLAR_VERSION}}));
    out.metric("ashlar_ready", "1 if the node is ready to serve requests (/ready), otherwise 0.").value(0);
    return out.text();
}

}  // namespace

StartingPages::StartingPages(Meter& meter, Log& log, const host::PortSecurity& as,
                             std::function<std::string()> progress)
    : progress_(std::move(progress)),
      security_(reactor_, log),
      server_(
          reactor_, meter, [this](View path) { return page(path); }, limits(), &security_) {
    security_.use(as.mode(), as.keys());
    reactor_.on_wake([this] { woken(); });
    // Stop once the port has been handed over and the last connection has closed. The check runs even without traffic,
    // because the server's timer wakes the event loop several times a second.
    reactor_.at_turn_end([this] {
        if (is_handed_over_ && server_.is_idle()) reactor_.stop();
    });
}

StartingPages::~StartingPages() {
    if (!thread_.joinable()) return;
    is_ending_ = true;
    reactor_.wake();
    thread_.join();
}

Result<std::string> StartingPages::serve(const host::ListenAddress& address) {
    auto bound = server_.bind(address);
    if (!bound) return bound.error();
    if (auto served = server_.serve(); !served) return served.error();
    thread_ = std::thread([this] {
        host::enter_thread("starting");
        reactor_.run();
    });
    return bound;
}

HttpPort StartingPages::hand_over() {
    auto port = port_.get_future();
    reactor_.wake();
    return port.get();
}

void StartingPages::woken() {
    if (is_ending_) return reactor_.stop();
    if (is_handed_over_) return;
    is_handed_over_ = true;
    port_.set_value(server_.release());
}

HttpResponse StartingPages::page(View path) const {
    HttpResponse out = fixed_page(path);
    if (path == "/ready" || path == "/caught-up") out = {503, "not ready: this node is " + progress_() + "\n"};
    if (path == "/metrics") out = {200, metrics(), metrics_type};
    out.is_last = true;
    return out;
}

}  // namespace ashlar::server
