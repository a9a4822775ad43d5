// Slices of the keys of one token, by the first bits of their hash: what the hash tree is to tokens, for a group of
// keys. They are not remembered, but summed when two replicas differ in the token.
#pragma once

#include <memory>
#include <vector>

#include "ashlar/host.h"
#include "ashlar/storage_engine.h"
#include "repair/hash_tree/bucket_tree.h"
#include "wire/message.h"

namespace ashlar::repair {

/// `bits`: 1 to wire::slice_bits_max.
inline std::uint32_t slice_of(View key, std::uint8_t bits) {
    return static_cast<std::uint32_t>(kit::hash64(key) >> (64 - bits));
}
bool is_among(View key, const wire::KeySlices& keys);

/// Of what a peer has sent.
Result<void> check_slices(const wire::KeySlices& keys);
/// The same, and that their parts of so many bits are few enough for an answer.
Result<void> check_slices(const wire::KeySlices& within, std::uint8_t bits);

struct SliceRequest {
    TableId table;
    Token token = 0;
    Keep keep;
    wire::KeySlices within;
    std::uint8_t bits = 0;  ///< of the slices that are summed
};

/// Reads the whole token from the disk: run it on the read queue. Entries count as in bucket_scan.h.
class SliceScan final : public Work {
public:
    SliceScan(std::shared_ptr<const Snapshot> snapshot, const Joiner& joiner, SliceRequest request)
        : snapshot_(std::move(snapshot)), joiner_(joiner), request_(std::move(request)) {}

    void run() noexcept override { outcome_ = walk(); }
    Result<void> finish() noexcept override { return outcome_; }

    /// After finish(). Slices stand in the place of tokens: sorted, and without those that hold nothing.
    std::vector<TokenContent> sums;

private:
    Result<void> walk();

    std::shared_ptr<const Snapshot> snapshot_;
    const Joiner& joiner_;
    SliceRequest request_;
    Result<void> outcome_;
};

}  // namespace ashlar::repair
