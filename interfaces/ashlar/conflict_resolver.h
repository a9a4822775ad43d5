// Contract of a conflict resolver: what a write makes of an entry, and how two entries become one.
//
// An entry is all that is stored under (table, key): versions and a causal context, in the canonical byte form of
// kit/entry.h (equal entries are equal bytes), which names the resolver and the version of its format. A resolver is
// pure and deterministic, and may be called on any thread.
//
// The resolver decides which versions an entry keeps and what readers see, and only the resolver interprets a version's
// value and `extra` bytes. The rest of that form is shared: the kernel and the storage engines read it, through
// kit/entry_access.h alone. "What others read", at the end of this file, says what they rely on.
//
// Laws, proven by the contract suite for every resolver, for all well-formed entries a, b, c of one key:
//   join(a, b) = join(b, a)    join(a, join(b, c)) = join(join(a, b), c)    join(a, a) = a
//   join(held, update(held, change)) = update(held, change): an update never loses what it built on
//   whatever update or join returns passes check()
// So a replica applies an incoming entry without reading first. The end of this file has the other laws.
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <vector>

#include "ashlar/host.h"
#include "ashlar/result.h"
#include "ashlar/types.h"

namespace ashlar {

/// A bit of Descriptor::capabilities: the resolver keeps the law of expiries below, so its tables take touches.
inline constexpr std::uint64_t prefers_later_expiry = 1u << 9;
/// A bit of Descriptor::capabilities: the resolver's tables are serial. A leader orders the writes of each key and
/// creates its entries, in the form of kit/serial_entry.h. That form has a fixed tag, so it serves only one resolver.
/// Since revision 6.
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
    /// The resolver's name for the type of the value, such as "set". The kernel passes it to clients without
    /// interpreting it. It must last as long as the resolver.
    View value_kind = {};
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
    /// write what comes back, and leave the join to the engine. With the capability applies_operations, a put is an
    /// operation exactly if this is true for a change that has nothing but its value.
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

    // The methods below exist since revision 7, and concern only resolvers with the capability applies_operations. A
    // `value` is one that read() has shown. Modules of earlier revisions lack these methods
    // (kernel/host/plugins/earlier_resolver.h), so add methods only at the end.

    /// Whether operations only add to this value, as increments do, so that applying one late cannot undo a later
    /// write. If not, the kernel rejects a retried operation when it cannot tell whether the first attempt was applied.
    virtual bool only_accumulates(const Version& /*value*/) const noexcept { return false; }

    /// Returns the number that the response to an operation reports for this value, if there is one. The default is the
    /// rule of earlier revisions: the decimal number in a value of the kind "counter".
    virtual std::optional<std::int64_t> reported_sum(const Version& value) const noexcept {
        if (value.value_kind != "counter") return std::nullopt;
        std::int64_t sum = 0;
        const char* end = value.value.data() + value.value.size();
        if (std::from_chars(value.value.data(), end, sum).ptr != end) return std::nullopt;
        return sum;
    }

    /// Whether this operation removes something from the entry that update() is given. The coordinator then merges the
    /// entries of a read quorum into its own first, so that the operation does not miss an acknowledged addition.
    virtual bool removes_observed(View /*operation*/) const noexcept { return false; }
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
//
// What others read. The kernel and the engines read the following from an entry without asking its resolver, and the
// contract suite checks that the resolver agrees with them.
//
// - The tag and the format. The tag must be kit::resolver_tag of the plugin's name, because it selects the resolver for
//   merging. Nodes tell each other the format of the entry that update() creates for a remove on an empty `held`.
// - The causal context, to count its actors and to recognise a write that has seen the whole entry.
// - The dot, the kind, the request ID and the value of each version, to recognise retries and to count keys and bytes.
//   read() must show no value unless one of the stored versions is a value that has not expired.
// - The timestamps and the expiries, to know when Merkle trees change and when compaction would free space. settle()
//   must turn a value into a tombstone at its expiry, and must not change the entry between expiries. It must purge an
//   entry without values exactly if keep.forget_before is later than kit::EntrySummary::end.
//
// The kernel also changes entries in three ways. It stores request records in front of an entry, which a resolver never
// receives. It extends expiries, as described above. And it turns the second copy of a write that was applied twice
// into a tombstone with the same `extra` bytes (kit::with_tombstones), unless check() rejects the result.
