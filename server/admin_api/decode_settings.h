// Decodes the settings in a request of the admin API.
#pragma once

#include "host/security/misplaced_tokens.h"
#include "server/tokens/token_entry.h"
#include "setting_facts.h"

namespace ashlar::server {

/// Rejects settings that contain a token without quoting them, so that a secret that was sent by mistake reaches
/// neither the audit log nor the cluster metadata.
inline Result<kit::SettingTexts> decode_settings(const std::vector<thrift::Fact>& facts) {
    for (const thrift::Fact& fact : facts) {
        if (fact.name == "tokens")
            if (auto good = check_token_edit(fact.text); !good) return good.error();
        if (host::contains_token(fact.text))
            return fail(Code::invalid_request,
                        "a token was given in place of a name. Permissions belong to the token's user, which `ashlar "
                        "token list` shows. To revoke a token, use `ashlar token revoke`");
    }
    return texts_of(facts);
}

/// Rejects settings that contain one of the cluster's tokens without its prefix, which only its hash can identify.
inline Result<void> reject_bare_tokens(const std::vector<thrift::Fact>& facts, const kit::Names& tokens) {
    for (const thrift::Fact& fact : facts)
        for (const std::string& token : host::possible_bare_tokens(fact.text))
            if (find_token(tokens, hash_of_token(token)))
                return fail(Code::invalid_request,
                            "the digits of a token were given in place of a name or a serial number. To revoke a "
                            "token, use `ashlar token revoke`");
    return {};
}

}  // namespace ashlar::server
