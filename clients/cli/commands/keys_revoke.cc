// keys revoke: certificates are refused from now on, also on connections that are open.
#include <openssl/bio.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

#include <ctime>

#include "host/security/openssl_handle.h"
#include "keys/folder_options.h"
#include "keys/key_folder.h"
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
    std::vector<std::string> issued, serials, names;
    std::string list;  ///< a file with a certificate revocation list
    bool older = false;
    bool anyway = false;
};

struct Revoked {
    std::vector<kit::Revocation> all;
    std::vector<std::string> notes;
};

/// The end of a day such as 2027-12-22, in seconds since 1970; 0: it is none.
std::int64_t end_of_day(const std::string& day) {
    std::tm parts{};
    return ::strptime(day.c_str(), "%Y-%m-%d", &parts) == nullptr ? 0 : ::timegm(&parts) + keys::day_s;
}

/// All that the folder has issued for the name, and nodes would still take.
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
        // Whose node has lost its file renews it first, so that it stays in the cluster.
        const std::int64_t made = end_of_day(found.back().until) - found.back().days * keys::day_s;
        const bool is_replacement = role == keys::Role::node && found.size() > 1 && now < made + keys::day_s;
        if (wanted.older || (is_replacement && !wanted.anyway)) {
            into.notes.push_back(
                kit::text("the newest certificate of ", name, " stays valid",
                          wanted.older ? "" : ", since it was just renewed. --anyway revokes it, too"));
            found.pop_back();
        }
        for (const keys::IssuedLine& line : found)
            into.all.push_back({{}, kit::plain_serial(line.serial), end_of_day(line.until), {}});
    }
    if (into.all.size() != before) return Done{};
    return failed(kit::text(wanted.directory, " has issued no ", wanted.older ? "older " : "", "certificate for ",
                            quoted_word(name), " that is still valid: ", keys::command_for(wanted.directory, "status"),
                            " lists what it has. --name revokes those of any authority"));
}

/// The name by which nodes know an issuer (host/security/certificate.h).
std::string issuer_of(const X509_CRL& list) {
    const X509_NAME* name = X509_CRL_get_issuer(&list);
    int at = X509_NAME_get_index_by_NID(name, NID_commonName, -1);
    if (at < 0) at = X509_NAME_get_index_by_NID(name, NID_organizationName, -1);
    unsigned char* text = nullptr;
    const int size = at < 0 ? 0 : ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, at)));
    std::string out = size > 0 ? std::string(reinterpret_cast<const char*>(text), static_cast<std::size_t>(size)) : "";
    OPENSSL_free(text);
    return out;
}

/// One list as DER, or any number as PEM.
Result<Done> add_listed(const std::string& path, Revoked& into) {
    using List = std::unique_ptr<X509_CRL, host::OpensslFree<X509_CRL_free>>;
    const std::unique_ptr<BIO, host::OpensslFree<BIO_free>> file(BIO_new_file(path.c_str(), "rb"));
    if (!file) return failed("cannot read " + path);
    std::vector<List> lists;
    while (List one{PEM_read_bio_X509_CRL(file.get(), nullptr, nullptr, nullptr)}) lists.push_back(std::move(one));
    if (lists.empty() && BIO_seek(file.get(), 0) == 0)
        if (List one{d2i_X509_CRL_bio(file.get(), nullptr)}) lists.push_back(std::move(one));
    if (lists.empty()) return failed(path + " is no certificate revocation list, as PEM or DER");
    for (const List& list : lists) {
        const auto* entries = X509_CRL_get_REVOKED(list.get());
        for (int i = 0; i < sk_X509_REVOKED_num(entries); ++i) {
            const ASN1_INTEGER* serial = X509_REVOKED_get0_serialNumber(sk_X509_REVOKED_value(entries, i));
            const View bytes(reinterpret_cast<const char*>(ASN1_STRING_get0_data(serial)),
                             static_cast<std::size_t>(ASN1_STRING_length(serial)));
            into.all.push_back({{}, kit::plain_serial(kit::hex(bytes)), 0, kit::Revocation::hash_of(issuer_of(*list))});
        }
    }
    return Done{};
}

Result<Revoked> to_revoke(const KeysRevoke& wanted) {
    Revoked out;
    for (const std::string& name : wanted.issued)
        if (auto added = add_issued(wanted, name, out); !added) return added.failure();
    for (const std::string& serial : wanted.serials) {
        out.all.push_back({{}, kit::plain_serial(serial.starts_with("0x") ? serial.substr(2) : serial), 0, {}});
        if (out.all.back().serial.empty())
            return misused("--serial " + serial + " is not hex, as `openssl x509 -noout -serial` prints it");
    }
    for (const std::string& name : wanted.names) {
        out.all.push_back({name, {}, 0, {}});
        if (!kit::is_name(name)) return misused("--name " + name + " is no user's name");
    }
    if (!wanted.list.empty())
        if (auto added = add_listed(wanted.list, out); !added) return added.failure();
    return out;
}

Exit run(const KeysRevoke& wanted, Session& session) {
    const auto revoked = to_revoke(wanted);
    if (!revoked) return session.fail(revoked.failure());
    std::vector<std::string> entries;
    std::string added, for_a_node;
    for (const kit::Revocation& one : revoked->all) {
        entries.push_back(one.entry());
        added += (added.empty() ? "+" : ",+") + entries.back();
        for_a_node += (for_a_node.empty() ? "" : ",") + entries.back();
    }
    thrift::SetClusterRequest request;
    if (!added.empty()) request.settings = facts_of({{"revoked", added}});
    request.anyway = wanted.anyway;
    auto answer = set_cluster(session, request);
    const std::string by_hand = "set security.revoked there" + (entries.size() <= 4 ? " to " + for_a_node : "");
    if (!answer) {
        Failure why = answer.failure();
        if (why.exit == Exit::few_replicas) why.sentence += ". Until then, for each node that runs: " + by_hand;
        return session.fail(why);
    }
    thrift::Confirmation& confirmation = answer->confirmation;
    confirmation.notes.insert(confirmation.notes.end(), revoked->notes.begin(), revoked->notes.end());
    if (session.json) {
        auto document = json_document();
        document["revoked"] = boost::json::value_from(entries);
        add_confirmation(document, confirmation);
        session.document(document);
        return Exit::ok;
    }
    const std::size_t certificates = entries.size() - wanted.names.size();
    std::vector<std::string> what;
    if (certificates != 0 || wanted.names.empty())
        what.push_back(kit::text(certificates, certificates == 1 ? " certificate" : " certificates"));
    for (const std::string& name : wanted.names) what.push_back("all certificates of '" + escape(name) + "'");
    session.out.line(kit::text(kit::joined(what), " revoked. ", confirmed_text(confirmation),
                               confirmation.unconfirmed.empty() ? "" : ": stop it, or " + escape(by_hand)));
    tell_notes(confirmation, session);
    return Exit::ok;
}

}  // namespace

void add_keys_revoke(Verb& ashlar) {
    Verb& verb = ashlar.verb("keys").verb("revoke", "Have all nodes refuse certificates at once");
    auto& wanted = verb.does<KeysRevoke>(run);
    verb.timeout_ms = agreement_ms;
    verb.option("names", &wanted.issued, "Of nodes and clients: all that the folder has issued for them");
    verb.option("--older", &wanted.older, "All of these but the newest");
    verb.option("--serial", &wanted.serials, "The certificate with this serial number, in hex (may repeat)");
    verb.option("--name", &wanted.names, "Every certificate of this name, whoever issues it (may repeat)");
    verb.option("--crl", &wanted.list, "All in this revocation list of a company's authority").offers(Offers::files);
    verb.option("--anyway", &wanted.anyway, "Although a member of the cluster would be cut off");
    keys::folder_option(verb, wanted.directory);
    verb.check([&wanted](const Common&) -> std::optional<Failure> {
        if (wanted.issued.size() + wanted.serials.size() + wanted.names.size() + wanted.list.size() != 0)
            return std::nullopt;
        return misused("keys revoke needs a name, --serial, --name or --crl");
    });
}

}  // namespace ashlar::cli
