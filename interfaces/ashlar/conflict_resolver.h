// Contract of a conflict resolver: what a write makes of an entry, and how two entries become one.
//
// An entry is all that is stored under (table, key): versions and a causal context, in the canonical byte form of
// kit/entry.h (equal entries are equal bytes), which names the resolver and the version of its format. The kernel and
// the engines treat it as bytes. Pure and deterministic, any thread.
//
// Laws, proven by the contract suite for every resolver, for all well-formed entries a, b, c of one key:
//   join(a, b) = join(b, a)    join(a, join(b, c)) = join(join(a, b), c)    join(a, a) = a
//   join(held, update(held, change)) = update(held, change): an update never loses what it built on
//   whatever update or join returns passes check()
// So a replica applies an incoming entry without reading first. The end of this file has the other laws.
#pragma once

#include <cstdint>
#include <vector>

#include "ashlar/host.h"
#include "ashlar/result.h"
#include "ashlar/types.h"

namespace ashlar {

/// A bit of Descriptor::capabilities: the resolver keeps the law of expiries below, so its tables take touches.
inline constexpr std::uint64_t prefers_later_expiry = 1u << 9;
/// A bit of Descriptor::capabilities: the resolver's tables are serial. A leader orders the writes of each key and
/// creates its entries, in the form of kit/serial_entry.h. Since revision 6.
inline constexpr std::uint64_t ordered_by_leader = 1u << 10;

/// One write as the coordinator orders it.
struct Change {
    bool remove = false;
    View value;                  ///< of a put; may be empty
    View context;                ///< causal context (kit/context.h) of the read it builds on; empty: a blind write
    Dot dot;                     ///< this write's own name, durable before it leaves the node
    /// Every version this actor made with a counter up to here is in `held` if it concerns this key.
    /// 0 when held was not read. Lets a resolver fold its own dots into the version vector safely.
    std::uint64_t complete_through = 0;
    WallTime wall;               ///< the coordinator's clock; with merges_blind_writes later than all it has seen
    WallTime expires{0};         ///< 0: never
    RequestId request;
    /// Every version by an actor of an earlier epoch (Actor::slice) that concerns this key is in `held`, or was replaced
    /// by what is; so its context need not name these actors (kit/context.h). 0: that is not known.
    std::uint64_t past = 0;
};

enum class VersionKind : std::uint8_t {
    value = 0,
    removed = 1,  ///< tombstone of a remove
    expired = 2,  ///< tombstone an expired value left behind
};

/// One version as a reader sees it; views into the entry that was read.
struct Version {
    VersionKind kind = VersionKind::value;
    View value;
    Dot dot;
    WallTime wall;
    WallTime expires{0};
    RequestId request;
    View value_kind = {};  ///< of a resolver whose values merge: "counter" and so on; lasts as long as the resolver
};

/// An entry opened. Reused between calls: read() clears and refills it.
struct Reading {
    std::vector<Version> versions;  ///< values first, in canonical order, then tombstones; expired values are tombstones
    std::uint32_t values = 0;       ///< so many of them are values; more than one: siblings
    bool truncated = false;         ///< a clock was pruned: domination may be undecidable, siblings may be false
    Bytes context;                  ///< canonical CausalContext (kit/context.h) to hand to the client
};

class ConflictResolver {
public:
    virtual ~ConflictResolver() = default;

    /// Whether update() must see the held entry for this change. False: the kernel may pass an empty `held`,
    /// write what comes back, and leave the join to the engine.
    virtual bool needs_held(const Change& change) const noexcept = 0;

    /// The entry to store and send to the other replicas. `held` may be empty where it is not needed, and is
    /// given then, too, if it is at hand. Replaces exactly what change.context saw; a blind put adds a sibling
    /// unless the capabilities say merges_blind_writes. Fails with invalid_request on a bad context.
    virtual Result<Bytes> update(View held, const Change& change) const noexcept = 0;

    /// The least entry that knows all that a and b know. Fails with corrupt on malformed bytes.
    virtual Result<Bytes> join(View a, View b) const noexcept = 0;

    /// Opens an entry as of `now`. Fails with corrupt on malformed bytes.
    virtual Result<void> read(View entry, WallTime now, Reading& reading) const noexcept = 0;

    /// See Joiner::settle. An empty result: nothing is left to keep.
    virtual Result<Bytes> settle(View entry, const Keep& keep) const noexcept = 0;

    /// Whether bytes from a peer or a file are a well-formed, canonical entry of this resolver. Bounded work.
    virtual Result<void> check(View entry) const noexcept = 0;
};

}  // namespace ashlar

// The other laws. kit/resolve.h has functions that keep all of them for a resolver that stores versions beside each
// other.
//
// Retries. Where `held` has a version with the request id, the kind and the value of the change, the change is that
// write, sent again through another node: update() returns `held` as it is. Where both were stored, read() shows one
// of them.
//
// Size. An entry does not grow while one actor overwrites it, each time with the context of a read and with
// complete_through: the counters between belong to other keys, and need not be remembered one by one.
//
// Readers. What read() shows depends only on the versions that nothing has replaced. One alone is shown as it was
// put. Of several a resolver may show each, one, or something made of all. Unless it merges_blind_writes, it keeps
// them all: once those that were shown are replaced, the others show. Reading::versions has each that is kept, since
// the kernel tells from them what a writer has seen; one that is not shown stands there as `removed`, without its
// value and request id.
//
// Settling. While nothing may be forgotten, settle(join(a, b)) = join(settle(a), settle(b)), and readers see the
// same before and after, so replicas may settle at different times. Once an entry has nothing but tombstones from
// before keep.forget_before, settle() returns an empty one; an expired version is as old as its expiry.
//
// Expiries, of a resolver that says prefers_later_expiry. A touch makes no version: the kernel writes the entry again
// with later expiries (kit::with_expiry), which must pass check(). Of two forms of one version, join() keeps that with
// the later expiry, also where the other has expired and lost its value. What has replaced a version replaces all its
// forms.
//
// Values. A resolver may refuse values that it can make nothing of, with invalid_request; nothing is stored then.
//
// Formats. An entry of a later format of the same resolver is refused as `unsupported`, anything else as `corrupt`.
