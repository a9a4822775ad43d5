// The places of one SSTable that could not be read. Any thread may add to the list or read it, without a lock.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "ashlar/types.h"
#include "table_format.h"

namespace ashlar::lsm {

/// An I/O error of the disk. Unlike a wrong checksum it may pass, so maintenance repeats the read (read_retries.h).
struct ReadError {
    /// A block counts as lost once this many retries in a row, a second apart, have failed.
    static constexpr std::uint32_t retries = 10;

    explicit ReadError(BlockPlace failed) : place(failed) {}

    const BlockPlace place;
    std::atomic<std::uint32_t> failures{1};  ///< It is 0 if the latest retry has succeeded.
};

/// A block, a section or the rest of a portion.
struct Fault {
    std::uint64_t offset = 0;
    std::uint64_t end = 0;
    TableId table;
    TokenRange tokens;
    std::shared_ptr<ReadError> read_error{};  ///< Null if the bytes were read, but are wrong or missing.
    std::string cause{};                      ///< What is wrong, without the name of the file or the offset.

    bool has_passed() const { return read_error != nullptr && read_error->failures == 0; }
    bool is_lost() const { return read_error == nullptr || read_error->failures > ReadError::retries; }
};

class FaultList {
public:
    FaultList() = default;
    FaultList(const FaultList&) = delete;
    FaultList& operator=(const FaultList&) = delete;
    ~FaultList() {
        for (const Link* link = newest_.load(); link != nullptr;) delete std::exchange(link, link->older);
    }

    /// Adds a fault unless the list has it already, or has corruption that includes it. Returns whether the place is
    /// lost.
    bool add(const Fault& fault) {
        const Link* newest = newest_.load(std::memory_order_acquire);
        std::size_t undecided = 0;
        for (const Link* link = newest; link != nullptr; link = link->older) {
            const Fault& known = link->fault;
            if (known.read_error == nullptr && known.offset <= fault.offset && fault.end <= known.end) return true;
            if (known.read_error == nullptr || fault.read_error == nullptr) continue;
            undecided += known.has_passed() || known.is_lost() ? 0 : 1;
            if (known.offset != fault.offset || known.read_error->place.bytes != fault.read_error->place.bytes ||
                known.end != fault.end)
                continue;
            std::uint32_t passed = 0;
            known.read_error->failures.compare_exchange_strong(passed, 1);
            return known.is_lost();
        }
        if (undecided >= undecided_max) return false;
        auto* added = new Link{fault, newest};
        while (!newest_.compare_exchange_weak(added->older, added, std::memory_order_acq_rel)) continue;
        return fault.is_lost();
    }

    /// Calls `wanted` for the faults that have not passed, from the newest on, until it returns true. Returns that
    /// fault, or nullptr.
    const Fault* find(const auto& wanted) const {
        for (const Link* link = newest_.load(std::memory_order_acquire); link != nullptr; link = link->older)
            if (!link->fault.has_passed() && wanted(link->fault)) return &link->fault;
        return nullptr;
    }

    /// Returns the faults that have not passed, in the order of their offsets, without those that a larger lost one
    /// includes.
    std::vector<Fault> all() const {
        std::vector<Fault> out;
        for (const Link* link = newest_.load(std::memory_order_acquire); link != nullptr; link = link->older)
            if (!link->fault.has_passed()) out.push_back(link->fault);
        std::ranges::stable_sort(out, {}, [](const Fault& fault) { return std::pair(fault.offset, ~fault.end); });
        std::uint64_t lost_to = 0;
        std::erase_if(out, [&](const Fault& fault) {
            return fault.end <= std::exchange(lost_to, std::max(lost_to, fault.is_lost() ? fault.end : 0));
        });
        return out;
    }

private:
    /// A disk that fails every read must not fill the memory. This is more than a file has portions, and any further
    /// errors are noted when they occur again.
    static constexpr std::size_t undecided_max = 2048;

    struct Link {
        Fault fault;
        const Link* older;
    };
    std::atomic<const Link*> newest_{nullptr};
};

}  // namespace ashlar::lsm
