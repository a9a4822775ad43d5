// Remembers recent writes by their request IDs, so that a retry is recognised and gets the same answer.
//
// This memory is limited and does not survive a restart. It therefore also knows since when it is complete, which tells
// a request that the node has never seen from one that it may have forgotten. Event loop only.
#pragma once

#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <utility>

#include "ashlar/storage_engine.h"
#include "ashlar/types.h"

namespace ashlar::request {

/// The most writes that one RecentRequests remembers, and the memory that each needs apart from its causal context.
inline constexpr std::size_t recent_max = 65'536, recent_write_bytes = 200;

/// The last bytes of an id that a node drew for a write it forwards. No client repeats it, so it is not remembered.
inline constexpr std::array<std::uint8_t, 3> drawn_mark{0xd7, 0x1c, 0x9e};
inline bool is_drawn(const RequestId& request) {
    return std::equal(drawn_mark.begin(), drawn_mark.end(), request.bytes.end() - drawn_mark.size());
}

class RecentRequests {
public:
    /// An id names one write of each key: all items of a multi_put share it.
    struct Name {
        RequestId request;
        TableId table;
        std::uint64_t key_hash = 0;
        auto operator<=>(const Name&) const = default;
    };
    static constexpr std::uint64_t removal = 0;
    struct Outcome {
        Sequence sequence = 0;         ///< a retry is durable when this is
        Dot dot;                       ///< the version that the write made
        Bytes context;                 ///< the causal context that the client got
        bool found = false;            ///< for a remove
        WallTime stamp{0};             ///< the write's stamp, where the latest stamp wins
        std::uint64_t what = removal;  ///< or a hash of the value
    };

    RecentRequests(std::size_t writes_max, std::size_t context_bytes_max)
        : writes_max_(writes_max), context_bytes_max_(context_bytes_max) {}

    const Outcome* find(const Name& name) const {
        auto at = outcomes_.find(name);
        return at == outcomes_.end() ? nullptr : &at->second;
    }
    /// Notes that the writes before this moment may be missing.
    void doubt_before(Instant moment) { knows_from_ = std::max(knows_from_, moment); }
    void add(const Name& name, Outcome outcome, Instant now) {
        auto [at, first] = outcomes_.try_emplace(name);
        bytes_ += outcome.context.size();
        bytes_ -= at->second.context.size();
        at->second = std::move(outcome);
        if (first) request_.emplace_back(now, name);
        while (request_.size() > writes_max_ || (bytes_ > context_bytes_max_ && request_.size() > 1)) forget_oldest();
    }
    bool knows_all_since(Instant moment) const { return knows_from_ <= moment; }

private:
    void forget_oldest() {
        doubt_before(request_.front().first + microseconds(1));
        auto at = outcomes_.find(request_.front().second);
        bytes_ -= at->second.context.size();
        outcomes_.erase(at);
        request_.pop_front();
    }

    std::size_t writes_max_, context_bytes_max_;
    std::map<Name, Outcome> outcomes_;
    std::size_t bytes_ = 0;                         ///< size of all contexts
    std::deque<std::pair<Instant, Name>> request_;  ///< with the time of the first try
    Instant knows_from_{INT64_MIN};
};

/// The writes that this node has stored or forwarded. Each part has its own limit.
class RequestMemory {
public:
    /// Each part gets up to a quarter of `bytes`. The rest is for causal contexts, which only `coordinated` stores.
    explicit RequestMemory(std::size_t bytes)
        : RequestMemory(bytes, std::min(recent_max, bytes / 4 / recent_write_bytes)) {}

    RecentRequests coordinated;
    RecentRequests replicated;  ///< The writes that other nodes coordinated.
    /// The CRDT operations that this node told another node to coordinate. Their outcomes are left empty.
    RecentRequests forwarded;

    /// Whether this node has stored the write, or cannot rule that out. Its request ID was created at `created`.
    bool may_have_seen(const RecentRequests::Name& name, Instant created) const {
        return !coordinated.knows_all_since(created) || !replicated.knows_all_since(created) ||
               coordinated.find(name) != nullptr || replicated.find(name) != nullptr;
    }
    /// The same for a CRDT operation, which this node may also have forwarded.
    bool may_have_handled(const RecentRequests::Name& name, Instant created) const {
        return may_have_seen(name, created) || !forwarded.knows_all_since(created) || forwarded.find(name) != nullptr;
    }
    /// A node that has never stored a write has nothing to forget, so a slow clock cannot make new writes look late.
    void begin(Instant now, bool is_unused) {
        epoch_began_ = now;
        if (!is_unused) coordinated.doubt_before(now);
    }
    /// A node that begins to serve reads of a partition has received its writes since the previous epoch at the latest,
    /// when the handover began. It knows nothing about the requests before that.
    void note_epoch(Instant now, bool reads_more) {
        const Instant previous = std::exchange(epoch_began_, now);
        if (reads_more) replicated.doubt_before(previous);
    }

private:
    RequestMemory(std::size_t bytes, std::size_t writes)
        : coordinated(writes, bytes - 3 * writes * recent_write_bytes), replicated(writes, 0), forwarded(writes, 0) {}

    Instant epoch_began_{0};
};

}  // namespace ashlar::request
