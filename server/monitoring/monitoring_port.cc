#include "server/monitoring/monitoring_port.h"

#include "host/startup/advertised.h"
#include "kit/text.h"

namespace ashlar::server {

MonitoringPort::MonitoringPort(const host::Setup& setup, host::Reactor& reactor, Meter& meter, Log& log,
                               host::PortSecurity& security)
    : setup_(setup),
      meter_(meter),
      log_(log),
      security_(security),
      server_(
          reactor, meter, [this](View path) { return pages_->page(path); }, {}, &security) {}

Result<void> MonitoringPort::open(std::function<std::string()> progress) {
    if (!setup_.http) return {};
    auto bound = starting_.emplace(meter_, log_, security_, std::move(progress)).serve(*setup_.http);
    if (!bound) return without(bound.error());
    at_ = std::move(*bound);
    return {};
}

Result<void> MonitoringPort::serve(const NodeInfo& node, host::PendingCalls& calls, std::function<bool()> stopping) {
    if (at_.empty()) return {};
    pages_.emplace(node, calls.requests(), std::move(stopping));
    console_.emplace(node, calls);
    server_.also_serve([this](const HttpRequest& request, const HttpServer::Answer& answer) {
        const auto refused = pages_->refusal(request);
        if (refused) answer(*refused);
        return refused || console_->serve(request, answer);
    });
    if (auto served = server_.adopt(starting_->hand_over()); !served) return without(served.error());
    return {};
}

Result<void> MonitoringPort::without(const Error& error) {
    at_.clear();
    if (!setup_.http_is_default()) return error;
    log_.write(LogLevel::warn, kit::text("metrics, health checks and the console are disabled: ", error.detail,
                                         " (change listen.http, or set it to \"\" to disable HTTP)"));
    return {};
}

std::string MonitoringPort::reached_at(const std::string& clients_at) const {
    return host::on_host_of(clients_at, at_);
}

Result<ConsoleLink> MonitoringPort::open_console(const port::User& user) {
    if (!console_)
        return fail(
            Code::unavailable,
            "the console is disabled on this node: listen.http is empty, or its port was in use when the node started");
    return ConsoleLink{at_, console_->new_ticket(user), server_.security_mode() == host::SecurityMode::required};
}

std::string MonitoringPort::told() const {
    return at_.empty() ? std::string() : " http " + at_;
}

}  // namespace ashlar::server
