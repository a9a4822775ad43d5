// The commands `token create`, `token list` and `token revoke`, which manage the bearer tokens of the HTTP API.
#include <algorithm>
#include <iostream>
#include <set>
#include <tuple>

#include "arguments/verb.h"
#include "ashlar_constants.h"
#include "host/security/misplaced_tokens.h"
#include "output/byte_text.h"
#include "output/json_output.h"
#include "setting_facts.h"
#include "settings/cluster_tokens.h"

namespace ashlar::cli {
namespace {

struct TokenCreate {
    std::string user;
    int days = token_default_days;
};
struct TokenList {};
struct TokenRevoke {
    std::vector<std::string> tokens;  ///< Each is an ID, a secret, or "-" for standard input.
};

std::string token_expiry_text(const server::TokenEntry& token) {
    return utc_time(token.expires_s * 1'000'000).substr(0, 19) + "Z";
}

const char* token_state_name(TokenState state) {
    return state == TokenState::valid ? "valid" : state == TokenState::expired ? "expired" : "revoked";
}

Exit run(const TokenCreate& wanted, Session& session) {
    const auto cluster = read_cluster_tokens(session);
    if (!cluster) return session.fail(cluster.failure());
    auto token = create_token(session, *cluster, wanted.user, wanted.days);
    if (!token) return session.fail(token.failure());
    if (!cluster->settings.tables_named_only)
        token->confirmation.notes.emplace_back(
            "this token can read and write every table that is not restricted. To require grants, run `ashlar cluster "
            "alter --tables-restricted`");
    if (session.json) {
        auto document = json_document();
        document["token"] = token->secret;
        document["id"] = token->entry.id();
        document["user"] = wanted.user;
        document["expires"] = token_expiry_text(token->entry);
        add_confirmation(document, token->confirmation);
        session.document(document);
        return Exit::ok;
    }
    session.out.line(token->secret);
    session.out.remark(kit::text("created token ", token->entry.id(), " for '", escape(wanted.user), "', valid until ",
                                 token_expiry_text(token->entry), "; ", confirmed_text(token->confirmation),
                                 ". Store the token now, because it cannot be shown again"));
    print_confirmation_notes(token->confirmation, session);
    return Exit::ok;
}

Exit run(const TokenList&, Session& session) {
    const auto cluster = read_cluster_tokens(session);
    if (!cluster) return session.fail(cluster.failure());
    std::vector<server::TokenEntry> tokens = cluster->all();
    std::ranges::stable_sort(tokens, {}, [](const auto& token) { return std::tie(token.user, token.expires_s); });
    boost::json::array listed;
    Grid grid({"ID", "USER", "EXPIRES", "STATE"});
    for (const server::TokenEntry& token : tokens) {
        const std::string expires = token_expiry_text(token), state = token_state_name(cluster->state_of(token));
        listed.push_back({{"id", token.id()}, {"user", token.user}, {"expires", expires}, {"state", state}});
        grid.add({token.id(), escape(token.user), expires, state});
    }
    if (session.json) {
        auto document = json_document();
        document["tokens"] = std::move(listed);
        session.document(document);
    } else if (tokens.empty()) {
        session.out.line("no tokens: create one with `ashlar token create USER`");
    } else {
        grid.print(session.out);
    }
    return Exit::ok;
}

/// Returns the IDs of the tokens that the user named. An error never quotes the input, which may be a mistyped secret.
Result<std::set<std::string>> token_ids_in(const std::vector<std::string>& arguments) {
    std::vector<std::string> words;
    for (const std::string& argument : arguments) {
        if (argument != "-") {
            words.push_back(argument);
            continue;
        }
        constexpr std::streamsize word_bytes_max = 256;
        for (std::string word; std::cin.width(word_bytes_max), std::cin >> word;) {
            words.push_back(word);
            if (!server::is_token_id(word) && !server::is_token_secret(word)) break;
        }
    }
    if (words.empty()) return misused("standard input contains no token");
    std::set<std::string> ids;
    for (const std::string& word : words) {
        if (server::is_token_secret(word))
            ids.insert(server::hash_of_token(word).substr(0, server::token_id_digits));
        else if (server::is_token_id(word))
            ids.insert(word);
        else
            return misused("expected a complete token, or an ID of 16 hexadecimal digits from `ashlar token list`");
    }
    return ids;
}

/// Returns the edits that remove the tokens and add their revocations. A token that has already been revoked needs
/// neither, so that the command can be retried.
Result<kit::SettingTexts> edits_revoking_tokens(const ClusterTokens& cluster, const std::set<std::string>& ids) {
    kit::SettingTexts edits;
    const auto append = [&edits](const char* setting, const std::string& edit) {
        std::string& text = edits[setting];
        text += (text.empty() ? "" : ",") + edit;
    };
    std::set<std::string> listed;
    for (const server::TokenEntry& token : cluster.all()) {
        if (!ids.contains(token.id())) continue;
        listed.insert(token.id());
        append("tokens", "-" + token.text());
        append("revoked", "+" + token.revocation());
    }
    for (const std::string& id : ids) {
        if (listed.contains(id) || cluster.revocations.has({{}, id, {}})) continue;
        Failure why = failed("nothing was revoked, because there is no token " + id + ": see `ashlar token list`");
        why.exit = Exit::not_found;
        return why;
    }
    return edits;
}

Result<thrift::Confirmation> send_token_revocations(Session& session, kit::SettingTexts edits) {
    thrift::SetClusterRequest request;
    request.settings = facts_of(edits);
    const auto answer = set_cluster(session, request);
    if (answer) return answer->confirmation;
    // A full list of revocations must not keep a stolen token valid, and removing the token is enough to reject it.
    const bool was_invalid = answer.failure().error_code == thrift::g_ashlar_constants.ERROR_INVALID_REQUEST;
    if (!was_invalid || edits.erase("revoked") == 0) return answer.failure();
    auto removed = send_token_revocations(session, std::move(edits));
    if (removed)
        removed->notes.emplace_back(
            "the cluster's list of revocations is full, so restoring an earlier backup with --rights would bring the "
            "token back");
    return removed;
}

Exit run(const TokenRevoke& wanted, Session& session) {
    const auto ids = token_ids_in(wanted.tokens);
    if (!ids) return session.fail(ids.failure());
    const auto cluster = read_cluster_tokens(session);
    if (!cluster) return session.fail(cluster.failure());
    const auto edits = edits_revoking_tokens(*cluster, *ids);
    if (!edits) return session.fail(edits.failure());
    std::string by_hand;
    for (const std::string& id : *ids) by_hand += (by_hand.empty() ? "add serial:" : ",serial:") + id;
    by_hand += " to its security.revoked";

    auto confirmation = send_token_revocations(session, *edits);
    if (!confirmation) {
        Failure why = confirmation.failure();
        if (why.exit == Exit::few_replicas) why.sentence += ". In the meantime, on each running node, " + by_hand;
        return session.fail(why);
    }
    if (session.json) {
        auto document = json_document();
        document["revoked"] = boost::json::array(ids->begin(), ids->end());
        add_confirmation(document, *confirmation);
        session.document(document);
        return Exit::ok;
    }
    session.out.line(kit::text(counted(ids->size(), "token"), " revoked; ", confirmed_text(*confirmation),
                               confirmation->unconfirmed.empty() ? "" : ": stop each such node, or " + by_hand));
    print_confirmation_notes(*confirmation, session);
    return Exit::ok;
}

void describe_token_create(Verb& verb) {
    constexpr int days_max = 3650;
    auto& wanted = verb.does<TokenCreate>(run);
    verb.timeout_ms = agreement_ms;
    verb.option("user", &wanted.user, "The user whose permissions the token has").required();
    verb.number("--days", wanted.days, "Days for which the token is valid", 1, days_max).shows_default();
    verb.footer = "The token is printed once on standard output. The cluster stores only its hash.";
    verb.check([&wanted](const Common&) -> std::optional<Failure> {
        if (host::contains_token(wanted.user)) return misused("token create expects a user name, not a token");
        if (server::is_token_user(wanted.user)) return std::nullopt;
        return misused(kit::text("the user name of a token must have 1 to ", server::token_user_bytes_max,
                                 " bytes of UTF-8, contain no comma, and not begin with + or -"));
    });
}

}  // namespace

void add_token(Verb& ashlar) {
    Verb& token = ashlar.verb("token", "Manage the bearer tokens of the HTTP API");
    describe_token_create(token.verb("create", "Create a token for a user, and print it"));
    token.verb("list", "List the tokens with their IDs, users and expiry times").does<TokenList>(run);

    Verb& revoke = token.verb("revoke", "Revoke tokens on all nodes, with immediate effect");
    auto& revoked = revoke.does<TokenRevoke>(run);
    revoke.timeout_ms = agreement_ms;
    revoke
        .option("ids", &revoked.tokens, "IDs from `ashlar token list`, or - to read IDs or tokens from standard input")
        .required();
}

}  // namespace ashlar::cli
