// The numbers and fields of the messages of serial tables.
#include "features/serial/messages.h"

#include "wire/fields.h"

namespace ashlar::serial {

template <class Io, class M>
void fields(Io& io, M& m, const SerialRequest*) {
    io.number(m.ref.value);
    io.number(m.term.value);
    io.choice(m.kind, SerialRequest::Kind::increment);
    wire::key_fields(io, m.key);
    io.bytes(m.value);
    io.choice(m.expects, SerialRequest::Expects::gap);
    io.word(m.writer);
    io.moment(m.time);
    for (auto& byte : m.request.bytes) io.u8(byte);
    io.flag(m.repeated);
    io.flag(m.without_value);
    io.span(m.ttl);
    io.moment(m.expires);
    io.moment(m.written);
    io.span(m.left);
    io.speaks(wire::protocol_of_reasons) ? io.moment(m.copied_until) : io.lacks(m.copied_until);
    if (m.kind != SerialRequest::Kind::increment) return io.lacks(m.increment);
    for (auto* number : {&m.increment.amount, &m.increment.min, &m.increment.max}) io.signed_word(*number);
    io.flag(m.increment.only_existing);
    io.flag(m.increment.adds_ttl);
}
template <class Io, class M>
void fields(Io& io, M& m, const SerialResponse*) {
    io.number(m.ref.value);
    io.choice(m.outcome, SerialResponse::Outcome::working);
    wire::fault_fields(io, m.fault);
    io.flag(m.may_have_landed);
    io.flag(m.found);
    io.bytes(m.value);
    io.word(m.writer);
    io.moment(m.time);
    io.moment(m.expires);
    for (auto* count : {&m.answered, &m.synced, &m.replicas}) io.u32(*count);
    wire::waited_fields(io, m.waited);
    io.speaks(wire::protocol_of_reasons) ? io.moment(m.removed) : io.lacks(m.removed);
    io.choice(m.result.outcome, wire::IncrementResult::Outcome::missing);
    if (m.result.outcome == wire::IncrementResult::Outcome::none) return io.lacks(m.result);
    io.signed_word(m.result.value);
}
template <class Io, class M>
void fields(Io& io, M& m, const SerialRead*) {
    io.number(m.ref.value);
    io.number(m.term.value);
    io.number(m.round);
    wire::key_fields(io, m.key);
    io.choice(m.wants, SerialRead::Wants::synced_entry);
    io.word(m.digest);
    io.span(m.left);
}
template <class Io, class M>
void fields(Io& io, M& m, const SerialWrite*) {
    io.number(m.ref.value);
    io.number(m.term.value);
    io.number(m.round);
    wire::key_fields(io, m.key);
    io.bytes(m.entry);
}
template <class Io, class M>
void fields(Io& io, M& m, const SerialVote*) {
    io.number(m.ref.value);
    wire::fault_fields(io, m.fault);
    io.number(m.promised);
    io.flag(m.same);
    io.bytes(m.entry);
    io.flag(m.complete);
    io.flag(m.synced);
    wire::waited_fields(io, m.waited);
}

SerialResponse SerialResponse::id_reused() {
    SerialResponse out;
    out.outcome = Outcome::failed;
    out.fault = wire::request_id_reused;
    out.found = true;
    return out;
}

const wire::MessageType SerialRequest::type = wire::describe<SerialRequest>(42, "serial_request");
const wire::MessageType SerialResponse::type = wire::describe<SerialResponse>(43, "serial_response");
const wire::MessageType SerialRead::type = wire::describe<SerialRead>(44, "serial_read");
const wire::MessageType SerialWrite::type = wire::describe<SerialWrite>(45, "serial_write");
const wire::MessageType SerialVote::type = wire::describe<SerialVote>(46, "serial_vote");

}  // namespace ashlar::serial
