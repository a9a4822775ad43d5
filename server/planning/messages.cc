// Defines the type number and the wire encoding of the message in messages.h.
#include "server/planning/messages.h"

#include "wire/fields.h"

namespace ashlar::server {

template <class Io, class M>
void fields(Io& io, M& m, const ForceRemovedMachines*) {
    io.list(m.names, 1, wire::pieces_max, [](Io& one, auto& name) { one.text(name); });
}

const wire::MessageType ForceRemovedMachines::type = wire::describe<ForceRemovedMachines>(61, "force_removed", 19);

}  // namespace ashlar::server
