// Counts the requests that this node serves as a replica, for each partition of the newest ring.
//
// Every minute the counts are halved, and so is the period that they represent, so old requests fade from the rate. If
// a new ring has other boundaries, the counts are divided among the new partitions. If one partition gets at least a
// quarter of all requests, it is searched for a hot key. Event loop only.
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "ashlar/ring.h"
#include "ring/hot_key.h"

namespace ashlar::ring {

/// An overlap between a partition of one ring and a partition of another, given by their indices.
struct CommonPart {
    std::size_t from = 0;
    std::size_t to = 0;
    std::uint32_t parts = 1;  ///< The number of new partitions that `from` overlaps, assumed to share it equally.
};
std::vector<CommonPart> common_parts(const std::vector<Token>& from, const std::vector<Token>& to);

class PartitionLoads {
public:
    /// Switches to the partitions of a new ring, and carries the existing counts over to them.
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
        majority_.add(key.token, bytes);
    }

    /// Does the periodic halving and hot key search. Returns true if hot_key() may have changed.
    bool pump(Instant now);
    Instant due() const { return look_at_; }

    /// Returns the request counts of each partition.
    std::vector<wire::PartitionLoad> loads() const { return loads_.empty() ? no_loads() : loads_; }
    /// Returns the period that the counts represent.
    Duration counted(Instant now) const { return before_ + (now - since_); }
    /// Returns the number of requests since this node started.
    std::uint64_t served() const { return served_; }
    /// Returns the current hot key. Its table ID is 0 if no key is hot.
    const wire::HotKey& hot_key() const { return hot_key_; }
    /// Returns whether one key or key group has received most of the written bytes since the previous call.
    bool take_has_hot_writes() { return std::exchange(majority_, {}).exists(); }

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

    std::shared_ptr<const Ring> ring_;  ///< Null until the node has a ring, when all tokens count as one partition.
    std::vector<wire::PartitionLoad> loads_;  ///< Empty until the first request.
    unsigned shift_ = 0;  ///< With equal partitions, token >> shift_ is the partition. If 0, a search is needed.
    Duration before_{0};  ///< The period before `since_` that the counts represent.
    Instant since_{0};
    Instant look_at_{0};
    std::uint64_t served_ = 0;
    std::size_t watched_ = nothing;  ///< The partition that is being searched for a hot key.
    HotKeySearch search_;
    WriteMajority majority_;
    Separators separators_;
    wire::HotKey hot_key_;
};

}  // namespace ashlar::ring
