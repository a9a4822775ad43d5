// Admits or rejects requests and admin calls according to revocations, permissions and the rate limits of tables.
//
// Only the node that the client asked makes this check, and forwarded requests are not checked again. A user's
// permissions are cached in one byte per table, at the first request after they change. A typical request therefore
// costs one array lookup, and the cost of a change does not depend on the number of connections. Event loop only.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "access/audit.h"
#include "access/rights.h"
#include "access/security_warnings.h"
#include "access/unnamed_uses.h"

namespace ashlar::access {

/// This node's own security configuration, as the host reports it.
struct OwnSecurity {
    bool requires_tls = false;  ///< security.mode is `required`.
    kit::CertificateId certificate{};
    kit::Names revoked{};      ///< security.revoked, which adds to the revocations in the cluster metadata.
    bool audit_fails = false;  ///< security.audit_file cannot be written.
    /// The certificates that other nodes have presented, by node name. They are the only source of their CA chains.
    std::map<std::string, kit::CertificateId> nodes{};
};

class Guard {
public:
    Guard(const ledger::Changes& changes, Log& log, Meter& meter);

    /// Applies changed cluster metadata. Call this before the next request.
    void follow();
    /// Returns the epoch whose permissions are being enforced.
    Epoch obeys() const { return obeys_; }
    void set_own(OwnSecurity own);
    const OwnSecurity& own() const { return own_; }
    bool is_restricted() const { return is_restricted_; }
    Weakness weakness() const { return {is_restricted_ && !own_.requires_tls, own_.audit_fails}; }
    /// Returns the security weaknesses that other members have reported.
    SecurityWarnings& warnings() { return warnings_; }

    /// The fast path, which returns true if there is nothing to reject, count or log. Otherwise the caller must call
    /// judge(). `position` is the table's index in Agreed::tables.
    bool lets(const port::Request& request, std::size_t position) const {
        if (is_idle_) return request.call != port::Call::scan || !is_audited(request);
        const port::User* user = request.user;
        return user != nullptr && user->known_in == generation_ && (user->by_table[position] & needs_of(request)) == 0;
    }
    /// Makes the full check. Returns nothing if the request may proceed.
    std::optional<port::Failure> judge(const Now& now, const port::Request& request, std::size_t position);
    /// Counts the keys of a change feed page against the rate limit that the table has for watches and change feeds.
    void charge(TableId table, std::size_t keys);
    /// Checks an admin call. Fails with not_authorized.
    port::Objection admit(const Now& now, const port::User& user, const port::Need& need);
    /// Checks a permission without counting or logging. `table` is nullptr for a cluster permission.
    bool allows(const port::User& user, kit::Rights rights, const port::Table* table) const;
    /// Like access::may_see(), but false for a revoked certificate.
    bool may_see(const port::User& user, const port::Table& table) const;
    /// Records a client that has connected with a certificate.
    void connected(const Now& now, const port::User& user);

    const ledger::Agreed& agreed() const { return changes_.state().agreed; }
    const UnnamedUses& unnamed() const { return unnamed_; }
    Audit& audit() { return audit_; }
    const Audit& audit() const { return audit_; }

private:
    /// A flag that is stored among a user's missing permissions if the table has a rate limit, so that lets() fails.
    static constexpr kit::Rights limited = 0x80;
    /// A flag that every user lacks and that audited scans need, so that lets() fails for them and judge() logs them.
    static constexpr kit::Rights audited = 0x40;
    static constexpr kit::Rights reads = kit::right::read | limited, writes = kit::right::write | limited;
    /// The permissions for each port::Call. put_if and increment also need `read`, because they reveal stored data.
    static constexpr kit::Rights needs[] = {reads, writes,         writes, reads,          reads, writes,
                                            reads, reads | writes, writes, reads | writes, reads, reads};
    static_assert(std::size(needs) == port::call_names.size());

    /// Whether this is the first page of an export, of a removal by prefix, or of an unbounded scan.
    static bool is_audited(const port::Request& scan) {
        const bool is_bounded = !scan.prefix.empty() || (!scan.from_key.empty() && !scan.to_key.empty());
        return !scan.has_page && (scan.purpose != port::ScanPurpose::unstated || !is_bounded);
    }
    static kit::Rights needs_of(const port::Request& request) {
        if (request.call == port::Call::scan && is_audited(request)) return reads | audited;
        return request.item.touch.us != 0 ? reads | writes : needs[static_cast<std::size_t>(request.call)];
    }
    port::Objection check_certificate(const Now& now, const port::User& user);
    void cache_permissions(const port::User& user);
    /// Handles a call whose user lacks the permissions `lacks`: rejects it if access is restricted, and otherwise only
    /// counts it. `what` describes the call for the error message.
    template <class What>
    port::Objection lacking(const Now& now, const port::User& user, kit::Rights lacks, const port::Table* table,
                            What what);
    std::optional<port::Failure> over_limit(Instant now, const port::Table& table, const port::Request& request);

    const ledger::Changes& changes_;
    bool is_idle_ = true;  ///< There are no grants, restrictions, revocations or rate limits.
    bool has_rules_ = false;
    bool is_restricted_ = false;
    Epoch obeys_;
    std::uint64_t generation_ = 0;  ///< Increases whenever `lacks_` is cleared.
    OwnSecurity own_;
    kit::Revocations revoked_;
    kit::Names named_;
    /// Each user's missing permissions, by table index. All users without a grant share one entry, as do all nodes.
    std::map<std::string, std::vector<kit::Rights>> lacks_;
    struct RateLimit {
        std::uint32_t per_second;
        /// Each request advances this time. New requests are rejected while it is in the future.
        std::int64_t used_until_ns;
        /// Like `used_until_ns`, but for watches and change feeds. They have a separate budget of the same size, so
        /// that they cannot cause writes to be rate-limited.
        std::int64_t followed_until_ns = used_until_ns;
    };
    std::map<TableId, RateLimit> limits_;
    SecurityWarnings warnings_;
    UnnamedUses unnamed_;
    Audit audit_;
    Meter::Counter& refused_;
    Meter::Counter& counted_;
    Meter::Counter& limited_;
};

}  // namespace ashlar::access
