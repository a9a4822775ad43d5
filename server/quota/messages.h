// The messages that add up the usage of tables. They use the background channel.
#pragma once

#include <cstdint>
#include <vector>

#include "wire/message.h"
#include "wire/module_message.h"

namespace ashlar::server {

/// The bytes of a table that one node stores, or their sum over several nodes.
struct MeasuredTable {
    TableId table;
    std::uint64_t bytes = 0;
    std::uint64_t coverage = 0;  ///< The total width of the token ranges that were measured. The whole ring is 2^32.
};
/// The table sizes of a node and its descendants in the reporting tree (usage_exchange.h), sent to its parent.
struct UsageReport {
    std::vector<MeasuredTable> tables;
    bool urgent = false;  ///< A table may be about to reach its quota.
    static const wire::MessageType type;
};
/// The usage of the tables in the whole cluster, which a node passes on to its children.
struct UsageTotals {
    std::vector<wire::TableBytes> tables;
    static const wire::MessageType type;
};

}  // namespace ashlar::server
