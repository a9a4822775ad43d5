// The secrets of bearer tokens, and the entries of the cluster setting `tokens`, which stores only their hashes. The
// command `ashlar` uses this code too.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "ashlar/result.h"
#include "kit/setting.h"

namespace ashlar::server {

inline constexpr std::size_t token_id_digits = 16;
inline constexpr std::size_t token_hash_digits = 64;
/// The size limit of a token's user name. An entry must fit into the 256 bytes of a list item.
inline constexpr std::size_t token_user_bytes_max = 180;

/// Returns the prefix followed by 256 random bits in hexadecimal. Fails if the system has no random numbers.
Result<std::string> new_token_secret();
/// Whether the text has the form that new_token_secret() returns.
bool is_token_secret(View text);
/// Returns the SHA-256 hash of a secret, in lower-case hexadecimal.
std::string hash_of_token(View secret);
/// Whether the text has the form of a token's ID.
bool is_token_id(View text);
/// Whether a token can have this user. The name must be UTF-8, because it becomes a label in /metrics.
bool is_token_user(View name);

/// One token, which is stored as HASH:EXPIRY:USER.
struct TokenEntry {
    std::string hash;
    std::int64_t expires_s = 0;  ///< In seconds since 1970. It has ten digits, and the token is invalid from then on.
    std::string user;

    /// Returns nothing if the entry is malformed.
    static std::optional<TokenEntry> parse(View entry);
    std::string text() const;
    std::string id() const { return hash.substr(0, token_id_digits); }
    /// Returns the entry of the setting `revoked` that keeps this token invalid, even if a backup brings it back.
    std::string revocation() const;
};

/// Returns the well-formed entries of the setting.
std::vector<TokenEntry> parse_tokens(const kit::Names& entries);
/// Looks up a hash in the setting, whose entries are sorted.
std::optional<TokenEntry> find_token(const kit::Names& entries, const std::string& hash);
/// Checks a new value or an edit of the setting. The error does not quote the text, which might be a secret.
Result<void> check_token_edit(View text);

}  // namespace ashlar::server
