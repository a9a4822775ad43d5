// The interface through which a module learns of the writes that this node stores. Event loop only.
#pragma once

#include <span>
#include <vector>

#include "ashlar/storage_engine.h"

namespace ashlar::tables {

class WriteObserver {
public:
    /// Is called for every batch that the storage engine has accepted, but only while `is_active` is set.
    virtual void written(std::span<const Write> batch) = 0;
    /// Whether the observer must see each write in these tokens. If none does, entries
    /// that are fetched from other replicas may be stored in a bulk load, for which written() is not called.
    virtual bool needs_writes(TableId table, const TokenRange& tokens) = 0;
    bool is_active = false;

protected:
    ~WriteObserver() = default;
};

using WriteObservers = std::vector<WriteObserver*>;

inline bool needs_writes(const WriteObservers& observers, TableId table, const TokenRange& tokens) {
    for (WriteObserver* observer : observers)
        if (observer->is_active && observer->needs_writes(table, tokens)) return true;
    return false;
}

}  // namespace ashlar::tables
