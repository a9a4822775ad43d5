// Compares the source with the target. It takes no lock and writes nothing, so it can run beside the mirror.
//
// A difference may merely be a write that has not been mirrored yet. Such a key is read again once the mirror's
// recovery point has passed the first read, and is reported only if it still differs and has not changed at the source.
#pragma once

#include "mirror/link.h"

namespace ashlar::cli::mirror {

enum class Mismatch : std::uint8_t { only_at_source, only_at_target, different };

struct Comparison {
    std::int64_t keys = 0;
    std::array<std::int64_t, 3> mismatches = {};  ///< Indexed by Mismatch.
    std::int64_t changing = 0;  ///< Keys that were written during the comparison, so that they could not be compared.
};

using MismatchHandler = std::function<void(const std::string& key, Mismatch mismatch)>;

Result<Comparison> compare_tables(Link& link, const Share& share, const MismatchHandler& on_mismatch);

}  // namespace ashlar::cli::mirror
