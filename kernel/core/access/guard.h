// Lets requests and operators' calls in, counts them or refuses them: by revocations, rights, and the limits of tables.
//
// Only the node that a client asks judges; what it forwards is not judged again. A user has one byte for each table,
// worked out at the first request after a change, so a usual request takes one look, and a change costs nothing however
// many are connected. Loop only.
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

/// What the host knows of this node's own security.
struct OwnSecurity {
    bool requires_tls = false;  ///< security.mode is required
    kit::CertificateId certificate{};
    kit::Names revoked{};      ///< security.revoked: beside those of the agreed state
    bool audit_fails = false;  ///< security.audit_file cannot be written
    /// By name, what other nodes have shown this one. Members do not report their certificate chains.
    std::map<std::string, kit::CertificateId> nodes{};
};

class Guard {
public:
    Guard(const ledger::Changes& changes, Log& log, Meter& meter);

    /// The agreed state has changed. Call it before the next request.
    void follow();
    /// The epoch of that state.
    Epoch obeys() const { return obeys_; }
    void set_own(OwnSecurity own);
    const OwnSecurity& own() const { return own_; }
    bool is_restricted() const { return is_restricted_; }
    Weakness weakness() const { return {is_restricted_ && !own_.requires_tls, own_.audit_fails}; }
    /// The weaknesses of other members.
    SecurityWarnings& warnings() { return warnings_; }

    /// Whether there is nothing to refuse or count. `position`: of the table in the agreed state. Else ask judge().
    bool lets(const port::Request& request, std::size_t position) const {
        if (is_idle_) return request.call != port::Call::scan || !is_audited(request);
        const port::User* user = request.user;
        return user != nullptr && user->known_in == generation_ && (user->by_table[position] & needs_of(request)) == 0;
    }
    /// Nothing: it may go on.
    std::optional<port::Failure> judge(const Now& now, const port::Request& request, std::size_t position);
    /// Counts the keys of a page against the rate limit of a table's followers.
    void charge(TableId table, std::size_t keys);
    /// Of an operator's call. Fails with not_authorized.
    Result<void> admit(const Now& now, const port::User& user, const port::Need& need);
    /// Neither counts nor logs. `table`: nullptr for the cluster.
    bool allows(const port::User& user, kit::Rights rights, const port::Table* table) const;
    /// As access::may_see(), and never with a revoked certificate.
    bool may_see(const port::User& user, const port::Table& table) const;
    /// Somebody has proven a name.
    void connected(const Now& now, const port::User& user);

    const ledger::Agreed& agreed() const { return changes_.state().agreed; }
    const UnnamedUses& unnamed() const { return unnamed_; }
    Audit& audit() { return audit_; }
    const Audit& audit() const { return audit_; }

private:
    /// Beside the rights that a user lacks: the table has a limit.
    static constexpr kit::Rights limited = 0x80;
    /// Set for every user and table: a request that needs it always goes to judge(), which logs it.
    static constexpr kit::Rights audited = 0x40;
    static constexpr kit::Rights reads = kit::right::read | limited, writes = kit::right::write | limited;
    /// By port::Call. put_if and increment reveal what is stored.
    static constexpr kit::Rights needs[] = {reads, writes,         writes, reads,          reads, writes,
                                            reads, reads | writes, writes, reads | writes, reads, reads};
    static_assert(std::size(needs) == port::call_names.size());

    /// The first page of an export, of a removal by prefix, or of a scan that is open-ended.
    static bool is_audited(const port::Request& scan) {
        const bool is_bounded = !scan.prefix.empty() || (!scan.from_key.empty() && !scan.to_key.empty());
        return !scan.has_page && (scan.purpose != port::ScanPurpose::unstated || !is_bounded);
    }
    static kit::Rights needs_of(const port::Request& request) {
        if (request.call == port::Call::scan && is_audited(request)) return reads | audited;
        return request.item.touch.us != 0 ? reads | writes : needs[static_cast<std::size_t>(request.call)];
    }
    Result<void> check_certificate(const Now& now, const port::User& user);
    void work_out(const port::User& user);
    /// `what` is asked only if it must be said.
    template <class What>
    Result<void> lacking(const Now& now, const port::User& user, kit::Rights lacks, const port::Table* table,
                         What what);
    std::optional<port::Failure> over_limit(Instant now, const port::Table& table, const port::Request& request);

    const ledger::Changes& changes_;
    bool is_idle_ = true;  ///< no rules, revocations or limits
    bool has_rules_ = false;
    bool is_restricted_ = false;
    Epoch obeys_;
    std::uint64_t generation_ = 0;  ///< of lacks_
    OwnSecurity own_;
    kit::Revocations revoked_;
    kit::Names named_;
    /// What users lack, by position of the table. All who are not named share one, and so do nodes.
    std::map<std::string, std::vector<kit::Rights>> lacks_;
    struct RateLimit {
        std::uint32_t per_second;
        std::int64_t used_until_ns;  ///< earlier requests have used up the time until then
        /// The calls of watchers and followers have an equal budget of their own, so that they cannot make a write
        /// fail.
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
