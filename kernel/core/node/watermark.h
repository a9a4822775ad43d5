// Detects a data directory whose parts are from different times or nodes, for example because engine/ is a volume of
// its own and was restored alone.
//
// A watermark records the node's progress: which writes its engine had synced, and which incarnation, version counter
// and epoch it had reached. It is written only after all of that is durable, so neither the engine nor the node
// metadata can ever be behind it unless they were replaced. There is one copy beside the node metadata, which exposes
// an outdated engine, and one in engine/, which exposes outdated node metadata or the engine of another node.
//
// Earlier releases ignore both files. A watermark that is missing or from an earlier run therefore proves nothing about
// the engine. A stop counts as clean only if its final watermarks were written. See docs/internals/disk.md for the
// format.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "ashlar/disk.h"
#include "ashlar/storage_engine.h"
#include "ledger/ledger.h"
#include "node/first_start.h"

namespace ashlar::node {

struct Watermark {
    NodeId node;
    std::string engine;  ///< The storage engine's name. Sequence numbers apply only to that engine.
    Sequence synced = 0;
    std::uint32_t life = 0;
    std::uint64_t counter = 0;  ///< The last version counter that was issued.
    Epoch epoch;
    bool is_final = false;  ///< The node was stopping, and made no further write.
    WallTime written;
    UnconfirmedStart start{};
    std::uint64_t lease = 0;  ///< The highest reserved version counter. It is stored only if no start is unconfirmed.

    static Watermark of(const ledger::State& state, Sequence synced, std::uint64_t counter, bool is_final, WallTime now,
                        const UnconfirmedStart& start = {}) {
        return {state.node,           state.engine, synced, state.life(), counter,
                state.agreed.epoch(), is_final,     now,    start,        state.counter_lease};
    }
};

/// The two watermark files: the outer copy beside the ledger, and the inner copy in engine/. All methods block.
class WatermarkFiles {
public:
    static constexpr std::string_view name = "watermark";
    static constexpr std::string_view outdated_name = "watermark.outdated";

    WatermarkFiles(Disk& node_files, Disk& engine_files) : node_files_(node_files), engine_files_(engine_files) {}

    /// Reads the copy in one of the two directories. Returns nothing if it is missing, damaged or of a later format.
    static Result<std::optional<Watermark>> read(Disk& directory);
    /// Compares the watermarks with the node metadata and with a persistent engine that has just been opened. Fails
    /// with conflict if the metadata or the engine is outdated. Otherwise returns which writes the engine is known to
    /// have kept.
    Result<EngineKeeps> check(const ledger::State& state, const StorageEngine& engine) const;
    /// Returns what the watermark beside the node metadata records of the last run. `block` is the number of version
    /// counters that a node reserves when it starts.
    Result<LastRun> last_run(const ledger::State& state, std::uint64_t block = lease_block) const;
    /// Writes both copies after start_incarnation(), if the disk allows it.
    void begin(const ledger::State& state, const StorageEngine& engine, WallTime now,
               const RememberedIdentity& past = {}) const {
        (void)write_both(
            Watermark::of(state, engine.synced(), state.counter_used, false, now, past.unconfirmed_start(state)));
    }
    /// Makes check() fail until an operator removes the file `outdated_name`. This works even on a full disk.
    Result<void> mark_outdated() const;
    /// Replaces the copy beside the node metadata.
    Result<void> write(const Watermark& watermark) const;
    /// Replaces both copies.
    Result<void> write_both(const Watermark& watermark) const;
    /// Detaches the watermarks from the engine, before it is replaced by one with different sequence numbers.
    Result<void> detach_engine() const;

private:
    Disk& node_files_;
    Disk& engine_files_;
};

}  // namespace ashlar::node
