// Adapts LevelDB to the engine benchmark, with the same size settings as the lsm engine. LevelDB compacts in the
// background and offers no way to wait until compaction has finished.
#include "store.h"

#ifdef ASHLAR_HAVE_LEVELDB

#include <leveldb/cache.h>
#include <leveldb/db.h>
#include <leveldb/filter_policy.h>

#include <atomic>
#include <thread>

namespace ashlar::bench {
namespace {

class LevelStore final : public Store {
public:
    LevelStore(const std::string& directory, const Sizes& sizes)
        : cache_(leveldb::NewLRUCache(sizes.block_cache_bytes)), filter_(leveldb::NewBloomFilterPolicy(10)) {
        leveldb::Options options;
        options.create_if_missing = true;
        options.write_buffer_size = sizes.memtable_bytes;
        options.max_file_size = sizes.table_bytes;
        options.block_cache = cache_.get();
        options.filter_policy = filter_.get();
        leveldb::DB* db = nullptr;
        must(leveldb::DB::Open(options, directory, &db));
        db_.reset(db);
    }

    std::string name() const override { return "leveldb"; }

    std::uint64_t write(std::span<const KeyNumber> keys, std::uint32_t round) override {
        for (KeyNumber key : keys) must(db_->Put({}, key_bytes(key), value_bytes(key, round)));
        return 0;
    }
    void settle() override { db_->CompactRange(nullptr, nullptr); }

    std::uint64_t read(std::span<const KeyNumber> keys) override {
        std::uint64_t right = 0;
        std::string value;
        for (KeyNumber key : keys) {
            const leveldb::Status status = db_->Get({}, key_bytes(key), &value);
            if (!status.IsNotFound()) must(status);
            if (status.ok() && value.size() == value_length) ++right;
        }
        return right;
    }

    std::uint64_t scan() override {
        std::uint64_t keys = 0;
        const std::unique_ptr<leveldb::Iterator> at(db_->NewIterator({}));
        for (at->SeekToFirst(); at->Valid(); at->Next())
            if (at->value().size() == value_length) ++keys;
        must(at->status());
        return keys;
    }

    Durable durable(std::uint32_t writers, double seconds, std::uint32_t round) override {
        Durable out;
        std::vector<std::vector<double>> latencies(writers);
        std::atomic<std::uint64_t> writes{0};
        const double start = now_seconds();
        std::vector<std::thread> threads;
        for (std::uint32_t w = 0; w < writers; ++w)
            threads.emplace_back([&, w] {
                leveldb::WriteOptions synced;
                synced.sync = true;
                for (double begun = now_seconds(); begun < start + seconds; begun = now_seconds()) {
                    const auto key = static_cast<KeyNumber>(writes.fetch_add(1) % 50'000);
                    must(db_->Put(synced, key_bytes(key), value_bytes(key, round)));
                    latencies[w].push_back((now_seconds() - begun) * 1e6);
                }
            });
        for (std::thread& thread : threads) thread.join();
        out.seconds = now_seconds() - start;
        out.writes = writes;
        for (auto& some : latencies) out.latencies_us.insert(out.latencies_us.end(), some.begin(), some.end());
        return out;
    }

private:
    static void must(const leveldb::Status& status) {
        if (!status.ok()) give_up("leveldb", status.ToString());
    }
    std::unique_ptr<leveldb::Cache> cache_;
    std::unique_ptr<const leveldb::FilterPolicy> filter_;
    std::unique_ptr<leveldb::DB> db_;
};

}  // namespace

std::unique_ptr<Store> open_level(const std::string& directory, const Sizes& sizes) {
    return std::make_unique<LevelStore>(directory, sizes);
}

}  // namespace ashlar::bench

#else

namespace ashlar::bench {

std::unique_ptr<Store> open_level(const std::string&, const Sizes&) {
    return nullptr;
}

}  // namespace ashlar::bench

#endif
