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
    bool is_active = false;

protected:
    ~WriteObserver() = default;
};

using WriteObservers = std::vector<WriteObserver*>;

}  // namespace ashlar::tables
