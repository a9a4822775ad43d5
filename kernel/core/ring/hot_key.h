// Finds the key that gets more than half of the requests to a partition, if there is one.
//
// Requests are sampled at irregular intervals, because clients may cycle through the same keys. The first samples elect
// a candidate by the Boyer-Moore majority vote, and the rest measure how often it is requested, so only one key is
// stored. A key group counts as one key, because rebalancing cannot separate its keys. Event loop only.
#pragma once

#include <map>
#include <optional>

#include "ashlar/types.h"
#include "ring/key_groups.h"
#include "wire/message.h"

namespace ashlar::ring {

/// A hot key is truncated to this length for gossip.
inline constexpr std::size_t hot_key_bytes = 128;

/// For each table that has key groups, the character that ends the group's prefix in a key.
using Separators = std::map<TableId, char>;

class HotKeySearch {
public:
    /// Starts a new search, which samples one in `stride` requests on average.
    void begin(std::uint32_t stride);
    void see(const EntryKey& key, const Separators& separators) {
        if (left_ > 0 && --until_ == 0) look(key, separators);
    }
    bool ended() const { return left_ == 0; }
    /// Returns the key that more than half of the samples had, once the search has ended. `load_milli` is left unset.
    std::optional<wire::HotKey> found() const;

private:
    void look(const EntryKey& key, const Separators& separators);
    void name(View key, bool goes_on);

    std::uint32_t stride_ = 1;
    std::uint32_t until_ = 1;  ///< The number of requests until the next sample.
    std::uint64_t mixed_ = 0;  ///< The state of the generator for the sampling intervals.
    std::uint32_t left_ = 0;   ///< The number of samples still to take.
    std::uint32_t votes_ = 0;  ///< The candidate's lead during the vote, and afterwards the samples that match it.
    std::uint64_t hash_ = 0;   ///< The hash of the candidate.
    wire::HotKey candidate_;
};

/// Tells whether one key or key group received most of the bytes of a series of writes. This is the same majority vote,
/// weighted by size. It always finds a key that has more than three quarters, and never one that has half or less.
class WriteMajority {
public:
    void add(Token token, std::uint64_t bytes) {
        total_ += bytes;
        if (token == leader_) {
            lead_ += bytes;
        } else if (bytes <= lead_) {
            lead_ -= bytes;
        } else {
            leader_ = token;
            lead_ = bytes - lead_;
        }
    }
    bool exists() const { return 2 * lead_ > total_; }

private:
    Token leader_ = 0;
    std::uint64_t lead_ = 0, total_ = 0;
};

}  // namespace ashlar::ring
