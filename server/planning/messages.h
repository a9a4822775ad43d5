// The message with which members share the names of force-removed machines. It uses the background channel.
#pragma once

#include <string>
#include <vector>

#include "wire/module_message.h"

namespace ashlar::server {

struct ForceRemovedMachines {
    std::vector<std::string> names;
    static const wire::MessageType type;
};

}  // namespace ashlar::server
