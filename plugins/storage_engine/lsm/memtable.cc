#include "memtable.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <new>

#include "kit/entry_access.h"

namespace ashlar::lsm {

// In memory: the node, its links from the lowest floor up, then the key's bytes.
struct Memtable::Node {
    Token token;
    TableId table;
    std::uint32_t key_bytes;
    std::atomic<const Held*> newest;
    Link chained;
    Held* pending;
    std::uint32_t height;

    Link* links() { return reinterpret_cast<Link*>(this + 1); }
    const Link* links() const { return reinterpret_cast<const Link*>(this + 1); }
    View key() const { return View(reinterpret_cast<const char*>(links() + height), key_bytes); }
    bool is(const EntryKey& other) const { return token == other.token && table == other.table && key() == other.key; }
    bool before(const EntryKey& other) const {
        if (table != other.table) return table < other.table;
        if (token != other.token) return token < other.token;
        return key() < other.key;
    }
};

namespace {

int slice_bits_for(std::uint64_t target_bytes) {
    // About one slice for 64 KiB: at 1 KB an entry that is 64 keys, a list of three floors.
    std::uint64_t slices = std::clamp<std::uint64_t>(target_bytes / 65536, 1, 4096);
    return std::bit_width(slices) - 1;
}

/// One for each KiB, which adds a hundredth to the memory.
std::size_t chains_for(std::uint64_t target_bytes) {
    return std::bit_floor(std::clamp<std::uint64_t>(target_bytes / 1024, 1, 1 << 20));
}

/// Asks for all lines of an entry at once. A look-up reads its head, and then copies or hashes the rest.
void prefetch(const Memtable::Held* held) {
    constexpr std::size_t line_bytes = 64, most_bytes = 1536;  // beyond that the processor runs ahead by itself
    const View entry = held->entry();
    for (std::size_t at = line_bytes; at < std::min(entry.size(), most_bytes); at += line_bytes)
        __builtin_prefetch(entry.data() + at);
}

}  // namespace

Memtable::Memtable(std::uint64_t target_bytes, std::uint64_t first_segment, Sequence first,
                   std::shared_ptr<ArenaPool> spare)
    : arena_(std::move(spare)),
      slice_bits_(slice_bits_for(target_bytes)),
      heads_(new Link[(std::size_t{1} << slice_bits_) * max_height]()),
      chain_mask_(chains_for(target_bytes) - 1),
      chains_(new Link[chain_mask_ + 1]()),
      first_segment_(first_segment),
      first_(first) {}

int Memtable::draw_height() {
    dice_ ^= dice_ << 13;
    dice_ ^= dice_ >> 7;
    dice_ ^= dice_ << 17;
    int height = 1;
    for (std::uint64_t rest = dice_ >> 8; height < max_height && (rest & 3) == 0; rest >>= 2) ++height;
    return height;
}

Memtable::Chained Memtable::in_chain(const EntryKey& key) const {
    Link* link = &chains_[bloom_hash(key) & chain_mask_];
    for (int length = 0; length < chain_max; ++length) {
        Node* node = link->load(std::memory_order_acquire);
        if (node == nullptr) return {nullptr, link};
        if (node->is(key)) return {node, nullptr};
        link = &node->chained;
    }
    return {};
}

Memtable::Node* Memtable::claim(const EntryKey& key) {
    const Chained chained = in_chain(key);
    if (chained.node != nullptr) return chained.node;
    Link* before[max_height];
    Link* head = heads(slice_of(key.token));
    Link* at = head;
    int top = height_.load(std::memory_order_relaxed);
    for (int level = top - 1; level >= 0; --level) {
        Node* next = at[level].load(std::memory_order_relaxed);
        while (next != nullptr && next->before(key)) {
            at = next->links();
            next = at[level].load(std::memory_order_relaxed);
        }
        before[level] = &at[level];
    }
    Node* next = before[0]->load(std::memory_order_relaxed);
    if (next != nullptr && next->is(key)) return next;

    int height = draw_height();
    for (int level = top; level < height; ++level) before[level] = &head[level];
    char* room = arena_.take(sizeof(Node) + static_cast<std::size_t>(height) * sizeof(Link) + key.key.size());
    Node* node = new (room) Node{key.token, key.table, static_cast<std::uint32_t>(key.key.size()), {nullptr},
                                 {nullptr}, nullptr,   static_cast<std::uint32_t>(height)};
    for (int level = 0; level < height; ++level)
        new (&node->links()[level]) Link(before[level]->load(std::memory_order_relaxed));
    std::memcpy(const_cast<char*>(node->key().data()), key.key.data(), key.key.size());
    if (height > top) height_.store(height, std::memory_order_relaxed);
    for (int level = 0; level < height; ++level) before[level]->store(node, std::memory_order_release);
    if (chained.end != nullptr) chained.end->store(node, std::memory_order_release);
    return node;
}

Memtable::Held* Memtable::make(Sequence sequence, View entry, bool whole) {
    char* room = arena_.take(sizeof(Held) + entry.size());
    const bool lives = kit::stores_value(entry);
    Held* held = new (room) Held{sequence, nullptr, static_cast<std::uint32_t>(entry.size()), whole, lives};
    std::memcpy(room + sizeof(Held), entry.data(), entry.size());
    return held;
}

void Memtable::publish(Node* node, Held* held) {
    const Held* older = node->newest.load(std::memory_order_relaxed);
    held->older = older;
    if (older == nullptr) entries_.store(entries() + 1, std::memory_order_relaxed);
    Share& size = shares_[node->table];
    if (older == nullptr) {
        size.entries += 1;
        size.bytes += node->key_bytes;
    } else {
        size.bytes -= older->size;
        size.keys -= older->lives ? 1 : 0;
    }
    size.bytes += held->size;
    size.keys += held->lives ? 1 : 0;
    node->newest.store(held, std::memory_order_release);
}

Memtable::Held*& Memtable::pending(Node* node) {
    return node->pending;
}

const Memtable::Held* Memtable::visible(const Node* node, Sequence as_of, const RangeTombstones& range_tombstones) {
    const Held* held = node->newest.load(std::memory_order_acquire);
    while (held != nullptr && held->sequence > as_of) held = held->older;
    if (held != nullptr && !range_tombstones.empty() &&
        range_tombstones.holds(node->token, node->table, held->sequence))
        return nullptr;
    return held;
}

EntryKey Memtable::key_of(const Node* node) {
    return EntryKey{node->token, node->table, node->key()};
}

const Memtable::Held* Memtable::find(const EntryKey& key, Sequence as_of,
                                     const RangeTombstones& range_tombstones) const {
    const Chained chained = in_chain(key);
    if (chained.end != nullptr) return nullptr;
    const Node* node = chained.node != nullptr ? chained.node : seek(slice_of(key.token), key);
    if (node == nullptr || (node != chained.node && !node->is(key))) return nullptr;
    const Held* held = visible(node, as_of, range_tombstones);
    if (held != nullptr) prefetch(held);
    return held;
}

/// Returns the first node of one slice at or behind the key, which may belong to a later table.
const Memtable::Node* Memtable::seek(std::size_t slice, const EntryKey& key) const {
    const Link* at = heads(slice);
    const Node* next = nullptr;
    for (int level = height_.load(std::memory_order_relaxed) - 1; level >= 0; --level) {
        next = at[level].load(std::memory_order_acquire);
        while (next != nullptr && next->before(key)) {
            at = next->links();
            next = at[level].load(std::memory_order_acquire);
        }
    }
    return next;
}

const Memtable::Node* Memtable::first_from(std::size_t slice, const EntryKey& key, Token stop) const {
    for (const std::size_t last = slice_of(stop); slice <= last; ++slice)
        if (const Node* node = seek(slice, key); node != nullptr && node->table == key.table) return node;
    return nullptr;
}

const Memtable::Node* Memtable::at_or_after(const EntryKey& key, Token stop) const {
    return first_from(slice_of(key.token), key, stop);
}

const Memtable::Node* Memtable::after(const Node* node, Token stop) const {
    const Node* next = node->links()[0].load(std::memory_order_acquire);
    if (next != nullptr && next->table == node->table) return next;
    return first_from(slice_of(node->token) + 1, key_of(node), stop);
}

const Memtable::Node* Memtable::last_before(const EntryKey& key, bool end, Token stop) const {
    const auto is_before = [&](const Node* node) { return end ? node->table <= key.table : node->before(key); };
    for (std::size_t slice = slice_of(end ? ~Token{0} : key.token) + 1; slice-- > slice_of(stop);) {
        const Link* at = heads(slice);
        const Node* last = nullptr;
        for (int level = height_.load(std::memory_order_relaxed) - 1; level >= 0; --level) {
            const Node* next = at[level].load(std::memory_order_acquire);
            while (next != nullptr && is_before(next)) {
                last = next;
                at = next->links();
                next = at[level].load(std::memory_order_acquire);
            }
        }
        if (last != nullptr && last->table == key.table) return last;
    }
    return nullptr;
}

std::map<TableId, std::vector<const Memtable::Node*>> Memtable::nodes_by_table() const {
    std::map<TableId, std::vector<const Node*>> out;
    for (std::size_t slice = 0; slice <= slice_of(~Token{0}); ++slice) {
        const Node* node = heads(slice)[0].load(std::memory_order_acquire);
        for (; node != nullptr; node = node->links()[0].load(std::memory_order_acquire))
            out[node->table].push_back(node);
    }
    return out;
}

}  // namespace ashlar::lsm
