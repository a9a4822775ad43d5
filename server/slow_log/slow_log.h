// The module behind `ashlar slow`. It records the slow requests that this node coordinates, collects those of all
// members for an operator, and responds when another member collects them.
//
// The responses between members include the requests' keys. The node that the operator asked decides which keys to
// show, by the operator's permissions at the time of the answer.
#pragma once

#include <list>
#include <set>

#include "balance/node_names.h"
#include "node/interfaces.h"
#include "request/slow/slow_requests.h"
#include "server/slow_log/slow_history.h"
#include "server/slow_log/slow_report.h"

namespace ashlar::server {

class SlowLog final : public node::Module {
public:
    SlowLog(const node::Environment& environment, const node::Metadata& metadata, const node::Peers& peers,
            request::SlowRequests& source);

    bool administer(const port::Turn& turn, const port::AdminRequest& request) override;
    wire::MessageTypes messages() const override { return wire::types_of<SlowLogRequest, SlowLogResponse>(); }
    void hear(const port::Turn& turn, NodeId from, const wire::Message& message) override;
    void lost(const port::Turn& turn, NodeId peer) override;
    void pump(const port::Turn& turn) override;
    Instant due() const override;
    /// At shutdown, answers the pending `ashlar slow` calls with the responses that have arrived so far.
    void close(const port::Turn& turn) override;

    /// Returns what most of this node's slow requests waited for lately, such as "the disk of n3", or an empty string
    /// if no cause has a majority.
    std::string recent_cause() const;

private:
    struct Question {
        wire::Ref ref;
        port::Ticket ticket;
        port::User user;
        bool hides_keys = false;
        Instant until;
        std::set<NodeId> awaited;
        ReportBuilder report;
    };

    void record(Instant now, const wire::SlowEntry& entry);
    std::set<NodeId> coordinators() const;
    void ask_members(const port::Turn& turn, const SlowLogRequest& request, Question& question);
    SlowLogResponse collect(Instant now, const SlowLogRequest& request);
    void answer_finished(const port::Turn& turn);
    void answer(const port::Turn& turn, Question& question);

    tables::Catalogue& catalogue_;
    const node::Peers peers_;
    const access::Guard& guard_;
    request::SlowRequests& source_;
    balance::NodeNames names_;
    const Meter::Counter& requests_;
    std::array<Meter::Counter*, wire::wait_cause_names.size()> by_cause_{};
    History history_;
    std::list<Question> questions_;
    std::uint64_t refs_ = 0;
    Instant pumped_at_{0};
    Instant release_at_{0};
};

}  // namespace ashlar::server
