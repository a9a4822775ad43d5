// Compares the keys of one token with one peer, and exchanges those that differ: a group of keys may hold thousands.
//
// Both sum the keys in 256 slices by their hash. Slices that differ are cut again while that leaves out enough, and
// then only their entries travel. Each step reads the whole token on both sides. Loop only.
#pragma once

#include "repair/hash_tree/difference.h"
#include "repair/hash_tree/key_slices.h"
#include "repair/session/send_entries.h"

namespace ashlar::repair {

class KeyExchange : public PeerStep, public std::enable_shared_from_this<KeyExchange> {
public:
    KeyExchange(const PeerStep& parent, Token token, Done done) : PeerStep(parent, std::move(done)), token_(token) {}

    /// Whether that is better than to fetch a token of which this node holds so many keys.
    static bool pays(const RoundTools& tools, NodeId peer, std::uint32_t keys);
    void begin(const port::Turn& turn);

private:
    void compare(const port::Turn& turn, const wire::KeySlices& within, std::uint8_t bits);
    void told(const port::Turn& turn, std::uint8_t bits, const std::vector<TokenContent>& mine,
              const wire::HashResponse& theirs);
    /// Nothing: no key of it is to travel that way.
    using Wanted = std::optional<wire::KeySlices>;
    void exchange(const port::Turn& turn, Wanted fetched, Wanted given);

    Token token_;
    Seen seen_;
};

}  // namespace ashlar::repair
