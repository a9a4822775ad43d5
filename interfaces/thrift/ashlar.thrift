/**
 * The client API of Ashlar, a distributed key-value store in the style of Dynamo. docs/client_author.md explains how to
 * build a client on it.
 *
 * Use the framed transport with the binary or the compact protocol; the server detects the protocol from the first byte.
 *
 * This file follows these rules so that clients of any version and language keep working:
 *  - Each call has one request struct and one response struct. Fields are only added, and field IDs are never reused.
 *  - Every call throws the same exception. A new kind of failure gets a new error_code, not a new exception.
 *  - Every response has a nonzero `status`, so a client can tell a real response from an empty struct.
 *  - A missing key is a normal response without values, not an error.
 *  - There are no enums, sets, unions, required fields or oneway calls. Keys and values are binary.
 *  - Consistency levels, sync modes and error codes are i32 constants.
 *
 * Programs decide by an error's code and `reason`, and never by its message.
 *
 * A node silently ignores fields that were added after its own API_VERSION, which `hello` reports.
 */

namespace cpp ashlar.thrift
namespace py ashlar_thrift
namespace java org.ashlar.thrift
namespace go ashlarthrift
namespace js AshlarThrift
namespace php AshlarThrift
namespace rb AshlarThrift
namespace perl AshlarThrift
namespace c_glib Ashlar
namespace erl ashlar_thrift
namespace lua ashlar_thrift
namespace rs ashlar_thrift
namespace netstd Ashlar.Thrift

/** Version of this contract: raised when a field or call is added. */
const i32 API_VERSION = 13

/** The `status` of a successful response or batch item. */
const i32 STATUS_OK = 1
/** The `status` of a multi_get or multi_put item that failed; see its error_code. */
const i32 STATUS_FAILED = 2

/** Consistency levels are described in docs/consistency.md. This one stands for the table's level. */
const i32 LEVEL_TABLE_DEFAULT = 0
/** The number of replicas is given in Consistency.replicas. */
const i32 LEVEL_COUNT = 1
const i32 LEVEL_ONE = 2
const i32 LEVEL_TWO = 3
const i32 LEVEL_THREE = 4
const i32 LEVEL_QUORUM = 5
const i32 LEVEL_ALL = 6
const i32 LEVEL_LOCAL_ONE = 7
const i32 LEVEL_LOCAL_QUORUM = 8
const i32 LEVEL_EACH_QUORUM = 9
/** For writes only: a hint stored on a fallback node is enough. */
const i32 LEVEL_ANY = 10

/** Use the node's sync.mode setting. */
const i32 SYNC_DEFAULT = 0
/** A replica acknowledges the write after it has synced it to disk. */
const i32 SYNC_ALWAYS = 1
/** A replica acknowledges the write from memory, and syncs it within sync.interval. */
const i32 SYNC_INTERVAL = 2
/** A replica acknowledges the write from memory, and the operating system decides when it reaches the disk. */
const i32 SYNC_NEVER = 3

/** The request can never succeed as it is. Do not retry it, even if retry_safe is true. */
const i32 ERROR_INVALID_REQUEST = 1
/** Too few replicas are reachable, or the node has not joined a cluster. Retry later or on another node. */
const i32 ERROR_UNAVAILABLE = 2
/** Too few replicas responded in time. Retry later or with a longer timeout. */
const i32 ERROR_TIMED_OUT = 3
/** The node is overloaded, or the table's rate limit was reached. Retry after retry_after_ms. */
const i32 ERROR_OVERLOADED = 4
/**
 * The client's certificate was rejected, or its user lacks a permission. Do not retry; `detail` names the command that
 * fixes the problem.
 */
const i32 ERROR_NOT_AUTHORIZED = 5
/**
 * The disks of the replicas are full, or the table has reached its quota. Do not retry until space has been freed or
 * the quota has been raised; `detail` says which.
 */
const i32 ERROR_NO_SPACE = 6
/** A disk operation failed. Retry on another node. */
const i32 ERROR_IO = 7
/** Stored data is damaged. Retry on another node. */
const i32 ERROR_CORRUPT = 8
/**
 * The object to create already exists, a key of a serial table has changed since the context was read, or a position
 * belongs to another change feed.
 */
const i32 ERROR_CONFLICT = 9
/** The node or the table does not support the request. Do not retry. */
const i32 ERROR_UNSUPPORTED = 10
/** The table does not exist. Do not retry. */
const i32 ERROR_NOT_FOUND = 11
/** The node is shutting down. Retry on another node. */
const i32 ERROR_CLOSED = 12

/**
 * The reasons for errors, grouped by their code. An error that has none of these reasons reports the name of its code in
 * lower case, such as "timed_out". Later releases may give such an error a more specific reason, so handle an unknown
 * reason by its code.
 *
 * The first group has the code ERROR_INVALID_REQUEST. This reason means that the key and the value together exceed
 * limits.entry_bytes.
 */
const string REASON_ENTRY_TOO_LARGE = "entry_too_large"
/** The batch has too many items, or the request exceeds limits.frame_bytes. Split it. */
const string REASON_REQUEST_TOO_LARGE = "request_too_large"
/** The key has limits.siblings_refuse siblings. Use `replace`, or read it and write with the context. */
const string REASON_TOO_MANY_SIBLINGS = "too_many_siblings"
/** The key's siblings are too large to add another one. Read it, and write with the context. */
const string REASON_SIBLINGS_TOO_LARGE = "siblings_too_large"
/** By the node's clock, expires_us is in the past. */
const string REASON_ALREADY_EXPIRED = "already_expired"
/** The causal context is damaged, or belongs to another key or table. Read the key again. */
const string REASON_INVALID_CONTEXT = "invalid_context"
/** The table does not allow a put with neither a context nor overwrite. */
const string REASON_BLIND_PUT = "blind_put"
/** The table is read-only. */
const string REASON_READ_ONLY = "read_only"
/** The table is a mirror target, to which only its mirror may write. */
const string REASON_MIRROR_TARGET = "mirror_target"
/** The request is a CRDT operation, but the table stores plain values. */
const string REASON_NOT_CRDT_TABLE = "not_crdt_table"
/** The table is serial, so it accepts only the consistency level quorum. */
const string REASON_QUORUM_REQUIRED = "quorum_required"
/** The request_id was already used for a different write to this key. */
const string REASON_REQUEST_ID_REUSED = "request_id_reused"
/** A serial table has rejected a first attempt because its request_id is too old. Send it with a new ID. */
const string REASON_REQUEST_ID_TOO_OLD = "request_id_too_old"
/** A serial table cannot record the request_id, because its time is in the future. Resend it once that time has passed. */
const string REASON_REQUEST_ID_AHEAD = "request_id_ahead"
/**
 * This attempt wrote nothing, because the nodes cannot tell whether an earlier attempt with the same request_id was
 * applied. Read the key to find out.
 */
const string REASON_OUTCOME_UNKNOWN = "outcome_unknown"
/** ERROR_OVERLOADED: the table's rate limit was reached, which applies at the other nodes too. */
const string REASON_RATE_LIMITED = "rate_limited"
/** ERROR_OVERLOADED: the response would be too large. Request fewer keys at a time. */
const string REASON_RESPONSE_TOO_LARGE = "response_too_large"
/**
 * ERROR_NOT_AUTHORIZED: the connection's certificate, its CA or its user has been revoked. A new connection may succeed
 * if it presents a renewed certificate.
 */
const string REASON_REVOKED = "revoked"
/** ERROR_NOT_AUTHORIZED: the user lacks a permission. */
const string REASON_PERMISSION_DENIED = "permission_denied"
/** ERROR_NO_SPACE: the table has reached its quota. */
const string REASON_QUOTA_EXCEEDED = "quota_exceeded"
/** ERROR_CONFLICT: the mirror's target has been promoted, or the mirror's lease has ended. */
const string REASON_MIRROR_FENCED = "mirror_fenced"
/** ERROR_UNSUPPORTED: the request needs a serial table. */
const string REASON_NOT_SERIAL_TABLE = "not_serial_table"
/** ERROR_UNSUPPORTED, or ERROR_INVALID_REQUEST in a CRDT table: the table does not support touch. */
const string REASON_TOUCH_UNSUPPORTED = "touch_unsupported"

/** The consistency that a request achieved. Both responses and errors report it. */
struct Achieved {
  /** The number of nodes that responded in time. */
  1: i32 answered
  /** How many of those nodes are replicas of the key. The others are fallback nodes. */
  2: i32 owners
  /** How many of those nodes had the write on disk when they responded; 0 for a read. */
  3: i32 synced
  /**
   * The number of hints for unreachable replicas. Hints are stored by fallback nodes, or by the coordinator when the
   * write ends.
   */
  4: i32 hints
  /**
   * The number of responses that the consistency level required. Levels that count per data centre need them from the
   * right data centres, so a request can fail although `answered` reaches this number.
   */
  5: i32 needed
  /** The number of replicas that the key has. */
  6: i32 replicas
  /** The epoch of the ring that was used to route the request. */
  7: i64 epoch
  /** Whether concurrent versions were merged to produce this response. */
  8: bool merged
  /**
   * The time in microseconds from the request's arrival at the node until its response. Nodes from 0.10.0 on set it if
   * the request was slower than the table's slow-ms, or if its traceparent is sampled. In a multi_get or multi_put, only
   * the slowest item has it.
   */
  9: optional i64 server_us
  /**
   * What the request waited for longest: "queue", "disk", "stall", "network", "silent", "ring" or "unknown". Later
   * releases may add causes. This field and the next two accompany server_us, unless no wait exceeded a millisecond.
   */
  10: optional string wait_cause
  /** The name of the node at which, or for which, the request waited. */
  11: optional string wait_node
  /** The length of that wait in microseconds. */
  12: optional i64 wait_us
}

/** The exception that every call throws. */
exception StoreError {
  /** One of the ERROR_* constants. */
  1: i32 error_code
  /** A message for people. Its wording may change between releases. */
  2: string detail
  /** True if sending the same request again, to any node, can have no effect beyond that of the first attempt. */
  3: bool retry_safe
  /** With ERROR_OVERLOADED: how many milliseconds to wait before a retry. */
  4: optional i32 retry_after_ms
  5: optional Achieved achieved
  /** True if the write may have been applied, or may still be. Older nodes omit this field; use retry_safe then. */
  6: optional bool may_have_landed
  /**
   * One of the REASON_* constants, or the name of the code. It is absent only if the error comes from a node before
   * API_VERSION 12, which may also be one to which the request was forwarded.
   */
  7: optional string reason
}

/** How many replicas must respond: either a LEVEL_* constant, or `replicas` with LEVEL_COUNT or no level. */
struct Consistency {
  1: i32 level = 0
  2: optional i32 replicas
  /** The name of owners_only for nodes before 0.3.0. True requests a strict quorum; false has no effect. */
  3: optional bool strict
  /**
   * True requests a strict quorum, in which fallback nodes do not count (docs/consistency.md). If absent, the table's
   * setting applies, which by default is a sloppy quorum. Ignored with LEVEL_ANY.
   */
  4: optional bool owners_only
}

/** Options that all reads and writes accept. */
struct RequestOptions {
  1: optional Consistency consistency
  /**
   * The timeout in milliseconds. If absent or 0, the node uses limits.request_timeout. It is capped at
   * limits.request_timeout_max.
   */
  2: optional i32 timeout_ms
  /** One of the SYNC_* constants; for writes only. */
  3: optional i32 sync
  /**
   * 16 bytes that the client chooses to identify one write or one multi_put. "Retried writes" in docs/consistency.md
   * says what happens to a retry with the same ID. A different write of the same key with the same ID is rejected by
   * nodes that know the first.
   * The first six bytes should be the time at which the ID was created, in milliseconds since 1970 UTC, big-endian, and
   * the next two the letters "ms", which tell the node to trust that time however old it is.
   */
  4: optional binary request_id
  /**
   * A W3C traceparent. The node keeps the trace ID with a slow request, and reports its timing in Achieved if the trace
   * is sampled. A malformed value is ignored.
   */
  5: optional string traceparent
  /**
   * Set this on a retry if an earlier attempt with the same request_id may have arrived. The node then recognises the
   * retry, finds that applying it does no harm, or fails with REASON_OUTCOME_UNKNOWN. Before API_VERSION 12, only serial
   * tables used this field.
   */
  6: optional bool repeated
  /**
   * Marks a multi_get or a scan as that of a follower. It counts against the followers' share of the table's rate limit,
   * and a multi_get also returns MirrorState. In a serial table, the context of a removed key then covers the removal,
   * and cannot be used for a write. This and the following fields exist since API_VERSION 10.
   */
  7: optional bool follower
  /**
   * Marks a write as that of a mirror (docs/disaster_recovery.md), and repeats MirrorState.term of its target. It fails
   * with ERROR_CONFLICT if the target has been promoted since.
   */
  8: optional i32 mirror_term
  /** The end of the mirror's lease, in microseconds since 1970 UTC. A later write fails with ERROR_CONFLICT. */
  9: optional i64 mirror_until_us
  /** With a mirror's put_if of its record: first make the table that the record names a mirror target. */
  10: optional bool mirror_protects
  /**
   * Marks a write or a `settle` in a serial table as the copy of a key from another table. The copy may reflect requests
   * whose IDs are dated up to this time, in microseconds since 1970 UTC, so retries of those get an unknown outcome. Such
   * a `settle` only records that time. This and the next field exist since API_VERSION 12.
   */
  11: optional i64 copied_until_us
  /**
   * Declares that the values of a put, put_if or multi_put are merged from siblings, or are copies of such values. Their
   * limit is then HelloResponse.merged_bytes_max instead of entry_bytes_max.
   */
  12: optional bool merged_value
}

/** One version of a key's value. Several versions in a response are siblings: concurrent writes for the client to merge. */
struct VersionValue {
  1: binary value
  /** The time of the write by the coordinator's clock, in microseconds since 1970 UTC. */
  2: i64 written_us
  /** The expiry time, in microseconds since 1970 UTC. Absent if the value never expires. */
  3: optional i64 expires_us
  /** Identifies the write for people: node ID (16 hex digits), incarnation and counter. */
  4: string dot
  /** In a CRDT table (docs/crdt.md): "counter", "set", "register", "map", or "plain" for an ordinary value. */
  5: optional string kind
}

struct HelloRequest {
  /** The name and version of the client library, as free text. `ashlar slow` shows its first 64 bytes. */
  1: optional string client
  /**
   * The API_VERSION for which the client was written. The requests of this connection keep the meaning that they had in
   * that version. From version 7 on, the node relies on the client to mark its retries with RequestOptions.repeated. Up
   * to version 12, a read does not count fallback nodes that lack the key, and GetResponse.value is not set.
   */
  2: optional i32 api_version
  /** Leaves GetResponse.value unset on this connection, for a client that reads only `values`. Since API_VERSION 13. */
  3: optional bool omit_newest_value
}
/** The permissions that a user has on one table or on the cluster. */
struct Grant {
  /** The table, or empty for the cluster and all its tables. */
  1: string table
  /** A comma-separated list of "read", "write", "status", "operate", "backup" and "admin". */
  2: string rights
}
struct HelloResponse {
  1: i32 status
  2: i32 api_version
  3: string server_version
  4: string cluster
  5: string node
  /** The epoch of the node's ring. 0 means that the node has not joined a cluster and serves no reads or writes. */
  6: i64 epoch
  /** The maximum size of a key and its value together, in bytes. */
  7: i32 entry_bytes_max
  /** The maximum number of items in a multi_get or multi_put. */
  8: i32 batch_max
  /** The maximum number of entries in a page of a scan. */
  9: i32 page_max
  /** The name of the partitioner, which determines the token of a key; see RingRequest. */
  10: string partitioner
  /** The maximum size of a whole request, in bytes. Older nodes omit it. */
  11: optional i32 frame_bytes_max
  /** Distinguishes clusters, even those with the same name; see StatusResponse. Older nodes omit it. */
  12: optional string cluster_id
  /** The name in the client's certificate, or empty if it has none. Older nodes omit this and the next three fields. */
  13: optional string user
  /** The user's permissions, sorted by table. */
  14: optional list<Grant> rights
  /** Whether the cluster is restricted, so that admin calls require a grant. */
  15: optional bool named_only
  /** Whether all tables are restricted, so that reads and writes require a grant. */
  16: optional bool tables_named_only
  /** Like entry_bytes_max, for a write with RequestOptions.merged_value. Since API_VERSION 12. */
  17: optional i32 merged_bytes_max
}

struct GetRequest {
  1: string table
  2: binary key
  3: optional RequestOptions options
  /** Return empty values, for a client that needs only the context. Since API_VERSION 6. */
  4: optional bool without_values
  /**
   * Makes the value live for at least this many more seconds. If less time remains, the node sets the expiry to 1.25
   * times this duration from now. A touch creates no new version, and does not affect a value without an expiry.
   * VersionValue.expires_us reports the expiry in force, which is the old one if too few replicas stored the touch.
   * Requires the read and write permissions. Since API_VERSION 7.
   */
  5: optional i64 touch_s
  /** Like touch_s, in milliseconds. It takes precedence; send both, as with PutRequest.ttl_ms. Since API_VERSION 11. */
  6: optional i64 touch_ms
  /**
   * Tells the node that the client knows GetResponse.value, which some earlier clients cannot skip. Only its presence
   * matters, and generated code sends it by default, except in C, in Rust and with Go's NewGetRequest. It is not needed
   * after a `hello` with an api_version. Since API_VERSION 13.
   */
  7: optional string knows_value = "yes"
}
struct GetResponse {
  1: i32 status
  /** Empty if the key does not exist. */
  2: list<VersionValue> values
  /**
   * The causal context. Pass it to the write that builds on this read; it is valid only for this key. A missing key
   * also has a context, which covers no version, so a write with it preserves concurrent writes (except in a
   * last-write-wins table).
   */
  3: binary context
  4: Achieved achieved
  /**
   * True in a last-write-wins table, where the latest write wins regardless of its context, so retrying a write can
   * overwrite a newer one. Absent in other tables. Since API_VERSION 6.
   */
  5: optional bool latest_wins
  /**
   * True in a serial table. The value is then the latest, and a write with this context succeeds only if the key has
   * not changed since. VersionValue.written_us increases with every change of the key, whatever the clocks show, so it
   * can be used as a fencing token.
   */
  6: optional bool serial
  /**
   * The value of the key, or absent if the key does not exist. If there are siblings, this is the one that was written
   * last. It is also absent if the siblings are so large that the response has no room for a copy. The client must have
   * sent GetRequest.knows_value or stated its API version. Since API_VERSION 13.
   */
  7: optional binary value
  /**
   * True if too few replicas were reachable and fallback nodes made up the quorum. Such a read can miss an acknowledged
   * write or removal; Consistency.owners_only makes it fail instead. Nodes before API_VERSION 13 omit this field, and
   * their reads are degraded if Achieved.owners is less than Achieved.needed.
   */
  8: optional bool degraded
}

/** The arguments of `replace` and of `put`. */
struct PutRequest {
  1: string table
  2: binary key
  /** May be empty, but must be set: a put without this field is rejected. */
  3: binary value
  /**
   * The context of an earlier read of this key. The put replaces exactly the versions that the read returned. An empty
   * context is treated as absent.
   */
  4: optional binary context
  /**
   * Without a context: read the key first and replace the versions found. `replace` always does that, and ignores this
   * field. A `put` with neither a context nor overwrite adds a sibling.
   * The read uses the request's consistency level (one for LEVEL_ANY, and the table's read level if the request has
   * none). If too few replicas respond, the write proceeds, and versions that it missed return as siblings. With
   * owners_only, as many replicas must respond to the read as the write needs.
   */
  5: optional bool overwrite
  /** The TTL in seconds. If absent, the table's default applies; 0 means that the value never expires. */
  6: optional i64 ttl_s
  7: optional RequestOptions options
  /**
   * Declares that the value is a CRDT operation (docs/client_author.md). A table that would store those bytes as an
   * ordinary value rejects the put.
   */
  8: optional bool operation
  /**
   * An absolute expiry time, as in VersionValue, for storing a value again with its original expiry. It takes
   * precedence over ttl_s; send both, because older nodes know only ttl_s. A time in the past is rejected.
   */
  9: optional i64 expires_us
  /**
   * The original time of the write, as in VersionValue, for storing a value again. Without a context or overwrite, the
   * put has no effect if a later write or remove is known. Store siblings in the order of their timestamps. Nodes
   * before API_VERSION 5 use the current time instead.
   */
  10: optional i64 written_us
  /**
   * The TTL in milliseconds. It takes precedence over ttl_s. Send both, with ttl_s rounded up, because nodes before
   * API_VERSION 11 know only ttl_s.
   */
  11: optional i64 ttl_ms
}
struct PutResponse {
  1: i32 status
  /** The context of the new version, which the same client can pass to its next put. */
  2: binary context
  3: Achieved achieved
  /** After a CRDT increment: the counter's value on the replica that applied it. If absent, read the key. */
  4: optional i64 sum
}

struct RemoveRequest {
  1: string table
  2: binary key
  /**
   * The context of an earlier read. If absent, the node reads the key first, as for PutRequest.overwrite; versions that
   * only unreachable replicas hold then survive, except in a last-write-wins table.
   */
  3: optional binary context
  4: optional RequestOptions options
}
struct RemoveResponse {
  1: i32 status
  2: binary context
  3: Achieved achieved
  /** Whether the key had a value, or no replica could tell. Versions that the context did not cover remain. */
  4: bool found
}

struct ExistsRequest {
  1: string table
  2: binary key
  3: optional RequestOptions options
}
struct ExistsResponse {
  1: i32 status
  2: bool found
  3: i32 siblings
  4: Achieved achieved
  /** As in GetResponse. */
  5: optional bool degraded
}

struct MultiGetRequest {
  1: string table
  2: list<binary> keys
  3: optional RequestOptions options
}
struct MultiGetItem {
  /** STATUS_OK or STATUS_FAILED. */
  1: i32 status
  2: binary key
  3: list<VersionValue> values
  4: binary context
  5: Achieved achieved
  /** This and the following fields describe a failed item, as in StoreError. */
  6: optional i32 error_code
  7: optional string detail
  8: optional bool retry_safe
  9: optional i32 retry_after_ms
  10: optional string reason
  /**
   * With RequestOptions.follower, the time of the key's latest tombstone, in microseconds since 1970 UTC. Since
   * API_VERSION 12, which reports it only if the key has no value.
   */
  11: optional i64 removed_us
  /** As in GetResponse. */
  12: optional bool degraded
}
/** What a mirror needs to know about its source or its target, according to the node that responds. */
struct MirrorState {
  1: i32 table_id
  /** The node's clock, in microseconds since 1970 UTC. */
  2: i64 clock_us
  /** Only mirrors may write to the table. */
  3: bool is_target
  /** No mirror may write to the table. */
  4: bool is_promoted
  /** Changes whenever the table is promoted. */
  5: i32 term
  /** How many nodes were force-removed or replaced while the table was a mirror target. */
  6: i32 lost_nodes
  /** How often the cluster has recovered from a lost majority. */
  7: i32 recoveries
  /** The cluster knows that no node was force-removed or replaced since the table's promotion. Since API_VERSION 13. */
  8: optional bool has_lost_no_nodes
}
struct MultiGetResponse {
  1: i32 status
  /** In the order of the request. */
  2: list<MultiGetItem> items
  /** Set if the request has RequestOptions.follower. Such a request may have no keys. */
  3: optional MirrorState mirror
}

/** One write of a multi_put. The fields have the same meaning as in PutRequest. */
struct PutItem {
  1: binary key
  2: binary value
  3: optional binary context
  4: optional bool overwrite
  5: optional i64 ttl_s
  6: optional i64 expires_us
  7: optional i64 written_us
  /** As in PutRequest. */
  8: optional i64 ttl_ms
}
struct MultiPutRequest {
  1: string table
  2: list<PutItem> items
  3: optional RequestOptions options
}
struct MultiPutItem {
  1: i32 status
  2: binary key
  3: binary context
  4: Achieved achieved
  /** This and the following fields describe a failed item, as in StoreError. */
  5: optional i32 error_code
  6: optional string detail
  7: optional bool retry_safe
  8: optional i32 retry_after_ms
  9: optional bool may_have_landed
  10: optional string reason
}
struct MultiPutResponse {
  1: i32 status
  /** In the order of the request. A batch is not atomic: some items may succeed while others fail. */
  2: list<MultiPutItem> items
}

struct ScanRequest {
  1: string table
  /** ScanResponse.page of the previous page. If absent, the scan begins at the start, or with `reverse` at the end. */
  2: optional binary page
  /** The maximum number of entries in this page; 0 selects the node's default. */
  3: i32 limit = 0
  /**
   * Return only keys with this prefix. If the prefix lies within one key group (it contains the table's separator, but
   * does not begin with it), or if the partitioner is `ordered`, the node reads only those keys and returns them in
   * byte order. Otherwise it reads and filters the whole table.
   */
  4: optional binary prefix
  5: optional bool reverse
  6: optional bool keys_only
  7: optional RequestOptions options
  /** The inclusive lower bound of the keys, also in a reverse scan. Since API_VERSION 7. */
  8: optional binary from_key
  /** The exclusive upper bound of the keys, also in a reverse scan. Since API_VERSION 7. */
  9: optional binary to_key
  /**
   * "export" if the scan is part of an export, or "remove" if it lists keys in order to remove them. The node records
   * the purpose in its audit log, and ignores other values.
   */
  10: optional string purpose
}
struct ScanEntry {
  1: binary key
  2: list<VersionValue> values
  3: binary context
}
struct ScanResponse {
  1: i32 status
  2: list<ScanEntry> entries
  /** Pass this in the next request. It is absent after the last page; an empty page is not necessarily the last. */
  3: optional binary page
  4: Achieved achieved
}

/** A conditional put. It is an atomic compare-and-set only in a serial table. */
struct PutIfRequest {
  1: string table
  2: binary key
  3: binary value
  /**
   * The value is stored only if a read at the write's consistency level returns exactly this context. An empty context,
   * or that of a read that found nothing, requires that the key does not exist.
   */
  4: binary expected
  5: optional i64 ttl_s
  6: optional RequestOptions options
  /** As in PutRequest. */
  7: optional i64 expires_us
  /**
   * Fail with ERROR_UNSUPPORTED unless the table is serial. Nodes before API_VERSION 7 ignore this field, and have no
   * serial tables.
   */
  8: optional bool only_serial
  /** As in PutRequest. */
  9: optional i64 ttl_ms
}
struct PutIfResponse {
  1: i32 status
  /**
   * False if nothing was written; `context` is then that of the current value. Of two concurrent requests with the same
   * `expected`, a serial table stores only one. Other tables may store both, as siblings.
   */
  2: bool stored
  3: binary context
  4: Achieved achieved
  /** If the value was stored in a serial table: its VersionValue.written_us, which is its fencing token. */
  5: optional i64 written_us
}

/**
 * Determines the outcome of a write to a serial table whose response was lost. The result is final: a write that has
 * not been applied never will be. The call fails with may_have_landed if the key no longer remembers requests of that
 * age.
 */
struct SettleRequest {
  1: string table
  2: binary key
  /** The RequestOptions.request_id of the write. */
  3: binary request_id
  4: optional RequestOptions options
}
struct SettleResponse {
  1: i32 status
  2: bool stored
  /** If stored: the context of that write, as in PutIfResponse. The key may have changed since. */
  3: binary context
  4: Achieved achieved
  5: optional i64 written_us
  /** If an increment was applied and the caller may read the table: its result. `context` is then empty. */
  6: optional i64 value
  /** With `value`: as in IncrementResponse. */
  7: optional i64 expires_in_ms
}

/**
 * Fetches the ring, so that a client can send each request directly to a replica of its key.
 * With the token function "xxh3", the token of a key is its 64-bit XXH3 hash with seed 0 ("cup" has the token
 * 0378e9d52ddcc356). With "key_prefix", it is the first eight bytes of the key as a big-endian number, padded with zero
 * bytes. Older nodes name only the partitioner: equal_partitions and hash_ring use "xxh3", and `ordered` "key_prefix".
 * The token belongs to the last claim whose `first` is not greater than the token. The key's preference list
 * consists of the owners of that claim and the following ones around the ring, each counted once.
 * docs/client_author.md has sample code.
 */
struct RingRequest {
  /** The epoch of the client's copy of the ring. If it is current, the response has no members or claims. */
  1: optional i64 epoch
  /** RingResponse.addresses of the client's copy. If it differs, the whole ring is returned regardless of the epoch. */
  2: optional i64 addresses
}
struct RingMember {
  /** The node ID, as 16 hex digits. */
  1: string node
  /** The host:port for clients. */
  2: string address
  3: string datacentre
  4: string rack
  5: i32 capacity
}
/** A range of tokens, which ends where the next claim begins. */
struct RingClaim {
  /** The first token of the range, as 16 hex digits. */
  1: string first
  /** An index into RingResponse.members. */
  2: i32 owner
}
/** A table whose requests are routed differently, because it has key groups or is serial. */
struct RingTable {
  1: string name
  /**
   * The one-byte separator of key groups. The token of a key is computed from the bytes before the first separator, or
   * from the whole key if it has no separator or begins with one.
   */
  2: optional binary group_by
  /** True for a serial table. Send requests to the key's first replica that is up, which is its leader. */
  3: optional bool serial
}
struct RingResponse {
  1: i32 status
  2: i64 epoch
  3: string partitioner
  4: list<RingMember> members
  /** Sorted by `first`. The first claim begins at token 0. */
  5: list<RingClaim> claims
  /** A hash of the members' addresses. It changes when a node's address does, whereas the epoch does not. */
  6: i64 addresses
  /**
   * The tables with key groups and the serial tables that the caller may use or see. Creating a table changes the
   * epoch, but granting a permission does not. Since API_VERSION 7.
   */
  7: optional list<RingTable> tables
  /**
   * How to compute the token of a key: "xxh3" or "key_prefix"; see RingRequest. Absent if the partitioner declares
   * neither, and before version 0.14.0.
   */
  8: optional string token_function
}

/** The increment was applied, and `value` is the new value. After any other outcome the key is unchanged. */
const i32 INCREMENT_APPLIED = 1
/** The result would be below `min` or above `max`. `value` is the current value. */
const i32 INCREMENT_OUT_OF_BOUNDS = 2
/** The result would not fit into a signed 64-bit integer. `value` is the current value. */
const i32 INCREMENT_OVERFLOW = 3
/** The key holds something other than a signed 64-bit integer in canonical decimal form. */
const i32 INCREMENT_NOT_A_NUMBER = 4
/** The key does not exist, and `only_existing` was set. */
const i32 INCREMENT_MISSING = 5

/**
 * Atomically adds to the integer that a key of a serial table holds. The value is stored as decimal text, such as "-42",
 * without a plus sign, leading zeros or spaces. A missing key counts as 0. The call needs the read and write permissions.
 * A retry with the same request_id counts once and returns the first result. It fails with ERROR_CONFLICT if `settle` has
 * ruled the request out. Other tables, and keys with a replica on an older release, answer with ERROR_UNSUPPORTED.
 */
struct IncrementRequest {
  1: string table
  2: binary key
  /** The amount to add, which may be negative or zero. It must be set. */
  3: i64 amount
  /** Inclusive bounds on the result. */
  4: optional i64 min
  5: optional i64 max
  /** The TTL in seconds if this call creates the key, as in PutRequest. An existing key keeps its expiry time. */
  6: optional i64 ttl_s
  /** Do not create a missing key. */
  7: optional bool only_existing
  8: optional RequestOptions options
  /** Like ttl_s, in milliseconds, as in PutRequest. */
  9: optional i64 ttl_ms
  /**
   * Also give the TTL to an existing number that has no expiry time, even if the result would be out of bounds. Since
   * API_VERSION 12. API_VERSION 11 always did so, and therefore this field is implied if the client has stated that
   * version in `hello`, or has stated none and sets ttl_ms.
   */
  10: optional bool adds_ttl
}
struct IncrementResponse {
  1: i32 status
  /** One of INCREMENT_*. */
  2: i32 outcome
  3: i64 value
  4: Achieved achieved
  /**
   * The milliseconds until the key expires, by the cluster's clock and at least 1. Absent if the key has no expiry time
   * or does not exist, and if its leader runs a release before 0.13.0. Since API_VERSION 11.
   */
  5: optional i64 expires_in_ms
}

/**
 * Waits until a key or a key group may have changed. The call returns no data. To watch a key, call it without a mark,
 * read the key, and then repeat both steps with the mark of the latest response. A write that arrives between the two
 * calls is not missed. The call works in every table, and needs the read permission. Since API_VERSION 9.
 *
 * A node responds to the requests of one connection in order, so use a separate connection for this call.
 */
struct WaitRequest {
  1: string table
  /** The key or, with `group`, a prefix that lies within one key group, as in ScanRequest.prefix. */
  2: binary key
  3: optional bool group
  /** WaitResponse.mark of the previous call. Without it, or with that of another node, the call does not wait. */
  4: optional binary mark
  /** The longest time to wait, in milliseconds. It is capped at 30,000. The expiry of a value does not end a wait. */
  5: i32 wait_ms = 0
}
struct WaitResponse {
  1: i32 status
  2: binary mark
  /**
   * False if the time passed without a write, so that there is no need to read again. True does not prove a write: a
   * wait also ends when the cluster metadata changes or a replica fails, and at least once every 30 seconds.
   */
  3: bool changed
}

/**
 * Reads the next page of a table's change feed (docs/change_feed.md). The call needs the read permission, and may be
 * repeated with the same position at any node. Since API_VERSION 9.
 *
 * It fails with ERROR_UNSUPPORTED if the table has no feed, with ERROR_INVALID_REQUEST if the position is damaged, and
 * with ERROR_CONFLICT if the position belongs to another cluster, table, share, consistency level or data centre, or
 * to an epoch that the cluster has lost because all nodes were restored from earlier copies.
 */
struct ChangesRequest {
  1: string table
  /** ChangesResponse.position of the last page that was processed. If absent, the feed begins with a snapshot. */
  2: optional binary position
  /** The maximum number of changes in this page; 0 selects the node's default. */
  3: i32 limit = 0
  /**
   * Follow only share number `share` of `shares` equal ranges of tokens, counting from 1. `shares` is at most 65,536.
   * A position is valid for its own share and for any share that lies within it. Without these fields, the call
   * follows the whole table.
   */
  4: optional i32 share
  5: optional i32 shares
  /**
   * If there are no changes, wait for one at most this many milliseconds. It is capped at 30,000, and is added to the
   * timeout. A wait may end early with an empty page. Use a separate connection, as for WaitRequest.
   */
  6: i32 wait_ms = 0
  /** Without a position: skip the first snapshot, and deliver only the keys that change from now on. */
  7: optional bool from_now
  /**
   * The consistency level is LEVEL_QUORUM or LEVEL_LOCAL_QUORUM. By default it is that of the position or, without
   * one, LEVEL_LOCAL_QUORUM if the table's read level is a local one.
   */
  8: optional RequestOptions options
}
struct ChangesResponse {
  1: i32 status
  /** The current state of keys that may have changed, each key once. A key without values does not exist. */
  2: list<ScanEntry> changes
  /** Store this after the page has been processed. */
  3: binary position
  /** A snapshot begins before the changes of this page. It replaces one that has not ended. */
  4: bool snapshot_begins
  /**
   * The snapshot ends after the changes of this page. Any key of the share that has not been delivered since the
   * snapshot began does not exist.
   */
  5: bool snapshot_ends
  /**
   * No snapshot is in progress, and the change logs that were read to their ends include a replica of every write
   * quorum. If `wait_ms` was 0, the key of every write that a quorum had acknowledged when the call began has been
   * delivered.
   */
  6: bool caught_up
  /**
   * The age in microseconds of the oldest recorded change that has not been delivered. If too few change logs could be
   * read, it is at least the time since this node last read them, and the true lag may be greater. Outside of snapshots
   * it is 0 only if `caught_up` is set.
   */
  7: i64 lag_us
  /**
   * The number of nodes whose changes could not be read for this page. If it is not 0 and pages do not catch up, try
   * another node.
   */
  8: i32 unreachable
  /** While a snapshot is in progress: how many thousandths of the share's tokens it has covered. */
  9: optional i32 snapshot_milli
}

service Ashlar {
  HelloResponse hello(1: HelloRequest request) throws (1: StoreError failure)
  GetResponse get(1: GetRequest request) throws (1: StoreError failure)
  /**
   * Stores a value in place of the key's current one or, with a context, in place of the versions that the context
   * covers. This is the usual way to write. Since API_VERSION 13.
   */
  PutResponse replace(1: PutRequest request) throws (1: StoreError failure)
  /** Like `replace`, except that a request with neither a context nor overwrite adds a sibling. */
  PutResponse put(1: PutRequest request) throws (1: StoreError failure)
  RemoveResponse remove(1: RemoveRequest request) throws (1: StoreError failure)
  ExistsResponse exists(1: ExistsRequest request) throws (1: StoreError failure)
  MultiGetResponse multi_get(1: MultiGetRequest request) throws (1: StoreError failure)
  MultiPutResponse multi_put(1: MultiPutRequest request) throws (1: StoreError failure)
  ScanResponse scan(1: ScanRequest request) throws (1: StoreError failure)
  PutIfResponse put_if(1: PutIfRequest request) throws (1: StoreError failure)
  RingResponse ring(1: RingRequest request) throws (1: StoreError failure)
  SettleResponse settle(1: SettleRequest request) throws (1: StoreError failure)
  IncrementResponse increment(1: IncrementRequest request) throws (1: StoreError failure)
  WaitResponse wait_for_write(1: WaitRequest request) throws (1: StoreError failure)
  ChangesResponse changes(1: ChangesRequest request) throws (1: StoreError failure)
}
