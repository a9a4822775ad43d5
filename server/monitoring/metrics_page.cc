#include "server/monitoring/metrics_page.h"

#include <algorithm>
#include <array>

#include "ashlar/version.h"
#include "kit/text.h"
#include "server/monitoring/counter_metrics.h"
#include "server/monitoring/metric_text.h"
#include "server/status/cluster_health.h"
#include "server/status/names.h"

namespace ashlar::server {
namespace {

using port::call_names;

/// The names are in the order of RequestResult.
constexpr std::array<View, host::RequestMetrics::results> result_names{
    "ok",       "invalid_request", "unavailable", "timed_out",   "overloaded", "not_authorized", "no_space",
    "io_error", "corrupt",         "conflict",    "unsupported", "not_found",  "closed",         "disconnected"};
/// The names are in the order of PeerState.
constexpr std::array<View, 4> state_names{"alive", "slow", "suspect", "down"};

/// Whether to export the request counter for this level and result. Common combinations are exported even at zero, so
/// that Prometheus sees their first occurrence as an increase.
bool is_reported(Level level, host::RequestResult result, std::uint64_t count) {
    return count != 0 || (level == Level::table_default && result != host::result_of(Code::not_authorized) &&
                          result != host::result_of(Code::unsupported));
}

void write_latency(const host::Latency& latency, const std::string& label, MetricText& out) {
    std::uint64_t below = 0;
    for (std::size_t i = 0; i < latency.buckets.size(); ++i) {
        below += latency.buckets[i];
        const std::string bound =
            i == host::latency_bounds_us.size() ? "+Inf" : seconds_text(Duration{host::latency_bounds_us[i]});
        out.value(below, kit::text(label, label.empty() ? "" : ",", label_text({{"le", bound}})), "_bucket");
    }
    out.value(microseconds(static_cast<std::int64_t>(latency.sum_us)), label, "_sum").value(below, label, "_count");
}

void write_requests(const host::RequestMetrics& from, MetricText& out) {
    out.metric("ashlar_requests_total", "Client requests by call, consistency level and result.");
    for (std::size_t call = 0; call < call_names.size(); ++call)
        for (std::size_t level = 0; level < level_names.size(); ++level)
            for (host::RequestResult result = 0; result < result_names.size(); ++result) {
                const auto count = from.count(static_cast<port::Call>(call), static_cast<Level>(level), result);
                if (!is_reported(static_cast<Level>(level), result, count)) continue;
                out.value(count, label_text({{"call", call_names[call]},
                                             {"level", level_names[level]},
                                             {"result", result_names[result]}}));
            }
    out.histogram("ashlar_request_duration_seconds",
                  "Time from the arrival of a client request until its reply was sent, including failed requests.");
    for (std::size_t call = 0; call < call_names.size(); ++call)
        if (!port::may_wait(static_cast<port::Call>(call)))
            write_latency(from.latency(static_cast<port::Call>(call)), label_text({{"call", call_names[call]}}), out);
    out.metric("ashlar_request_failures_total",
               "Failed requests by result, excluding client errors. Every result is exported from startup.");
    for (const host::RequestResult result : host::store_failures)
        out.value(from.count(result), label_text({{"result", result_names[result]}}));
}

void write_storage(const StatusFacts& status, MetricText& out) {
    const EngineStats& engine = status.engine;
    out.metric("ashlar_writable", "1 if the node accepts writes, otherwise 0.").value(engine.writable ? 1 : 0);
    out.metric("ashlar_entries", "Estimated number of entries on this node.").value(engine.entries_estimate);
    out.metric("ashlar_storage_memory_bytes", "Memory used by memtables and caches.").value(engine.memory_bytes);
    out.metric("ashlar_storage_disk_bytes", "Size of the stored data.").value(engine.disk_bytes);
    out.metric("ashlar_storage_log_bytes", "Size of the commit log.").value(engine.log_bytes);
    const EngineHealth& health = status.engine_health;
    out.metric("ashlar_storage_damaged_files", "Corrupt or unreadable data files.").value(health.damaged_files);
    out.metric("ashlar_storage_compaction_written_bytes_total", "Bytes written by compactions.")
        .value(health.compacted_bytes);
    out.metric("ashlar_storage_cache_misses_total", "Reads that the storage engine's cache could not serve.")
        .value(health.cache_misses);
}

/// Writes the quota metrics. They are exempt from the limit on reported tables, because an alert depends on them.
void write_quotas(const MetricsFacts& facts, MetricText& out) {
    std::vector<const port::Table*> measured;
    for (const port::Table& table : facts.tables)
        if (facts.usage != nullptr && facts.usage->of(table.id)) measured.push_back(&table);
    if (measured.empty()) return;
    out.metric("ashlar_table_quota_bytes", "Quota of a table.");
    for (const port::Table* table : measured) out.value(table->quota_bytes, label_text({{"table", table->name}}));
    out.metric("ashlar_table_quota_used_bytes", "How much of its quota a table uses, in the whole cluster.");
    for (const port::Table* table : measured)
        out.value(*facts.usage->of(table->id), label_text({{"table", table->name}}));
}

void write_mirrors(const std::vector<TableLag>& mirrors, MetricText& out) {
    if (mirrors.empty()) return;
    out.metric("ashlar_mirror_lag_seconds",
               "Age of a mirror target's recovery point, or +Inf while the table is not a complete copy.");
    for (const TableLag& one : mirrors) {
        const std::string label = label_text({{"table", one.table}});
        one.lag ? out.value(*one.lag, label) : out.infinity(label);
    }
    out.metric("ashlar_mirror_stopped",
               "1 if a mirror has stopped because its source may have lost data, otherwise 0.");
    for (const TableLag& one : mirrors) out.value(one.is_stopped ? 1 : 0, label_text({{"table", one.table}}));
}

void write_tables(const MetricsFacts& facts, MetricText& out) {
    out.metric("ashlar_tables", "Number of tables. The first 100, sorted by name, have per-table metrics.")
        .value(facts.tables.size());
    const std::size_t count = std::min(facts.tables.size(), reported_tables_max);
    const std::vector<port::Table> tables(facts.tables.begin(),
                                          facts.tables.begin() + static_cast<std::ptrdiff_t>(count));
    if (tables.empty()) return;
    if (facts.sizes) {
        const auto size_of = [&](const port::Table& table) {
            const auto found = facts.sizes->find(table.id);
            return found == facts.sizes->end() ? TableSize{} : found->second;
        };
        out.metric("ashlar_table_keys", "Estimated number of keys of a table on this node.");
        for (const port::Table& table : tables) out.value(size_of(table).keys, label_text({{"table", table.name}}));
        out.metric("ashlar_table_bytes", "Estimated size of a table on this node.");
        for (const port::Table& table : tables) out.value(size_of(table).bytes, label_text({{"table", table.name}}));
    }
    if (facts.status.convergence.empty()) return;
    out.metric("ashlar_table_convergence_age_seconds",
               "Longest time since the replicas of any partition of a table were verified in sync.");
    for (const port::Table& table : tables) {
        const auto found = std::ranges::find(facts.status.convergence, table.name, &ConvergenceFacts::table);
        if (found == facts.status.convergence.end()) continue;
        out.value(found->figures.oldest, label_text({{"table", table.name}}));
    }
}

/// Writes the metrics about other nodes, hinted handoff and the convergence of replicas.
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
        if (!node.is_force_removed) ++states[static_cast<std::size_t>(node.state)];
        lead = std::max(lead, std::abs(node.clock_lead.us));
        if (node.entry.node == status.node) refilling = node.entry.refilling_milli;
    }
    out.metric("ashlar_ring_epoch", "Epoch of the ring, or 0 if this node has not joined a ring yet.")
        .value(status.ring->epoch.value);
    out.metric("ashlar_nodes", "Nodes in the ring by state, as seen by this node.");
    for (std::size_t i = 0; i < states.size(); ++i) out.value(states[i], label_text({{"state", state_names[i]}}));
    out.metric("ashlar_clock_difference_seconds", "Largest clock skew between this node and any other node.")
        .value(Duration{lead});
    out.metric("ashlar_refused_tables",
               "Tables that are unavailable at their default consistency levels for at least some keys, because nodes "
               "are down.")
        .value(status.refused_tables.size());
    out.metric("ashlar_degraded_tables",
               "Available tables in which some keys have too few replicas for their default read level, so that reads "
               "are degraded, and scans and strict reads fail.")
        .value(status.degraded_tables.size());
    out.metric("ashlar_hints_pending", "Hints stored for nodes that missed writes.").value(hints);
    out.metric("ashlar_hints_pending_bytes", "Size of the hints stored for other nodes.").value(hint_bytes);
    out.metric("ashlar_hints_limit_bytes", "Maximum size of the stored hints (limits.hint_bytes).")
        .value(facts.hint_bytes_max);
    out.metric("ashlar_partitions_missing_writes",
               "Partitions of other nodes for which hints were dropped because the hint space was full.")
        .value(missed);
    out.metric("ashlar_refilling_ratio",
               "Fraction of the data that this node still has to rebuild from other replicas.")
        .ratio(refilling);
    for (const NodeStatus& node : status.nodes)
        if (node.entry.node == status.node)
            out.metric("ashlar_busy_ratio", "Utilisation of the event loop or the CPUs over the last few seconds.")
                .ratio(node.entry.busy_milli);
    if (!status.capacity.empty())
        out.metric("ashlar_nodes_wanted",
                   "Number of nodes that the current load requires, as reported by `ashlar cluster advice`.");
    for (const CapacityAdvice& advice : status.capacity)
        out.value(advice.wanted, label_text({{"datacentre", advice.datacentre}}));
    if (!status.capacity.empty())
        out.metric("ashlar_capacity_advice_info", "The state reported by `ashlar cluster advice`, as a label.");
    for (const CapacityAdvice& advice : status.capacity)
        out.value(1, label_text({{"datacentre", advice.datacentre}, {"state", server::name_of(advice.state)}}));
    repair::Convergence::Table sum;
    for (const ConvergenceFacts& table : status.convergence) {
        sum.partitions += table.figures.partitions;
        sum.never_proven += table.figures.never_proven;
        sum.waiting_tombstones += table.figures.waiting_tombstones;
        sum.oldest = std::max(sum.oldest, table.figures.oldest);
    }
    out.metric("ashlar_convergence_age_seconds",
               "Longest time since the replicas of any partition on this node were verified in sync.")
        .value(sum.oldest);
    out.metric("ashlar_convergence_target_seconds", "Target for the convergence age (repair.convergence_target).")
        .value(status.convergence_target);
    out.metric("ashlar_partitions", "Partitions of all tables on this node.").value(sum.partitions);
    out.metric("ashlar_partitions_never_proven",
               "Partitions whose replicas have not been verified in sync since this node started.")
        .value(sum.never_proven);
    out.metric("ashlar_tombstones_waiting", "Tombstones that cannot be purged yet.").value(sum.waiting_tombstones);
}

void write_autoscaler_problems(const MetricsFacts& facts, MetricText& out) {
    constexpr std::size_t message_bytes_max = 1000;
    if (facts.autoscaler_problems.empty()) return;
    out.metric("ashlar_autoscaler_problem_info", "The problem that the autoscaler has reported, as a label.");
    for (const CapacityAdvice& advice : facts.status.capacity) {
        const auto problem = facts.autoscaler_problems.find(advice.datacentre);
        if (problem == facts.autoscaler_problems.end()) continue;
        // The text comes from outside, and Prometheus rejects the whole page if a label is not valid UTF-8.
        std::string message = problem->second.substr(0, message_bytes_max);
        std::ranges::replace_if(
            message, [](char letter) { return letter < ' ' || letter > '~'; }, '?');
        out.value(1, label_text({{"datacentre", advice.datacentre}, {"message", message}}));
    }
}

void write_security(const SecurityStatus& security, MetricText& out) {
    out.metric("ashlar_security_info", "The TLS mode of the client, admin and HTTP ports (security.mode), as a label.")
        .value(1, label_text({{"mode", security.mode}}));
    out.metric("ashlar_tls_connections", "Open TLS connections on the client, admin and HTTP ports.")
        .value(security.tls_connections);
    if (security.certificate_ends.us != 0)
        out.metric("ashlar_certificate_end_timestamp_seconds",
                   "Expiry of this node's certificate or its CA, whichever is earlier, as a Unix timestamp.")
            .value(Duration{security.certificate_ends.us});
}

void write_tokens(const std::vector<TokenUse>& uses, MetricText& out) {
    if (uses.empty()) return;
    const auto labels = [](const TokenUse& use) {
        return label_text({{"id", use.token.id()}, {"user", use.token.user}});
    };
    out.metric("ashlar_token_requests_total", "HTTP API requests that were authenticated with a token.");
    for (const TokenUse& use : uses) out.value(use.requests, labels(use));
    out.metric("ashlar_token_expiry_timestamp_seconds", "Expiry of a token, as a Unix timestamp.");
    for (const TokenUse& use : uses) out.value(seconds(use.token.expires_s), labels(use));
}

}  // namespace

std::string metrics_page(const MetricsFacts& facts) {
    const StatusFacts& status = facts.status;
    MetricText out;
    out.metric("ashlar_build_info", "The version of this node, as a label.")
        .value(1, label_text({{"version", ASHLAR_VERSION}}));
    out.metric("ashlar_ready", "1 if the node is ready to serve requests (/ready), otherwise 0.")
        .value(facts.ready ? 1 : 0);
    out.metric("ashlar_problem", "1 if `ashlar status` on this node reports a problem, otherwise 0.")
        .value(names_problem(status) ? 1 : 0);
    out.metric("ashlar_requests_in_flight", "Requests waiting for the disk or for other nodes.")
        .value(status.requests_in_flight);
    write_requests(facts.requests, out);
    write_storage(status, out);
    out.histogram("ashlar_log_sync_duration_seconds",
                  "Time taken to sync the commit log to disk. In sync mode always, writes wait for this.");
    write_latency(facts.syncs, "", out);
    write_tables(facts, out);
    write_quotas(facts, out);
    write_mirrors(facts.mirrors, out);
    write_replication(facts, out);
    write_autoscaler_problems(facts, out);
    write_security(status.security, out);
    write_tokens(facts.tokens, out);
    write_counters(status.counters, out);
    out.metric("process_start_time_seconds", "Start time of the node, as a Unix timestamp.")
        .value(Duration{facts.started.us});
    out.metric("process_cpu_seconds_total", "CPU time of all threads.").value(facts.process.cpu);
    out.metric("process_open_fds", "Number of open file descriptors.").value(facts.process.open_descriptors);
    out.metric("process_max_fds", "Maximum number of open file descriptors.").value(facts.process.descriptors_limit);
    out.metric("process_resident_memory_bytes", "Resident memory size.").value(facts.process.resident_bytes);
    return out.text();
}

}  // namespace ashlar::server
