#include "request/coordinator/write/early_copies.h"

#include <algorithm>
#include <vector>

#include "wire/codec.h"

namespace ashlar::request {
namespace {

constexpr const char* sent_copies_help =
    "Copies of new writes for the future replicas of their keys during rebalancing, by result.";

}  // namespace

EarlyCopies::EarlyCopies(const CoordinatorContext& context, Meter& meter)
    : context_(context),
      sent_(meter.metric(R"(ashlar_early_copies_total{result="sent"})", sent_copies_help)),
      skipped_(meter.metric(R"(ashlar_early_copies_total{result="skipped"})", sent_copies_help)) {}

void EarlyCopies::send(const port::Turn& turn, const Operation& op) {
    // The client may yet be told that its write was not applied, and no copy must then exist anywhere.
    if (!op.outcome.may_be_applied) return;
    const NodeId self = context_.catalogue.self();
    ring::Placement& placement = *context_.catalogue.at(op.table).placement;
    const Walk& writers = placement.writers(op.token);
    std::vector<NodeId> nodes = placement.holders(op.token);
    // A future replica that was asked as a fallback node has the entry already.
    std::erase_if(nodes,
                  [&](NodeId node) { return node == self || tables::is_owner(writers, node) || op.has_asked(node); });
    skipped_.add(
        static_cast<std::int64_t>(std::erase_if(nodes, [this](NodeId node) { return !can_take_copies(node); })));

    wire::WriteRequest copy;
    copy.epoch = op.term;
    copy.key = EntryKey{op.token, op.table, op.key};
    copy.entry = op.entry;
    copy.is_early_copy = true;
    for (auto first = nodes.begin(); first != nodes.end();) {
        auto end = first + 1;
        // Like the write itself, the copies cross the link to each remote data centre only once.
        if (!context_.health.near(*first, self))
            end = std::partition(end, nodes.end(), [&](NodeId node) { return context_.health.near(node, *first); });
        end = first + std::min<std::ptrdiff_t>(end - first, wire::onward_max);
        send_through_first(turn, copy, {first, end});
        first = end;
    }
}

/// A node that is already slow or full gets no extra work. A node of an older protocol would take the copy for an
/// ordinary write.
bool EarlyCopies::can_take_copies(NodeId node) const {
    return context_.health.state(node) == PeerState::alive && context_.health.takes_writes(node) &&
           context_.members.peer(node, port::Channel::link).protocol >= wire::protocol_of_early_writes;
}

void EarlyCopies::send_through_first(const port::Turn& turn, const wire::WriteRequest& copy,
                                     std::span<const NodeId> nodes) {
    wire::RelayRequest relayed{copy, {}, {}};
    for (const NodeId node : nodes.subspan(1)) relayed.onward.push_back(wire::Onward{node, {}});
    const wire::Message message = relayed.onward.empty() ? wire::Message(copy) : wire::Message(std::move(relayed));
    const bool is_sent =
        turn.effects.send(context_.members.peer(nodes.front(), port::Channel::link), port::Channel::link, message);
    (is_sent ? sent_ : skipped_).add(static_cast<std::int64_t>(nodes.size()));
}

}  // namespace ashlar::request
