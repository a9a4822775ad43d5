// The tokens with very many keys or bytes that hashing has met: groups of keys that grow too large.
//
// A token that is written is hashed again within one round of comparisons, so this costs no read of its own. Loop only.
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
