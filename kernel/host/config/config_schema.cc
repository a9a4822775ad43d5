#include "host/config/config_schema.h"

#include <array>
#include <bit>
#include <deque>
#include <functional>

#include "host/config/limits.h"
#include "host/config/setting_value.h"

namespace ashlar::host {
namespace {

constexpr std::int64_t kib = 1024;
constexpr std::int64_t mib = 1024 * kib;
constexpr std::int64_t gib = 1024 * mib;
constexpr std::int64_t ms = 1000;
constexpr std::int64_t second = 1000 * ms;
constexpr std::int64_t hour = 3600 * second;
using enum SettingType;
using port::Limits;

constexpr std::array cluster{
    SettingSpec{"name", text, "ashlar", 0, 0, nullptr,
                "Name of the cluster. A node rejects nodes and data directories that belong to a different cluster."},
    SettingSpec{"seeds", text, "", 0, 0, nullptr,
                "Seed nodes, which this node contacts to discover the cluster: a list of their listen.background "
                "addresses (host:port). The list may include this node."},
    SettingSpec{
        "initial_size", integer, "1", 1, 4096, nullptr,
        "Number of nodes that form the initial ring. If it is 1 and there are no seeds, the node runs standalone.",
        "expect"},
    SettingSpec{"replace_dead_node_after", duration, "30 s", 0, 24 * hour, nullptr,
                "A new node with an empty data directory automatically replaces a member with the same name, data "
                "centre and rack once that member has been down for this long. 0 disables automatic replacement.",
                "take_home_after"},
    SettingSpec{"join", text, "no", 0, 0, "no|manual|auto",
                "Whether a new node joins the existing cluster at cluster.seeds instead of forming a ring. With "
                "manual, it waits until you add it with `ashlar cluster plan --join`. With auto, the cluster adds it "
                "automatically; on addresses other than loopback, auto needs security.mode set to required."},
};

constexpr std::array node{
    SettingSpec{
        "name", text, "", 0, 0, nullptr,
        "Unique name of this node. The name also identifies the node after it has lost its disk, and cannot change "
        "once the ring exists. If empty, the node uses its stored name, or the host name on its first start."},
    SettingSpec{"data_directory", text, "/var/lib/ashlar", 0, 0, nullptr,
                "Absolute path of the directory for all data of this node. Nodes cannot share a directory. It is "
                "created if its parent exists."},
    SettingSpec{"check_fstab", boolean, "true", 0, 0, nullptr,
                "Whether the node refuses to start while /etc/fstab lists a file system for its data directory that is "
                "not mounted. Turn it off if that file does not describe this system, as in a chroot."},
    SettingSpec{"datacentre", text, "dc1", 0, 0, nullptr, "Data centre of this node, used for replica placement."},
    SettingSpec{"rack", text, "rack1", 0, 0, nullptr, "Rack of this node. Replicas are spread across racks."},
    SettingSpec{"machine", text, "", 0, 0, nullptr,
                "Name of the machine, if it runs several nodes. The replicas of a key are placed on different "
                "machines. `ashlar machine setup` writes this setting and the next three. Leave it empty if the "
                "machine runs only this node."},
    SettingSpec{"machine_nodes", integer, "1", 1, 256, nullptr,
                "Number of nodes on node.machine. They are added to a cluster together."},
    SettingSpec{"cores", text, "", 0, 0, nullptr,
                "CPUs to which this node is pinned, such as 0-3,16-19. If empty, it uses all available CPUs."},
    SettingSpec{"memory_bytes", bytes, "0", 0, 65'536 * gib, nullptr,
                "Memory budget of this node. Default cache and buffer sizes are reduced to fit, and the node logs a "
                "warning if explicit settings need more. 0 means all available memory."},
    SettingSpec{"capacity", integer, "1", 0, 1000, nullptr,
                "Relative weight of this node. A node with capacity 2 stores twice as much data as a node with "
                "capacity 1, and a node with capacity 0 stores none."},
    SettingSpec{"stop_delay", duration, "0 s", 0, hour, nullptr,
                "How long the node keeps serving requests after SIGTERM while /ready reports that it is stopping. This "
                "gives a load balancer time to redirect clients."},
};

constexpr std::array listen{
    SettingSpec{"clients", text, "127.0.0.1:7311", 0, 0, nullptr,
                "Address and port for clients. Write an IPv6 address in brackets and quotes: '[::1]:7311'. Port 0 "
                "selects any free port."},
    SettingSpec{"admin", text, "127.0.0.1:7312", 0, 0, nullptr, "Address and port for the admin API."},
    SettingSpec{"http", text, "127.0.0.1:7315", 0, 0, nullptr,
                "Address and port for the web console and for monitoring (/, /metrics, /health and /ready). An empty "
                "value disables HTTP. If the default port is in use by another process, the node starts without HTTP."},
    SettingSpec{"http_names", text, "", 0, 0, nullptr,
                "List of additional host names under which browsers may open the console, such as the name of a proxy. "
                "IP addresses, localhost and the names of the node and its machine are always accepted."},
    SettingSpec{"api", text, "", 0, 0, nullptr,
                "Address and port for the HTTP API, by convention port 7316. Its clients need a token from `ashlar "
                "token create`. An empty value disables the API."},
    SettingSpec{"advertise", text, "", 0, 0, nullptr,
                "Address (host:port) at which clients on other machines reach listen.clients. If empty, the node "
                "advertises listen.clients; if that is a wildcard address (0.0.0.0 or [::]), it advertises the local "
                "address that has a route to cluster.seeds."},
    SettingSpec{"peers", text, "127.0.0.1:7313", 0, 0, nullptr,
                "Address and port for requests from other nodes. A standalone node does not use it."},
    SettingSpec{"background", text, "127.0.0.1:7314", 0, 0, nullptr,
                "Address and port for gossip, consensus, hinted handoff and anti-entropy repair."},
    SettingSpec{"advertise_peers", text, "", 0, 0, nullptr,
                "IP address and port at which other nodes reach listen.peers. If empty, it is derived from "
                "listen.peers as described for listen.advertise."},
    SettingSpec{"advertise_background", text, "", 0, 0, nullptr,
                "Address (host:port) at which other nodes reach listen.background. If empty, it is derived from "
                "listen.background as described for listen.advertise."},
    SettingSpec{"insecure_without_tls", text, "no", 0, 0, "no|yes-i-know",
                "Set this to yes-i-know to listen on addresses other than loopback without setting security.mode to "
                "required. Traffic is then neither encrypted nor authenticated."},
};

constexpr std::array security{
    SettingSpec{
        "mode", text, "off", 0, 0, "off|both|required",
        "Whether all ports use TLS. With both, the node accepts connections with and without TLS. With required, "
        "clients must present a certificate issued by the CA, and other nodes must present a node certificate."},
    SettingSpec{"bundle", text, "", 0, 0, nullptr,
                "File that contains this node's private key, its certificate and the CA certificate. Create it with "
                "`ashlar cert node NAME`. A name without a slash refers to a systemd credential (LoadCredential=)."},
    SettingSpec{
        "certificate", text, "", 0, 0, nullptr,
        "PEM file with a certificate that your own CA has issued for this node. Use it instead of security.bundle."},
    SettingSpec{"key", text, "", 0, 0, nullptr, "PEM file with the private key for security.certificate."},
    SettingSpec{"authority", text, "", 0, 0, nullptr,
                "PEM file with the trusted CA certificates, used together with security.certificate."},
    SettingSpec{"revoked", text, "", 0, 0, nullptr,
                "Certificates that this node rejects in addition to those revoked with `ashlar cert revoke`, even "
                "while it cannot reach the cluster: a comma-separated list of serial:HEX and name:USER."},
    SettingSpec{"audit_file", text, "", 0, 0, nullptr,
                "File that receives a copy of the audit records (changes, denied requests and connections), such as "
                "/var/log/ashlar/audit.jsonl. The last 8 files of 64 MiB each are kept. If empty, the records go only "
                "to the log."},
    SettingSpec{"core_dumps", text, "no", 0, 0, "no|yes",
                "Whether a crash may write a core dump, which would contain keys and values. This setting applies only "
                "if security.mode is required."},
};

/// The definitions of the settings that fill a struct member. They are built on first use, because their defaults are
/// not compile-time constants.
struct MemberRows {
    /// A setting's default text and the function that fills its member. Each call of member() adds one.
    struct BoundMember {
        std::string default_text;
        std::function<void(const Config&, ConfiguredLimits&)> fill;
    };
    std::deque<BoundMember> bound_members;

    /// Defines a setting that fills a member of ConfiguredLimits. The member's initialiser is the setting's default.
    template <class T, class Owner>
    SettingSpec member(View name, T Owner::*at, std::int64_t min, std::int64_t max, const char* sentence,
                       const char* formerly = nullptr) {
        const View section = name.substr(0, name.find('.'));
        const char* key = name.data() + section.size() + 1;
        const bool is_size = name.find("_bytes") != View::npos;
        const SettingType type = std::is_same_v<T, Duration> ? duration : is_size ? bytes : integer;
        using Number = std::conditional_t<std::is_same_v<T, Duration>, std::int64_t, T>;
        const auto fill = [=](const Config& from, Owner& out) {
            out.*at = T{static_cast<Number>(from.section(section).integer(key))};
        };
        bound_members.push_back(
            {default_text(type, static_cast<std::int64_t>(std::bit_cast<Number>(Owner{}.*at))), fill});
        return {key, type, bound_members.back().default_text.c_str(), min, max, nullptr, sentence, formerly};
    }

    const std::vector<SettingSpec> limits{
        member("limits.entry_bytes", &Limits::entry_bytes, 64, 4 * mib,
               "Maximum combined size of a key and its value."),
        member("limits.context_bytes", &Limits::context_bytes, 256, mib,
               "Maximum size of a causal context sent by a client."),
        member("limits.siblings_warn", &Limits::siblings_warn, 1, 10'000,
               "Number of siblings at which a key is counted as a warning."),
        member("limits.siblings_refuse", &Limits::siblings_refuse, 2, 10'000,
               "Number of siblings at which a key rejects writes that have no causal context."),
        member("limits.group_keys_warn", &Limits::group_keys_warn, 2, 1'000'000'000,
               "Number of keys at which the status reports a key group as large."),
        member("limits.group_bytes_warn", &Limits::group_bytes_warn, 1024, 1024 * 1024 * mib,
               "Size at which the status reports a key group as large."),
        member("limits.batch_items", &Limits::batch_items, 1, 1024,
               "Maximum number of items in a multi_get or multi_put."),
        member("limits.page_entries", &Limits::page_entries, 1, 100'000,
               "Default and maximum number of entries in one page of a scan."),
        member("limits.page_bytes", &Limits::page_bytes, 64 * kib, 64 * mib,
               "Size at which a page of a scan ends. Values above 12 MiB are treated as 12 MiB."),
        member("limits.scan_bytes", &Limits::scan_bytes, mib, 64 * gib,
               "Memory for client scans. The same amount is available for scans on behalf of other nodes. Further "
               "scans wait or are rejected as overloaded, but tables that use little may exceed it by a quarter."),
        member("limits.feed_bytes", &Limits::feed_bytes, 64 * kib, 1024 * gib,
               "Disk space for the change logs of all tables with a change feed. Beyond it, the largest log loses its "
               "oldest records, and followers that still needed them receive a snapshot."),
        member("limits.waits", &Limits::waits, 1, 1'000'000,
               "Maximum number of watchers and followers that wait at this node. Further calls are rejected as "
               "overloaded, but followers may exceed the limit by 5%."),
        member("limits.requests_in_flight", &Limits::requests_in_flight, 16, 1'000'000,
               "Maximum number of requests waiting for the disk or for other nodes. Further requests are rejected as "
               "overloaded.",
               "waiting_orders"),
        member("limits.tombstone_grace", &Limits::tombstone_grace, second, 400 * 24 * hour,
               "Minimum age at which tombstones and request IDs are purged. The node uses at least "
               "limits.request_timeout_max + 1 min, so that a delayed write cannot resurrect deleted data."),
        member("limits.request_timeout", &DeadlineRules::usual, ms, hour, "Default timeout of a request."),
        member("limits.request_timeout_max", &DeadlineRules::longest, ms, hour,
               "Maximum timeout that a request may specify."),
        member("limits.frame_bytes", &ListenerLimits::frame_bytes, 64 * kib, 256 * mib,
               "Maximum size of a request. Larger requests are rejected. Clients learn this limit from `hello`."),
        member("limits.connections", &ListenerLimits::connections, 1, 1'000'000,
               "Maximum number of client connections. Watchers may take five sixths of them."),
        member("limits.connections_per_address", &ListenerLimits::connections_per_address, 1, 1'000'000,
               "Maximum number of client connections from one address. Watchers may take five sixths of them."),
        SettingSpec{"admin_connections", integer, "64", 1, 10'000, nullptr,
                    "Maximum number of connections to the admin port."},
        member(
            "limits.peer_connections", &PeerLimits::connections, 8, 65'536,
            "Maximum number of connections from other nodes to each port, which must exceed the number of nodes. One "
            "address may use a quarter of them."),
        member("limits.hint_bytes", &Limits::hint_bytes, mib, 1024 * gib,
               "Disk space for hinted handoff. When it is exhausted, writes go to the next fallback node or fail."),
        member("limits.clock_skew", &Limits::clock_skew, second, 24 * hour,
               "Clock skew between nodes above which the status and the log show a warning. With last_write_wins, a "
               "causal context that is further in the future than this is rejected."),
        member("limits.speculative_read_after", &Limits::speculative_read_after, ms, hour,
               "If a replica has not answered a read within this time, the coordinator also asks another replica. It "
               "does so sooner if the table's p99 latency is lower.",
               "speculate_after"),
        member("limits.background_backoff_p99", &Limits::background_backoff_p99, ms, hour,
               "Hinted handoff and repair nearly stop while the p99 latency of client requests exceeds this value. "
               "Rebalancing slows down to repair.rebalance_bytes_per_second.",
               "foreground_p99"),
        member("limits.background_slowdown_percent", &Limits::background_slowdown_percent, 10, 100'000,
               "How far compaction, repair and rebalancing may raise the p99 latency of client requests above its "
               "quiet level. A higher value lets them finish sooner."),
        member("limits.peer_queue_bytes", &PeerLimits::queue_bytes, mib, gib,
               "Size of the send queue for each other node. When a queue is full, requests to that node fail."),
        member("limits.peer_buffer_bytes", &PeerLimits::all_queues_bytes, mib, 64 * gib,
               "Total memory for the send queues to other nodes. It is at least twice limits.peer_queue_bytes."),
        member("limits.pipeline_depth", &ListenerLimits::pipeline_depth, 1, 10'000,
               "Maximum number of requests from one connection that are processed concurrently. Further requests wait "
               "in the socket buffer."),
        SettingSpec{"buffer_bytes", bytes, "256 MiB", mib, 64 * gib, nullptr,
                    "Total memory for connection buffers. Above this limit, the node first stops reading and then "
                    "closes connections."},
        member("limits.idle_timeout", &ListenerLimits::idle, 100 * ms, 24 * hour,
               "Idle connections are closed after this time."),
        member("limits.handshake_timeout", &ListenerLimits::handshake, 10 * ms, hour,
               "Time allowed for the first complete request on a new connection. At the connection limit, a new "
               "connection also evicts the longest-idle connection if that has been idle for this long."),
        member("limits.frame_timeout", &ListenerLimits::frame, 10 * ms, hour,
               "Time allowed for receiving a complete request or for sending a reply."),
    };

    const std::vector<SettingSpec> sync{
        SettingSpec{"mode", text, "always", 0, 0, "always|interval|never",
                    "When a write is acknowledged. With always, the write is first synced to disk. With interval, it "
                    "is acknowledged from memory and synced every sync.interval. With never, syncing is left to the "
                    "operating system. A request can override this setting."},
        member(
            "sync.interval", &Limits::sync_interval, ms, hour,
            "How often the commit log is synced in interval mode. A power failure can lose the writes of this period."),
        member("sync.write_interval", &Limits::write_interval, ms, hour,
               "How often the commit log is written to the operating system in the interval and never modes. A process "
               "crash can lose the writes of this period."),
    };

    const std::vector<SettingSpec> repair{
        member("repair.convergence_target", &Limits::convergence_target, second, 400 * 24 * hour,
               "Target time for replicas to converge. Replicas are compared three times per period, and the status "
               "reports partitions that have not been verified in sync for longer than this."),
        SettingSpec{"window", text, "", 0, 0, nullptr,
                    "Daily time window (UTC) in which replicas are compared, such as 22:00-06:00. If empty, they are "
                    "compared all day. Repairs of known gaps and repairs requested by an operator run at any time."},
        member("repair.keys_per_bucket", &Limits::keys_per_bucket, 16, 1'000'000,
               "Number of keys per Merkle tree leaf. A lower value uses more memory (about 120 bytes per leaf), and a "
               "higher value causes more reads when replicas differ. Values above 8000 act as 8000."),
        member("repair.verify_interval", &Limits::verify_interval, second, 400 * 24 * hour,
               "Time over which a node rereads all its data to detect entries that it has silently lost."),
        member("repair.verify_bytes_per_second", &Limits::verify_bytes_per_second, 64 * kib, gib,
               "Maximum rate of that verification. With much data, a pass takes longer than verify_interval."),
        member("repair.rebalance_bytes_per_second", &Limits::rebalance_bytes_per_second, 0, 64 * gib,
               "Rate below which a node does not slow down rebalancing or its own rebuild for the sake of clients. "
               "With 0, this work yields like any other repair."),
        member("repair.save_interval", &Limits::tree_save_interval, 100 * ms, 24 * hour,
               "How often the changed parts of the Merkle trees are saved. After a crash, a node scans the leaves "
               "that were written since the last save."),
    };

    const std::vector<SettingSpec> storage{
        member("storage.maintenance_slice_bytes", &Limits::maintain_slice_bytes, 64 * kib, gib,
               "Amount of data that one step of a flush or compaction processes. Steps are smaller while the node "
               "serves clients and is not behind with this work.",
               "maintain_slice_bytes"),
        member("storage.scrub_interval", &Limits::scrub_interval, second, 400 * 24 * hour,
               "How often a node verifies the checksums of all its files, beginning at most an hour after its start. "
               "A scrub is spread over six sevenths of this time, but reads at least 1 MiB/s."),
        SettingSpec{"direct_reads", text, "auto", 0, 0, "auto|always|never",
                    "Whether reads of single blocks bypass the page cache. With auto, they do while the data is more "
                    "than twice as large as the memory and few reads would find their block in the cache."},
    };
};

const MemberRows& member_rows() {
    static const MemberRows made;
    return made;
}

constexpr std::array threads{
    SettingSpec{"read", integer, "64", 1, 256, nullptr,
                "Maximum number of threads for clients' reads and scans that access the disk. They are started as "
                "they are needed. Scans may occupy a quarter of them.",
                "read_threads"},
    SettingSpec{"background_read", integer, "16", 1, 256, nullptr,
                "Maximum number of threads for the reads of repair, rebalancing, hinted handoff and backups."},
    SettingSpec{"io", integer, "0", 0, 64, nullptr,
                "Number of threads for socket I/O and TLS on client connections. They offload the event loop if the "
                "machine has idle cores. With 0, the event loop does this work itself."},
};

constexpr std::array log_{
    SettingSpec{"level", text, "info", 0, 0, "debug|info|warn|error",
                "Minimum severity of the messages that are logged."},
};

constexpr std::array plugins{
    SettingSpec{"directory", text, "", 0, 0, nullptr,
                "Absolute path of the plugin directory. The directory and the plugins must not be writable by group or "
                "others. If empty, the node uses the plugins that were built or installed with ashlard."},
};

constexpr std::array partitioner{
    SettingSpec{"use", text, "equal_partitions", 0, 0, nullptr,
                "Name of the partitioner plugin. It cannot be changed once the node has data."},
};
constexpr std::array replicator{
    SettingSpec{"use", text, "simple", 0, 0, nullptr, "Name of the replicator plugin."},
};
constexpr std::array failure_detector{
    SettingSpec{"use", text, "heartbeat", 0, 0, nullptr, "Name of the failure detector plugin."},
};
constexpr std::array conflict_resolver{
    SettingSpec{"use", text, "dotted_version_vector", 0, 0, nullptr,
                "Default conflict resolver for new tables. A table keeps the resolver that it was created with."},
    SettingSpec{"load", text, "", 0, 0, nullptr,
                "List of the resolvers that tables may use. If empty, all installed resolvers are loaded."},
};
constexpr std::array storage_engine{
    SettingSpec{
        "use", text, "lsm", 0, 0, nullptr,
        "Name of the storage engine plugin. Once the node has data, a change needs `ashlard --convert-engine`."},
};

}  // namespace

ConfigSchema kernel_schema() {
    return {
        {"cluster", "The cluster that this node belongs to.", cluster},
        {"node", "The identity, location and resources of this node.", node},
        {"listen", "The addresses that the node listens on. By default it listens only on loopback.", listen},
        {"security",
         "TLS, authentication and auditing. `systemctl reload ashlard` applies changed settings and certificate files.",
         security},
        {"limits", "Size, resource and time limits. A request that exceeds a limit fails with an error.",
         member_rows().limits},
        {"sync", "Durability of acknowledged writes.", member_rows().sync},
        {"repair", "Anti-entropy: comparing and repairing replicas.", member_rows().repair},
        {"threads", "Worker threads.", threads, "lanes"},
        {"storage", "Settings that apply to every storage engine.", member_rows().storage, "lanes"},
        {"log", "Logging. The log is written to standard error.", log_},
        {"plugins", "Plugins, which are loaded as shared libraries.", plugins},
        {"partitioner",
         "The partitioner maps keys to tokens on the ring. Each plugin has its settings in a subsection with its name.",
         partitioner},
        {"replicator", "The replicator chooses the nodes that store each key.", replicator},
        {"failure_detector", "The failure detector decides which nodes are slow or down.", failure_detector},
        {"conflict_resolver", "Conflict resolvers decide what happens to concurrent writes of a key.",
         conflict_resolver},
        {"storage_engine", "The storage engine stores the data of this node.", storage_engine},
    };
}

ConfiguredLimits configured_limits(const Config& config) {
    ConfiguredLimits out;
    for (const auto& one : member_rows().bound_members) one.fill(config, out);
    return out;
}

std::map<std::string, std::string, std::less<>> former_names(const ConfigSchema& schema) {
    std::map<std::string, std::string, std::less<>> out;
    for (const ConfigSection& section : schema)
        for (const SettingSpec& spec : section.settings) {
            if (spec.formerly == nullptr) continue;
            const std::string& before = section.formerly.empty() ? section.name : section.formerly;
            out.emplace(before + "." + spec.formerly, section.name + "." + spec.name);
        }
    // If a former name has been reused by a current setting, it is no longer an alias.
    for (const ConfigSection& section : schema)
        for (const SettingSpec& spec : section.settings) out.erase(section.name + "." + spec.name);
    return out;
}

std::string environment_name(std::string_view setting) {
    std::string out = "ASHLAR_";
    for (char c : setting) out.push_back(c == '.' ? '_' : c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c);
    return out;
}

}  // namespace ashlar::host
