// Finds the key that gets more than half of the requests to a partition, if there is one.
//
// Requests are sampled at irregular intervals, because clients may cycle through the same keys. The first samples elect
// a candidate by the Boyer-Moore majority vote, and the rest measure its share, so only one key is ever stored. The
// keys of a group count as one key, because no plan can separate them. Event loop only.
#pragma once

#include <map>
#include <optional>

#include "ashlar/types.h"
#include "ring/key_groups.h"
#include "wire/message.h"

namespace ashlar::ring {

/// A hot key is truncated to this length for gossip.
inline constexpr std::size_t hot_key_bytes = 128;

/// The separator of each table that has key groups.
using Separators = std::map<TableId, char>;

class HotKeySearch {
public:
    /// Starts a new search, which samples one in `stride` requests on average.
    void begin(std::uint32_t stride);
    void see(const EntryKey& key, const Separators& separators) {
        if (left_ > 0 && --until_ == 0) look(key, separators);
    }
    bool ended() const { return left_ == 0; }
    /// After the search has ended, returns the key with more than half of the samples. Its `load_milli` is not set.
    std::optional<wire::HotKey> found() const;

private:
    void look(const EntryKey& key, const Separators& separators);
    void name(View key, bool goes_on);

    std::uint32_t stride_ = 1;
    std::uint32_t until_ = 1;  ///< The number of requests until the next sample.
    std::uint64_t mixed_ = 0;  ///< The state of the generator for the sampling intervals.
    std::uint32_t left_ = 0;   ///< The number of samples still to take.
    std::uint32_t votes_ = 0;  ///< The candidate's lead during the vote, and afterwards its number of samples.
    std::uint64_t hash_ = 0;   ///< The hash of the candidate.
    wire::HotKey candidate_;
};

}  // namespace ashlar::ring
