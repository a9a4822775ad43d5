// Merges what several nodes hold of all tables: each key once, in the engine's order, with its entries joined.
//
// A damaged block does not end it: the other replicas may have what it held. damage() says which nodes had any, and
// how often. Worker thread, or a program of its own.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "ashlar/host.h"
#include "ashlar/storage_engine.h"

namespace ashlar::backup {

class MergedReplicas final : public Cursor {
public:
    struct Damage {
        std::uint64_t blocks = 0;
        std::string detail;  ///< of the first
        bool ended = false;  ///< too much: the rest of this node was left out
    };

    MergedReplicas(std::vector<std::unique_ptr<Cursor>> nodes, const Joiner& joiner);

    /// Fails only if entries cannot be joined.
    Result<bool> next() noexcept override;
    EntryKey key() const noexcept override { return EntryKey{token_, table_, key_}; }
    View entry() const noexcept override { return entry_; }

    /// In the order of the nodes.
    const std::vector<Damage>& damage() const { return damage_; }
    /// How many entries of each table have been read so far, in the order of the nodes.
    const std::vector<std::map<TableId, std::uint64_t>>& entries() const { return entries_; }

private:
    void advance(std::size_t node);
    bool behind(std::size_t a, std::size_t b) const { return nodes_[b]->key() < nodes_[a]->key(); }

    std::vector<std::unique_ptr<Cursor>> nodes_;
    const Joiner& joiner_;
    std::vector<Damage> damage_;
    std::vector<std::map<TableId, std::uint64_t>> entries_;
    std::vector<std::size_t> heap_;  ///< nodes with an entry, the one with the first key on top
    Token token_ = 0;
    TableId table_;
    Bytes key_;
    Bytes entry_;
};

}  // namespace ashlar::backup
