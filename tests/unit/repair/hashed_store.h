// A test fixture with one table in a bundled storage engine, and the table's Merkle tree.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "faulty_disk.h"
#include "hash_driver.h"
#include "kit/text.h"
#include "node/entry_joiner.h"
#include "rack.h"
#include "repair/hash_tree/tree_codec.h"

namespace ashlar::repair {

inline constexpr TableId summed_table{7};

struct StoreOptions {
    std::uint32_t full = 8;
    std::string engine = "memory";
    std::string resolver = "dotted_version_vector";
    std::map<std::string, std::string> settings = {};
    std::size_t waiting_most = 32'768;
};

/// Counts the entries that hashing reads.
class CountingJoiner final : public Joiner {
public:
    explicit CountingJoiner(const Joiner& joiner) : joiner_(joiner) {}
    Result<Bytes> join(TableId table, View a, View b) const noexcept override { return joiner_.join(table, a, b); }
    Result<Bytes> settle(TableId table, View entry, const Keep& keep) const noexcept override {
        ++entries;
        return joiner_.settle(table, entry, keep);
    }
    mutable std::size_t entries = 0;

private:
    const Joiner& joiner_;
};

class HashedStore {
public:
    explicit HashedStore(std::uint32_t full = 8) : HashedStore(StoreOptions{full}) {}
    explicit HashedStore(StoreOptions given) : options(std::move(given)) { restart(); }

    static Bytes key_at(Token token) { return kit::text("key ", token); }
    /// Writes a value without a causal context, which adds a sibling.
    void put(Token token, View value, WallTime expires = {}) {
        Change change;
        change.value = value;
        change.wall = WallTime{1};
        change.expires = expires;
        write(token, change, false);
    }
    /// Writes a tombstone that replaces all versions of the key.
    void remove(Token token, WallTime wall = WallTime{1}) {
        Change change;
        change.remove = true;
        change.wall = wall;
        write(token, change, true);
    }
    /// Stores an entry. Unless `tracks` is set, the write bypasses the tree and makes its leaf stale.
    void apply(const EntryKey& key, View entry) {
        const Write writes[] = {Write{key, entry}};
        if (!tracks) trees->forest.tree(key.table).mark(key.token);
        StorageEngine& target = tracks ? trees->tracked : *engine;
        if (target.apply(writes)) return;
        maintain();
        ASSERT_TRUE(target.apply(writes));
    }
    Bytes held(const EntryKey& key) {
        const auto snapshot = engine->snapshot();
        return Bytes(snapshot->get(key)->entry());
    }
    void maintain(WallTime now = {}) {
        const auto carry_out = [](const std::unique_ptr<Work>& work) {
            if (work == nullptr) return false;
            work->run();
            return work->finish().has_value();
        };
        carry_out(engine->sync(SyncDepth::synced));
        while (carry_out(engine->maintain(1 << 20, now))) continue;
    }

    /// Forgets the trees, as a crash does.
    void restart() {
        trees.reset();
        trees = std::make_unique<HashDriver>(*engine, counting, options.full, options.waiting_most);
    }
    void restart_with_saved_trees() {
        bool has_more = false;
        trees->forest.note_all_changed();
        Bytes file = encode_tree_header({});
        file += encode_tree_chunk(trees->forest.take_changed(~std::size_t{0}, has_more), keep.now, file.size());
        restart();
        trees->forest.restore(std::move(read_trees(file)->buckets));
    }

    /// Divides the trees into this many partitions of equal size, and returns the partitions.
    std::vector<TokenRange> divide(Token count) {
        std::vector<TokenRange> partitions;
        std::vector<Token> firsts;
        const Token width = ~Token{0} / count + 1;
        for (Token part = 0; part < count; ++part) {
            firsts.push_back(part * width);
            partitions.push_back({part * width, part * width + (width - 1)});
        }
        trees->forest.divide(std::make_shared<const std::vector<Token>>(firsts));
        return partitions;
    }
    Result<HashReport> ask(std::vector<TokenRange> pieces, bool by_token = false) {
        return trees->ask(HashRequest{summed_table, keep, by_token, std::move(pieces)});
    }
    Content sum(const TokenRange& range) {
        const auto report = ask({range});
        if (report) return report->pieces.front();
        ADD_FAILURE() << report.error().detail;
        return {};
    }
    Delta truth(const TokenRange& range) { return plain_hash_of(*engine, joiner, summed_table, range, keep); }
    /// Checks the hash of a range, and returns the number of scans that it took.
    std::int64_t expect_true(const TokenRange& range) {
        const std::int64_t before = trees->scans();
        const Content told = sum(range);
        const Delta held = truth(range);
        EXPECT_EQ(told.sum, held.sum) << range.first << ".." << range.last;
        EXPECT_EQ(told.keys, held.keys);
        return trees->scans() - before;
    }

    const StoreOptions options;
    Keep keep{WallTime{1'000}, WallTime{0}};
    bool tracks = true;
    sim::FaultyDisk disk;

private:
    template <class Contract>
    sim::Made<Contract> make(PluginKind kind, View name, Host& host) {
        return std::move(*sim::make_plugin<Contract>(*sim::find_plugin(kind, name), host, options.settings));
    }
    void write(Token token, Change change, bool replaces) {
        const Bytes name = key_at(token);
        const EntryKey key{token, summed_table, name};
        const Bytes before = replaces ? held(key) : Bytes();
        Reading reading;
        ASSERT_TRUE(before.empty() || resolver->read(before, keep.now, reading));
        change.context = reading.context;
        change.dot = Dot{Actor{NodeId{1}, 1, 0}, ++counter_};
        const auto entry = resolver->update(before, change);
        ASSERT_TRUE(entry);
        apply(key, *entry);
    }

    std::uint64_t counter_ = 0;
    node::EntryJoiner no_resolvers_{{}};
    sim::PlainHost resolver_host_{disk, no_resolvers_};

public:
    sim::Made<ConflictResolver> resolver =
        make<ConflictResolver>(PluginKind::conflict_resolver, options.resolver, resolver_host_);
    node::EntryJoiner joiner{{{options.resolver, resolver.get()}}};
    CountingJoiner counting{joiner};
    sim::PlainHost host{disk, joiner};
    sim::Made<StorageEngine> engine = make<StorageEngine>(PluginKind::storage_engine, options.engine, host);
    std::unique_ptr<HashDriver> trees;
};

}  // namespace ashlar::repair
