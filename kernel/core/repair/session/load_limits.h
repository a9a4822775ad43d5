// Decides which fetched ranges are worth a bulk load (range_load.h), and how many loads may hold memory at once.
//
// Event loop only.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>

#include "port/limits.h"

namespace ashlar::repair {

class LoadLimits {
public:
    /// Entitles a load to its memory until it is reset or destroyed.
    using Slot = std::shared_ptr<const void>;

    /// A smaller range is written like any other entries, because a file of its own would be too small.
    std::uint64_t bytes_least = 4 << 20;

    /// Returns nullptr if all slots are taken. One load can always run, and further ones share half of scan_bytes.
    Slot take_slot(const port::Limits& limits) const {
        const std::uint64_t slots = std::min(1 + limits.scan_bytes / 2 / slot_bytes, slots_most);
        return static_cast<std::uint64_t>(taken_.use_count()) <= slots ? taken_ : nullptr;
    }

private:
    /// The memory of a load: two pages, and the buffers of the file that the engine is building.
    static constexpr std::uint64_t slot_bytes = 2 << 20;
    static constexpr std::uint64_t slots_most = 8;

    Slot taken_ = std::make_shared<char>();  ///< Every slot is a copy of this pointer.
};

}  // namespace ashlar::repair
