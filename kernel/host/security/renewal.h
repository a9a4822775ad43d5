// Advice on when and how to renew a certificate, and descriptions of what a renewal changed. The log, the status and
// `ashlar doctor` show these texts. The functions are pure.
#pragma once

#include <string>

#include "host/config/config.h"
#include "host/security/tls_keys.h"
#include "kit/text.h"

namespace ashlar::host {

/// The grace period during which nodes still accept each other's expired certificates, so that an expiry does not stop
/// the cluster at once.
inline constexpr Duration accepted_late = seconds(14 * 24 * 3600);

/// Returns how long before its expiry a certificate should be renewed: a third of its validity period, but at most 30
/// days. The margin is relative because a CA may issue certificates for a year or for a day.
Duration renewed_before(const Certificate& one);

/// Builds renewal instructions, with complete commands, that suit this node's kind of CA and its file names.
class RenewalAdvice {
public:
    RenewalAdvice() = default;
    /// The constructor is inline, so that the `ashlar` command can use the class without linking the config reader.
    explicit RenewalAdvice(const Config& config) {
        const Settings& security = config.section("security");
        const std::string& bundle = security.text("bundle");
        is_company_ = bundle.empty();
        files_ = is_company_ ? kit::text(security.text("certificate"), " and ", security.text("key")) : bundle;
        is_credential_ = (is_company_ ? security.text("key") : bundle).find('/') == std::string::npos;
    }

    /// These return the renewal instructions for the certificate of this node, of another node and of a client.
    std::string for_own(const std::string& name) const;
    std::string for_node(const std::string& name) const;
    std::string for_client(const std::string& name) const;
    /// Returns instructions for a client that has no certificate from a trusted CA yet.
    std::string for_stranger() const;
    /// Returns instructions for replacing a CA certificate that expires.
    std::string for_authority() const;
    /// Whether an operator issues and copies the files by hand. An external CA is assumed to renew them automatically.
    bool is_by_hand() const { return !is_company_; }

private:
    std::string files_ = "its security.bundle file";  ///< Where the new certificate must be installed.
    bool is_company_ = false;
    bool is_credential_ = false;  ///< Whether systemd supplies the files when the node starts.
};

struct CertificateNote {
    std::string text;         ///< Empty if no action is needed yet.
    std::string remedy;       ///< The renewal instructions, which `text` also contains.
    bool is_problem = false;  ///< False if the note is only an early reminder.
};
/// Returns a warning if the node's certificate or one of its CAs has expired or will expire soon. `first_to_end` is the
/// certificate of the chain that expires first, which may be `own`.
CertificateNote note_of(const Certificate& own, const Certificate& first_to_end, const RenewalAdvice& advice,
                        WallTime now);

/// Describes how the node's credentials differ after their files have been reloaded.
struct KeyChange {
    std::string told;  ///< A description for the log. It is empty if nothing changed.
    std::string lost;  ///< A warning if the new certificate no longer covers some address.
};
KeyChange change_of(const TlsKeys& before, const TlsKeys& now, const RenewalAdvice& advice);

}  // namespace ashlar::host
