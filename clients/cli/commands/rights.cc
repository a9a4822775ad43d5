// The commands for permissions and their history: `acl`, `table grant` and `revoke`, and `cluster grant`, `revoke`,
// `alter` and `history`.
#include <iterator>
#include <set>

#include "arguments/duration.h"
#include "commands/json_file.h"
#include "connection/session.h"
#include "kit/joined.h"
#include "kit/quoted_name.h"
#include "kit/rights.h"
#include "output/byte_text.h"
#include "output/json_output.h"
#include "server/tokens/token_entry.h"
#include "setting_facts.h"
#include "settings/all_rights.h"
#include "settings/options.h"

namespace ashlar::cli {
namespace {

namespace json = boost::json;

struct RightsShow {
    bool unnamed = false;
    std::string apply;  ///< The file to apply, or "-" for standard input.
    bool force = false;
};
struct HistoryShow {};
/// A change to the permissions of a table or, if `name` is empty, of the cluster.
struct RightsChange : TableChange {
    std::string user, rights;
};

Exit run(const RightsChange& change, Session& session) {
    if (!change.name.empty()) {
        const auto answer = set_table(session, change);
        return answer ? print_confirmation(answer->confirmation, session) : session.fail(answer.failure());
    }
    thrift::SetClusterRequest request;
    request.settings = facts_of(change.settings);
    request.anyway = change.force;
    const auto answer = set_cluster(session, request);
    return answer ? print_confirmation(answer->confirmation, session) : session.fail(answer.failure());
}

/// Like escape(), but keeps backslashes, because the node has already escaped the names in the text.
std::string escape_but_backslashes(View text) {
    std::string out;
    for (std::size_t end = text.find('\\'); end != View::npos; end = text.find('\\')) {
        out += escape(text.substr(0, end)) + '\\';
        text.remove_prefix(end + 1);
    }
    return out + escape(text);
}

Exit run(const HistoryShow&, Session& session) {
    const auto answer = session.admin.ask(Repeat::elsewhere, &thrift::AshlarAdminClient::history);
    if (!answer) return session.fail(answer.failure());
    json::array changes;
    Grid grid({"TIME", "NODE", "USER", "CHANGE"});
    for (const thrift::NotedChange& one : answer->changes) {
        changes.push_back({{"at", utc_time(one.at_us)},
                           {"node", one.node},
                           {"user", one.__isset.user ? one.user : kit::unquoted_name(one.who)},
                           {"who", one.who},
                           {"what", one.what}});
        grid.add({utc_time(one.at_us).substr(0, 19) + "Z", escape(one.node), escape_but_backslashes(one.who),
                  escape_but_backslashes(one.what)});
    }
    if (session.json) {
        auto document = json_document();
        document["changes"] = std::move(changes);
        session.document(document);
    } else if (changes.empty()) {
        session.out.line(
            "no history yet: the cluster records changes after the first grant; earlier changes are in each node's "
            "log");
    } else {
        grid.print(session.out);
    }
    return Exit::ok;
}

Exit show_unnamed(Session& session) {
    const auto answer = session.admin.ask(Repeat::elsewhere, &thrift::AshlarAdminClient::unnamed_uses);
    if (!answer) return session.fail(answer.failure());
    if (session.json) {
        auto document = json_document();
        json::array uses;
        for (const thrift::UnnamedUse& use : answer->uses)
            uses.push_back({{"user", use.user},
                            {"table", use.table},
                            {"right", use.right},
                            {"times", use.times},
                            {"ago_s", use.ago_s},
                            {"address", use.address}});
        document["uses"] = std::move(uses);
        document["silent"] = json::value_from(answer->silent);
        document["counted"] = answer->counted;
        session.document(document);
        return Exit::ok;
    }
    Grid grid({"USER", "UNGRANTED ACCESS", "USED SINCE NODE START"});
    for (const thrift::UnnamedUse& use : answer->uses)
        grid.add({use.user.empty() ? "(anonymous)" : escape(use.user),
                  escape(use.right + (use.table.empty() ? "" : " ") + use.table),
                  kit::text(grouped(use.times), use.times == 1 ? " time" : " times", ", last ",
                            kit::written_seconds(use.ago_s), " ago from ", escape(use.address))});
    if (!answer->uses.empty())
        grid.print(session.out);
    else
        session.out.line(answer->counted ? "no user has accessed anything without a grant"
                                         : "ungranted access is not tracked yet: tracking starts with the first grant");
    for (const std::string& node : answer->silent) session.out.remark("(" + escape(node) + " did not report)");
    return Exit::ok;
}

Exit apply_file(const RightsShow& wanted, Session& session) {
    const auto document = read_json_file(wanted.apply);
    if (!document) return session.fail(document.failure());
    if (!document->is_object())
        return session.fail(failed(wanted.apply + " is not the JSON that `ashlar acl --json` prints"));
    const auto confirmation = apply_rights(session, document->get_object(), wanted.force);
    return confirmation ? print_confirmation(*confirmation, session) : session.fail(confirmation.failure());
}

/// Returns a text such as "you are 'web': read, write carts; read prices".
std::string own_rights_text(const thrift::HelloResponse& hello) {
    std::string granted;
    for (const thrift::Grant& grant : hello.rights) {
        std::string rights;
        for (const View one : kit::comma_parts(grant.rights)) rights += kit::text(rights.empty() ? "" : ", ", one);
        const bool is_of_tables = grant.rights.starts_with("read") || grant.rights.starts_with("write");
        if (grant.rights.ends_with("admin"))
            rights = "admin (all permissions)";
        else if (!grant.table.empty() || is_of_tables)
            rights += grant.table.empty() ? " (all tables)" : " " + grant.table;
        granted += (granted.empty() ? "" : "; ") + rights;
    }
    return escape(kit::text(hello.user.empty() ? "you are anonymous" : "you are '" + hello.user + "'", ": ",
                            granted.empty() ? "no permissions have been granted to you" : granted));
}

void print_rights(const AllRights& all, Session& session) {
    std::map<std::pair<std::string, std::string>, kit::Rights> held;  // By user and table.
    std::string closed;
    for (const kit::NamedRight& right : kit::named_rights) {
        for (const std::string& user : all.cluster.*right.in_cluster) held[{user, ""}] |= right.bit;
        for (const auto& [name, table] : all.tables)
            if (right.in_table != nullptr)
                for (const std::string& user : table.*right.in_table) held[{user, name}] |= right.bit;
    }
    for (const auto& [name, table] : all.tables)
        if (table.named_only) closed += (closed.empty() ? "" : ", ") + name;
    Grid grid({"USER", "TABLE", "PERMISSIONS"});
    for (const auto& [who, rights] : held)
        grid.add({escape(who.first), who.second.empty() ? "(cluster)" : escape(who.second), kit::rights_text(rights)});
    if (!held.empty()) grid.print(session.out);
    session.out.line(kit::text("administration and monitoring: ",
                               all.cluster.named_only ? "restricted" : "open to every client that can connect"));
    session.out.line(all.cluster.tables_named_only ? "table data: restricted"
                     : closed.empty()
                         ? "table data: open to every client that can connect"
                         : "table data: open to every client that can connect, except for the restricted tables " +
                               closed);
    for (const std::string& entry : all.cluster.revoked) session.out.line("revoked: " + escape(entry));
    std::set<std::string> with_tokens;
    for (const server::TokenEntry& token : server::parse_tokens(all.cluster.tokens)) with_tokens.insert(token.user);
    if (!with_tokens.empty()) session.out.line("users with tokens: " + escape(kit::joined(with_tokens)));
}

Exit run(const RightsShow& wanted, Session& session) {
    if (wanted.unnamed) return show_unnamed(session);
    if (!wanted.apply.empty()) return apply_file(wanted, session);
    const auto hello = session.data.ask(Repeat::elsewhere, &thrift::AshlarClient::hello);
    if (hello && !hello->__isset.user)
        return session.fail(
            failed(session.data.where().text() + " runs 0.6.0 or older, which does not support permissions"));
    if (!hello && (session.admin_route.is_usual || hello.failure().exit != Exit::unreachable))
        return session.fail(hello.failure());
    // Listing everybody's permissions requires the `status` permission, so request the list only if this user has it.
    // Otherwise the node would record the request as an access without a grant.
    const auto has_status = [](const thrift::Grant& grant) { return grant.rights.find("status") != View::npos; };
    const bool sees_all =
        !hello || std::ranges::any_of(hello->rights, has_status) || (!hello->named_only && hello->rights.empty());
    std::optional<Result<AllRights>> all;
    if (sees_all) all = ask_rights(session);
    if (all && !*all && (session.json || !hello)) return session.fail(all->failure());
    if (session.json) {
        auto document = json_document();
        if (hello) {
            json::array rights;
            for (const thrift::Grant& one : hello->rights)
                rights.push_back({{"table", one.table}, {"rights", json::value_from(kit::comma_parts(one.rights))}});
            document["you"] = {{"user", hello->user}, {"granted", std::move(rights)}};
        }
        if (all)
            for (auto& member : rights_json(**all)) document[member.key()] = member.value();
        session.document(document);
        return Exit::ok;
    }
    if (hello) session.out.line(own_rights_text(*hello));
    if (all && *all) print_rights(**all, session);
    if (all && !*all)
        session.out.remark("(cannot list the permissions of other users: " + all->failure().sentence + ")");
    return Exit::ok;
}

/// Declares the arguments of a grant command (`sign` is "+") or a revoke command (`sign` is "-").
void describe_grant(Verb& verb, bool of_table, const char* sign) {
    auto& change = verb.does<RightsChange>(run);
    verb.timeout_ms = agreement_ms;
    if (of_table) verb.option("table", &change.name, "Table name").required().offers(Offers::tables);
    verb.option("user", &change.user, "User name: the common name in the client's certificate").required();
    verb.option("permissions", &change.rights,
                of_table
                    ? "Comma-separated list of read and write"
                    : "Comma-separated list of status, operate, backup, admin, and (for all tables) read and write")
        .required();
    if (!of_table && sign == View("-"))
        verb.option("--force", &change.force, "Allow revoking your own admin permission");
    verb.check([&change, of_table, sign](const Common&) -> std::optional<Failure> {
        if (!kit::is_name(change.user))
            return misused("a user name must have 1 to 256 bytes, contain no comma, and not begin with + or -");
        if (change.rights.empty() || (of_table && change.name.empty()))
            return misused("the table name and the permissions must not be empty");
        for (const View name : kit::comma_parts(change.rights)) {
            const auto* right = std::ranges::find(kit::named_rights, name, &kit::NamedRight::name);
            if (right == std::end(kit::named_rights))
                return misused(kit::text(
                    "'", name, "' is not a permission: expected one of read, write, status, operate, backup, admin"));
            if (of_table && right->in_table == nullptr)
                return misused(kit::text("'", name,
                                         "' is a cluster permission, not a table permission; to grant it, run: ",
                                         kit::grant_command(change.user, right->bit, {})));
            change.settings[std::string(right->setting)] = sign + change.user;
        }
        return std::nullopt;
    });
}

}  // namespace

void add_rights(Verb& ashlar) {
    Verb& rights = ashlar.verb("acl", "Show your own permissions and those of other users");
    auto& shown = rights.does<RightsShow>(run);
    rights.timeout_ms = agreement_ms;
    rights.option("--ungranted", &shown.unnamed,
                  "List access without a grant, which restricting the table or cluster would deny");
    rights.option("--apply", &shown.apply, "Set all permissions from a file in the format of `ashlar acl --json`")
        .excludes("--ungranted")
        .offers(Offers::files);
    rights.option("--force", &shown.force, "With --apply, apply the file even if it would lock out active users");
    rights.footer = "To change single permissions, use ashlar table grant|revoke and ashlar cluster grant|revoke.";

    Verb &table = ashlar.verb("table"), &cluster = ashlar.verb("cluster");
    describe_grant(table.verb("grant", "Grant a user read or write permission on a table"), true, "+");
    describe_grant(table.verb("revoke", "Revoke a user's permissions on a table"), true, "-");
    describe_grant(cluster.verb("grant", "Grant a user permissions on the cluster or on all tables"), false, "+");
    describe_grant(cluster.verb("revoke", "Revoke a user's cluster permissions"), false, "-");
    cluster.verb("history", "Show who changed tables, permissions and membership").does<HistoryShow>(run);

    Verb& alter = cluster.verb("alter", "Restrict access to the cluster, or edit its permission lists");
    auto& change = alter.does<RightsChange>(run);
    alter.timeout_ms = agreement_ms;
    setting_options(alter, kit::cluster_settings, Sets::of_existing_one, change.settings);
    alter.option("--force", &change.force, "Apply the change even if it would lock out active users");
    alter.check([&change](const Common&) -> std::optional<Failure> {
        if (!change.settings.empty()) return std::nullopt;
        return misused("cluster alter requires at least one setting: see ashlar cluster alter --help");
    });
}

}  // namespace ashlar::cli
