#include "host/security/renewal.h"

#include <algorithm>
#include <vector>

#include "kit/joined.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

constexpr Duration day = seconds(24 * 3600);
constexpr Duration most_before{30 * day.us};
/// If certificates are renewed by hand, a reminder is shown from this long before the expiry.
constexpr Duration noted_before{20 * day.us};

/// Quotes `text`, if necessary, so that a shell reads it as one word.
std::string word(const std::string& text) {
    constexpr std::string_view plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._@%+=:,/-";
    if (!text.empty() && text.front() != '-' && text.find_first_not_of(plain) == std::string::npos) return text;
    std::string out = "'";
    for (const char c : text) out += c == '\'' ? std::string("'\\''") : std::string(1, c);
    return out + "'";
}

bool is_among(const Certificate& one, const std::vector<Certificate>& all) {
    return std::ranges::find(all, one.digest, &Certificate::digest) != all.end();
}

/// Describes the certificates in `all` that are not in `others`.
std::vector<std::string> names_of_new(const std::vector<Certificate>& all, const std::vector<Certificate>& others) {
    std::vector<std::string> out;
    for (const Certificate& one : all)
        if (!is_among(one, others))
            out.push_back(
                kit::text("'", one.name.empty() ? one.cluster : one.name, "' (valid until ", date_text(one.ends), ")"));
    return out;
}

void add(std::string& list, const std::string& item) {
    list += kit::text(list.empty() ? "" : "; ", item);
}

}  // namespace

Duration renewed_before(const Certificate& one) {
    return std::min(most_before, microseconds((one.ends.us - one.begins.us) / 3));
}

std::string RenewalAdvice::for_own(const std::string& name) const {
    const std::string made =
        is_company_ ? "have your CA issue a new certificate, and copy it and its private key to "
                    : kit::text("run `ashlar cert node ", word(name),
                                " --renew` on the machine that has the cluster's CA, and copy the new bundle to ");
    if (is_credential_)
        return kit::text(made, "the path that LoadCredential= gives for ", files_,
                         " (`systemctl cat ashlard`); then run `sudo systemctl restart ashlard`");
    return kit::text(made, files_, ". The node loads the new certificate within a minute");
}

std::string RenewalAdvice::for_node(const std::string& name) const {
    if (is_company_) return "have your CA issue a new certificate and install it on that node";
    return kit::text("run `ashlar cert node ", word(name),
                     " --renew` on the machine that has the cluster's CA, and replace that node's security.bundle with "
                     "the new file");
}

std::string RenewalAdvice::for_client(const std::string& name) const {
    if (is_company_) return "have your CA issue a new certificate";
    return kit::text("run `ashlar cert client ", word(name), " --renew` to issue a new certificate");
}

std::string RenewalAdvice::for_authority() const {
    if (is_company_)
        return "obtain certificates from a CA that is valid for longer, and first add that CA to security.authority on "
               "all nodes and to the CA files of all clients";
    return "run `ashlar cert renew --authority` on the machine that has the cluster's CA, and follow its instructions";
}

std::string RenewalAdvice::for_stranger() const {
    return kit::text(is_company_ ? "Have your CA issue one" : "Create one with `ashlar cert client NAME`",
                     ", and configure the client with the certificate and its private key");
}

CertificateNote note_of(const Certificate& own, const Certificate& first_to_end, const RenewalAdvice& advice,
                        WallTime now) {
    CertificateNote out;
    const WallTime end = first_to_end.ends;
    out.is_problem = end <= now + renewed_before(first_to_end);
    const bool is_near = advice.is_by_hand() && end <= now + noted_before;
    if (!out.is_problem && !is_near) return out;
    const bool is_own = first_to_end.digest == own.digest;
    const WallTime last = end + accepted_late;
    const std::string what_happens =
        now < end
            ? kit::text("expires on ", date_text(end), ": clients will reject it from then on, and other nodes from ")
        : now < last
            ? kit::text("expired on ", date_text(end), ": clients reject it now, and other nodes will reject it from ")
            : "has expired: clients reject it, and other nodes have rejected it since ";
    out.remedy = is_own ? advice.for_own(own.name) : advice.for_authority();
    out.text = kit::text(
        is_own ? "the certificate of this node " : kit::text("the CA '", first_to_end.name, "' of this node "),
        what_happens, date_text(last), ". To renew it, ", out.remedy);
    return out;
}

KeyChange change_of(const TlsKeys& before, const TlsKeys& now, const RenewalAdvice& advice) {
    KeyChange out;
    if (before.own().digest != now.own().digest)
        add(out.told, kit::text("this node has a new certificate issued by '", now.own().issuer, "', valid until ",
                                date_text(now.own().ends), " (previously ", date_text(before.own().ends), ")"));
    const auto more = names_of_new(now.authorities(), before.authorities());
    const auto fewer = names_of_new(before.authorities(), now.authorities());
    if (!more.empty())
        add(out.told, kit::text("certificates from the CA ", kit::joined(more), " are now also accepted"));
    if (!fewer.empty())
        add(out.told, kit::text("certificates from the CA ", kit::joined(fewer), " are no longer accepted"));
    if (out.told.empty() && before.mark() != now.mark())
        out.told = "the certificate files have changed, but they contain the same certificates";

    std::vector<std::string> lost;
    for (const std::string& address : before.addresses())
        if (std::ranges::find(now.addresses(), address) == now.addresses().end()) lost.push_back(address);
    if (lost.empty()) return out;
    out.lost = kit::text("the new certificate of this node does not cover ", kit::joined(lost),
                         ", which the old one did: clients that connect to such an address will reject it. ");
    if (!advice.is_by_hand()) {
        out.lost += "If any clients do, have your CA issue a certificate that includes these subject alternative names";
        return out;
    }
    std::string command = kit::text("ashlar cert node ", word(now.own().name), " --renew");
    for (const std::string& address : lost) command += kit::text(" --address ", word(address));
    out.lost += kit::text("If any clients do, issue a certificate for all addresses: `", command, "`");
    return out;
}

}  // namespace ashlar::host
