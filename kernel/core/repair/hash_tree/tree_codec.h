// The format of the saved Merkle trees: a header, followed by chunks of buckets. docs/internals/disk.md describes it.
//
// Each bucket is valid on its own until a dirty mark invalidates it (saved_buckets.h), so a file that ends in a torn
// chunk is still usable up to that chunk. Reading allocates memory only for the bytes that are there.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>

#include "ashlar/result.h"
#include "repair/hash_tree/saved_buckets.h"

namespace ashlar::repair {

/// Identifies the node whose buckets a file holds, and how they were computed.
struct TreeHeader {
    NodeId node;
    std::uint32_t life = 0;     ///< The incarnation that wrote the file. Another run may have made it stale.
    std::uint64_t engine = 0;   ///< The hash of the storage engine's name.
    std::uint64_t hashing = 0;  ///< The result of hashing_method().
    std::uint32_t full = 0;     ///< The key limit of a bucket (HashTrees::full()).
    bool operator==(const TreeHeader&) const = default;
};

struct SavedTrees {
    TreeHeader header;
    SavedBuckets buckets;
    Sequence as_of = 0;   ///< The highest SavedBucket::as_of in the file.
    WallTime written{0};  ///< The time of the last chunk.
};

/// Returns a fingerprint of how entries are hashed, from the names and capabilities of the conflict resolvers.
std::uint64_t hashing_method(const std::map<std::string, std::uint64_t>& resolver_capabilities);

Bytes encode_tree_header(const TreeHeader& header);
/// Encodes one chunk of buckets. `offset` is the chunk's position in the file.
Bytes encode_tree_chunk(std::span<const SavedBucket> buckets, WallTime now, std::uint64_t offset);
/// Decodes a file of saved trees. Fails with corrupt or unsupported if the header is damaged or has another format.
Result<SavedTrees> read_trees(View bytes);

}  // namespace ashlar::repair
