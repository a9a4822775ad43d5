#include "request/admin/rights_check.h"

#include <algorithm>

#include "kit/quantity.h"

namespace ashlar::request {
namespace {

/// Returns text such as "a, b, c, and 7 more".
std::string some_of(const std::vector<std::string>& items) {
    constexpr std::size_t most = 10;
    std::string out;
    for (std::size_t i = 0; i < std::min(items.size(), most); ++i) out += (i == 0 ? "" : ", ") + items[i];
    return items.size() > most ? kit::text(out, ", and ", items.size() - most, " more") : out;
}

Error would_harm(std::string why) {
    return fail(Code::conflict, std::move(why));
}

port::User user_called(const std::string& name) {
    return port::User{{name, {}, {}}};
}

/// Whether the change restricts the cluster or an existing table that is unrestricted now.
bool closes_any(const RightsChange& change) {
    if (change.next.settings.named_only && !change.before.settings.named_only) return true;
    if (change.next.settings.tables_named_only && !change.before.settings.tables_named_only) return true;
    return std::ranges::any_of(change.before.tables, [&](const port::Table& table) {
        const port::Table* next = access::same_table(change.next, table);
        return next != nullptr && access::is_closed(change.next, next) && !access::is_closed(change.before, &table);
    });
}

/// Returns the tables, including new ones, whose own `restricted` setting the change turns on.
std::vector<const port::Table*> newly_named_only(const RightsChange& change) {
    std::vector<const port::Table*> out;
    for (const port::Table& table : change.next.tables) {
        const port::Table* before = access::same_table(change.before, table);
        if (table.named_only && (before == nullptr || !before->named_only)) out.push_back(&table);
    }
    return out;
}

std::vector<std::string> open_members(const Survey& members) {
    std::vector<std::string> out;
    for (const auto& [name, answer] : members.answers)
        if (!answer.requires_tls) out.push_back(name);
    return out;
}

Result<void> check_users(const RightsChange& change) {
    if (!change.members.silent.empty())
        return would_harm(kit::text(
            some_of(change.members.silent),
            " did not report which clients would lose access. Try again when all nodes are up, or add --force"));
    std::vector<std::string> refused;
    std::string grant;
    for (const port::UnnamedUse& use : change.members.uses(change.next)) {
        const port::Table* table = access::table_named(change.next, use.table);
        const port::User user = user_called(use.user);
        if (access::allows(change.next, user, use.right, table)) continue;
        if (!access::allows(change.before, user, use.right, access::table_named(change.before, use.table))) continue;
        refused.push_back(kit::text(use.user.empty() ? "an anonymous client at " + use.address : use.user, " (",
                                    kit::rights_text(use.right), use.table.empty() ? "" : " ", use.table, ", ",
                                    kit::written_seconds(use.ago.us / 1'000'000), " ago)"));
        if (grant.empty() && !use.user.empty()) grant = " (" + kit::grant_command(use.user, use.right, use.table) + ")";
    }
    if (!refused.empty())
        return would_harm(kit::text("this would deny access to ", some_of(refused), ". Grant the permission first",
                                    grant, ", or add --force"));
    if (access::has_rules(change.before)) return {};
    const kit::Names named = access::named_users(change.next);
    for (const std::string& user : change.members.users())
        if (user != change.by.name() && !std::ranges::binary_search(named, user)) refused.push_back(user);
    if (refused.empty()) return {};
    return would_harm(kit::text("this might deny access to ", some_of(refused),
                                ": access is tracked only after the first grant. Grant permissions first, check "
                                "`ashlar acl --ungranted`, and then restrict access; or add --force"));
}

/// Returns a member's certificate together with its CA chain. Members do not report their chain, so it is taken from
/// the member's connection to this node, or else from another node's certificate with the same issuer.
kit::CertificateId certificate_of(const wire::RightsResponse& member, const access::OwnSecurity& own) {
    kit::CertificateId out{member.name, member.serial, member.issuer};
    if (own.certificate.issuer == member.issuer) out.chain = own.certificate.chain;
    for (const auto& [name, shown] : own.nodes) {
        if (shown.issuer != member.issuer) continue;
        if (shown.serial == member.serial) return shown;
        if (out.chain.empty()) out.chain = shown.chain;
    }
    return out;
}

Result<void> check_revoked_members(const RightsChange& change) {
    const kit::Revocations before(change.before.settings.revoked), next(change.next.settings.revoked);
    std::vector<std::string> leaving;
    std::size_t lost = 0;
    std::string revoked_ca;
    for (const auto& [name, answer] : change.members.answers) {
        const kit::CertificateId certificate = certificate_of(answer, change.own);
        if (const kit::SigningCa* ca = next.revoked_ca(certificate)) revoked_ca = ca->name;
        if (next.has(certificate) && !before.has(certificate)) leaving.push_back(name);
        if (next.has(certificate)) ++lost;
    }
    for (const std::string& name : change.members.silent) {
        const auto shown = change.own.nodes.find(name);
        const kit::CertificateId last =
            shown != change.own.nodes.end() ? shown->second : kit::CertificateId{name, {}, {}};
        if (next.has(last) && !before.has(last)) leaving.push_back(name);
        ++lost;
    }
    if (leaving.empty()) return {};
    const bool has_majority = 2 * (change.members.members() - lost) > change.members.members();
    if (has_majority && change.force) return {};
    const std::string remedy =
        revoked_ca.empty()
            ? kit::text("If only the node's private key was stolen, first run `ashlar cert renew ", leaving.front(),
                        "`, install the new file on the node")
            : kit::text(
                  "The CA ", kit::quoted_name(revoked_ca),
                  " is in the chain of node certificates. First issue the nodes certificates from a different CA");
    return would_harm(kit::text(some_of(leaving), " would be cut off from the cluster",
                                has_majority ? "" : ", and the remaining nodes would not form a majority", ". ", remedy,
                                ", and then revoke again", has_majority ? ". Otherwise, add --force" : ""));
}

std::vector<std::string> notes_on(const RightsChange& change) {
    std::vector<std::string> out;
    const kit::Names before = access::named_users(change.before);
    const std::set<std::string> known = change.members.users();
    for (const std::string& user : access::named_users(change.next))
        if (!std::ranges::binary_search(before, user) && !known.contains(user) && out.size() < 10)
            out.push_back(kit::text("granted, but no user named '", user, "' has connected recently",
                                    known.empty() ? "" : ". Known users: ", some_of({known.begin(), known.end()})));
    if (!newly_named_only(change).empty() && !change.next.settings.named_only)
        out.push_back(
            "any client can still alter, drop and back up tables: prevent that with `ashlar cluster alter "
            "--restricted`");
    for (const kit::SigningCa& ca : change.own.certificate.chain) {
        const std::string entry = "serial:" + kit::plain_serial(ca.serial);
        if (ca.needs_issuer && std::ranges::binary_search(change.next.settings.revoked, entry) &&
            !std::ranges::binary_search(change.before.settings.revoked, entry))
            out.push_back(kit::text("this node's CA ", kit::quoted_name(ca.name), " also has the serial number ",
                                    ca.serial, " and remains valid. To revoke a CA, use --certificate FILE"));
    }
    const std::vector<std::string> open = open_members(change.members);
    // Tokens are checked in every security mode, so revoking one needs no advice.
    if (!open.empty() && change.next.settings.tokens == change.before.settings.tokens &&
        !std::ranges::includes(change.before.settings.revoked, change.next.settings.revoked))
        out.push_back("clients without TLS are still accepted by " + some_of(open) +
                      ": set security.mode to required there");
    return out;
}

}  // namespace

Result<std::vector<std::string>> check_rights(const RightsChange& change) {
    const bool closes = closes_any(change);
    const std::vector<std::string> open = open_members(change.members);
    if (!open.empty() && (closes || !newly_named_only(change).empty()))
        return would_harm(
            "security.mode is off or both on " + some_of(open) +
            ", so any client that connects without TLS could impersonate a node: set it to required there first");
    if (!change.force && access::allows(change.before, change.by, kit::right::admin, nullptr) &&
        !access::allows(change.next, change.by, kit::right::admin, nullptr))
        return would_harm(kit::text("you (", change.by.name(), ") would no longer be an administrator: first run `",
                                    kit::grant_command(change.by.name(), kit::right::admin, {}), "`, or add --force"));
    if (closes && !change.force)
        if (auto known = check_users(change); !known) return known.error();
    if (auto stay = check_revoked_members(change); !stay) return stay.error();
    return notes_on(change);
}

}  // namespace ashlar::request
