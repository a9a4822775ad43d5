// Asks all members which permissions they enforce and who uses them, and answers the same question from other nodes.
//
// A member with older metadata catches up and is asked again. Members that are down or do not respond in time are
// reported as silent.
//
// A member with a security weakness (access/security_warnings.h) also reports it unasked, in a response whose reference
// matches no request. Event loop only.
#pragma once

#include <algorithm>
#include <functional>
#include <list>
#include <map>
#include <set>

#include "access/guard.h"
#include "member/members.h"
#include "port/admin_calls.h"
#include "port/turn.h"
#include "tables/epoch_fence.h"

namespace ashlar::request {

struct Survey {
    std::map<std::string, wire::RightsResponse> answers;  ///< By member name, including this node.
    std::vector<std::string> silent;

    std::size_t members() const { return answers.size() + silent.size(); }
    /// Sums the ungranted requests of all members by user and table. Tables that `state` lacks are left out.
    std::vector<port::UnnamedUse> uses(const ledger::Agreed& state) const;
    std::set<std::string> users() const;
};

class RightsSurvey {
public:
    using Then = std::function<void(const port::Turn&, const Survey&)>;
    static constexpr std::size_t surveys_max = 32;

    /// `states` is not used before the first message arrives, so it need not be constructed yet.
    RightsSurvey(const ledger::Changes& changes, access::Guard& guard, const member::Members& members,
                 tables::StateExchange& states)
        : changes_(changes), guard_(guard), members_(members), states_(states) {}

    /// Calls `then`, possibly at once, when all members have applied this node's current metadata. It waits at most two
    /// seconds, or half of the time until `deadline` if that is not 0.
    void ask(const port::Turn& turn, bool with_users, Instant deadline, Then then);
    bool is_full() const { return questions_.size() >= surveys_max; }
    /// Returns the earliest of `own` and the times that the members last reported, so one fast clock has no effect.
    WallTime slowest_clock(WallTime own) const;
    void hear(const port::Turn& turn, NodeId from, const wire::RightsRequest& asked);
    void hear(const port::Turn& turn, NodeId from, const wire::RightsResponse& answer);
    void pump(const port::Turn& turn) {
        if (due_ <= turn.now.steady) go_on(turn);
        if (report_at_ <= turn.now.steady || guard_.weakness() != reported_) report_weakness(turn);
    }
    Instant due() const { return std::min(due_, report_at_); }
    /// Ends all surveys because this node is stopping. Members that have not responded are reported as silent.
    void close(const port::Turn& turn);

private:
    struct Question {
        wire::RightsRequest request;
        Instant until;
        Instant again;
        Duration pause;
        std::set<NodeId> awaited;
        Survey found;
        Then then;
    };
    wire::RightsResponse own(Instant now, const wire::RightsRequest& asked) const;
    std::string name_of(NodeId node) const;
    void go_on(const port::Turn& turn);
    void report_weakness(const port::Turn& turn);
    void hear_weakness(Instant now, NodeId from, const wire::RightsResponse& report);

    const ledger::Changes& changes_;
    access::Guard& guard_;
    const member::Members& members_;
    tables::StateExchange& states_;
    std::list<Question> questions_;
    std::uint64_t ref_ = 0;
    Instant due_ = port::never;
    bool is_closed_ = false;
    access::Weakness reported_;
    Instant report_at_ = port::never;
};

}  // namespace ashlar::request
