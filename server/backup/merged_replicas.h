// A cursor that merges the data of several nodes. It yields each key once, in the engine's order, with the entries of
// its replicas merged into one.
//
// A damaged block does not end the scan, because other replicas may have its keys. damage() reports which nodes had
// damaged blocks, and how many. Use the class on a worker thread or in an offline program.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "ashlar/host.h"
#include "ashlar/storage_engine.h"

namespace ashlar::server {

class MergedReplicas final : public Cursor {
public:
    struct Damage {
        std::uint64_t blocks = 0;
        std::string detail;  ///< The error of the first damaged block.
        bool ended = false;  ///< The damage was so extensive that the rest of this node was skipped.
    };

    MergedReplicas(std::vector<std::unique_ptr<Cursor>> nodes, const Joiner& joiner);

    /// Advances to the next key. Fails only if the entries of that key cannot be merged, or a file has a later format.
    Result<bool> next() noexcept override;
    EntryKey key() const noexcept override { return EntryKey{token_, table_, key_}; }
    View entry() const noexcept override { return entry_; }

    /// The damage found on each node, in the order of the cursors.
    const std::vector<Damage>& damage() const { return damage_; }
    /// How many entries of each table have been read so far, in the order of the nodes.
    const std::vector<std::map<TableId, std::uint64_t>>& entries() const { return entries_; }

private:
    void advance(std::size_t node);
    bool behind(std::size_t a, std::size_t b) const { return nodes_[b]->key() < nodes_[a]->key(); }

    std::vector<std::unique_ptr<Cursor>> nodes_;
    const Joiner& joiner_;
    std::vector<Damage> damage_;
    std::optional<Error> later_format_;
    std::vector<std::map<TableId, std::uint64_t>> entries_;
    std::vector<std::size_t> heap_;  ///< A heap of the nodes that have a current entry, with the lowest key on top.
    Token token_ = 0;
    TableId table_;
    Bytes key_;
    Bytes entry_;
};

}  // namespace ashlar::server
