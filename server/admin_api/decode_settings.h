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
        if (fact.name == "revoked" && host::has_token_as_revocation(fact.text))
            return fail(Code::invalid_request, "a token was given in place of its ID: use `ashlar token revoke`");
        if (host::contains_token(fact.text))
            return fail(Code::invalid_request,
                        "a token was given in place of a name. Permissions belong to the token's user, which `ashlar "
                        "token list` shows. To revoke a token, use `ashlar token revoke`");
    }
    return texts_of(facts);
}

}  // namespace ashlar::server
