// Finds the key that most requests to a partition are for, if there is one.
//
// It looks at some of the requests only, at uneven distances, since clients may ask for the same keys in turn. The
// first ones elect a candidate by the majority vote of Boyer and Moore, the others count how many are for it. So one
// key is kept, however many there are. The keys of a group count as one, since no plan can part them. Loop only.
#pragma once

#include <map>
#include <optional>

#include "ashlar/types.h"
#include "ring/key_groups.h"
#include "wire/message.h"

namespace ashlar::ring {

/// So much of a key is kept and told to others.
inline constexpr std::size_t hot_key_bytes = 128;

/// Of the tables that have groups.
using Separators = std::map<TableId, char>;

class HotKeySearch {
public:
    /// Begins anew; on average one of `stride` requests is looked at.
    void begin(std::uint32_t stride);
    void see(const EntryKey& key, const Separators& separators) {
        if (left_ > 0 && --until_ == 0) look(key, separators);
    }
    bool ended() const { return left_ == 0; }
    /// Once ended: the key that had more than half of the requests. Only table, key and share are known here.
    std::optional<wire::HotKey> found() const;

private:
    void look(const EntryKey& key, const Separators& separators);
    void name(View key, bool goes_on);

    std::uint32_t stride_ = 1;
    std::uint32_t until_ = 1;  ///< so many requests, and the last of them is looked at
    std::uint64_t mixed_ = 0;  ///< makes the distances uneven
    std::uint32_t left_ = 0;   ///< requests still to look at
    std::uint32_t votes_ = 0;  ///< of the candidate more than against it; later: how many requests were for it
    std::uint64_t hash_ = 0;   ///< of the candidate
    wire::HotKey candidate_;
};

}  // namespace ashlar::ring
