// Proposes an operator's change of tables or cluster settings to the members, and records it in the audit log.
//
// A change that may deny access takes three steps: the members report their users, agree on the change, and confirm
// that they enforce it. The operator can then rely on the change at every node that has confirmed it. Event loop only.
#pragma once

#include <functional>

#include "port/admin_calls.h"
#include "request/admin/rights_survey.h"

namespace ashlar::request {

class SettingChanges {
public:
    using Edit = std::function<Result<void>(ledger::Agreed&)>;
    /// A `deadline` of 0 selects the default.
    using Propose = std::function<void(const port::Turn&, Edit, Instant deadline, ledger::Changes::Then)>;
    using Done = std::function<void(const port::Turn&, port::Confirmation)>;

    SettingChanges(access::Guard& guard, RightsSurvey& survey, Propose propose)
        : guard_(guard), survey_(survey), propose_(std::move(propose)) {}

    /// Rejects the request or calls `done`, possibly at once. `edit` may be called more than once.
    void change(const port::Turn& turn, const port::AdminRequest& request, Edit edit, Done done);
    /// Like change(), but surveys the members' users first and waits for their confirmation afterwards.
    void change_rights(const port::Turn& turn, const port::AdminRequest& request, bool force, Edit edit, Done done);
    /// Makes a change that was caused by a data request, so there is no admin call to answer. `then` is called with the
    /// error, or with success once the members have confirmed the change.
    void change_for_client(const port::Turn& turn, const port::AdminRequest& request, Edit edit,
                           ledger::Changes::Then then);
    void alter_cluster(const port::Turn& turn, const port::AdminRequest& request, const port::AlterCluster& call);
    void report_ungranted_uses(const port::Turn& turn, const port::AdminRequest& request);

private:
    bool has_room(const port::Turn& turn, port::Ticket ticket) const;

    access::Guard& guard_;
    RightsSurvey& survey_;
    Propose propose_;
};

}  // namespace ashlar::request
