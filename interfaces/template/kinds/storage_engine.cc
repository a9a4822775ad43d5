// A storage engine that keeps a sorted map in memory. It suits small tables that other nodes can rebuild.
//
// All changes happen on the event loop, so nothing needs a lock. A snapshot shares the map, and the first write after
// it copies the map, which limits this engine to some ten thousand entries. Nothing is stored on disk, so the engine is
// empty after every start.
//
// The contract is ashlar/storage_engine.h. An engine that writes files does so through host.disk(), in Work::run(), and
// declares the capability `persistent`. The contract suite then also cuts the power at every disk call.
#include <array>
#include <atomic>
#include <map>
#include <memory>
#include <vector>

#include "ashlar/plugin.h"
#include "ashlar/storage_engine.h"
#include "kit/text.h"

namespace {

using namespace ashlar;

constexpr const char* name = "sorted_map";

struct Key {
    Token token;
    TableId table;
    Bytes key;
    EntryKey at() const { return {token, table, key}; }
};
struct Before {
    using is_transparent = void;
    static EntryKey at(const Key& key) { return key.at(); }
    static EntryKey at(const EntryKey& key) { return key; }
    bool operator()(const auto& a, const auto& b) const { return at(a) < at(b); }
};
using Entries = std::map<Key, Bytes, Before>;

Found find_in(const std::shared_ptr<const Entries>& entries, const EntryKey& key) {
    Found found;
    if (const auto at = entries->find(key); at != entries->end()) {
        found.state = Found::State::present;
        found.borrowed = at->second;
        found.pin = entries;
    }
    return found;
}

class MapCursor final : public Cursor {
public:
    MapCursor(std::shared_ptr<const Entries> entries, ScanRange range)
        : entries_(std::move(entries)), range_(std::move(range)), next_(first()) {}

    Result<bool> next() noexcept override {
        for (;;) {
            if (next_ == (range_.reverse ? entries_->begin() : entries_->end())) return false;
            at_ = range_.reverse ? --next_ : next_++;
            if (!range_.tokens.holds(at_->first.token)) return false;
            if (range_.table.value == 0 || range_.table == at_->first.table) return true;
        }
    }
    EntryKey key() const noexcept override { return at_->first.at(); }
    View entry() const noexcept override { return at_->second; }

private:
    Entries::const_iterator first() const {
        const EntryKey after{range_.after_token, range_.after_table, range_.after_key};
        if (range_.reverse) {
            if (range_.resume && range_.after_token <= range_.tokens.last) return entries_->lower_bound(after);
            const Token last = range_.tokens.last;
            return last == ~Token{0} ? entries_->end() : entries_->lower_bound(EntryKey{last + 1, {}, {}});
        }
        if (range_.resume && range_.after_token >= range_.tokens.first) return entries_->upper_bound(after);
        return entries_->lower_bound(EntryKey{range_.tokens.first, {}, {}});
    }

    std::shared_ptr<const Entries> entries_;
    ScanRange range_;
    Entries::const_iterator next_, at_;
};

class MapSnapshot final : public Snapshot {
public:
    MapSnapshot(std::shared_ptr<const Entries> entries, std::shared_ptr<const void> alive)
        : entries_(std::move(entries)), alive_(std::move(alive)) {}
    Result<Found> get(const EntryKey& key) const noexcept override { return find_in(entries_, key); }
    Result<std::unique_ptr<Cursor>> scan(const ScanRange& range) const noexcept override {
        return std::unique_ptr<Cursor>(new MapCursor(entries_, range));
    }

private:
    std::shared_ptr<const Entries> entries_;
    std::shared_ptr<const void> alive_;
};

class SortedMap final : public StorageEngine {
public:
    SortedMap(Host& host, std::uint64_t capacity_bytes) : joiner_(host.joiner()), capacity_bytes_(capacity_bytes) {}

    Result<Sequence> apply(std::span<const Write> batch) noexcept override {
        Entries made;  // The batch is applied completely or not at all.
        std::uint64_t more = 0;
        for (const Write& write : batch) {
            const auto again = made.find(write.key);
            const auto held = entries_->find(write.key);
            Result<Bytes> entry = Bytes(write.entry);
            if (again != made.end() || held != entries_->end())
                entry = joiner_.join(write.key.table, again != made.end() ? again->second : held->second, write.entry);
            if (!entry) return entry.error();
            more += write.key.key.size() + entry->size();
            made.insert_or_assign(Key{write.key.token, write.key.table, Bytes(write.key.key)}, std::move(*entry));
        }
        if (bytes_ + more > capacity_bytes_)
            return fail(Code::no_space, kit::text(name, " holds ", bytes_, " bytes and is limited to ", capacity_bytes_,
                                                  ": raise capacity_bytes, or drop a table"));
        for (auto& [key, entry] : made) put(key, std::move(entry));
        return applied_ += batch.size();
    }

    std::unique_ptr<Work> sync(SyncDepth) noexcept override { return nullptr; }
    Result<Found> get(const EntryKey& key) noexcept override { return find_in(entries_, key); }
    std::shared_ptr<const Snapshot> snapshot() noexcept override {
        return std::make_shared<MapSnapshot>(entries_, alive_);
    }

    /// Starts a clean-up of all entries if the node has allowed tombstones to be purged and no snapshot is open.
    /// Expired values stay in the map until such a clean-up.
    std::unique_ptr<Work> maintain(std::uint64_t, WallTime now) noexcept override {
        if (allowed_.empty() || alive_.use_count() > 1) return nullptr;
        return std::make_unique<CleanUp>(*this, now);
    }

    std::unique_ptr<Work> checkpoint(const std::string&) noexcept override { return std::make_unique<NoFiles>(); }
    std::unique_ptr<ScrubWork> scrub() noexcept override { return std::make_unique<NothingToRead>(); }

    Result<void> retire(const Retirement& retirement) noexcept override {
        if (!retirement.whole) {
            allowed_.push_back(retirement);
            return {};
        }
        std::vector<Key> gone;
        for (const auto& [key, entry] : *entries_)
            if (covers(retirement, key)) gone.push_back(key);
        for (const Key& key : gone) put(key, {});
        return {};
    }

    EngineStats stats() const noexcept override {
        EngineStats out;
        out.entries_estimate = entries_->size();
        out.memory_bytes = bytes_;
        out.applied = out.synced = applied_;
        return out;
    }

private:
    /// Purges tombstones. The map is scanned in finish(), on the event loop, because run() is on another thread.
    class CleanUp final : public Work {
    public:
        CleanUp(SortedMap& engine, WallTime now) : engine_(engine), now_(now) {}
        void run() noexcept override {}
        Result<void> finish() noexcept override { return engine_.clean_up(now_); }

    private:
        SortedMap& engine_;
        WallTime now_;
    };
    class NoFiles final : public Work {
        void run() noexcept override {}
        Result<void> finish() noexcept override { return fail(Code::unsupported, kit::text(name, " has no files")); }
    };
    class NothingToRead final : public ScrubWork {
        void run() noexcept override {}
        Result<void> finish() noexcept override { return {}; }
    };

    /// Stores an entry. An empty entry removes the key.
    void put(const Key& key, Bytes entry) {
        if (entries_.use_count() > 1) entries_ = std::make_shared<Entries>(*entries_);
        // Another thread may just have released its snapshot of this map. The fence ensures that its reads are complete
        // before the map is changed.
        std::atomic_thread_fence(std::memory_order_acquire);
        const auto held = entries_->find(key);
        if (held != entries_->end()) {
            bytes_ -= key.key.size() + held->second.size();
            entries_->erase(held);
        }
        if (entry.empty()) return;
        bytes_ += key.key.size() + entry.size();
        entries_->emplace(key, std::move(entry));
    }

    static bool covers(const Retirement& one, const Key& key) {
        return (one.table.value == 0 || one.table == key.table) && one.tokens.holds(key.token);
    }

    Result<void> clean_up(WallTime now) {
        if (alive_.use_count() > 1) return {};  // A snapshot was taken meanwhile, so try again later.
        const std::vector<Retirement> allowed = std::move(allowed_);
        allowed_.clear();
        std::vector<std::pair<Key, Bytes>> changed;
        for (const auto& [key, entry] : *entries_) {
            Keep keep{now, {}};
            for (const Retirement& one : allowed)
                if (covers(one, key)) keep.forget_before = std::max(keep.forget_before, one.forget_before);
            Result<Bytes> kept = joiner_.settle(key.table, entry, keep);
            if (!kept) return kept.error();
            if (*kept != entry) changed.emplace_back(key, std::move(*kept));
        }
        for (auto& [key, entry] : changed) put(key, std::move(entry));
        return {};
    }

    const Joiner& joiner_;
    std::uint64_t capacity_bytes_;
    std::shared_ptr<Entries> entries_ = std::make_shared<Entries>();
    std::shared_ptr<const void> alive_ = std::make_shared<char>();  ///< Each snapshot holds a reference.
    std::vector<Retirement> allowed_;  ///< The node's pending requests to purge tombstones.
    std::uint64_t bytes_ = 0;
    Sequence applied_ = 0;
};

constexpr std::array settings{
    SettingSpec{"capacity_bytes", SettingType::bytes, "64MiB", 1 << 16, std::int64_t{1} << 40, nullptr,
                "Maximum memory for keys and entries. Writes that would exceed it are rejected."},
};

Result<std::unique_ptr<StorageEngine>> make(Host& host, const Settings& given) {
    return std::unique_ptr<StorageEngine>(
        new SortedMap(host, static_cast<std::uint64_t>(given.integer("capacity_bytes"))));
}

}  // namespace

ASHLAR_PLUGIN(storage_engine, StorageEngine, name, "1.0.0", "Stores entries in a sorted map in memory.", deterministic,
              settings, make)
