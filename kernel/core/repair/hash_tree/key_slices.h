// Divides the keys of one token into *slices* by the first bits of their hash, so that replicas can narrow down a
// difference within a key group. Slice hashes are not stored, but computed when two replicas differ in the token.
#pragma once

#include <memory>
#include <vector>

#include "ashlar/host.h"
#include "ashlar/storage_engine.h"
#include "repair/hash_tree/bucket_tree.h"
#include "wire/message.h"

namespace ashlar::repair {

/// `bits` must be between 1 and wire::slice_bits_max.
inline std::uint32_t slice_of(View key, std::uint8_t bits) {
    return static_cast<std::uint32_t>(kit::hash64(key) >> (64 - bits));
}
bool is_among(View key, const wire::KeySlices& keys);

/// Validates the slices that a peer has sent.
Result<void> check_slices(const wire::KeySlices& keys);
/// Validates a peer's request to split `within` into slices of `bits` bits, whose hashes must fit into one response.
Result<void> check_slices(const wire::KeySlices& within, std::uint8_t bits);

struct SliceRequest {
    TableId table;
    Token token = 0;
    Keep keep;
    wire::KeySlices within;
    std::uint8_t bits = 0;  ///< The number of hash bits that identify each resulting slice.
};

/// Hashes the slices of a token, treating entries as BucketScan does. It reads the disk, so run it on the read queue.
class SliceScan final : public Work {
public:
    SliceScan(std::shared_ptr<const Snapshot> snapshot, const Joiner& joiner, SliceRequest request)
        : snapshot_(std::move(snapshot)), joiner_(joiner), request_(std::move(request)) {}

    void run() noexcept override { outcome_ = walk(); }
    Result<void> finish() noexcept override { return outcome_; }

    /// The hashes of the non-empty slices, sorted and valid after finish(). Each `token` field holds a slice number.
    std::vector<TokenContent> sums;

private:
    Result<void> walk();

    std::shared_ptr<const Snapshot> snapshot_;
    const Joiner& joiner_;
    SliceRequest request_;
    Result<void> outcome_;
};

}  // namespace ashlar::repair
