#include "host/config/config_schema.h"

#include <array>
#include <bit>
#include <deque>
#include <functional>

#include "host/config/setting_value.h"
#include "host/startup/setup.h"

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
                "Name of the cluster. Nodes reject other clusters and the data of other clusters."},
    SettingSpec{"seeds", text, "", 0, 0, nullptr,
                "Nodes to contact first: a list of host:port, the listen.background of each. May include this node."},
    SettingSpec{"initial_size", integer, "1", 1, 4096, nullptr,
                "Number of nodes that form the first ring. With 1 and no seeds the node runs alone.", "expect"},
    SettingSpec{"replace_dead_node_after", duration, "30 s", 0, 24 * hour, nullptr,
                "A new, empty node replaces a member of the same name, data centre and rack that has been down for "
                "this long. 0: never automatically.",
                "take_home_after"},
    SettingSpec{
        "join", text, "no", 0, 0, "no|manual|auto",
        "Of a new node: it forms no ring, and waits to be taken into that of cluster.seeds. manual: by `ashlar "
        "cluster plan --join`. auto: by the cluster itself, beyond loopback only where security.mode is required."},
};

constexpr std::array node{
    SettingSpec{"name", text, "", 0, 0, nullptr,
                "Unique name of this node; it also identifies the node if it loses its disk. Fixed once there is a "
                "ring. Empty: the stored name, at first the host name."},
    SettingSpec{"data_directory", text, "/var/lib/ashlar", 0, 0, nullptr,
                "Directory for all data of this node: an absolute path, not shared. Created if its parent exists."},
    SettingSpec{"datacentre", text, "dc1", 0, 0, nullptr, "Data centre of this node, for placing replicas."},
    SettingSpec{"rack", text, "rack1", 0, 0, nullptr, "Rack of this node: replicas are spread over racks."},
    SettingSpec{"machine", text, "", 0, 0, nullptr,
                "Name of the machine, where it runs several nodes: replicas are kept on different machines. `ashlar "
                "machine setup` sets this and the next three. Empty: the node has a machine to itself."},
    SettingSpec{"machine_nodes", integer, "1", 1, 256, nullptr,
                "Number of nodes on node.machine. They are taken into a cluster together."},
    SettingSpec{"cores", text, "", 0, 0, nullptr,
                "Processors on which this node runs, such as 0-3,16-19. Empty: all that the system allows."},
    SettingSpec{"memory_bytes", bytes, "0", 0, 65'536 * gib, nullptr,
                "This node's share of the memory: default caches and buffers are lowered to fit, and the log warns of "
                "settings that need more. 0: all that the system allows."},
    SettingSpec{"capacity", integer, "1", 0, 1000, nullptr,
                "Weight: a node of capacity 2 owns twice as much data as one of 1; one of 0 owns none."},
    SettingSpec{
        "stop_delay", duration, "0 s", 0, hour, nullptr,
        "On SIGTERM the node goes on serving for this long, while /ready says that it stops. So a load balancer "
        "can send its clients elsewhere first."},
};

constexpr std::array listen{
    SettingSpec{"clients", text, "127.0.0.1:7311", 0, 0, nullptr,
                "Address and port for clients. IPv6 in brackets and quotes: '[::1]:7311'. Port 0: any free port."},
    SettingSpec{"admin", text, "127.0.0.1:7312", 0, 0, nullptr, "Address and port for operators."},
    SettingSpec{"http", text, "127.0.0.1:7315", 0, 0, nullptr,
                "Address and port for the console and monitoring: /, /metrics, /health and /ready. Empty: none. If "
                "another process uses the "
                "default port, the node starts without it."},
    SettingSpec{"http_names", text, "", 0, 0, nullptr,
                "More names by which browsers may call the console at listen.http, such as that of a proxy: a list. IP "
                "addresses, localhost and the names of node and machine are known."},
    SettingSpec{"advertise", text, "", 0, 0, nullptr,
                "host:port that clients on other machines use to reach listen.clients. Empty: the same; where that is "
                "every address (0.0.0.0 or [::]), the one that leads to cluster.seeds."},
    SettingSpec{"peers", text, "127.0.0.1:7313", 0, 0, nullptr,
                "Address and port for requests from other nodes. Not used by a node that runs alone."},
    SettingSpec{"background", text, "127.0.0.1:7314", 0, 0, nullptr,
                "Address and port for gossip, consensus, hints and repair."},
    SettingSpec{"advertise_peers", text, "", 0, 0, nullptr,
                "IP address and port that other nodes use to reach listen.peers. Empty: as listen.advertise."},
    SettingSpec{"advertise_background", text, "", 0, 0, nullptr,
                "host:port that other nodes use to reach listen.background. Empty: as listen.advertise."},
    SettingSpec{
        "insecure_without_tls", text, "no", 0, 0, "no|yes-i-know",
        "Must be yes-i-know to listen on any address but loopback unless security.mode is required: traffic is neither "
        "encrypted nor authenticated."},
};

constexpr std::array security{
    SettingSpec{
        "mode", text, "off", 0, 0, "off|both|required",
        "TLS on all ports. both: with or without, as the other side likes. required: only with a certificate of the "
        "authority, and between nodes only with that of a node."},
    SettingSpec{"bundle", text, "", 0, 0, nullptr,
                "File with the key and certificate of this node and the authority: `ashlar keys node NAME` makes it. A "
                "name without a slash is a credential of systemd (LoadCredential=)."},
    SettingSpec{"certificate", text, "", 0, 0, nullptr,
                "Instead of a bundle: the certificate that your own authority has issued for this node, in PEM."},
    SettingSpec{"key", text, "", 0, 0, nullptr, "With security.certificate: its private key."},
    SettingSpec{"authority", text, "", 0, 0, nullptr,
                "With security.certificate: the authorities whose certificates clients may show."},
    SettingSpec{"revoked", text, "", 0, 0, nullptr,
                "Certificates that this node refuses beside those of `ashlar keys revoke`, also while it is cut off: "
                "serial:HEX or name:USER, with commas between them."},
    SettingSpec{"audit_file", text, "", 0, 0, nullptr,
                "A file that also gets the log's lines on who changed what, was refused or connected, such as "
                "/var/log/ashlar/audit.jsonl. The last 8 files of 64 MiB are kept. Empty: none."},
    SettingSpec{
        "core_dumps", text, "no", 0, 0, "no|yes",
        "Whether a crash may leave the memory of the process in a file, with keys and values. Asked only if mode "
        "is required."},
};

/// The sections whose rows name members. They are made at the first use, since their defaults are no constants.
struct MemberRows {
    /// What a SettingSpec has no place for. Each call of member() adds one.
    struct BoundMember {
        std::string default_text;
        std::function<void(const Config&, ConfiguredLimits&)> fill;
    };
    std::deque<BoundMember> bound_members;

    /// The row of a setting that fills a member of ConfiguredLimits. The member's initialiser is the default.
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
        member("limits.entry_bytes", &Limits::entry_bytes, 64, 4 * mib, "Largest entry: key and value together."),
        member("limits.context_bytes", &Limits::context_bytes, 256, mib, "Largest context that a client may send."),
        member("limits.siblings_warn", &Limits::siblings_warn, 1, 10'000,
               "Number of siblings of a key that counts as a warning."),
        member("limits.siblings_refuse", &Limits::siblings_refuse, 2, 10'000,
               "Number of siblings from which a key refuses writes without a context."),
        member("limits.group_keys_warn", &Limits::group_keys_warn, 2, 1'000'000'000,
               "Number of keys from which the status names a group of keys."),
        member("limits.group_bytes_warn", &Limits::group_bytes_warn, 1024, 1024 * 1024 * mib,
               "Size from which the status names a group of keys."),
        member("limits.batch_items", &Limits::batch_items, 1, 1024,
               "Largest number of items in a multi_get or multi_put."),
        member("limits.page_entries", &Limits::page_entries, 1, 100'000,
               "Entries in a scan page: default and maximum."),
        member("limits.page_bytes", &Limits::page_bytes, 64 * kib, 64 * mib,
               "Size at which a scan page ends. Values above 12 MiB count as 12 MiB."),
        member("limits.scan_bytes", &Limits::scan_bytes, mib, 64 * gib,
               "Memory for scans of clients, and as much again for scans of other nodes. More scans wait or are "
               "refused as overloaded."),
        member("limits.requests_in_flight", &Limits::requests_in_flight, 16, 1'000'000,
               "Requests that may wait for the disk or other nodes; more are refused as overloaded.", "waiting_orders"),
        member("limits.tombstone_grace", &Limits::tombstone_grace, second, 400 * 24 * hour,
               "Minimum age at which tombstones and request ids are purged. At least limits.request_timeout_max + 1 "
               "min, so that no write in flight brings deleted data back."),
        member("limits.request_timeout", &DeadlineRules::usual, ms, hour, "Default timeout of a request."),
        member("limits.request_timeout_max", &DeadlineRules::longest, ms, hour,
               "Longest timeout that a request may ask for."),
        member("limits.frame_bytes", &ListenerLimits::frame_bytes, 64 * kib, 256 * mib,
               "Largest request; a larger one is refused, and `hello` tells clients this limit."),
        member("limits.connections", &ListenerLimits::connections, 1, 1'000'000,
               "Maximum number of client connections."),
        member("limits.connections_per_address", &ListenerLimits::connections_per_address, 1, 1'000'000,
               "Maximum number of client connections from one address."),
        SettingSpec{"admin_connections", integer, "64", 1, 10'000, nullptr, "Maximum number of operator connections."},
        member("limits.peer_connections", &PeerLimits::connections, 8, 65'536,
               "Maximum number of connections from other nodes to each port; a quarter of it from one address."),
        member("limits.hint_bytes", &Limits::hint_bytes, mib, 1024 * gib,
               "Disk space for hints. When it is used up, writes go to the next stand-in or fail."),
        member("limits.clock_skew", &Limits::clock_skew, second, 24 * hour,
               "Clock difference between nodes above which status and log warn. With last_write_wins, contexts "
               "further in the future are refused."),
        member("limits.speculative_read_after", &Limits::speculative_read_after, ms, hour,
               "If a replica has not answered a read after this time, another one is asked, too. Sooner if the "
               "table's p99 is lower.",
               "speculate_after"),
        member("limits.background_backoff_p99", &Limits::background_backoff_p99, ms, hour,
               "Hints and repair slow down while the p99 latency of clients is above this.", "foreground_p99"),
        member("limits.peer_queue_bytes", &PeerLimits::queue_bytes, mib, gib,
               "Send queue for each node. When it is full, requests to that node fail."),
        member("limits.pipeline_depth", &ListenerLimits::pipeline_depth, 1, 10'000,
               "Requests of one connection processed at once; more wait in the socket."),
        SettingSpec{"buffer_bytes", bytes, "256 MiB", mib, 64 * gib, nullptr,
                    "Memory for all connection buffers. Above it the node stops reading, then closes connections."},
        member("limits.idle_timeout", &ListenerLimits::idle, 100 * ms, 24 * hour,
               "Idle connections are closed after this time."),
        member("limits.handshake_timeout", &ListenerLimits::handshake, 10 * ms, hour,
               "Time for the first complete request of a connection. At the connection limit, a new connection "
               "replaces the one idle longest, if it has been idle for this time."),
        member("limits.frame_timeout", &ListenerLimits::frame, 10 * ms, hour,
               "Time for receiving a complete request, and for sending a reply."),
    };

    const std::vector<SettingSpec> sync{
        SettingSpec{
            "mode", text, "always", 0, 0, "always|interval|never",
            "When a write is acknowledged. always: after it is synced to the disk. interval: in memory, synced every "
            "sync.interval. never: in memory, synced when the operating system does. Requests can override it."},
        member("sync.interval", &Limits::sync_interval, ms, hour,
               "With mode interval: the most that a power failure can lose."),
        member("sync.write_interval", &Limits::write_interval, ms, hour,
               "With modes interval and never: the most that a crash of the process can lose."),
    };

    const std::vector<SettingSpec> repair{
        member("repair.convergence_target", &Limits::convergence_target, second, 400 * 24 * hour,
               "Replicas are compared three times in this period. Status reports partitions not verified for longer."),
        SettingSpec{"window", text, "", 0, 0, nullptr,
                    "Daily period (UTC) for comparing replicas, such as 22:00-06:00. Empty: always. Known gaps and "
                    "operator requests are repaired at any time."},
        member("repair.keys_per_bucket", &Limits::keys_per_bucket, 16, 1'000'000,
               "Keys per leaf of the hash trees. Fewer use more memory (64 bytes per leaf), more cause more reads "
               "after each write."),
    };

    const std::vector<SettingSpec> storage{
        member("storage.maintenance_slice_bytes", &Limits::maintain_slice_bytes, 64 * kib, gib,
               "Input of one step of a flush or compaction.", "maintain_slice_bytes"),
    };
};

const MemberRows& member_rows() {
    static const MemberRows made;
    return made;
}

constexpr std::array threads{
    SettingSpec{"read", integer, "4", 1, 256, nullptr, "Threads for reads and scans that need the disk.",
                "read_threads"},
    SettingSpec{"io", integer, "0", 0, 64, nullptr,
                "Threads that read and write the sockets of clients, with their TLS. They relieve the event loop where "
                "cores are idle. 0: the loop does it."},
};

constexpr std::array log_{
    SettingSpec{"level", text, "info", 0, 0, "debug|info|warn|error", "Lowest level that is logged."},
};

constexpr std::array plugins{
    SettingSpec{"directory", text, "", 0, 0, nullptr,
                "Directory of the plugins: an absolute path. It and the plugins must not be writable by group or "
                "others. Empty: those built or installed with ashlard."},
};

constexpr std::array partitioner{
    SettingSpec{"use", text, "equal_partitions", 0, 0, nullptr,
                "Maps keys to tokens on the ring. Fixed while there is data."},
};
constexpr std::array replicator{
    SettingSpec{"use", text, "simple", 0, 0, nullptr, "Chooses the nodes that store each key."},
};
constexpr std::array failure_detector{
    SettingSpec{"use", text, "heartbeat", 0, 0, nullptr, "Detects nodes that are slow or down."},
};
constexpr std::array conflict_resolver{
    SettingSpec{"use", text, "dotted_version_vector", 0, 0, nullptr,
                "Default for new tables. A table keeps the resolver it was created with."},
    SettingSpec{"load", text, "", 0, 0, nullptr,
                "Resolvers that tables may use, as a list. Empty: all that are installed."},
};
constexpr std::array storage_engine{
    SettingSpec{"use", text, "lsm", 0, 0, nullptr, "Stores the entries. Fixed while there is data."},
};

}  // namespace

ConfigSchema kernel_schema() {
    return {
        {"cluster", "The cluster this node belongs to.", cluster},
        {"node", "This node.", node},
        {"listen", "Addresses the node listens on; loopback by default.", listen},
        {"security", "Encryption, and who gets in. `systemctl reload ashlard` takes changed settings and files.",
         security},
        {"limits", "Limits. A request above one gets an error.", member_rows().limits},
        {"sync", "Durability of acknowledged writes.", member_rows().sync},
        {"repair", "Anti-entropy: comparing and repairing replicas.", member_rows().repair},
        {"threads", "Worker threads.", threads, "lanes"},
        {"storage", "Work that every storage engine does.", member_rows().storage, "lanes"},
        {"log", "The log, on standard error.", log_},
        {"plugins", "Plugins: shared modules.", plugins},
        {"partitioner", "The partitioner. Its own settings are in the section with its name.", partitioner},
        {"replicator", "The replicator.", replicator},
        {"failure_detector", "The failure detector.", failure_detector},
        {"conflict_resolver", "The conflict resolvers.", conflict_resolver},
        {"storage_engine", "The storage engine.", storage_engine},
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
    // A name that is in use again means what it means today.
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
