// Routes each event, message from another node and admin call to the component that handles it.
#include "node/components.h"
#include "request/coordinator/operation/request_errors.h"

namespace ashlar::node {
namespace {

template <class... Handlers>
struct Overloaded : Handlers... {
    using Handlers::operator()...;
};
template <class... Handlers>
Overloaded(Handlers...) -> Overloaded<Handlers...>;

/// Whether the event is ordinary request traffic, after which the background timers need not run (timers.cc).
bool is_read_or_write(const port::Event& event) {
    if (const auto* heard = std::get_if<port::Heard>(&event))
        return wire::holds_one_of<wire::ReadRequest, wire::ReadResponse, wire::WriteRequest, wire::WriteResponse,
                                  wire::ForwardRequest, wire::ForwardReady, wire::ForwardStart, wire::ForwardResponse>(
            *heard->message);
    return std::holds_alternative<const port::Request*>(event) || std::holds_alternative<port::TurnEnded>(event);
}

bool is_about_membership(const wire::Message& message) {
    return wire::holds_one_of<wire::Greeting, wire::GossipDigest, wire::GossipDelta, wire::Probe, wire::ProbeResponse,
                              wire::StateRequest, wire::PushState>(message);
}

}  // namespace

void Node::Components::handle(const port::Turn& turn, const port::Event& event) {
    const std::uint64_t plain_syncs = commits.plain_syncs();
    std::visit(Overloaded{
                   [&](const port::Request* request) {
                       if (coordinator.defers(turn, *request)) return;
                       if (!is_lost()) return coordinator.request(turn, *request);
                       port::refuse(turn, request->ticket,
                                    fail(Code::unavailable, std::string(consensus::lost_node_words)));
                   },
                   [&](const port::AdminRequest* request) { administer(turn, *request); },
                   [&](const port::Heard& heard) { hear(turn, heard); },
                   [&](const port::LinkLost& lost) {
                       for (Module* module : pumped(Pumped::every_turn)) module->lost(turn, lost.peer);
                       coordinator.lost(turn, lost.peer);
                       for (const Pumped when : {Pumped::before_requests, Pumped::last})
                           for (Module* module : pumped(when)) module->lost(turn, lost.peer);
                   },
                   [&](const port::WorkDone& done) { works.done(turn, done); },
                   [&](const port::Woken&) { armed = port::never; },
                   [&](const port::StopAsked&) { close(turn); },
                   [](const port::TurnEnded&) {},
                   [](const port::Stall&) {},  // Node::step has already handled this event.
                   [&](const port::BusyMeasured& busy) { publish_utilisation(turn.now.steady, busy); },
               },
               event);
    if (!is_read_or_write(event) && commits.plain_syncs() == plain_syncs) rest.is_stirred = true;
}

void Node::Components::hear(const port::Turn& turn, const port::Heard& heard) {
    // The Merkle trees are being saved for the shutdown, so no message may change them any more.
    if (stopping == Stop::storing) return;
    if (!proven_names.admits(heard, *catalogue.ring(), turn.now.steady)) return;
    const wire::Sender& sender = heard.from;
    const NodeId from = sender.node;
    const wire::Message& message = *heard.message;
    // The sender was removed when the cluster recovered from losing its majority, so its data may be stale and must not
    // be used. Ignore the message, and send the current cluster metadata so that the sender learns of its removal.
    if (changes.state().agreed.has_lost(from) && !is_about_membership(message)) return consensus.give(turn, from);
    const auto answer = [&](const auto& m) { coordinator.hear(turn, from, m); };
    const auto ask = [&](const auto& m) { replica_server.hear(turn, from, m); };
    const auto vote = [&](const auto& m) { consensus.hear(turn, from, m); };
    const auto gossip = [&] { (void)members.hear(turn, sender, message); };
    const auto check_and_gossip = [&] {
        const bool was_known = older_copy.is_found();
        if (!older_copy.hear(*catalogue.ring(), sender, message, members.self().node, turn.now.wall)) gossip();
        if (older_copy.is_found() && !was_known)
            for (const auto& module : modules) module->disk_is_outdated();
    };
    const auto round = [&](const auto& m) { anti_entropy.hear(turn, from, m); };
    const auto round_answer = [&] { anti_entropy.hear_answer(turn, from, message); };
    std::visit(Overloaded{
                   [](const wire::Greeting&) {},  // The host has already handled this message.
                   // Client requests: reads and writes at replicas, and forwarded writes.
                   [&](const wire::ReadRequest& m) { ask(m); },
                   [&](const wire::WriteRequest& m) { ask(m); },
                   [&](const wire::ScanRequest& m) { ask(m); },
                   [&](const wire::RelayRequest& m) { ask(m); },
                   [&](const wire::ReadResponse& m) { answer(m); },
                   [&](const wire::WriteResponse& m) { answer(m); },
                   [&](const wire::ScanResponse& m) { answer(m); },
                   [&](const wire::ForwardRequest& m) { answer(m); },
                   [&](const wire::ForwardReady& m) { answer(m); },
                   [&](const wire::ForwardStart& m) { answer(m); },
                   [&](const wire::ForwardResponse& m) { answer(m); },
                   // Hinted handoff: a replica stores the writes that it missed, and acknowledges them.
                   [&](const wire::PushHint& m) { ask(m); },
                   [&](const wire::HintAck& m) { hints.hear(turn, from, m); },
                   [&](const wire::HintsRequest& m) { awaited_hints.hear(turn, from, m); },
                   [&](const wire::HintsResponse& m) { awaited_hints.hear(turn, from, m); },
                   // Membership and failure detection.
                   [&](const wire::GossipDigest&) { check_and_gossip(); },
                   [&](const wire::GossipDelta&) {
                       if (!addresses.hear(turn, sender, message)) check_and_gossip();
                   },
                   [&](const wire::Probe&) { gossip(); },
                   [&](const wire::ProbeResponse&) { gossip(); },
                   // Consensus on ring and tables.
                   [&](const wire::Prepare& m) { vote(m); },
                   [&](const wire::Promise& m) { vote(m); },
                   [&](const wire::Accept& m) { vote(m); },
                   [&](const wire::Accepted& m) { vote(m); },
                   [&](const wire::Decided& m) { vote(m); },
                   [&](const wire::StateRequest& m) { vote(m); },
                   [&](const wire::PushState& m) { vote(m); },
                   // Anti-entropy: requests and results of other nodes' rounds, and responses to this node's own.
                   [&](const wire::HashRequest& m) { round(m); },
                   [&](const wire::FetchRequest& m) { round(m); },
                   [&](const wire::PushEntries& m) { round(m); },
                   [&](const wire::SyncResult& m) { round(m); },
                   [&](const wire::HashResponse&) { round_answer(); },
                   [&](const wire::FetchResponse&) { round_answer(); },
                   [&](const wire::EntriesAck&) { round_answer(); },
                   [&](const wire::GroupRequest& m) { round(m); },
                   [&](const wire::GroupResult& m) { round(m); },
                   [&](const wire::GroupResponse&) { round_answer(); },
                   [&](const wire::ClearRequest& m) { round(m); },
                   [&](const wire::ClearResponse&) { round_answer(); },
                   // Load statistics for `ashlar cluster plan balance`.
                   [&](const wire::LoadRequest& m) { load_survey.hear(turn, from, m); },
                   [&](const wire::LoadResponse& m) { load_survey.hear(turn, from, m); },
                   // Asking the members about their users before and after a change of permissions.
                   [&](const wire::RightsRequest& m) { rights_survey.hear(turn, from, m); },
                   [&](const wire::RightsResponse& m) { rights_survey.hear(turn, from, m); },
                   [&](const wire::ModuleMessage& m) {
                       if (Module* module = receivers[m.type_of_body->number]) module->hear(turn, from, message);
                   },
               },
               message);
}

void Node::Components::administer(const port::Turn& turn, const port::AdminRequest& request) {
    const port::Ticket ticket = request.ticket;
    if (stopping != Stop::no) return port::refuse(turn, ticket, fail(Code::closed, "this node is stopping"));
    const port::AdminCall& call = request.call;
    const port::Need need = call.need();
    if (turn.now.steady < away_until && !need.may_be_late)
        return port::refuse(turn, ticket, fail(Code::unavailable, std::string(request::was_away_words)));
    if (auto why = guard.admit(turn.now, request.user, need)) return port::refuse(turn, ticket, *why);
    if (const auto* create = call.as<port::CreateTable>()) return table_changes.create(turn, request, *create);
    if (const auto* alter = call.as<port::AlterTable>()) return table_changes.alter(turn, request, *alter);
    if (const auto* drop = call.as<port::DropTable>()) return table_changes.drop(turn, request, *drop);
    if (const auto* rename = call.as<port::RenameTable>()) return table_changes.rename(turn, request, *rename);
    if (const auto* alter = call.as<port::AlterCluster>()) return setting_changes.alter_cluster(turn, request, *alter);
    if (call.as<port::AskUnnamed>() != nullptr) return setting_changes.report_ungranted_uses(turn, request);
    for (const auto& module : modules)
        if (module->administer(turn, request)) return;
    port::refuse(turn, ticket, fail(Code::unsupported, "this node has no module that can " + need.what));
}

}  // namespace ashlar::node
