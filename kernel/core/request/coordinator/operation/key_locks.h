// Locks that let one write at a time read and replace the entry of a key, while the others queue.
//
// Without them, two writes could build on the same stored entry, and a resolver with per-key counters would give both
// versions the same dot (Riak's kv679 bugs). A write that finishes within one step needs no lock.
#pragma once

#include <algorithm>
#include <deque>
#include <map>
#include <utility>

#include "ashlar/types.h"
#include "base/slab.h"
#include "kit/invariant.h"

namespace ashlar::request {

class KeyLocks {
public:
    bool busy(TableId table, View key) const {
        return !locks_.empty() && locks_.find(Place(table, key)) != locks_.end();
    }
    /// Returns the holder of the key's lock if other writes wait for it, and otherwise a default ID.
    base::SlotId blocker(TableId table, View key) const {
        const auto at = locks_.find(Place(table, key));
        return at == locks_.end() || at->second.waiting.empty() ? base::SlotId{} : at->second.holder;
    }
    /// The key must not be busy.
    void hold(TableId table, View key, base::SlotId who) { locks_[Key{table, Bytes(key)}].holder = who; }
    /// Queues after the holder.
    void join(TableId table, View key, base::SlotId who) {
        const auto at = locks_.find(Place(table, key));
        kit::invariant(at != locks_.end(), "a write queues only for a key that is locked");
        at->second.waiting.push_back(who);
    }
    /// The holder has moved to another slot.
    void rename(TableId table, View key, base::SlotId was, base::SlotId now) {
        auto at = locks_.find(Place(table, key));
        if (at != locks_.end() && at->second.holder == was) at->second.holder = now;
    }
    /// Releases the lock or leaves the queue. Returns the next holder, if there is a new one.
    base::SlotId leave(TableId table, View key, base::SlotId who) {
        if (locks_.empty()) return {};
        auto at = locks_.find(Place(table, key));
        if (at == locks_.end()) return {};
        Lock& lock = at->second;
        if (lock.holder != who) {
            lock.waiting.erase(std::remove(lock.waiting.begin(), lock.waiting.end(), who), lock.waiting.end());
            return {};
        }
        if (lock.waiting.empty()) {
            locks_.erase(at);
            return {};
        }
        lock.holder = lock.waiting.front();
        lock.waiting.pop_front();
        return lock.holder;
    }

private:
    using Key = std::pair<TableId, Bytes>;
    using Place = std::pair<TableId, View>;
    struct Order {
        using is_transparent = void;
        template <class A, class B>
        bool operator()(const A& a, const B& b) const {
            if (a.first != b.first) return a.first < b.first;
            return View(a.second) < View(b.second);
        }
    };
    struct Lock {
        base::SlotId holder;
        std::deque<base::SlotId> waiting;
    };
    std::map<Key, Lock, Order> locks_;
};

}  // namespace ashlar::request
