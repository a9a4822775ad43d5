// Revoked certificates, which are refused although they have not expired. Each revocation is a string in a list:
//
//   name:USER                  Every certificate with this name, from any issuer.
//   serial:HEX                 The certificate with this serial number.
//   serial:HEX:ENDS            The same, with its expiry in seconds since 1970 (0 if unknown), after which the entry
//                              may be dropped.
//   serial:HEX:ENDS:ISSUER     The same, but only if the issuer's name has this hash. Two CAs may use the same serials.
//
// An entry that matches a CA certificate refuses every certificate below that CA. The same entries revoke bearer
// tokens, whose ID takes the place of a serial number.
#pragma once

#include <algorithm>
#include <charconv>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "kit/hash.h"
#include "kit/quoted_name.h"
#include "kit/setting.h"
#include "kit/text.h"

namespace ashlar::kit {

/// A CA certificate on the chain of another certificate.
struct SigningCa {
    std::string name;
    std::string serial;
    std::string issuer;
    /// If true, this CA is revoked by serial number only if the revocation also names the issuer. The reason is that a
    /// CA that numbers its certificates from 1 may give a client the same serial number as its own. Revoking that
    /// client must not revoke the CA too, which would lock out the whole cluster.
    bool needs_issuer = false;
    bool operator==(const SigningCa&) const = default;
};

/// The attributes by which a certificate or a bearer token can be revoked. All are empty if there is neither.
struct CertificateId {
    std::string name;
    std::string serial;  ///< In hexadecimal.
    std::string issuer;  ///< The issuer's name, as issuer_key() in host/security/certificate.h formats it.
    /// The first common name, if the certificate has several. Earlier releases used that name as the user name, so
    /// existing revocations may refer to it.
    std::string first_name{};
    std::vector<SigningCa> chain{};  ///< The CAs from the certificate's issuer towards the root.
    bool is_token = false;           ///< This is a bearer token, and `serial` is its ID.
    bool operator==(const CertificateId&) const = default;

    /// Returns "certificate SERIAL" or "token ID", for messages and the audit log.
    std::string label() const { return (is_token ? "token " : "certificate ") + serial; }
};

/// Returns a serial number in upper case, without colons and leading zeros, or an empty string if it is not valid.
inline std::string plain_serial(View text) {
    constexpr std::size_t digits_max = 80;
    std::string out;
    for (const char c : text) {
        if (c == ':') continue;
        if (View("0123456789abcdefABCDEF").find(c) == View::npos) return {};
        if (out == "0") out.clear();
        out += c >= 'a' ? static_cast<char>(c - 'a' + 'A') : c;
    }
    return out.size() <= digits_max ? out : std::string();
}

struct Revocation {
    std::string name;    ///< Exactly one of `name` and `serial` is set.
    std::string serial;  ///< In the form of plain_serial().
    std::int64_t ends_s = 0;
    std::string issuer_hash;  ///< Empty if the entry applies to any issuer.

    static std::string hash_of(View issuer) { return issuer.empty() ? std::string() : hex16(hash64(issuer)); }
    /// Parses an entry, and returns nothing if it is malformed.
    static std::optional<Revocation> read(View entry) {
        const auto next = [&entry] {
            const View part = entry.substr(0, entry.find(':'));
            entry.remove_prefix(std::min(part.size() + 1, entry.size()));
            return part;
        };
        const View kind = next();
        if (kind == "name" && !entry.empty()) return Revocation{std::string(entry), {}, 0, {}};
        Revocation out;
        out.serial = plain_serial(next());
        const View ends = next();
        const auto [end, bad] = std::from_chars(ends.data(), ends.data() + ends.size(), out.ends_s);
        out.issuer_hash = entry;
        // An expiry must be "0" or have more than eight digits. Otherwise a serial number that is written with colons,
        // such as 0A:12, would be read as the serial number 0A with the expiry 12.
        const bool has_end = bad == std::errc{} && end == ends.data() + ends.size() && (ends == "0" || ends.size() > 8);
        const bool is_good = kind == "serial" && !out.serial.empty() && (ends.empty() || has_end) &&
                             (entry.empty() || entry.size() == 16);
        return is_good ? std::optional(out) : std::nullopt;
    }
    std::string entry() const {
        if (!name.empty()) return "name:" + name;
        if (!issuer_hash.empty()) return text("serial:", serial, ":", ends_s, ":", issuer_hash);
        return ends_s == 0 ? "serial:" + serial : text("serial:", serial, ":", ends_s);
    }
};

/// A set of revocations in which certificates can be looked up.
class Revocations {
public:
    Revocations() = default;
    explicit Revocations(const Names& entries) { add(entries); }
    /// Adds the entries, and ignores malformed ones.
    void add(const Names& entries) {
        for (const std::string& entry : entries) {
            const auto one = Revocation::read(entry);
            if (one && one->name.empty()) serials_.emplace(one->serial, one->issuer_hash);
            if (one && !one->name.empty()) names_.insert(one->name);
        }
    }
    bool empty() const { return names_.empty() && serials_.empty(); }
    bool has(const CertificateId& certificate) const {
        return names_.contains(certificate.name) || names_.contains(certificate.first_name) ||
               has_serial(certificate.serial, certificate.issuer, false) || revoked_ca(certificate) != nullptr;
    }
    /// Returns the first revoked CA in the certificate's chain, or nullptr if there is none.
    const SigningCa* revoked_ca(const CertificateId& certificate) const {
        for (const SigningCa& ca : certificate.chain)
            if (names_.contains(ca.name) || has_serial(ca.serial, ca.issuer, ca.needs_issuer)) return &ca;
        return nullptr;
    }
    /// Returns the error message for the holder of a revoked certificate.
    std::string sentence(const CertificateId& certificate) const {
        if (certificate.is_token) return certificate.label() + " or its user has been revoked: use another token";
        for (const std::string* name : {&certificate.name, &certificate.first_name})
            if (names_.contains(*name))
                return text("all certificates of ", quoted_name(*name),
                            " have been revoked: use a certificate with a different name");
        if (const SigningCa* ca = revoked_ca(certificate))
            return text("the CA ", quoted_name(ca->name), " in the certificate chain of ",
                        quoted_name(certificate.name), " has been revoked: use a certificate from another CA");
        return text("this certificate of ", quoted_name(certificate.name),
                    " has been revoked: use the new files from `ashlar cert renew ", certificate.name, "`");
    }
    bool operator==(const Revocations&) const = default;

private:
    bool has_serial(View number, View issuer, bool needs_issuer) const {
        if (serials_.empty()) return false;
        const std::string serial = plain_serial(number);
        for (auto at = serials_.lower_bound({serial, {}}); at != serials_.end() && at->first == serial; ++at)
            if (at->second.empty() ? !needs_issuer : at->second == Revocation::hash_of(issuer)) return true;
        return false;
    }

    std::set<std::string> names_;
    std::set<std::pair<std::string, std::string>> serials_;  ///< Pairs of a serial number and the hash of its issuer.
};

}  // namespace ashlar::kit
