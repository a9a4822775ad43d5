// Has the members agree on an operator's change of tables or of the cluster's settings, in that operator's name.
//
// A change that may refuse somebody takes three steps: the members say who uses them, they agree on it, and they
// confirm that they obey it. So whoever hears "all nodes know" can rely on it at every node. Loop only.
#pragma once

#include <functional>

#include "request/admin/rights_survey.h"

namespace ashlar::request {

class SettingChanges {
public:
    using Edit = std::function<Result<void>(ledger::Agreed&)>;
    /// `deadline` {0}: the usual one.
    using Propose = std::function<void(const port::Turn&, Edit, Instant deadline, ledger::Changes::Then)>;
    using Done = std::function<void(const port::Turn&, port::Confirmation)>;

    SettingChanges(access::Guard& guard, RightsSurvey& survey, Propose propose)
        : guard_(guard), survey_(survey), propose_(std::move(propose)) {}

    /// Refuses the request, or calls `done`, now or later. The edit may be called more than once.
    void change(const port::Turn& turn, const port::AdminRequest& request, Edit edit, Done done);
    /// The same in three steps.
    void change_rights(const port::Turn& turn, const port::AdminRequest& request, bool anyway, Edit edit, Done done);
    /// Makes a change that a client's request has caused, so `request` has no ticket. `then` receives the error, or is
    /// called once the members have confirmed the change.
    void change_for_client(const port::Turn& turn, const port::AdminRequest& request, Edit edit,
                           ledger::Changes::Then then);
    void alter_cluster(const port::Turn& turn, const port::AdminRequest& request, const port::AlterCluster& call);
    void tell_unnamed(const port::Turn& turn, const port::AdminRequest& request);

private:
    bool has_room(const port::Turn& turn, port::Ticket ticket) const;

    access::Guard& guard_;
    RightsSurvey& survey_;
    Propose propose_;
};

}  // namespace ashlar::request
