#include "lookup.h"

namespace ashlar::lsm {
namespace {

/// Gathers the pieces of one entry.
class Pieces {
public:
    Pieces(const Joiner& joiner, TableId table) : joiner_(joiner), table_(table) {}

    Result<void> add(View entry, std::shared_ptr<const void> pin) {
        if (found.state == Found::State::absent) {
            found.state = Found::State::present;
            found.borrowed = entry;
            found.pin = std::move(pin);
            return {};
        }
        auto joined = joiner_.join(table_, found.entry(), entry);
        if (!joined) return joined.error();
        found.owned = std::move(*joined);
        found.borrowed = {};
        found.pin.reset();
        return {};
    }

    Found found;

private:
    const Joiner& joiner_;
    TableId table_;
};

/// What memory holds of a key, from the newest on.
struct InMemory {
    const Memtable::Held* newest = nullptr;
    bool ends_search = false;

    Result<void> gather(const Version& version, const Memtable& active, Sequence as_of, const EntryKey& key,
                        Pieces& pieces) {
        if (auto done = look(active, as_of, key, version, pieces); !done) return done;
        for (auto frozen = version.frozen.rbegin(); frozen != version.frozen.rend() && !ends_search; ++frozen)
            if (auto done = look(**frozen, as_of, key, version, pieces); !done) return done;
        return {};
    }

private:
    Result<void> look(const Memtable& memtable, Sequence as_of, const EntryKey& key, const Version& version,
                      Pieces& pieces) {
        const Memtable::Held* held = memtable.find(key, as_of, *version.range_tombstones);
        if (held == nullptr) return {};
        if (newest == nullptr) newest = held;
        ends_search = held->is_whole(version.loaded_at);
        return pieces.add(held->entry(), nullptr);
    }
};

/// More would hold up other requests for longer than a lane takes to fetch them.
constexpr int loop_blocks_max = 2;

/// False: a block is not at hand.
Result<bool> gather_from_files(const Version& version, const EntryKey& key, Reach reach, BlockCache& cache,
                               Pieces& pieces) {
    const RangeTombstones& range_tombstones = *version.range_tombstones;
    const std::uint64_t hash = bloom_hash(key);
    int read = 0;
    auto ask = [&](const Table& table) -> Result<bool> {
        if (!range_tombstones.empty() && range_tombstones.holds(key.token, key.table, table.facts())) return true;
        auto got =
            table.get(key, hash, reach == Reach::memory && read >= loop_blocks_max ? Reach::cache : reach, cache);
        if (!got) return got.error();
        read += got->reads;
        if (got->state == Found::State::present)
            if (auto done = pieces.add(got->entry, std::move(got->pin)); !done) return done.error();
        return got->state != Found::State::needs_disk;
    };
    for (const TablePtr& table : version.levels[0])
        if (auto at_hand = ask(*table); !at_hand || !*at_hand) return at_hand;
    for (std::size_t level = 1; level < level_count; ++level) {
        const Table* table = version.levels[level].empty() ? nullptr : version.table_for(level, key);
        if (table == nullptr) continue;
        if (auto at_hand = ask(*table); !at_hand || !*at_hand) return at_hand;
    }
    return true;
}

}  // namespace

Result<Found> look_up(const Version& version, const Memtable& active, Sequence as_of, const EntryKey& key, Reach reach,
                      const Joiner& joiner, BlockCache& cache) {
    Pieces pieces(joiner, key.table);
    InMemory memory;
    if (auto done = memory.gather(version, active, as_of, key, pieces); !done) return done.error();
    if (!memory.ends_search) {
        auto at_hand = gather_from_files(version, key, reach, cache, pieces);
        if (!at_hand) return at_hand.error();
        if (!*at_hand) {
            Found unknown;
            unknown.state = Found::State::needs_disk;
            return unknown;
        }
    }
    if (memory.newest != nullptr && pieces.found.entry() == memory.newest->entry())
        memory.newest->whole.store(true, std::memory_order_relaxed);
    return std::move(pieces.found);
}

}  // namespace ashlar::lsm
