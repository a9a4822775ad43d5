// The recent writes in memory: a skip list per slice of the token space, each in the order of the tree.
//
// One thread (the loop) writes, any number read meanwhile without a lock: a node or an entry is complete
// before the pointer to it is published. Per key a chain of joined entries, newest first, each with its
// sequence, so that a snapshot sees its own moment. Nothing is freed before the whole.
//
// Why slices: tokens are spread evenly by hashing partitioners, so a table of list heads by the token's top
// bits replaces the upper floors of one big skip list, whose hops are the cache misses that cost (PERFORMANCE:
// 2 to 5 us an insert). With clustered tokens it is one skip list of full height, no worse than before.
//
// One key is found by a hash table beside the lists, with one miss of the cache where a list has about eight. Its
// chains are short whatever keys a client chooses: a key whose chain is full stands in its list alone.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "arena.h"
#include "ashlar/storage_engine.h"
#include "ashlar/types.h"
#include "order.h"
#include "range_tombstones.h"

namespace ashlar::lsm {

class Memtable {
public:
    /// One joined entry of a key.
    struct Held {
        Sequence sequence;
        const Held* older;
        std::uint32_t size;
        /// What the engine holds besides of the key, all of it older, adds nothing to it: found by a look at all of it.
        mutable std::atomic<bool> whole;
        bool lives;  ///< has a value, whether or not it has expired
        /// Whether `whole` still holds, given Version::loaded_at.
        bool is_whole(Sequence loaded_at) const {
            return sequence > loaded_at && whole.load(std::memory_order_relaxed);
        }
        View entry() const { return View(reinterpret_cast<const char*>(this + 1), size); }
    };
    struct Node;

    /// `first_segment`: where its first log record goes. `first`: the lowest sequence it may hold.
    Memtable(std::uint64_t target_bytes, std::uint64_t first_segment, Sequence first, std::shared_ptr<ArenaPool> spare);
    Memtable(const Memtable&) = delete;
    Memtable& operator=(const Memtable&) = delete;

    // Loop only.
    /// The node of a key, made if missing (without an entry it is invisible).
    Node* claim(const EntryKey& key);
    /// An entry in the arena, not yet visible. `whole`: see Held.
    Held* make(Sequence sequence, View entry, bool whole);
    /// Makes an entry the newest of its key.
    void publish(Node* node, Held* held);
    /// A slot for the writer of a batch, to find a key it has met before.
    static Held*& pending(Node* node);
    std::uint64_t bytes() const { return arena_.bytes(); }
    /// What the newest entries of one table amount to.
    struct Share : TableSize {
        std::uint64_t entries = 0;  ///< including tombstones
    };
    const std::map<TableId, Share>& shares() const { return shares_; }

    // Any thread.
    /// The entry as of a moment, nullptr if there is none or it is hidden.
    const Held* find(const EntryKey& key, Sequence as_of, const RangeTombstones& range_tombstones) const;
    static const Held* visible(const Node* node, Sequence as_of, const RangeTombstones& range_tombstones);
    static EntryKey key_of(const Node* node);
    /// The first node of the key's table at or behind the key, or nullptr. The search may end at the token `stop`.
    const Node* at_or_after(const EntryKey& key, Token stop) const;
    const Node* after(const Node* node, Token stop) const;
    /// The last node of the key's table before the key, or with `end`, its last node of all.
    const Node* last_before(const EntryKey& key, bool end, Token stop) const;
    /// All nodes in order. For many tables, this is cheaper than a search for each of them in each slice.
    std::map<TableId, std::vector<const Node*>> nodes_by_table() const;

    std::uint64_t first_segment() const { return first_segment_; }
    Sequence first() const { return first_; }
    std::uint64_t entries() const { return entries_.load(std::memory_order_relaxed); }

private:
    using Link = std::atomic<Node*>;
    static constexpr int max_height = 12;
    static constexpr int chain_max = 8;
    /// What the hash table says of a key. Neither: its chain is full, ask the list.
    struct Chained {
        Node* node = nullptr;
        Link* end = nullptr;  ///< the memtable lacks the key, which would be chained here
    };

    std::size_t slice_of(Token token) const { return slice_bits_ == 0 ? 0 : token >> (64 - slice_bits_); }
    Link* heads(std::size_t slice) const { return heads_.get() + slice * max_height; }
    Chained in_chain(const EntryKey& key) const;
    const Node* seek(std::size_t slice, const EntryKey& key) const;
    const Node* first_from(std::size_t slice, const EntryKey& key, Token stop) const;
    int draw_height();

    Arena arena_;
    int slice_bits_;
    std::unique_ptr<Link[]> heads_;
    std::size_t chain_mask_;
    std::unique_ptr<Link[]> chains_;
    std::atomic<int> height_{1};
    std::uint64_t first_segment_;
    Sequence first_;
    std::atomic<std::uint64_t> entries_{0};
    std::map<TableId, Share> shares_;
    std::uint64_t dice_ = 0x9e3779b97f4a7c15;  // only balances the list; need not differ between runs
};

}  // namespace ashlar::lsm
