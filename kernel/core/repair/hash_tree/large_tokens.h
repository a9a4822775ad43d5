// The tokens with very many keys or bytes that hashing has met: groups of keys that grow too large.
//
// The bucket of such a token is scanned again whenever a small share of its keys has been written (BucketTree), so the
// sizes are nearly current. Loop only.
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
    /// A scan has read all of these tokens.
    void learn(TableId table, const TokenRange& tokens, const std::vector<LargeToken>& found);
    /// The largest groups that this node owns, measured against `from`. Forgets the tokens that are none of them.
    std::vector<wire::LargeGroup> groups(tables::Catalogue& catalogue, const TokenSize& from);

private:
    static constexpr std::size_t known_most = 1024;
    std::map<std::pair<TableId, Token>, LargeToken> known_;
};

}  // namespace ashlar::repair
