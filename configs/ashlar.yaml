# Ashlar: every setting with its default. Made by `ashlard --print-default-config`; a test compares.
# Set only what should differ: a short file, or drop-ins in conf.d/*.yaml beside this one.
# `ashlard --check-config FILE` says what is wrong, with file and line.
# Addresses and memory sizes are commented out, so that the container image and the memory limit can choose them.

# The cluster this node belongs to.
cluster:
  # Name of the cluster. Nodes reject other clusters and the data of other clusters. (text)
  name: ashlar
  # Nodes to contact first: a list of host:port, the listen.background of each. May include this node. (text)
  seeds: ""
  # Number of nodes that form the first ring. With 1 and no seeds the node runs alone. (integer; 1 to 4096)
  initial_size: 1
  # A new, empty node replaces a member of the same name, data centre and rack that has been down for this
  # long. 0: never automatically. (duration; 0 to 1 d)
  replace_dead_node_after: 30 s
  # Of a new node: it forms no ring, and waits to be taken into that of cluster.seeds. manual: by `ashlar
  # cluster plan --join`. auto: by the cluster itself, beyond loopback only where security.mode is required.
  # (text; no, manual, auto)
  join: "no"

# This node.
node:
  # Unique name of this node; it also identifies the node if it loses its disk. Fixed once there is a ring.
  # Empty: the stored name, at first the host name. (text)
  name: ""
  # Directory for all data of this node: an absolute path, not shared. Created if its parent exists. (text)
  data_directory: /var/lib/ashlar
  # Data centre of this node, for placing replicas. (text)
  datacentre: dc1
  # Rack of this node: replicas are spread over racks. (text)
  rack: rack1
  # Name of the machine, where it runs several nodes: replicas are kept on different machines. `ashlar machine
  # setup` sets this and the next three. Empty: the node has a machine to itself. (text)
  machine: ""
  # Number of nodes on node.machine. They are taken into a cluster together. (integer; 1 to 256)
  machine_nodes: 1
  # Processors on which this node runs, such as 0-3,16-19. Empty: all that the system allows. (text)
  cores: ""
  # This node's share of the memory: default caches and buffers are lowered to fit, and the log warns of
  # settings that need more. 0: all that the system allows. (bytes; 0 to 65536 GiB)
  memory_bytes: 0
  # Weight: a node of capacity 2 owns twice as much data as one of 1; one of 0 owns none. (integer; 0 to 1000)
  capacity: 1
  # On SIGTERM the node goes on serving for this long, while /ready says that it stops. So a load balancer can
  # send its clients elsewhere first. (duration; 0 to 1 h)
  stop_delay: 0 s

# Addresses the node listens on; loopback by default.
listen:
  # Address and port for clients. IPv6 in brackets and quotes: '[::1]:7311'. Port 0: any free port. (text)
  # clients: "127.0.0.1:7311"
  # Address and port for operators. (text)
  # admin: "127.0.0.1:7312"
  # Address and port for the console and monitoring: /, /metrics, /health and /ready. Empty: none. If another
  # process uses the default port, the node starts without it. (text)
  # http: "127.0.0.1:7315"
  # More names by which browsers may call the console at listen.http, such as that of a proxy: a list. IP
  # addresses, localhost and the names of node and machine are known. (text)
  http_names: ""
  # host:port that clients on other machines use to reach listen.clients. Empty: the same; where that is every
  # address (0.0.0.0 or [::]), the one that leads to cluster.seeds. (text)
  advertise: ""
  # Address and port for requests from other nodes. Not used by a node that runs alone. (text)
  # peers: "127.0.0.1:7313"
  # Address and port for gossip, consensus, hints and repair. (text)
  # background: "127.0.0.1:7314"
  # IP address and port that other nodes use to reach listen.peers. Empty: as listen.advertise. (text)
  advertise_peers: ""
  # host:port that other nodes use to reach listen.background. Empty: as listen.advertise. (text)
  advertise_background: ""
  # Must be yes-i-know to listen on any address but loopback unless security.mode is required: traffic is
  # neither encrypted nor authenticated. (text; no, yes-i-know)
  # insecure_without_tls: "no"

# Encryption, and who gets in. `systemctl reload ashlard` takes changed settings and files.
security:
  # TLS on all ports. both: with or without, as the other side likes. required: only with a certificate of the
  # authority, and between nodes only with that of a node. (text; off, both, required)
  mode: off
  # File with the key and certificate of this node and the authority: `ashlar keys node NAME` makes it. A name
  # without a slash is a credential of systemd (LoadCredential=). (text)
  bundle: ""
  # Instead of a bundle: the certificate that your own authority has issued for this node, in PEM. (text)
  certificate: ""
  # With security.certificate: its private key. (text)
  key: ""
  # With security.certificate: the authorities whose certificates clients may show. (text)
  authority: ""
  # Certificates that this node refuses beside those of `ashlar keys revoke`, also while it is cut off:
  # serial:HEX or name:USER, with commas between them. (text)
  revoked: ""
  # A file that also gets the log's lines on who changed what, was refused or connected, such as
  # /var/log/ashlar/audit.jsonl. The last 8 files of 64 MiB are kept. Empty: none. (text)
  audit_file: ""
  # Whether a crash may leave the memory of the process in a file, with keys and values. Asked only if mode is
  # required. (text; no, yes)
  core_dumps: "no"

# Limits. A request above one gets an error.
limits:
  # Largest entry: key and value together. (bytes; 64 to 4 MiB)
  entry_bytes: 10 KiB
  # Largest context that a client may send. (bytes; 256 to 1 MiB)
  context_bytes: 16 KiB
  # Number of siblings of a key that counts as a warning. (integer; 1 to 10000)
  siblings_warn: 25
  # Number of siblings from which a key refuses writes without a context. (integer; 2 to 10000)
  siblings_refuse: 100
  # Number of keys from which the status names a group of keys. (integer; 2 to 1000000000)
  group_keys_warn: 100000
  # Size from which the status names a group of keys. (bytes; 1 KiB to 1024 GiB)
  group_bytes_warn: 100 MiB
  # Largest number of items in a multi_get or multi_put. (integer; 1 to 1024)
  batch_items: 1024
  # Entries in a scan page: default and maximum. (integer; 1 to 100000)
  page_entries: 1000
  # Size at which a scan page ends. Values above 12 MiB count as 12 MiB. (bytes; 64 KiB to 64 MiB)
  page_bytes: 4 MiB
  # Memory for scans of clients, and as much again for scans of other nodes. More scans wait or are refused as
  # overloaded. (bytes; 1 MiB to 64 GiB)
  # scan_bytes: 64 MiB
  # Requests that may wait for the disk or other nodes; more are refused as overloaded. (integer; 16 to
  # 1000000)
  requests_in_flight: 10000
  # Minimum age at which tombstones and request ids are purged. At least limits.request_timeout_max + 1 min,
  # so that no write in flight brings deleted data back. (duration; 1 s to 400 d)
  tombstone_grace: 10 min
  # Default timeout of a request. (duration; 1 ms to 1 h)
  request_timeout: 5 s
  # Longest timeout that a request may ask for. (duration; 1 ms to 1 h)
  request_timeout_max: 60 s
  # Largest request; a larger one is refused, and `hello` tells clients this limit. (bytes; 64 KiB to 256 MiB)
  frame_bytes: 16 MiB
  # Maximum number of client connections. (integer; 1 to 1000000)
  connections: 10000
  # Maximum number of client connections from one address. (integer; 1 to 1000000)
  connections_per_address: 4000
  # Maximum number of operator connections. (integer; 1 to 10000)
  admin_connections: 64
  # Maximum number of connections from other nodes to each port; a quarter of it from one address. (integer; 8
  # to 65536)
  peer_connections: 1024
  # Disk space for hints. When it is used up, writes go to the next stand-in or fail. (bytes; 1 MiB to 1024
  # GiB)
  hint_bytes: 1 GiB
  # Clock difference between nodes above which status and log warn. With last_write_wins, contexts further in
  # the future are refused. (duration; 1 s to 1 d)
  clock_skew: 60 s
  # If a replica has not answered a read after this time, another one is asked, too. Sooner if the table's p99
  # is lower. (duration; 1 ms to 1 h)
  speculative_read_after: 50 ms
  # Hints and repair slow down while the p99 latency of clients is above this. (duration; 1 ms to 1 h)
  background_backoff_p99: 50 ms
  # Send queue for each node. When it is full, requests to that node fail. (bytes; 1 MiB to 1 GiB)
  peer_queue_bytes: 16 MiB
  # Requests of one connection processed at once; more wait in the socket. (integer; 1 to 10000)
  pipeline_depth: 128
  # Memory for all connection buffers. Above it the node stops reading, then closes connections. (bytes; 1 MiB
  # to 64 GiB)
  # buffer_bytes: 256 MiB
  # Idle connections are closed after this time. (duration; 100 ms to 1 d)
  idle_timeout: 10 min
  # Time for the first complete request of a connection. At the connection limit, a new connection replaces
  # the one idle longest, if it has been idle for this time. (duration; 10 ms to 1 h)
  handshake_timeout: 5 s
  # Time for receiving a complete request, and for sending a reply. (duration; 10 ms to 1 h)
  frame_timeout: 10 s

# Durability of acknowledged writes.
sync:
  # When a write is acknowledged. always: after it is synced to the disk. interval: in memory, synced every
  # sync.interval. never: in memory, synced when the operating system does. Requests can override it. (text;
  # always, interval, never)
  mode: always
  # With mode interval: the most that a power failure can lose. (duration; 1 ms to 1 h)
  interval: 1 s
  # With modes interval and never: the most that a crash of the process can lose. (duration; 1 ms to 1 h)
  write_interval: 10 ms

# Anti-entropy: comparing and repairing replicas.
repair:
  # Replicas are compared three times in this period. Status reports partitions not verified for longer.
  # (duration; 1 s to 400 d)
  convergence_target: 60 s
  # Daily period (UTC) for comparing replicas, such as 22:00-06:00. Empty: always. Known gaps and operator
  # requests are repaired at any time. (text)
  window: ""
  # Keys per leaf of the hash trees. Fewer use more memory (64 bytes per leaf), more cause more reads after
  # each write. (integer; 16 to 1000000)
  keys_per_bucket: 1000

# Worker threads.
threads:
  # Threads for reads and scans that need the disk. (integer; 1 to 256)
  read: 4
  # Threads that read and write the sockets of clients, with their TLS. They relieve the event loop where
  # cores are idle. 0: the loop does it. (integer; 0 to 64)
  io: 0

# Work that every storage engine does.
storage:
  # Input of one step of a flush or compaction. (bytes; 64 KiB to 1 GiB)
  maintenance_slice_bytes: 4 MiB

# The log, on standard error.
log:
  # Lowest level that is logged. (text; debug, info, warn, error)
  level: info

# Plugins: shared modules.
plugins:
  # Directory of the plugins: an absolute path. It and the plugins must not be writable by group or others.
  # Empty: those built or installed with ashlard. (text)
  directory: ""

# The partitioner. Its own settings are in the section with its name.
partitioner:
  # Maps keys to tokens on the ring. Fixed while there is data. (text)
  use: equal_partitions

  # A fixed number of equal partitions (strategy 3 of the Dynamo paper).
  equal_partitions:
    # Number of partitions: a power of two. The first ring is made with it and keeps it. With at least 32 for
    # each node, shares differ by at most 3 %. (integer; 1 to 65536)
    partitions: 1024

  # Consistent hashing with random virtual nodes.
  hash_ring:
    # Virtual nodes of a node with capacity 1. More make shares more even (100 to 200: within 10 to 7 %) and
    # the ring larger. The first ring is made with it and keeps it. (integer; 1 to 4096)
    tokens: 128

  # Keeps keys in order: scans follow key order, but load may be uneven.
  ordered:
    # Number of key ranges in the first ring. Choose at least 32 for each node the cluster will ever have.
    # (integer; 1 to 4096)
    initial_ranges: 1024
    # Characters that keys begin with: the initial ranges divide these evenly. (text; bytes, text, hex,
    # digits)
    alphabet: text

# The replicator.
replicator:
  # Chooses the nodes that store each key. (text)
  use: simple

  # N owners in each data centre, there on as many racks as possible.
  datacentre_aware: {}

  # The next N distinct nodes clockwise, whatever their data centre.
  simple: {}

# The failure detector.
failure_detector:
  # Detects nodes that are slow or down. (text)
  use: heartbeat

  # Fixed time-outs: a node not heard for a while is suspect, then down.
  heartbeat:
    # A node not heard for this long is suspect: requests avoid it. (duration; 100 ms to 1 h)
    suspect_after: 5s
    # A node not heard for this long is down, if a second source agrees. Must be above suspect_after.
    # (duration; 200 ms to 1 h)
    down_after: 10s
    # A node whose answers mostly take at least this long is slow: reads prefer others. (duration; 1 ms to 1
    # h)
    slow_after: 1s
    # Interval for probing nodes that are suspect or down. (duration; 10 ms to 1 h)
    probe_every: 1s

  # Phi accrual: suspicion grows with a silence, compared with the usual heartbeat interval.
  phi_accrual:
    # A node is suspect from this phi on, in thousandths: at 3000 one silence in 1,000 is as long. (integer;
    # 500 to 100000)
    suspect_milli_phi: 3000
    # A node whose silence, less acceptable_pause, has this phi is down, if a second source agrees. Not below
    # suspect_milli_phi. (integer; 1000 to 100000)
    down_milli_phi: 8000
    # Minimum standard deviation assumed for the heartbeat interval. (duration; 1 ms to 1 min)
    deviation_min: 500ms
    # A pause this much longer than usual makes a node suspect, but not down. (duration; 100 ms to 1 min)
    acceptable_pause: 5s
    # A node not heard for this long is down, however irregular its heartbeats were. Must be above
    # acceptable_pause. (duration; 200 ms to 1 h)
    down_at_most: 20s
    # Heartbeat interval assumed for a new node. (duration; 10 ms to 1 min)
    first_interval: 1s
    # Number of intervals stored for each node, 4 bytes each. (integer; 10 to 1000)
    window: 200
    # A node is slow if its answers mostly take this many times as long as usual: reads prefer others.
    # (integer; 2 to 1000)
    slow_factor: 10
    # Answers faster than this are never slow. (duration; 1 ms to 1 h)
    slow_floor: 200ms
    # Interval for probing nodes that are suspect or down. (duration; 10 ms to 1 h)
    probe_every: 1s

  # SWIM with Lifeguard: direct and indirect probes, and a local health multiplier.
  swim:
    # Probe interval: one node in turn each period, suspects in every period. (duration; 10 ms to 10 min)
    period: 1s
    # Time for an answer. Without one, other nodes probe the node, then it is suspect. Must not be above
    # period. (duration; 1 ms to 10 min)
    probe_timeout: 500ms
    # Number of other nodes that are asked to probe a node that did not answer. (integer; 0 to 16)
    indirect_probes: 3
    # A suspect is down after this many periods times log2 of the number of nodes, if a second source agrees;
    # up to three times later while no other node suspects it. (integer; 1 to 100)
    suspicion_periods: 3
    # Upper bound of the local health multiplier (Lifeguard): a node whose own probes fail, or that was
    # paused, extends its time-outs by up to this many times. (integer; 0 to 8)
    health_multiplier_max: 4
    # A node is slow if its answers mostly take this many times as long as usual: reads prefer others.
    # (integer; 2 to 1000)
    slow_factor: 10
    # Answers faster than this are never slow. (duration; 1 ms to 1 h)
    slow_floor: 200ms

# The conflict resolvers.
conflict_resolver:
  # Default for new tables. A table keeps the resolver it was created with. (text)
  use: dotted_version_vector
  # Resolvers that tables may use, as a list. Empty: all that are installed. (text)
  load: ""

  # Counters, sets, registers and maps that merge on the server; other values are kept as siblings.
  crdt:
    # Largest value of a key; operations and puts that would exceed it are refused. Merging replicas may
    # exceed it. (integer; 1024 to 4194304)
    entry_bytes_max: 1048576

  # Keeps concurrent writes as siblings, one dot each; a write replaces exactly what its context saw.
  dotted_version_vector: {}

  # Keeps the version with the latest timestamp; other concurrent writes are lost.
  last_write_wins: {}

  # Of concurrent writes one is stored, and the others are told; needs a majority of the owners.
  serial: {}

  # Keeps concurrent writes as siblings by a vector clock per version, pruned past a threshold.
  vector_clock:
    # Maximum number of [node, counter] pairs in a vector clock. Dropping older ones can bring replaced or
    # removed values back as siblings. (integer; 2 to 1000)
    clock_pairs_max: 10

# The storage engine.
storage_engine:
  # Stores the entries. Fixed while there is data. (text)
  use: lsm

  # Log-structured merge tree: commit log, memtable, sorted table files, leveled compaction.
  lsm:
    # Size at which a memtable is flushed to the disk. (bytes; 64 KiB to 4 GiB)
    # memtable_bytes: 64MiB
    # Memtables that may wait to be flushed; above it writes are refused as overloaded. (integer; 1 to 64)
    frozen_max: 3
    # Size of a commit log file. (bytes; 16 KiB to 1 GiB)
    log_segment_bytes: 32MiB
    # Zero-filled room kept ahead of the end of the commit log, so that a sync need not change the file's
    # size. 0: none. (bytes; 0 to 64 MiB)
    log_reserve_bytes: 1MiB
    # Target size of a block, the unit of reads, checksums and the cache. (bytes; 256 to 1 MiB)
    block_bytes: 4KiB
    # Memory for cached blocks. 0: no cache. (bytes; 0 to 1024 GiB)
    # block_cache_bytes: 256MiB
    # Bits of bloom filter for each key of a table; 10 let about one look-up in a hundred read a block in
    # vain. 0: no filter. (integer; 0 to 32)
    bloom_bits: 10
    # Compression of blocks; blocks that do not shrink are stored uncompressed. (text; lz4, none)
    compression: lz4
    # Target size of table files. (bytes; 16 KiB to 4 GiB)
    table_bytes: 64MiB
    # Number of flushed tables at which they are compacted into level 1. (integer; 1 to 64)
    l0_compact_tables: 4
    # Number of flushed tables at which writes are refused as overloaded. (integer; 2 to 512)
    l0_stop_tables: 24
    # Target size of level 1. (bytes; 64 KiB to 64 GiB)
    level_base_bytes: 256MiB
    # Size ratio of adjacent levels. Higher: fewer levels to read, more bytes rewritten. (integer; 2 to 32)
    level_ratio: 10
    # Free disk space kept for recovery, deletes and compaction. Below it writes are refused with no_space.
    # (bytes; 0 to 1024 GiB)
    disk_reserve_bytes: 256MiB
    # Size at which the manifest (the log of valid files) is rewritten. (bytes; 4 KiB to 1 GiB)
    manifest_bytes: 4MiB

  # Stores everything in memory and nothing on the disk: for caches and tests.
  memory:
    # Memory for keys and entries. Above it writes are refused with no_space. (bytes; 64 KiB to 1048576 GiB)
    # capacity_bytes: 1GiB
    # Interval for removing expired versions and old tombstones. (duration; 1 s to 30 d)
    sweep_interval: 10min
