// How many requests this node serves as a replica, for each partition of the wanted ring.
//
// Counting is an addition. The counts are halved every minute, and so is the time that they stand for: what they say of
// a minute is right at any moment. A partition that the next ring cuts differently takes its counts along. Where one
// partition has a quarter of all requests or more, the hottest key in it is looked for. Loop only.
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "ashlar/ring.h"
#include "ring/hot_key.h"

namespace ashlar::ring {

/// Of the partitions `from` and `to`, given by their first tokens: which have tokens in common.
struct CommonPart {
    std::size_t from = 0;
    std::size_t to = 0;
    std::uint32_t parts = 1;  ///< into so many is `from` cut; which of them has most of it nobody knows
};
std::vector<CommonPart> common_parts(const std::vector<Token>& from, const std::vector<Token>& to);

class PartitionLoads {
public:
    /// Counts by the partitions of this ring from now on.
    void follow(std::shared_ptr<const Ring> ring);
    void follow(Separators separators) { separators_ = std::move(separators); }

    void read(const EntryKey& key) {
        wire::PartitionLoad& load = of(key);
        ++load.reads;
        ++served_;
    }
    void write(const EntryKey& key, std::size_t bytes) {
        wire::PartitionLoad& load = of(key);
        ++load.writes;
        ++served_;
        load.written_bytes += bytes;
    }

    /// Whether hot_key() was looked at.
    bool pump(Instant now);
    Instant due() const { return look_at_; }

    /// Returns one element for each partition.
    std::vector<wire::PartitionLoad> loads() const { return loads_.empty() ? no_loads() : loads_; }
    /// So much time the counts stand for.
    Duration counted(Instant now) const { return before_ + (now - since_); }
    /// All requests since the start.
    std::uint64_t served() const { return served_; }
    /// Without a table: there is none.
    const wire::HotKey& hot_key() const { return hot_key_; }

private:
    wire::PartitionLoad& of(const EntryKey& key) {
        if (loads_.empty()) [[unlikely]]
            allocate();
        const std::size_t at = shift_ != 0 ? static_cast<std::size_t>(key.token >> shift_) : search(key.token);
        if (at == watched_) search_.see(key, separators_);
        return loads_[at];
    }
    std::vector<wire::PartitionLoad> no_loads() const;
    void allocate();
    std::size_t search(Token token) const;
    void halve();
    void look_for_hot_key(Instant now);

    static constexpr std::size_t nothing = ~std::size_t{0};

    std::shared_ptr<const Ring> ring_;        ///< nullptr before the first ring, when all tokens count as one partition
    std::vector<wire::PartitionLoad> loads_;  ///< empty until the first request
    unsigned shift_ = 0;  ///< equal partitions: a token's is found by its first bits; 0: by a search
    Duration before_{0};  ///< the counts stand for so much time before `since_`
    Instant since_{0};
    Instant look_at_{0};
    std::uint64_t served_ = 0;
    std::size_t watched_ = nothing;  ///< the partition in which a key is looked for
    HotKeySearch search_;
    Separators separators_;
    wire::HotKey hot_key_;
};

}  // namespace ashlar::ring
