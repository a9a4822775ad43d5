// Compares the keys of one token with one peer, and exchanges those that differ. A key group can put thousands of keys
// on one token.
//
// Both nodes divide the keys into 256 slices by hash. Slices that differ are subdivided for as long as that saves
// enough, and then only their entries are transferred. Each step reads the whole token on both nodes. Event loop only.
#pragma once

#include "repair/hash_tree/difference.h"
#include "repair/hash_tree/key_slices.h"
#include "repair/session/send_entries.h"

namespace ashlar::repair {

class KeyExchange : public PeerStep, public std::enable_shared_from_this<KeyExchange> {
public:
    KeyExchange(const PeerStep& parent, Token token, Done done) : PeerStep(parent, std::move(done)), token_(token) {}

    void begin(const port::Turn& turn);

private:
    void compare(const port::Turn& turn, const wire::KeySlices& within, std::uint8_t bits);
    void compare_slices(const port::Turn& turn, std::uint8_t bits, const std::vector<TokenContent>& mine,
                        const wire::HashResponse& theirs);
    /// The subsets of this token's keys to transfer in one direction, or no value if nothing is to be transferred.
    using Wanted = std::optional<wire::KeySlices>;
    void exchange(const port::Turn& turn, Wanted fetched, Wanted given);

    Token token_;
    Seen seen_;
};

}  // namespace ashlar::repair
