// The message with which members share their records of forced removals. It uses the background channel.
#pragma once

#include <string>
#include <vector>

#include "ashlar/types.h"
#include "wire/module_message.h"

namespace ashlar::server {

/// The latest thing that has happened to a machine of which a node was force-removed.
struct MachineRecord {
    std::string name;
    Epoch epoch;  ///< Of two records for one name, the one with the later epoch applies.
    WallTime at{0};
    bool is_rebuilt = false;  ///< A new node has joined on a machine of this name since the removal.
};

struct MachineRecords {
    std::vector<MachineRecord> records;
    static const wire::MessageType type;
};

}  // namespace ashlar::server
