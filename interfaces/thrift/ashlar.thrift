/**
 * Ashlar's client API: a distributed key-value store of the Dynamo family.
 *
 * Transport: framed, binary or compact protocol (the server tells them apart by the first byte).
 * Rules this file obeys, so that clients of any age and language keep working:
 *  - one request struct and one response struct per call; fields are only ever added, ids never reused;
 *  - one exception for every call; a new kind of failure is a new error_code, never a new exception;
 *  - every response carries `status`, which is never 0: an empty success can be told from a real answer;
 *  - "not found" is an answer (no values), not a failure;
 *  - no enums, sets, unions, required fields or oneway calls; keys and values are binary.
 * Constants: consistency levels, sync modes and error codes are i32, named below.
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
const i32 API_VERSION = 8

/** Response status: the answer is real. */
const i32 STATUS_OK = 1
/** multi_* items: this item failed; see its failure. */
const i32 STATUS_FAILED = 2

const i32 LEVEL_TABLE_DEFAULT = 0
/** Consistency.replicas says how many. */
const i32 LEVEL_COUNT = 1
const i32 LEVEL_ONE = 2
const i32 LEVEL_TWO = 3
const i32 LEVEL_THREE = 4
const i32 LEVEL_QUORUM = 5
const i32 LEVEL_ALL = 6
const i32 LEVEL_LOCAL_ONE = 7
const i32 LEVEL_LOCAL_QUORUM = 8
const i32 LEVEL_EACH_QUORUM = 9
/** Writes only, refused for reads: a hint kept by a stand-in is enough. */
const i32 LEVEL_ANY = 10

/** As the node is configured. */
const i32 SYNC_DEFAULT = 0
/** Acknowledged means synced to disk on the replicas that count. */
const i32 SYNC_ALWAYS = 1
/** Acknowledged means in memory; synced within the configured interval. */
const i32 SYNC_INTERVAL = 2
/** Acknowledged means in memory; the system decides when it reaches the disk. */
const i32 SYNC_NEVER = 3

/** The request can never succeed as it is: to repeat it is of no use, however safe. */
const i32 ERROR_INVALID_REQUEST = 1
/** Too few replicas can be reached, or the node is in no ring: later, or at another node. */
const i32 ERROR_UNAVAILABLE = 2
/** Too few answered in time: later, or with more time. */
const i32 ERROR_TIMED_OUT = 3
/** Too much is under way: after retry_after_ms. */
const i32 ERROR_OVERLOADED = 4
/** As INVALID_REQUEST: the certificate is refused, or its user lacks a right. `detail` names the command that helps. */
const i32 ERROR_NOT_AUTHORIZED = 5
/** The disks that could take it are full: once an operator has made room. */
const i32 ERROR_NO_SPACE = 6
/** A disk failed, or what it holds is damaged: at another node. */
const i32 ERROR_IO = 7
const i32 ERROR_CORRUPT = 8
/** What shall be made is there already; in a serial table also: the key has changed since the read of the context. */
const i32 ERROR_CONFLICT = 9
/** As INVALID_REQUEST; NOT_FOUND: no such table. */
const i32 ERROR_UNSUPPORTED = 10
const i32 ERROR_NOT_FOUND = 11
/** The node is stopping: at another. */
const i32 ERROR_CLOSED = 12

/** What became of a request, in every response and in every failure. */
struct Achieved {
  /** replicas that answered in time */
  1: i32 answered
  /** how many of those are owners of the key (the rest are stand-ins) */
  2: i32 owners
  /** how many had the write on disk when they answered (0 for reads) */
  3: i32 synced
  /** hints for absent owners: kept by stand-ins, or by the coordinator, which writes its own when the write ends */
  4: i32 hints
  /**
   * answers the request needed, and replicas that own the key. Levels by data centre need them in the right places: there
   * more may have answered, and yet too few
   */
  5: i32 needed
  6: i32 replicas
  /** ring the request was placed by */
  7: i64 epoch
  /** whether concurrent versions were merged to make this answer */
  8: bool merged
}

/** The one failure of every call. */
exception StoreError {
  /** ERROR_* */
  1: i32 error_code
  /** one sentence for a person, with the numbers */
  2: string detail
  /** whether sending the same request again, to whichever node, can do nothing that the first try did not */
  3: bool retry_safe
  /** when overloaded: not before so many milliseconds */
  4: optional i32 retry_after_ms
  5: optional Achieved achieved
  /** of a write: it may be there, or come yet; read the key to know. Absent: an older node, see retry_safe. */
  6: optional bool may_have_landed
}

/** How many replicas must answer: a level, or a number of replicas (LEVEL_COUNT, or no level). */
struct Consistency {
  1: i32 level = 0
  2: optional i32 replicas
  /** true: as owners_only, for nodes before 0.3.0, which know no other name; false says nothing */
  3: optional bool strict
  /**
   * only owners count, no stand-ins that take their place while they are down (docs/consistency.md). Absent: as the table
   * says, which by default lets stand-ins count. No meaning with LEVEL_ANY
   */
  4: optional bool owners_only
}

/** Options every request understands. */
struct RequestOptions {
  1: optional Consistency consistency
  /** milliseconds this request may take; default (also for 0) and ceiling are the node's */
  2: optional i32 timeout_ms
  /** SYNC_*; writes only */
  3: optional i32 sync
  /**
   * 16 bytes chosen by the client for one write of a key, or one multi_put. A write that comes again with them is not made
   * anew (docs/consistency.md says for how long, and in which tables). Another write of the key with the same id is refused
   * where the first is known. For a serial table the first six bytes are the time at which the id was made: milliseconds
   * since 1970 UTC, big-endian. The next two are the letters "ms", by which the time is believed however old it is.
   */
  4: optional binary request_id
  /** W3C traceparent; reserved: taken and not used yet */
  5: optional string traceparent
  /**
   * the write was sent before, with this request_id, and may have arrived. A serial table then answers as it did the first
   * time, or fails with may_have_landed if it cannot know any more; it never writes twice. Without effect in other tables
   */
  6: optional bool repeated
}

/** One version of an entry. More than one in an answer are siblings: concurrent writes to resolve. */
struct VersionValue {
  1: binary value
  /** when it was written, microseconds since 1970 UTC by the coordinator's clock */
  2: i64 written_us
  /** when it expires; absent: never */
  3: optional i64 expires_us
  /** node (16 hex digits), incarnation and counter of the write, for people */
  4: string dot
  /** in a table of values that merge (docs/crdt.md): "counter", "set", "register", "map"; "plain" for one put as it is */
  5: optional string kind
}

struct HelloRequest {
  /** free text, library and version; reserved: taken and not used yet */
  1: optional string client
  2: optional i32 api_version
}
struct Grant {
  /** empty: the cluster, with all its tables */
  1: string table
  /** of "read", "write", "status", "operate", "backup", "admin", with commas between them */
  2: string rights
}
struct HelloResponse {
  1: i32 status
  2: i32 api_version
  3: string server_version
  4: string cluster
  5: string node
  6: i64 epoch
  /** bytes of key + value a put may have */
  7: i32 entry_bytes_max
  /** items a multi_* may have, and entries a scan page may have */
  8: i32 batch_max
  9: i32 page_max
  /** partitioner's name: what a key's token is depends on it, see RingRequest */
  10: string partitioner
  /** bytes a request may have as a whole; a larger one is refused. Not told before 0.4.0 */
  11: optional i32 frame_bytes_max
  /** as in StatusResponse: another one for each cluster, whatever its name. Nodes of 0.6.0 and older do not tell */
  12: optional string cluster_id
  /** the name in the certificate of this connection; empty: none. Nodes of 0.6.0 and older tell none of the next four */
  13: optional string user
  /** what the user was granted, sorted by table */
  14: optional list<Grant> rights
  /** whether calls of operators, and whether all tables, refuse who was not granted them */
  15: optional bool named_only
  16: optional bool tables_named_only
}

struct GetRequest {
  1: string table
  2: binary key
  3: optional RequestOptions options
  /** each value in the answer is empty: for who needs only the context. Nodes before API_VERSION 6 send them */
  4: optional bool without_values
  /**
   * what is found lives at least so many seconds more: if less is left, its expiry is set to 1.25 times that. It makes no
   * new version, and a value without an expiry keeps none. VersionValue.expires_us tells what holds now: the old one if too
   * few replicas took the new one, or at a node before API_VERSION 7. Needs the rights to read and to write
   */
  5: optional i64 touch_s
}
struct GetResponse {
  1: i32 status
  /** empty: not found */
  2: list<VersionValue> values
  /**
   * give it back with the write that builds on this read, and with no other key. Also where nothing was found: it then
   * covers nothing, so that what others write meanwhile stays (but where the latest write wins, it does).
   */
  3: binary context
  4: Achieved achieved
  /**
   * the latest write wins in this table, whatever its context: a write whose answer was lost may replace a newer one when
   * it is sent again. Absent: no, or a node before API_VERSION 6
   */
  5: optional bool latest_wins
  /**
   * a serial table: this is the latest value, and a write with this context is made only if nothing has changed since.
   * VersionValue.written_us rises with every change of the key there, whatever the clocks show: it is a fencing token
   */
  6: optional bool serial
}

struct PutRequest {
  1: string table
  2: binary key
  /** may be empty, and must be set: a put without the field is refused */
  3: binary value
  /** from the read of this key that the write builds on: replaces exactly what was read. No bytes: as if absent */
  4: optional binary context
  /**
   * without context: read first and replace what is found (else a put without context adds a sibling). It reads as many
   * replicas as the request's level asks for (any: one; without a level as a read of the table does), and makes do with
   * fewer where no more answer: what only absent ones have comes back as a sibling. With owners_only it is refused then.
   */
  5: optional bool overwrite
  /** seconds until it expires; 0: the table's default does not apply, never expires */
  6: optional i64 ttl_s
  7: optional RequestOptions options
  /** the value is an operation on a value that merges (docs/crdt.md): refused by a table that would keep it as it is */
  8: optional bool operation
  /**
   * when it expires, microseconds since 1970 UTC: as VersionValue has it, to store a value again as it was. It goes before
   * ttl_s, which an older node keeps to, so send both. Refused when it has passed
   */
  9: optional i64 expires_us
  /**
   * when it was written, microseconds since 1970 UTC: as VersionValue has it, to store a value again as it was. Without
   * context and overwrite it changes nothing where a later write or remove is known. Siblings are stored again in the order
   * of their times. Nodes before API_VERSION 5 take it for a write of now
   */
  10: optional i64 written_us
}
struct PutResponse {
  1: i32 status
  /** context of what was written: the next put of the same writer may build on it */
  2: binary context
  3: Achieved achieved
  /** of an increment: what the counter shows then, where the node that made it knows. Absent: read the key */
  4: optional i64 sum
}

struct RemoveRequest {
  1: string table
  2: binary key
  /**
   * absent: that of a read made first, as PutRequest.overwrite says: what only absent replicas have is not removed
   * (unless the latest write wins there)
   */
  3: optional binary context
  4: optional RequestOptions options
}
struct RemoveResponse {
  1: i32 status
  2: binary context
  3: Achieved achieved
  /** whether there was a value; what the context did not cover is still there */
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
}

struct MultiGetRequest {
  1: string table
  2: list<binary> keys
  3: optional RequestOptions options
}
struct MultiGetItem {
  /** STATUS_OK or STATUS_FAILED */
  1: i32 status
  2: binary key
  3: list<VersionValue> values
  4: binary context
  5: Achieved achieved
  6: optional i32 error_code
  7: optional string detail
  /** of a failed item, as in StoreError */
  8: optional bool retry_safe
  9: optional i32 retry_after_ms
}
struct MultiGetResponse {
  1: i32 status
  /** in the order of the request */
  2: list<MultiGetItem> items
}

struct PutItem {
  1: binary key
  2: binary value
  3: optional binary context
  4: optional bool overwrite
  5: optional i64 ttl_s
  /** as in PutRequest */
  6: optional i64 expires_us
  7: optional i64 written_us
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
  5: optional i32 error_code
  6: optional string detail
  /** of a failed item, as in StoreError */
  7: optional bool retry_safe
  8: optional i32 retry_after_ms
  9: optional bool may_have_landed
}
struct MultiPutResponse {
  1: i32 status
  /** in the order of the request; each item stands for itself: some may be stored and others not */
  2: list<MultiPutItem> items
}

struct ScanRequest {
  1: string table
  /** from the page before; absent: from the start (or the end, in reverse) */
  2: optional binary page
  /** entries wanted; 0: the node's default */
  3: i32 limit = 0
  /**
   * only keys that begin with it. If it names a group (it has the table's separator, and does not begin with it), or the
   * partitioner is ordered, only those keys are read, in the order of their bytes. Else it filters the whole table
   */
  4: optional binary prefix
  5: optional bool reverse
  6: optional bool keys_only
  7: optional RequestOptions options
  /** only keys from this one on, and only keys below that one; also in reverse. Nodes before API_VERSION 7 ignore both */
  8: optional binary from_key
  9: optional binary to_key
  /**
   * "export" or "remove": the scan is part of an export, or lists keys in order to remove them, and the node says so in its
   * audit log. Other values, and nodes that do not know the field, treat it as an ordinary scan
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
  /** where the next page begins; absent: this was the last. A page may be empty and yet not the last. */
  3: optional binary page
  4: Achieved achieved
}

struct PutIfRequest {
  1: string table
  2: binary key
  3: binary value
  /**
   * the write happens only if a read of the write quorum has exactly this context; empty, or of a read that found
   * nothing: only if nothing is there
   */
  4: binary expected
  5: optional i64 ttl_s
  6: optional RequestOptions options
  /** as in PutRequest */
  7: optional i64 expires_us
  /** refused with ERROR_UNSUPPORTED unless the table is serial. Nodes before API_VERSION 7 ignore it, and have no such table */
  8: optional bool only_serial
}
struct PutIfResponse {
  1: i32 status
  /**
   * false: nothing was written; context is then that of what is there. In a serial table one of two that expect the same is
   * stored. In others both may be, as siblings
   */
  2: bool stored
  3: binary context
  4: Achieved achieved
  /** in a serial table, if stored: VersionValue.written_us of what was written, its fencing token */
  5: optional i64 written_us
}

/**
 * What became of a write to a serial table whose answer was lost. If it was not made, it never will be. Fails with
 * may_have_landed once the key has forgotten requests of that age.
 */
struct SettleRequest {
  1: string table
  2: binary key
  /** RequestOptions.request_id of the write */
  3: binary request_id
  4: optional RequestOptions options
}
struct SettleResponse {
  1: i32 status
  2: bool stored
  /** if stored: as in PutIfResponse, of that write; the key may have changed since */
  3: binary context
  4: Achieved achieved
  5: optional i64 written_us
  /** If an increment was applied and the caller may read the table: its result. `context` is then empty. */
  6: optional i64 value
}

/**
 * The ring, so that a client can ask an owner of a key itself. A key's token, by the partitioner's name:
 * equal_partitions and hash_ring: XXH3, 64 bits, seed 0, of its bytes ("cup" has 0378e9d52ddcc356); ordered: its first
 * eight bytes as a big-endian number, a shorter key with zero bytes behind it. The last claim that does not begin behind
 * the token holds it; from there, around the circle, come the members of its preference list, each once.
 * docs/client_author.md has this in code.
 */
struct RingRequest {
  /** absent or older than the ring: the whole map; equal: an empty one */
  1: optional i64 epoch
  /** RingResponse.addresses of the map at hand: with another one the answer is the whole map, whatever the epoch */
  2: optional i64 addresses
}
struct RingMember {
  /** 16 hex digits */
  1: string node
  /** host:port for clients */
  2: string address
  3: string datacentre
  4: string rack
  5: i32 capacity
}
struct RingClaim {
  /** first token of the claim, as 16 hex digits */
  1: string first
  /** index into members */
  2: i32 owner
}
/** A table whose keys are not placed or served as usual. */
struct RingTable {
  1: string name
  /**
   * one byte: the token of a key is that of what stands before the first such byte. A key without it, or one that begins
   * with it, has its own token
   */
  2: optional binary group_by
  /** the first owner that is up orders all requests for a key: ask that one */
  3: optional bool serial
}
struct RingResponse {
  1: i32 status
  2: i64 epoch
  3: string partitioner
  4: list<RingMember> members
  /** sorted by first; the first of all begins at 0 */
  5: list<RingClaim> claims
  /** stands for the members' addresses: another number when one of them moves, which leaves the epoch as it is */
  6: i64 addresses
  /**
   * the grouped and serial tables that the caller may use or see. A new table is a new epoch, but a new grant is not. Nodes
   * before API_VERSION 7 have none
   */
  7: optional list<RingTable> tables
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
}
struct IncrementResponse {
  1: i32 status
  /** One of INCREMENT_*. */
  2: i32 outcome
  3: i64 value
  4: Achieved achieved
}

service Ashlar {
  HelloResponse hello(1: HelloRequest request) throws (1: StoreError failure)
  GetResponse get(1: GetRequest request) throws (1: StoreError failure)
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
}
