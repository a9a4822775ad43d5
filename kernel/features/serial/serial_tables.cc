#include "features/serial/serial_tables.h"

#include <algorithm>
#include <utility>

namespace ashlar::serial {

SerialTables::SerialTables(const node::Environment& environment, const node::Metadata& metadata,
                           const node::Peers& peers, const node::Storage& storage, const node::ProtocolParts& protocol)
    : silent_(peers.members),
      promises_(
          protocol.changes, metadata.catalogue, protocol.missing, environment.limits, environment.meter,
          [propose = protocol.propose](const port::Turn& turn, auto edit, auto then) {
              propose(turn, std::move(edit), Instant{}, std::move(then));
          },
          protocol.has_turn),
      parts_{metadata.catalogue, protocol.fence,     promises_,      silent_,        history_,
             storage.engine,     environment.works,  protocol.syncs, protocol.hints, peers.members,
             peers.health,       environment.limits, protocol.memory},
      leader_(parts_, environment.meter, environment.run_id,
              [this](const port::Turn& turn, const SerialResponse& response) {
                  router_.hear(turn, parts_.catalogue.self(), response);
              }),
      router_(parts_, protocol.operations, protocol.lifecycle, leader_, environment.run_id) {}

void SerialTables::hear(const port::Turn& turn, NodeId from, const wire::Message& message) {
    silent_.note_message(from, turn.now.steady);
    if (const auto* vote = wire::get_if<SerialVote>(message)) return leader_.hear(turn, from, *vote);
    if (const auto* read = wire::get_if<SerialRead>(message)) return owner_.hear(turn, from, *read);
    if (const auto* write = wire::get_if<SerialWrite>(message)) return owner_.hear(turn, from, *write);
    if (const auto* request = wire::get_if<SerialRequest>(message)) return leader_.hear(turn, from, *request);
    if (const auto* response = wire::get_if<SerialResponse>(message)) return router_.hear(turn, from, *response);
}

void SerialTables::pump(const port::Turn& turn) {
    if (!is_closed_) promises_.pump(turn);
    leader_.pump(turn);
}

Instant SerialTables::due() const {
    return is_closed_ ? leader_.due() : std::min(promises_.due(), leader_.due());
}

void SerialTables::close(const port::Turn&) {
    is_closed_ = true;
    owner_.close();
    leader_.close();
}

}  // namespace ashlar::serial
