// Defines the type numbers and the wire encoding of the messages in messages.h.
#include "server/slow_log/messages.h"

#include "wire/fields.h"

namespace ashlar::server {

template <class Io, class M>
void fields(Io& io, M& m, const SlowLogRequest*) {
    io.number(m.ref.value);
    io.span(m.since);
    io.u32(m.table.value);
    io.word(m.trace.high);
    io.word(m.trace.low);
}
template <class Io, class L>
void slow_entries_fields(Io& io, L& entries) {
    constexpr std::size_t slow_entry_least = 48;
    io.list(entries, slow_entry_least, slow_entries_max, [](Io& one, auto& entry) {
        one.u32(entry.table.value);
        one.u8(entry.call);
        for (auto* text : {&entry.client.user, &entry.client.address, &entry.client.library}) one.text(*text);
        one.flag(entry.many_clients);
        one.choice(entry.wait.cause, wire::WaitCause::unknown);
        one.word(entry.wait.node.value);
        one.word(entry.wait.from.value);
        one.number(entry.count);
        one.number(entry.failed);
        for (auto* time : {&entry.wait.time, &entry.latest_ago, &entry.took, &entry.ago}) one.span(*time);
        one.word(entry.coordinator.value);
        one.text(entry.key);
        one.flag(entry.key_cut);
        one.word(entry.trace.high);
        one.word(entry.trace.low);
    });
}
template <class Io, class M>
void fields(Io& io, M& m, const SlowLogResponse*) {
    io.number(m.ref.value);
    io.span(m.uptime);
    io.number(m.requests);
    io.number(m.ungrouped);
    slow_entries_fields(io, m.groups);
    slow_entries_fields(io, m.slowest);
}

const wire::MessageType SlowLogRequest::type = wire::describe<SlowLogRequest>(54, "slow_log_request");
const wire::MessageType SlowLogResponse::type = wire::describe<SlowLogResponse>(55, "slow_log_response");

}  // namespace ashlar::server
