#include "kubernetes/pod_nodes.h"

#include <algorithm>

#include "autoscale/seen.h"
#include "kubernetes/pod_files.h"

namespace ashlar::cli::kubernetes {
namespace {

using Admin = thrift::AshlarAdminClient;

constexpr std::uint16_t admin_port = 7312;
constexpr std::int32_t agreement_ms = 10'000;

client::KeyPaths node_key_paths() {
    const std::string bundle = variable("ASHLAR_SECURITY_BUNDLE");
    if (!bundle.empty()) return {bundle, bundle, bundle};
    return {variable("ASHLAR_SECURITY_KEY"), variable("ASHLAR_SECURITY_CERTIFICATE"),
            variable("ASHLAR_SECURITY_AUTHORITY")};
}

Result<thrift::StatusResponse> status_with_counters(Connection<Admin>& node) {
    thrift::StatusRequest request;
    request.__set_counters(true);
    return node.ask(Repeat::never, &Admin::status, request);
}

}  // namespace

Route PodNodes::route(const std::string& pod) const {
    Route out = given_;
    if (!pod.empty()) {
        out.endpoints = {{release_.host(pod), admin_port}};
        out.is_usual = false;
    }
    if (out.keys || variable("ASHLAR_SECURITY_MODE") != "required") return out;
    // The files are read for each route, because certificates are renewed.
    if (const auto keys = TlsKeys::make(node_key_paths(), tls_option, pod.empty()))
        out.keys = *keys;
    else
        out.keyless = failed("cannot use the node's certificate in " + node_key_paths().key);
    return out;
}

Result<thrift::StatusResponse> PodNodes::status(const std::string& pod) const {
    Connection<Admin> node(route(pod));
    node.take_waiting();
    auto out = node.ask(Repeat::never, &Admin::status);
    if (out && has_left(*out)) out = status_with_counters(node);
    // A host name can briefly resolve to an address that another pod has taken over.
    if (out && !pod.empty() && out->name != pod)
        return failed("the node at the address of " + pod + " is " + out->name);
    return out;
}

bool PodNodes::is_unattended(const std::string& pod) const {
    Connection<Admin> node(route(pod));
    const auto status = status_with_counters(node);
    return status && status->name == pod && !autoscale::is_attended(*status);
}

Result<thrift::StatusResponse> PodNodes::own_status(const std::string& pod) const {
    auto local = status("");
    return local ? local : status(pod);
}

std::optional<Peer> PodNodes::find_peer(const std::string& except) const {
    std::optional<Peer> cut_off;
    for (int ordinal = 0; ordinal < 3; ++ordinal) {
        const std::string pod = release_.pod(ordinal);
        if (pod == except) continue;
        auto view = status(pod);
        if (!view || !is_own_member(*view)) continue;
        if (autoscale::reaches_majority(view->nodes)) return Peer{pod, std::move(*view)};
        if (!cut_off) cut_off = Peer{pod, std::move(*view)};
    }
    return cut_off;
}

std::string PodNodes::replicator(const Peer& peer) const {
    if (peer.view.__isset.replicator) return peer.view.replicator;
    // A node before 0.16.0 reports only the configured replicator.
    const auto config = Connection<Admin>(route(peer.pod)).ask(Repeat::never, &Admin::config);
    if (!config) return {};
    const auto entry = std::ranges::find(config->entries, "replicator.use", &thrift::ConfigEntry::name);
    return entry == config->entries.end() ? std::string() : entry->text;
}

Result<thrift::ChangeRingResponse> PodNodes::change_ring(const std::string& pod, const char* action,
                                                         thrift::ChangeRingRequest request) const {
    request.action = action;
    request.__set_timeout_ms(agreement_ms);
    Route patient = route(pod);
    patient.timeout_ms = std::max<std::int64_t>(patient.timeout_ms, agreement_ms);
    return Connection<Admin>(patient).ask(Repeat::never, &Admin::change_ring, request);
}

bool PodNodes::is_ring_at_rest(const std::string& pod) const {
    const auto ring = change_ring(pod, "status");
    return ring && ring->plan.empty() && ring->partitions_moving == 0;
}

Result<std::string> PodNodes::plan(const std::string& pod, const std::vector<std::string>& join,
                                   const std::vector<std::string>& leave) const {
    thrift::ChangeRingRequest request;
    request.join = join;
    request.leave = leave;
    const auto planned = change_ring(pod, "plan", request);
    if (!planned) return planned.failure();
    return planned->plan;
}

Result<Done> PodNodes::commit(const std::string& pod, const std::string& plan) const {
    thrift::ChangeRingRequest request;
    request.__set_plan(plan);
    const auto committed = change_ring(pod, "commit", request);
    if (!committed) return committed.failure();
    return Done{};
}

}  // namespace ashlar::cli::kubernetes
