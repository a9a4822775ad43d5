// Finds the tokens in which two replicas differ, from two sorted lists of hashes by token. Pure.
#pragma once

#include <span>
#include <vector>

#include "repair/hash_tree/bucket_tree.h"
#include "wire/message.h"

namespace ashlar::repair {

/// Sorted tokens.
struct Difference {
    std::vector<Token> only_mine;
    std::vector<Token> only_theirs;
    std::vector<Token> both;  ///< both hold something there, but not the same
    std::size_t size() const { return only_mine.size() + only_theirs.size() + both.size(); }
};

/// Compares up to `through`, as far as both lists are complete.
Difference difference(std::span<const TokenContent> mine, std::span<const wire::TokenSum> theirs, Token through);

/// The tokens of both lists as sorted ranges; adjacent tokens form one range.
std::vector<TokenRange> ranges_of(std::span<const Token> a, std::span<const Token> b);

}  // namespace ashlar::repair
