// The numbers and fields of the messages in messages.h.
#include "server/inspect/messages.h"

#include "wire/fields.h"

namespace ashlar::server {

template <class Io, class M>
void fields(Io& io, M& m, const ExplainRequest*) {
    io.number(m.ref.value);
    wire::key_fields(io, m.key);
    wire::nodes_fields(io, m.owners);
    io.span(m.left);
}
template <class Io, class M>
void fields(Io& io, M& m, const ExplainResponse*) {
    io.number(m.ref.value);
    wire::fault_fields(io, m.fault);
    io.number(m.epoch.value);
    io.bytes(m.entry);
    wire::nodes_fields(io, m.owes);
}
template <class Io, class M>
void fields(Io& io, M& m, const ConditionRequest*) {
    io.number(m.ref.value);
}
template <class Io, class M>
void fields(Io& io, M& m, const ConditionResponse*) {
    io.number(m.ref.value);
    io.number(m.epoch.value);
    io.u32(m.incarnation);
    for (auto* flag : {&m.rebuilding, &m.rejects_writes, &m.awaits_hints, &m.stores_hints, &m.damaged, &m.is_volatile})
        io.flag(*flag);
    for (auto* nodes : {&m.behind, &m.suspects}) wire::nodes_fields(io, *nodes);
    io.flag(m.disk_hangs);
}

const wire::MessageType ExplainRequest::type = wire::describe<ExplainRequest>(21, "explain_request");
const wire::MessageType ExplainResponse::type = wire::describe<ExplainResponse>(22, "explain_response");
const wire::MessageType ConditionRequest::type = wire::describe<ConditionRequest>(50, "condition_request");
const wire::MessageType ConditionResponse::type = wire::describe<ConditionResponse>(51, "condition_response");

}  // namespace ashlar::server
