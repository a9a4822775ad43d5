// Defines the type numbers and the wire encoding of the messages in messages.h.
#include "server/quota/messages.h"

#include "wire/fields.h"

namespace ashlar::server {

template <class Io, class M>
void fields(Io& io, M& m, const UsageReport*) {
    constexpr std::size_t measured_least = 3;
    io.list(m.tables, measured_least, wire::pieces_max, [](Io& one, auto& table) {
        one.u32(table.table.value);
        one.number(table.bytes);
        one.number(table.coverage);
    });
    io.flag(m.urgent);
}
template <class Io, class M>
void fields(Io& io, M& m, const UsageTotals*) {
    wire::table_bytes_fields(io, m.tables);
}

const wire::MessageType UsageReport::type = wire::describe<UsageReport>(48, "usage_report");
const wire::MessageType UsageTotals::type = wire::describe<UsageTotals>(49, "usage_totals");

}  // namespace ashlar::server
