// Wraps a node's conflict resolver, to inject bugs into the removal of inactive writers from vector clocks.
//
// A third-party resolver may hide siblings from readers. For such a resolver, the wrapper returns every stored version,
// so that the simulator can detect a version that is lost or reappears.
#pragma once

#include "ashlar/conflict_resolver.h"
#include "kit/entry.h"
#include "kit/resolve.h"
#include "swarm.h"

namespace ashlar::sim {

class BentResolver final : public ConflictResolver {
public:
    BentResolver(const ConflictResolver& resolver, Sabotage sabotage, bool shows_all)
        : resolver_(resolver), sabotage_(sabotage), shows_all_(shows_all) {}

    bool needs_held(const Change& change) const noexcept override { return resolver_.needs_held(change); }
    Result<Bytes> update(View held, const Change& change) const noexcept override {
        Change bent = change;
        if (sabotage_ == Sabotage::forget_actors_unproven && !held.empty()) bent.past = change.dot.actor.slice;
        auto made = resolver_.update(held, bent);
        return made && sabotage_ == Sabotage::forget_past_sums ? without_sums(*made) : made;
    }
    Result<Bytes> join(View a, View b) const noexcept override { return resolver_.join(a, b); }
    Result<void> read(View entry, WallTime now, Reading& reading) const noexcept override {
        const Result<void> read = resolver_.read(entry, now, reading);
        if (!read || !shows_all_) return read;
        const bool shows_any = reading.values != 0;
        const Result<void> all = kit::read_versions(entry, kit::EntryWalk(entry).head(), "this plugin", now, reading);
        if (all && shows_any != (reading.values != 0))
            return fail(Code::corrupt, shows_any ? "the resolver shows a value where none is kept"
                                                 : "the resolver shows none of the values that it keeps");
        return all;
    }
    Result<Bytes> settle(View entry, const Keep& keep) const noexcept override { return resolver_.settle(entry, keep); }
    Result<void> check(View entry) const noexcept override { return resolver_.check(entry); }
    bool only_accumulates(const Version& value) const noexcept override { return resolver_.only_accumulates(value); }
    bool removes_observed(View operation) const noexcept override { return resolver_.removes_observed(operation); }
    std::optional<std::int64_t> reported_sum(const Version& value) const noexcept override {
        return resolver_.reported_sum(value);
    }

private:
    /// Injected bug: drops the versions in which a CRDT counter stores the summed increments of its inactive writers.
    Result<Bytes> without_sums(const Bytes& entry) const {
        kit::CausalContext seen;
        kit::EntryWalk walk(entry);
        for (kit::StoredVersion version; walk.next(version);)
            if (version.dot.actor.node.value == 0) seen.add(version.dot);
        return seen.empty() ? Result<Bytes>(entry) : resolver_.join(entry, kit::write_entry(walk.head(), seen, {}));
    }

    const ConflictResolver& resolver_;
    Sabotage sabotage_;
    bool shows_all_;
};

}  // namespace ashlar::sim
