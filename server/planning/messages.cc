// Defines the type number and the wire encoding of the message in messages.h.
#include "server/planning/messages.h"

#include "wire/fields.h"

namespace ashlar::server {

template <class Io, class M>
void fields(Io& io, M& m, const MachineRecords*) {
    constexpr std::size_t record_least = 11;
    io.list(m.records, record_least, wire::pieces_max, [](Io& one, auto& record) {
        one.text(record.name);
        one.number(record.epoch.value);
        one.signed_word(record.at.us);
        one.flag(record.is_rebuilt);
    });
}

const wire::MessageType MachineRecords::type = wire::describe<MachineRecords>(61, "machine_records", 19);

}  // namespace ashlar::server
