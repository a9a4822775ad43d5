// The command `cert revoke` makes the nodes reject certificates at once, even on connections that are already open.
#include <openssl/pem.h>
#include <openssl/x509.h>

#include <ctime>
#include <set>

#include "host/security/certificate.h"
#include "host/security/openssl_handle.h"
#include "keys/folder_options.h"
#include "keys/key_folder.h"
#include "keys/revocation_list.h"
#include "keys/revoked_files.h"
#include "kit/joined.h"
#include "kit/revocation.h"
#include "kit/setting_text.h"
#include "output/byte_text.h"
#include "output/json_output.h"
#include "setting_facts.h"
#include "settings/calls.h"

namespace ashlar::cli {
namespace {

struct KeysRevoke {
    std::string directory = "ashlar-keys";
    std::vector<std::string> issued, serials, names, certificates;
    std::string list;  ///< The path of a certificate revocation list.
    bool older = false;
    bool force = false;
};

struct Revoked {
    std::vector<kit::Revocation> all;
    /// With --crl, `removed` lists the revocation entries to delete from the cluster. `rewritten` lists the new entries
    /// that replace some of the deleted ones.
    std::vector<std::string> removed, rewritten;
    std::vector<std::string> lifted;  ///< The serial numbers that the list no longer revokes.
    std::vector<std::string> notes;
};

/// Returns the end of a day such as 2027-12-22 in seconds since 1970, or 0 if the text is not a date.
std::int64_t end_of_day(const std::string& day) {
    std::tm parts{};
    return ::strptime(day.c_str(), "%Y-%m-%d", &parts) == nullptr ? 0 : ::timegm(&parts) + keys::day_s;
}

/// Adds to `into` the certificates that the CA directory has issued under this name and that may still be in use. The
/// newest certificate is left out on request, or if it belongs to a node and was just renewed.
Result<Done> add_issued(const KeysRevoke& wanted, const std::string& name, Revoked& into) {
    const auto lines = keys::IssuedList(wanted.directory).read();
    if (!lines) return lines.failure();
    const std::int64_t now = std::time(nullptr);
    const std::size_t before = into.all.size();
    for (const keys::Role role : {keys::Role::node, keys::Role::client}) {
        std::vector<keys::IssuedLine> found;
        for (const keys::IssuedLine& line : *lines)
            if (line.role == role && line.name == name && now < end_of_day(line.until) + 14 * keys::day_s)
                found.push_back(line);
        if (found.empty()) continue;
        // Spare a node's newest certificate if it was just issued. Operators renew a compromised certificate before
        // they revoke it, so the newest one is the replacement that keeps the node in the cluster.
        const std::int64_t made = end_of_day(found.back().until) - found.back().days * keys::day_s;
        const bool is_replacement = role == keys::Role::node && found.size() > 1 && now < made + keys::day_s;
        if (wanted.older || (is_replacement && !wanted.force)) {
            into.notes.push_back(
                kit::text("the newest certificate of ", name, " stays valid",
                          wanted.older ? "" : " because it was just renewed. Add --force to revoke it as well"));
            found.pop_back();
        }
        for (const keys::IssuedLine& line : found)
            into.all.push_back({{}, kit::plain_serial(line.serial), end_of_day(line.until), {}});
    }
    if (into.all.size() != before) return Done{};
    return failed(kit::text(wanted.directory, " has no record of ", wanted.older ? "an older" : "a",
                            " certificate for ", quoted_word(name),
                            " that is still valid: ", keys::command_for(wanted.directory, "status"),
                            " lists the issued certificates. Use --name to revoke certificates from any CA"));
}

Result<Done> add_certificate(const std::string& path, Revoked& into) {
    const host::BioHandle file(BIO_new_file(path.c_str(), "rb"));
    if (!file) return failed("cannot read " + path);
    const host::CertificateHandle first(PEM_read_bio_X509(file.get(), nullptr, nullptr, nullptr));
    if (!first) return failed(path + " does not contain a PEM certificate: " + host::openssl_reason());
    const host::Certificate it = host::read_certificate(*first);
    into.all.push_back(
        {{}, kit::plain_serial(it.serial), it.ends.us / 1'000'000, kit::Revocation::hash_of(it.issuer_key)});
    into.notes.push_back(kit::text(path, " is the certificate of '", it.name, "', issued by '", it.issuer, "'"));
    return Done{};
}

Result<Done> add_listed(const std::string& path, Session& session, Revoked& into) {
    const auto& own_keys = session.admin_route.keys;
    const auto lists = keys::read_revocation_lists(path, own_keys ? own_keys->context() : nullptr);
    if (!lists) return lists.failure();
    const auto cluster = session.admin.ask(Repeat::elsewhere, &thrift::AshlarAdminClient::describe_cluster);
    if (!cluster) return cluster.failure();
    const kit::Names before = settings_of(*cluster).revoked;
    std::set<std::string> next(before.begin(), before.end());
    std::set<std::pair<std::string, std::string>> listed, kept;  // Serial numbers, each with its issuer.
    for (const keys::RevocationList& list : *lists) {
        if (const std::string why = keys::apply_list(list, next); !why.empty())
            into.notes.push_back(
                kit::text("the CRL from '", list.issuer, "' was only used to add revocations, because ", why));
        for (const std::string& serial : list.revoked) listed.emplace(serial, list.issuer_hash);
    }
    if (const std::size_t most = kit::setting_named(kit::cluster_settings, "revoked")->most; next.size() > most)
        return failed(
            kit::text("with ", path, " the cluster would have ", next.size(), " revocations, and the limit is ", most,
                      ": use a dedicated CA for the cluster, or revoke individual certificates with --serial"));
    for (const std::string& entry : next) {
        const kit::Revocation one = kit::Revocation::read(entry).value_or(kit::Revocation{});
        kept.emplace(one.serial, one.issuer_hash);
        if (listed.erase({one.serial, one.issuer_hash}) != 0)
            into.all.push_back(one);
        else if (!std::ranges::binary_search(before, entry))
            into.rewritten.push_back(entry);
    }
    for (const std::string& entry : before) {
        if (next.contains(entry)) continue;
        into.removed.push_back(entry);
        const kit::Revocation one = kit::Revocation::read(entry).value_or(kit::Revocation{});
        if (!kept.contains({one.serial, one.issuer_hash})) into.lifted.push_back(one.serial);
    }
    return Done{};
}

Result<Revoked> to_revoke(const KeysRevoke& wanted, Session& session) {
    Revoked out;
    for (const std::string& name : wanted.issued)
        if (auto added = add_issued(wanted, name, out); !added) return added.failure();
    for (const std::string& serial : wanted.serials) {
        out.all.push_back({{}, kit::plain_serial(serial.starts_with("0x") ? serial.substr(2) : serial), 0, {}});
        if (out.all.back().serial.empty())
            return misused("--serial " + serial +
                           " is not a hex serial number such as `openssl x509 -noout -serial` prints");
    }
    for (const std::string& name : wanted.names) {
        out.all.push_back({name, {}, 0, {}});
        if (!kit::is_name(name)) return misused("--name " + name + " is not a valid user name");
    }
    for (const std::string& path : wanted.certificates)
        if (auto added = add_certificate(path, out); !added) return added.failure();
    if (!wanted.list.empty())
        if (auto added = add_listed(wanted.list, session, out); !added) return added.failure();
    return out;
}

Exit run(const KeysRevoke& wanted, Session& session) {
    const auto revoked = to_revoke(wanted, session);
    if (!revoked) return session.fail(revoked.failure());
    std::vector<std::string> entries;
    std::string added, for_a_node;
    for (const kit::Revocation& one : revoked->all) {
        entries.push_back(one.entry());
        added += (added.empty() ? "+" : ",+") + entries.back();
        for_a_node += (for_a_node.empty() ? "" : ",") + entries.back();
    }
    for (const std::string& entry : revoked->rewritten) added += (added.empty() ? "+" : ",+") + entry;
    for (const std::string& entry : revoked->removed) added += (added.empty() ? "-" : ",-") + entry;
    thrift::SetClusterRequest request;
    if (!added.empty()) request.settings = facts_of({{"revoked", added}});
    request.anyway = wanted.force;
    auto answer = set_cluster(session, request);
    const std::string by_hand = "set its security.revoked" + (entries.size() <= 4 ? " to " + for_a_node : "");
    // Record the revocation in the CA directory even if too few nodes were up to agree on it. The operator is then told
    // to add the revocation to each node's configuration by hand.
    if (answer || answer.failure().exit == Exit::few_replicas)
        if (auto noted = keys::record_revoked(wanted.directory, kit::Revocations(entries)); !noted)
            session.out.complain(
                escape(noted.failure().sentence) +
                ". Pass --admin when you renew certificates, so that the revocation is read from the cluster");
    if (!answer) {
        Failure why = answer.failure();
        if (why.exit == Exit::few_replicas) why.sentence += ". In the meantime, on each running node, " + by_hand;
        return session.fail(why);
    }
    thrift::Confirmation& confirmation = answer->confirmation;
    confirmation.notes.insert(confirmation.notes.end(), revoked->notes.begin(), revoked->notes.end());
    if (session.json) {
        auto document = json_document();
        document["revoked"] = boost::json::value_from(entries);
        if (!wanted.list.empty()) document["lifted"] = boost::json::value_from(revoked->lifted);
        add_confirmation(document, confirmation);
        session.document(document);
        return Exit::ok;
    }
    const std::size_t certificates = entries.size() - wanted.names.size();
    std::vector<std::string> what;
    if (certificates != 0 || wanted.names.empty())
        what.push_back(kit::text(certificates, certificates == 1 ? " certificate" : " certificates"));
    for (const std::string& name : wanted.names) what.push_back("all certificates of '" + escape(name) + "'");
    const std::string lifted =
        revoked->lifted.empty() ? "" : kit::text(", ", revoked->lifted.size(), " no longer on the list");
    session.out.line(kit::text(kit::joined(what), " revoked", lifted, "; ", confirmed_text(confirmation),
                               confirmation.unconfirmed.empty() ? "" : ": stop each such node, or " + escape(by_hand)));
    print_confirmation_notes(confirmation, session);
    return Exit::ok;
}

}  // namespace

void add_keys_revoke(Verb& ashlar) {
    Verb& verb = ashlar.verb("cert").verb("revoke", "Revoke certificates on all nodes, with immediate effect");
    auto& wanted = verb.does<KeysRevoke>(run);
    verb.timeout_ms = agreement_ms;
    verb.option("names", &wanted.issued, "Nodes and clients whose certificates from the CA in --dir are revoked");
    verb.option("--older", &wanted.older, "Keep the newest certificate of each name valid");
    verb.option("--serial", &wanted.serials, "Revoke the certificate with this hex serial number (repeatable)");
    verb.option("--name", &wanted.names,
                "Revoke every certificate and token with this name, including future ones (repeatable)");
    verb.option("--certificate", &wanted.certificates,
                "Revoke the first certificate in this PEM file and, if it is a CA, all that it issued (repeatable)")
        .offers(Offers::files);
    verb.option("--crl", &wanted.list,
                "Apply a certificate revocation list (CRL), replacing the issuer's previous list")
        .offers(Offers::files);
    verb.option("--force", &wanted.force, "Revoke even if that would disconnect a member of the cluster");
    keys::folder_option(verb, wanted.directory);
    verb.check([&wanted](const Common&) -> std::optional<Failure> {
        if (wanted.issued.size() + wanted.serials.size() + wanted.names.size() + wanted.certificates.size() +
                wanted.list.size() !=
            0)
            return std::nullopt;
        return misused("cert revoke requires a name, --serial, --name, --certificate or --crl");
    });
}

}  // namespace ashlar::cli
