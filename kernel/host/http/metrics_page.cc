#include "host/http/metrics_page.h"

#include <algorithm>
#include <array>

#include "ashlar/version.h"
#include "host/cluster_health.h"
#include "host/http/counter_metrics.h"
#include "host/http/metric_text.h"
#include "host/names.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

/// In the order of port::Call.
constexpr std::array<View, RequestMetrics::calls> call_names{"get",       "put",  "remove", "exists", "multi_get",
                                                             "multi_put", "scan", "put_if", "settle", "increment"};
/// In the order of RequestResult.
constexpr std::array<View, RequestMetrics::results> result_names{
    "ok",       "invalid_request", "unavailable", "timed_out",   "overloaded", "not_authorized", "no_space",
    "io_error", "corrupt",         "conflict",    "unsupported", "not_found",  "closed",         "disconnected"};
/// In the order of PeerState.
constexpr std::array<View, 4> state_names{"alive", "slow", "suspect", "down"};

/// Results that are reported from the start, so that the first one of a kind shows as an increase.
bool is_reported(Level level, RequestResult result, std::uint64_t count) {
    return count != 0 || (level == Level::table_default && result != result_of(Code::not_authorized) &&
                          result != result_of(Code::unsupported));
}

void write_latency(const Latency& latency, const std::string& label, MetricText& out) {
    std::uint64_t below = 0;
    for (std::size_t i = 0; i < latency.buckets.size(); ++i) {
        below += latency.buckets[i];
        const std::string bound = i == latency_bounds_us.size() ? "+Inf" : seconds_text(Duration{latency_bounds_us[i]});
        out.value(below, kit::text(label, label.empty() ? "" : ",", label_text({{"le", bound}})), "_bucket");
    }
    out.value(microseconds(static_cast<std::int64_t>(latency.sum_us)), label, "_sum").value(below, label, "_count");
}

void write_requests(const RequestMetrics& from, MetricText& out) {
    out.metric("ashlar_requests_total", "Requests of clients by call, consistency level and result.");
    for (std::size_t call = 0; call < call_names.size(); ++call)
        for (std::size_t level = 0; level < level_names.size(); ++level)
            for (RequestResult result = 0; result < result_names.size(); ++result) {
                const auto count = from.count(static_cast<port::Call>(call), static_cast<Level>(level), result);
                if (!is_reported(static_cast<Level>(level), result, count)) continue;
                out.value(count, label_text({{"call", call_names[call]},
                                             {"level", level_names[level]},
                                             {"result", result_names[result]}}));
            }
    out.histogram("ashlar_request_duration_seconds",
                  "Time from the arrival of a client's request until its reply was sent, whatever the result.");
    for (std::size_t call = 0; call < call_names.size(); ++call)
        write_latency(from.latency(static_cast<port::Call>(call)), label_text({{"call", call_names[call]}}), out);
    out.metric("ashlar_request_failures_total",
               "Requests that failed, without those that asked for something wrong; all results from the start.");
    for (const RequestResult result : store_failures)
        out.value(from.count(result), label_text({{"result", result_names[result]}}));
}

void write_storage(const StatusFacts& status, MetricText& out) {
    const EngineStats& engine = status.engine;
    out.metric("ashlar_writable", "1: the node takes writes.").value(engine.writable ? 1 : 0);
    out.metric("ashlar_entries", "Entries on this node, about.").value(engine.entries_estimate);
    out.metric("ashlar_storage_memory_bytes", "Memory for memtables and caches.").value(engine.memory_bytes);
    out.metric("ashlar_storage_disk_bytes", "Size of the stored data.").value(engine.disk_bytes);
    out.metric("ashlar_storage_log_bytes", "Size of the commit log.").value(engine.log_bytes);
}

void write_tables(const MetricsFacts& facts, MetricText& out) {
    out.metric("ashlar_tables", "Tables. The first 100 by name have metrics of their own.").value(facts.tables.size());
    const std::size_t count = std::min(facts.tables.size(), reported_tables_max);
    const std::vector<port::Table> tables(facts.tables.begin(),
                                          facts.tables.begin() + static_cast<std::ptrdiff_t>(count));
    if (tables.empty()) return;
    if (facts.sizes) {
        const auto size_of = [&](const port::Table& table) {
            const auto found = facts.sizes->find(table.id);
            return found == facts.sizes->end() ? TableSize{} : found->second;
        };
        out.metric("ashlar_table_keys", "Keys of a table on this node, about.");
        for (const port::Table& table : tables) out.value(size_of(table).keys, label_text({{"table", table.name}}));
        out.metric("ashlar_table_bytes", "Size of a table on this node, about.");
        for (const port::Table& table : tables) out.value(size_of(table).bytes, label_text({{"table", table.name}}));
    }
    if (facts.status.convergence.empty()) return;
    out.metric("ashlar_table_convergence_age_seconds",
               "Time since all replicas of each partition of a table were proven equal: the longest.");
    for (const port::Table& table : tables) {
        const auto found = std::ranges::find(facts.status.convergence, table.name, &ConvergenceFacts::table);
        if (found == facts.status.convergence.end()) continue;
        out.value(found->figures.oldest, label_text({{"table", table.name}}));
    }
}

/// The other nodes, hints for them, and how far replicas are equal.
void write_replication(const MetricsFacts& facts, MetricText& out) {
    const StatusFacts& status = facts.status;
    std::array<std::uint64_t, state_names.size()> states{};
    std::uint64_t hints = 0;
    std::uint64_t hint_bytes = 0;
    std::uint64_t missed = 0;
    std::uint32_t refilling = 0;
    std::int64_t lead = 0;
    for (const NodeStatus& node : status.nodes) {
        hints += node.owed;
        hint_bytes += node.owed_bytes;
        missed += node.partitions_missed;
        if (!node.member) continue;
        ++states[static_cast<std::size_t>(node.state)];
        lead = std::max(lead, std::abs(node.clock_lead.us));
        if (node.entry.node == status.node) refilling = node.entry.refilling_milli;
    }
    out.metric("ashlar_ring_epoch", "Number of the ring; 0: there is none yet.").value(status.ring->epoch.value);
    out.metric("ashlar_nodes", "Nodes of the ring as this one sees them.");
    for (std::size_t i = 0; i < states.size(); ++i) out.value(states[i], label_text({{"state", state_names[i]}}));
    out.metric("ashlar_clock_difference_seconds", "Largest difference between this node's clock and another one's.")
        .value(Duration{lead});
    out.metric("ashlar_refused_tables",
               "Tables that refuse requests at their own levels, at least for some keys, because nodes are down.")
        .value(status.refused_tables.size());
    out.metric("ashlar_hints_pending", "Writes stored for nodes that missed them.").value(hints);
    out.metric("ashlar_hints_pending_bytes", "Size of the writes stored for other nodes.").value(hint_bytes);
    out.metric("ashlar_hints_limit_bytes", "Space for hints (limits.hint_bytes).").value(facts.hint_bytes_max);
    out.metric("ashlar_partitions_missing_writes", "Partitions of other nodes whose hints found no space.")
        .value(missed);
    out.metric("ashlar_refilling_ratio", "Share of the data that this node lacks and fetches from other replicas.")
        .ratio(refilling);
    for (const NodeStatus& node : status.nodes)
        if (node.entry.node == status.node)
            out.metric("ashlar_busy_ratio", "How busy the event loop or the processors are, over the last seconds.")
                .ratio(node.entry.busy_milli);
    if (!status.capacity.empty())
        out.metric("ashlar_nodes_wanted", "Nodes that the traffic needs, as `ashlar cluster advice` says.");
    for (const port::CapacityAdvice& advice : status.capacity)
        out.value(advice.wanted, label_text({{"datacentre", advice.datacentre}}));
    if (!status.capacity.empty())
        out.metric("ashlar_capacity_advice_info", "What `ashlar cluster advice` says about the nodes, as a label.");
    for (const port::CapacityAdvice& advice : status.capacity)
        out.value(1, label_text({{"datacentre", advice.datacentre}, {"state", host::name_of(advice.state)}}));
    repair::Convergence::Table sum;
    for (const ConvergenceFacts& table : status.convergence) {
        sum.partitions += table.figures.partitions;
        sum.never_proven += table.figures.never_proven;
        sum.waiting_tombstones += table.figures.waiting_tombstones;
        sum.oldest = std::max(sum.oldest, table.figures.oldest);
    }
    out.metric("ashlar_convergence_age_seconds",
               "Time since all replicas of each partition of this node were proven equal: the longest.")
        .value(sum.oldest);
    out.metric("ashlar_convergence_target_seconds", "The age that repair aims at (repair.convergence_target).")
        .value(status.convergence_target);
    out.metric("ashlar_partitions", "Partitions of all tables on this node.").value(sum.partitions);
    out.metric("ashlar_partitions_never_proven", "Partitions whose replicas were not proven equal since the start.")
        .value(sum.never_proven);
    out.metric("ashlar_tombstones_waiting", "Deleted keys that cannot be purged yet.").value(sum.waiting_tombstones);
}

void write_security(const SecurityStatus& security, MetricText& out) {
    out.metric("ashlar_security_info", "How clients, operators and monitoring connect (security.mode), as a label.")
        .value(1, label_text({{"mode", security.mode}}));
    out.metric("ashlar_tls_connections", "Open connections with TLS, on these three ports.")
        .value(security.tls_connections);
    if (security.certificate_ends.us != 0)
        out.metric("ashlar_certificate_end_timestamp_seconds",
                   "When the certificate of this node or of its authority ends, since 1970.")
            .value(Duration{security.certificate_ends.us});
}

}  // namespace

std::string metrics_page(const MetricsFacts& facts) {
    const StatusFacts& status = facts.status;
    MetricText out;
    out.metric("ashlar_build_info", "The version of this node, as a label.")
        .value(1, label_text({{"version", ASHLAR_VERSION}}));
    out.metric("ashlar_ready", "1: the node can answer requests (/ready).").value(facts.ready ? 1 : 0);
    out.metric("ashlar_problem", "1: `ashlar status` on this node names a problem and what to do.")
        .value(names_problem(status) ? 1 : 0);
    out.metric("ashlar_requests_in_flight", "Requests that wait for a disk or other nodes.")
        .value(status.requests_in_flight);
    write_requests(facts.requests, out);
    write_storage(status, out);
    out.histogram("ashlar_log_sync_duration_seconds",
                  "Time to sync the commit log to the disk. Writes wait for it with sync: always.");
    write_latency(facts.syncs, "", out);
    write_tables(facts, out);
    write_replication(facts, out);
    write_security(status.security, out);
    write_counters(status.counters, out);
    out.metric("process_start_time_seconds", "When the node started, since 1970.").value(Duration{facts.started.us});
    out.metric("process_cpu_seconds_total", "CPU time of all threads.").value(facts.process.cpu);
    out.metric("process_open_fds", "Open files and connections.").value(facts.process.open_descriptors);
    out.metric("process_max_fds", "How many files and connections may be open.").value(facts.process.descriptors_limit);
    out.metric("process_resident_memory_bytes", "Memory in use.").value(facts.process.resident_bytes);
    return out.text();
}

}  // namespace ashlar::host
