// Asks all members which rights they obey and who uses them, and answers when others ask.
//
// A member that is behind catches up, and is asked again. Who is down, runs an older version or does not answer in time
// is named as silent.
//
// A member with a weakness (access/security_warnings.h) also tells the others unasked, by a response whose reference no
// question has. Earlier releases ignore such a response. Loop only.
#pragma once

#include <algorithm>
#include <functional>
#include <list>
#include <map>
#include <set>

#include "access/guard.h"
#include "member/members.h"
#include "port/turn.h"
#include "tables/epoch_fence.h"

namespace ashlar::request {

struct Survey {
    std::map<std::string, wire::RightsResponse> answers;  ///< by the member's name; with this node
    std::vector<std::string> silent;
    std::vector<std::string> older;  ///< run a version without rights

    std::size_t members() const { return answers.size() + silent.size() + older.size(); }
    /// Of all members together, by user and table; without those of tables that `state` does not have.
    std::vector<port::UnnamedUse> uses(const ledger::Agreed& state) const;
    std::set<std::string> users() const;
};

class RightsSurvey {
public:
    using Then = std::function<void(const port::Turn&, const Survey&)>;
    static constexpr std::size_t surveys_max = 32;

    /// `states` is used only once messages come.
    RightsSurvey(const ledger::Changes& changes, access::Guard& guard, const member::Members& members,
                 tables::StateExchange& states)
        : changes_(changes), guard_(guard), members_(members), states_(states) {}

    /// Calls `then` now or later: when all members obey the state that this node has now, after two seconds, or before
    /// `deadline` ({0}: none).
    void ask(const port::Turn& turn, bool with_users, Instant deadline, Then then);
    bool is_full() const { return questions_.size() >= surveys_max; }
    /// The earliest of `own` and the times that the members last reported, which one fast clock cannot advance.
    WallTime slowest_clock(WallTime own) const;
    void hear(const port::Turn& turn, NodeId from, const wire::RightsRequest& asked);
    void hear(const port::Turn& turn, NodeId from, const wire::RightsResponse& answer);
    void pump(const port::Turn& turn) {
        if (due_ <= turn.now.steady) go_on(turn);
        if (report_at_ <= turn.now.steady || guard_.weakness() != reported_) report_weakness(turn);
    }
    Instant due() const { return std::min(due_, report_at_); }
    /// This node stops: who has not answered is silent.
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
