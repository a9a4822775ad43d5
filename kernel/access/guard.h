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
#include "access/unnamed_uses.h"

namespace ashlar::access {

/// What the host knows of this node's own security.
struct OwnSecurity {
    bool requires_tls = false;  ///< security.mode is required
    kit::CertificateId certificate{};
    kit::Names revoked{};  ///< security.revoked: beside those of the agreed state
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

    /// Whether there is nothing to refuse or count. `position`: of the table in the agreed state. Else ask judge().
    bool lets(const port::Request& request, std::size_t position) const {
        if (is_idle_) return true;
        const port::User* user = request.user;
        return user != nullptr && user->known_in == generation_ && (user->by_table[position] & needs_of(request)) == 0;
    }
    /// Nothing: it may go on.
    std::optional<port::Failure> judge(const Now& now, const port::Request& request, std::size_t position);
    /// Of an operator's call. Fails with not_authorized.
    Result<void> admit(const Now& now, const port::User& user, const port::Need& need);
    /// Neither counts nor logs. `table`: nullptr for the cluster.
    bool allows(const port::User& user, kit::Rights rights, const port::Table* table) const;
    /// Somebody has proven a name.
    void connected(const Now& now, const port::User& user);

    const ledger::Agreed& agreed() const { return changes_.state().agreed; }
    const UnnamedUses& unnamed() const { return unnamed_; }
    Audit& audit() { return audit_; }
    const Audit& audit() const { return audit_; }

private:
    /// Beside the rights that a user lacks: the table has a limit.
    static constexpr kit::Rights limited = 0x80;
    static constexpr kit::Rights reads = kit::right::read | limited, writes = kit::right::write | limited;
    /// By port::Call. put_if tells what is stored.
    static constexpr kit::Rights needs[] = {reads, writes, writes, reads, reads, writes, reads, reads | writes, writes};

    static kit::Rights needs_of(const port::Request& request) {
        return request.item.touch.us != 0 ? reads | writes : needs[static_cast<std::size_t>(request.call)];
    }
    Result<void> check_certificate(const Now& now, const port::User& user);
    void work_out(const port::User& user);
    /// `what` is asked only if it must be said.
    template <class What>
    Result<void> lacking(const Now& now, const port::User& user, kit::Rights lacks, const port::Table* table,
                         What what);
    std::optional<port::Failure> over_limit(Instant now, const port::Table& table, std::size_t requests);

    const ledger::Changes& changes_;
    bool is_idle_ = true;  ///< no rules, revocations or limits
    bool has_rules_ = false;
    Epoch obeys_;
    std::uint64_t generation_ = 0;  ///< of lacks_
    OwnSecurity own_;
    kit::Revocations revoked_;
    kit::Names named_;
    /// What users lack, by position of the table. All who are not named share one, and so do nodes.
    std::map<std::string, std::vector<kit::Rights>> lacks_;
    std::map<TableId, std::int64_t> used_until_ns_;  ///< of tables with a limit: their requests have used up the time
    UnnamedUses unnamed_;
    Audit audit_;
    Meter::Counter& refused_;
    Meter::Counter& counted_;
    Meter::Counter& limited_;
};

}  // namespace ashlar::access
