// The places of one SSTable that could not be read. Any thread may add to the list or read it, without a lock.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "ashlar/types.h"

namespace ashlar::lsm {

/// A block, a section or the rest of a portion.
struct Fault {
    std::uint64_t offset = 0;
    std::uint64_t end = 0;
    TableId table;
    TokenRange tokens;
    bool is_corrupt = true;  ///< If not, then the disk reported an error, which may pass.
    std::string cause{};     ///< What is wrong, without the name of the file or the offset.
};

class FaultList {
public:
    FaultList() = default;
    FaultList(const FaultList&) = delete;
    FaultList& operator=(const FaultList&) = delete;
    ~FaultList() {
        for (const Link* link = newest_.load(); link != nullptr;) delete std::exchange(link, link->older);
    }

    /// Adds a fault unless the list has one that includes it, and returns the one that is in the list.
    Fault add(const Fault& fault) {
        const Link* newest = newest_.load(std::memory_order_acquire);
        for (const Link* link = newest; link != nullptr; link = link->older)
            if (const Fault& known = link->fault;
                known.offset <= fault.offset && fault.end <= known.end && known.is_corrupt >= fault.is_corrupt)
                return known;
        auto* added = new Link{fault, newest};
        while (!newest_.compare_exchange_weak(added->older, added, std::memory_order_acq_rel)) continue;
        return fault;
    }

    /// Calls `wanted` for the faults, from the newest on, until it returns true. Returns that fault, or nullptr.
    const Fault* find(const auto& wanted) const {
        for (const Link* link = newest_.load(std::memory_order_acquire); link != nullptr; link = link->older)
            if (wanted(link->fault)) return &link->fault;
        return nullptr;
    }

    /// Returns the faults in the order of their offsets, without those that a larger one includes.
    std::vector<Fault> all() const {
        std::vector<Fault> out;
        for (const Link* link = newest_.load(std::memory_order_acquire); link != nullptr; link = link->older)
            out.push_back(link->fault);
        std::ranges::stable_sort(out, {}, [](const Fault& fault) { return std::pair(fault.offset, ~fault.end); });
        std::uint64_t corrupt_to = 0;
        std::erase_if(out, [&](const Fault& fault) {
            return fault.end <= std::exchange(corrupt_to, std::max(corrupt_to, fault.is_corrupt ? fault.end : 0));
        });
        return out;
    }

private:
    struct Link {
        Fault fault;
        const Link* older;
    };
    std::atomic<const Link*> newest_{nullptr};
};

}  // namespace ashlar::lsm
