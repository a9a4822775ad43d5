// When a certificate is to be renewed, how, and what a renewal has changed: what the log, status and `ashlar doctor`
// say of it. Pure.
#pragma once

#include <string>

#include "host/config/config.h"
#include "host/security/tls_keys.h"
#include "kit/text.h"

namespace ashlar::host {

/// Nodes accept each other for so long after a certificate has ended: a date must not stop a cluster.
inline constexpr Duration accepted_late = seconds(14 * 24 * 3600);

/// A third of its life before it ends, and at most 30 days: an authority may issue for a year or for a day.
Duration renewed_before(const Certificate& one);

/// Whole commands, as an operator types them, for the authority and the files that this node has.
class RenewalAdvice {
public:
    RenewalAdvice() = default;
    /// Inline, so that the `ashlar` command can link this class without the configuration reader.
    explicit RenewalAdvice(const Config& config) {
        const Settings& security = config.section("security");
        const std::string& bundle = security.text("bundle");
        is_company_ = bundle.empty();
        files_ = is_company_ ? kit::text(security.text("certificate"), " and ", security.text("key")) : bundle;
        is_credential_ = (is_company_ ? security.text("key") : bundle).find('/') == std::string::npos;
    }

    /// What to do about the certificate of this node, of another, or of a client.
    std::string for_own(const std::string& name) const;
    std::string for_node(const std::string& name) const;
    std::string for_client(const std::string& name) const;
    /// To a client that has no certificate of the authority yet.
    std::string for_stranger() const;
    /// What to do when the certificate of an authority ends.
    std::string for_authority() const;
    /// Somebody makes and copies the files by hand, rather than a program of a company's authority.
    bool is_by_hand() const { return !is_company_; }

private:
    std::string files_ = "its security.bundle file";  ///< where its new certificate belongs
    bool is_company_ = false;
    bool is_credential_ = false;  ///< systemd hands it over when the node starts
};

struct CertificateNote {
    std::string text;         ///< empty: nothing is to be done yet
    std::string remedy;       ///< what to do, which is also said in `text`
    bool is_problem = false;  ///< else it is only said in good time
};
/// `first_to_end`: TlsKeys::first_to_end(), which may be `own`.
CertificateNote note_of(const Certificate& own, const Certificate& first_to_end, const RenewalAdvice& advice,
                        WallTime now);

/// What differs between the keys of a node before and after its files were read again.
struct KeyChange {
    std::string told;  ///< empty: nothing
    std::string lost;  ///< a warning: who is refused from now on, or refuses this node
};
KeyChange change_of(const TlsKeys& before, const TlsKeys& now, const RenewalAdvice& advice);

}  // namespace ashlar::host
