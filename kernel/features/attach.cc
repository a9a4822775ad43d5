#include "features/attach.h"

#include "features/feed/feed.h"
#include "features/serial/serial_tables.h"

namespace ashlar::features {

Attached attach_all(node::Node& node, feed::LogFiles* feed_files) {
    const node::Storage storage = node.storage();
    auto changes = std::make_unique<feed::Feed>(
        feed::Parts{node.environment(), node.metadata(), node.peers(), node.reads(), storage.in_sync_at}, feed_files);
    storage.observers.push_back(changes.get());
    node.calls().connect(*changes);
    Attached out{[feed = changes.get()](port::Ticket ticket) { feed->abandon(ticket); }};
    node.attach(std::move(changes), node::Pumped::before_requests);

    auto serial_tables = std::make_unique<serial::SerialTables>(node.environment(), node.metadata(), node.peers(),
                                                                storage, node.protocol_parts());
    node.calls().connect(serial_tables->protocol());
    node.attach(std::move(serial_tables), node::Pumped::every_turn);
    return out;
}

}  // namespace ashlar::features
