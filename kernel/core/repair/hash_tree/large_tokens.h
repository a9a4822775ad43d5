// Remembers the tokens in which scans have found very many keys or bytes, which reveal oversized key groups.
//
// The Merkle leaf of such a token is scanned again whenever a small fraction of its keys has been written (BucketTree),
// so the sizes are nearly current. Event loop only.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "repair/hash_tree/bucket_scan.h"
#include "tables/catalogue.h"
#include "wire/roster_entry.h"

namespace ashlar::repair {

class LargeTokens {
public:
    /// Replaces the known large tokens in a range with those that a complete scan of it has found.
    void learn(TableId table, const TokenRange& tokens, const std::vector<LargeToken>& found);
    /// Returns this node's largest key groups, ranked by how far they exceed the threshold `from`. It also forgets
    /// tokens whose table has no key groups, or that this node no longer serves.
    std::vector<wire::LargeGroup> groups(tables::Catalogue& catalogue, const TokenSize& from);

private:
    static constexpr std::size_t known_most = 1024;
    std::map<std::pair<TableId, Token>, LargeToken> known_;
};

}  // namespace ashlar::repair
