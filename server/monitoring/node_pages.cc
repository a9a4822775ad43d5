#include "server/monitoring/node_pages.h"

#include "kit/text.h"
#include "node/interfaces.h"
#include "server/mirrors/lag_watch.h"
#include "server/monitoring/fixed_pages.h"
#include "server/monitoring/metrics_page.h"

namespace ashlar::server {
namespace {

constexpr Duration made_for = milliseconds(100);
constexpr unsigned unavailable = 503;

/// Converts the node's start to wall-clock time. Call it only once, because the two clocks drift apart and a changing
/// start time looks like a restart.
WallTime started(const Now& now, Instant at) {
    return now.wall + (at - now.steady);
}

}  // namespace

Readiness readiness_of(const StatusFacts& status, bool stopping) {
    if (stopping) return {false, "this node is stopping"};
    if (status.ring->epoch.value == 0) return {false, "this node has not joined a ring yet: " + status.problem};
    if (!status.serves_requests) return {false, status.problem};
    std::size_t members = 0;
    std::size_t up = 0;
    std::uint32_t missing_milli = 0;
    for (const NodeStatus& node : status.nodes) {
        if (node.entry.node == status.node) missing_milli = node.entry.refilling_milli;
        if (node.is_force_removed) continue;
        const Member* placed = status.ring->member(node.entry.node);
        const std::string& datacentre = placed != nullptr ? placed->datacentre : node.entry.datacentre;
        if (status.local_datacentre && datacentre != *status.local_datacentre) continue;
        members += node.member ? 1 : 0;
        up += node.member && node.state != PeerState::down && node.refusal.empty() ? 1 : 0;
    }
    if (2 * up < members && !status.refused_tables.empty())
        return {false, kit::text("this node can reach only ", up, " of ", members, " nodes",
                                 status.local_datacentre ? " in its data centre; " : "; ", status.verdict.sentence)};
    if (missing_milli != 0)
        return {false, kit::text("this node is being rebuilt from the other replicas, and ", (missing_milli + 9) / 10,
                                 " % of the data remains to be synchronised. Keep the other nodes running")};
    return {true, "the node is serving requests"};
}

NodePages::NodePages(const NodeInfo& node, const host::RequestMetrics& requests, std::function<bool()> stopping)
    : node_(node),
      info_(admin_info(node)),
      requests_(requests),
      stopping_(std::move(stopping)),
      started_(started(node.clock.now(), node.started)) {}

template <class Make>
const HttpResponse& NodePages::recent(Made& made, Make make) {
    const Instant now = node_.clock.now().steady;
    if (made.until <= now) made = {make(), now + made_for};
    return made.page;
}

std::optional<HttpResponse> NodePages::refusal(const HttpRequest& request) const {
    if (request.path != "/metrics") return std::nullopt;
    const auto why = info_.admit(*request.user, {kit::right::status, "read /metrics"});
    if (!why) return std::nullopt;
    return HttpResponse{403, why->error.detail + "\n"};
}

HttpResponse NodePages::page(View path) {
    if (path == "/metrics") return recent(metrics_, [this] { return metrics(); });
    if (path == "/ready") return recent(ready_, [this] { return ready(); });
    if (path == "/caught-up") return caught_up();
    return fixed_page(path);
}

/// Serves /caught-up, which succeeds once the node is ready and has received the writes that it missed. From then on,
/// only readiness counts, even if new hints for the node pile up. Otherwise all nodes that were cut off by a network
/// partition would be taken out of service at the same time.
HttpResponse NodePages::caught_up() {
    HttpResponse out = page("/ready");
    if (out.status != 200 || has_caught_up_) return out;
    has_caught_up_ = !node_.node->metadata().catalogue.stands_aside();
    if (has_caught_up_) return out;
    return {unavailable, "not ready: this node is still receiving the writes that it missed\n"};
}

HttpResponse NodePages::metrics() {
    StatusFacts status = info_.status(true);
    for (const auto& [name, value] : status.engine.facts) status.counters.push_back(node_.meter.figure(name, value));
    const std::optional<TableSizes> sizes = info_.table_sizes();
    const MetricsFacts facts{status,
                             requests_,
                             info_.tables(),
                             sizes,
                             node_.setup.config.section("limits").integer("hint_bytes"),
                             readiness_of(status, stopping_()).ready,
                             started_,
                             process_figures(descriptors_),
                             node_.syncs.so_far(),
                             &info_.table_usage(),
                             node_.modules->mirror_lags->lags(node_.clock.now()),
                             node_.tokens->uses(),
                             node_.modules->capacity->note().sentences};
    return {200, metrics_page(facts), metrics_type};
}

HttpResponse NodePages::ready() const {
    const StatusFacts status = info_.status(false);
    Readiness found = readiness_of(status, stopping_());
    // Anyone can read this page without a certificate, so if tables are restricted, hide reasons that may name them.
    if (!found.ready && info_.state().agreed.settings.named_only &&
        (!status.refused_tables.empty() || !status.problem.empty()))
        found.reason = "run `ashlar status` to see why";
    return {found.ready ? 200 : unavailable, kit::text(found.ready ? "ready: " : "not ready: ", found.reason, "\n")};
}

}  // namespace ashlar::server
