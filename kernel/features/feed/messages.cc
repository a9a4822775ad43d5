// The numbers and fields of the messages of watches and change feeds.
#include "features/feed/messages.h"

#include "wire/fields.h"

namespace ashlar::feed {

template <class Io, class M>
void fields(Io& io, M& m, const LogRequest*) {
    io.word(m.ref.value);
    io.u32(m.table.value);
    io.word(m.tokens.first);
    io.word(m.tokens.last);
    io.choice(m.from, LogRequest::From::end);
    io.word(m.cursor);
    io.number(m.joined_after.value);
    io.u32(m.limit);
    io.number(m.gap_end);
    io.flag(m.subscribes);
}
template <class Io, class M>
void fields(Io& io, M& m, const LogResponse*) {
    io.word(m.ref.value);
    wire::fault_fields(io, m.fault);
    io.number(m.epoch.value);
    for (auto* flag : {&m.has_gap, &m.is_gap_repaired, &m.is_subscribed}) io.flag(*flag);
    io.word(m.next);
    io.span(m.next_age);
    io.word(m.end);
    constexpr std::size_t record_least = 10;
    io.list(m.records, record_least, log_records_max, [](Io& one, auto& record) {
        one.word(record.number);
        one.span(record.age);
        one.bytes(record.key);
    });
}
template <class Io, class M>
void fields(Io& io, M& m, const WatchRequest*) {
    io.word(m.ref.value);
    io.u32(m.table.value);
    io.word(m.token);
}
template <class Io, class M>
void fields(Io& io, M& m, const WatchResponse*) {
    io.word(m.ref.value);
    io.u32(m.table.value);
    io.word(m.token);
    io.flag(m.is_subscribed);
}
template <class Io, class M>
void fields(Io& io, M& m, const WriteNotice*) {
    io.u32(m.table.value);
    io.word(m.tokens.first);
    io.word(m.tokens.last);
    io.flag(m.is_for_watch);
}

const wire::MessageType LogRequest::type = wire::describe<LogRequest>(56, "log_request");
const wire::MessageType LogResponse::type = wire::describe<LogResponse>(57, "log_response");
const wire::MessageType WatchRequest::type = wire::describe<WatchRequest>(58, "watch_request");
const wire::MessageType WatchResponse::type = wire::describe<WatchResponse>(59, "watch_response");
const wire::MessageType WriteNotice::type = wire::describe<WriteNotice>(60, "write_notice");

}  // namespace ashlar::feed
