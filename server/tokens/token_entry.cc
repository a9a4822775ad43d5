#include "server/tokens/token_entry.h"

#include <openssl/evp.h>
#include <openssl/rand.h>

#include <algorithm>
#include <array>
#include <charconv>

#include "host/security/misplaced_tokens.h"
#include "kit/byte_encoding.h"
#include "kit/invariant.h"
#include "kit/revocation.h"
#include "kit/setting_text.h"

namespace ashlar::server {
namespace {

constexpr std::size_t token_expiry_digits = 10;
static_assert(token_hash_digits + token_expiry_digits + 2 + token_user_bytes_max == kit::name_bytes_max);

using TokenBits = std::array<unsigned char, 32>;

std::string hex_of_token_bits(const TokenBits& bits) {
    return kit::hex(View(reinterpret_cast<const char*>(bits.data()), bits.size()));
}

bool is_lower_hex(View text, std::size_t digits) {
    const auto is_digit = [](char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'); };
    return text.size() == digits && std::ranges::all_of(text, is_digit);
}

}  // namespace

Result<std::string> new_token_secret() {
    TokenBits bits{};
    if (RAND_bytes(bits.data(), static_cast<int>(bits.size())) != 1)
        return fail(Code::io, "cannot create a token, because the system provides no random numbers");
    return kit::text(host::token_prefix, hex_of_token_bits(bits));
}

bool is_token_secret(View text) {
    return text.starts_with(host::token_prefix) &&
           is_lower_hex(text.substr(host::token_prefix.size()), host::token_secret_digits);
}

std::string hash_of_token(View secret) {
    // Looking up the algorithm takes longer than hashing a secret, so it is done only once.
    static const EVP_MD* const sha256 = EVP_MD_fetch(nullptr, "SHA256", nullptr);
    TokenBits bits{};
    const bool is_hashed =
        sha256 != nullptr && EVP_Digest(secret.data(), secret.size(), bits.data(), nullptr, sha256, nullptr) == 1;
    kit::invariant(is_hashed, "OpenSSL computes SHA-256 hashes");
    return hex_of_token_bits(bits);
}

bool is_token_id(View text) {
    return is_lower_hex(text, token_id_digits);
}

bool is_token_user(View name) {
    return kit::is_name(name) && name.size() <= token_user_bytes_max && kit::is_utf8(name);
}

std::optional<TokenEntry> TokenEntry::parse(View entry) {
    constexpr std::size_t expiry_at = token_hash_digits + 1, user_at = expiry_at + token_expiry_digits + 1;
    if (entry.size() <= user_at || entry[expiry_at - 1] != ':' || entry[user_at - 1] != ':') return std::nullopt;
    const View hash = entry.substr(0, token_hash_digits), user = entry.substr(user_at);
    std::int64_t expires_s = 0;
    const char* const expiry_end = entry.data() + user_at - 1;
    const bool has_expiry = std::from_chars(entry.data() + expiry_at, expiry_end, expires_s).ptr == expiry_end &&
                            expires_s >= 1'000'000'000;
    if (!is_lower_hex(hash, token_hash_digits) || !has_expiry || !is_token_user(user)) return std::nullopt;
    return TokenEntry{std::string(hash), expires_s, std::string(user)};
}

std::string TokenEntry::text() const {
    return kit::text(hash, ":", expires_s, ":", user);
}

std::string TokenEntry::revocation() const {
    return kit::Revocation{{}, kit::plain_serial(id()), expires_s, {}}.entry();
}

std::vector<TokenEntry> parse_tokens(const kit::Names& entries) {
    std::vector<TokenEntry> out;
    for (const std::string& entry : entries)
        if (auto token = TokenEntry::parse(entry)) out.push_back(std::move(*token));
    return out;
}

std::optional<TokenEntry> find_token(const kit::Names& entries, const std::string& hash) {
    const auto at = std::ranges::lower_bound(entries, hash);
    return at != entries.end() && at->starts_with(hash) ? TokenEntry::parse(*at) : std::nullopt;
}

Result<void> check_token_edit(View text) {
    for (View entry : kit::comma_parts(text)) {
        if (entry.find_first_of("+-") == 0) entry.remove_prefix(1);
        if (!TokenEntry::parse(entry))
            return fail(Code::invalid_request,
                        "an entry of the setting tokens is not of the form HASH:EXPIRY:USER. Use `ashlar token` to "
                        "create and revoke tokens");
    }
    return {};
}

}  // namespace ashlar::server
