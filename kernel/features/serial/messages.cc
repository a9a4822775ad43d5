// The fields of the messages of serial tables, as message_fields.h describes the others. Private to codec.cc.
#pragma once

#include "wire/message_fields.h"

namespace ashlar::wire {

template <class Io, class M>
void fields(Io& io, M& m, const SerialRequest*) {
    io.number(m.ref.value);
    io.number(m.term.value);
    io.choice(m.kind, io.speaks(protocol_of_increments) ? SerialRequest::Kind::increment : SerialRequest::Kind::settle);
    key_fields(io, m.key);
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
    if (m.kind != SerialRequest::Kind::increment) return io.lacks(m.increment);
    for (auto* number : {&m.increment.amount, &m.increment.min, &m.increment.max}) io.signed_word(*number);
    io.flag(m.increment.only_existing);
    if (!io.speaks(protocol_of_added_ttls)) return io.lacks(m.increment.adds_ttl);
    io.flag(m.increment.adds_ttl);
}
template <class Io, class M>
void fields(Io& io, M& m, const SerialResponse*) {
    io.number(m.ref.value);
    io.choice(m.outcome, SerialResponse::Outcome::working);
    fault_fields(io, m.fault);
    io.flag(m.may_have_landed);
    io.flag(m.found);
    io.bytes(m.value);
    io.word(m.writer);
    io.moment(m.time);
    io.moment(m.expires);
    for (auto* count : {&m.answered, &m.synced, &m.replicas}) io.u32(*count);
    waited_fields(io, m.waited);
    if (!io.speaks(protocol_of_increments)) return io.lacks(m.result);
    io.choice(m.result.outcome, IncrementResult::Outcome::missing);
    if (m.result.outcome == IncrementResult::Outcome::none) return io.lacks(m.result);
    io.signed_word(m.result.value);
}
template <class Io, class M>
void fields(Io& io, M& m, const SerialRead*) {
    io.number(m.ref.value);
    io.number(m.term.value);
    io.number(m.round);
    key_fields(io, m.key);
    io.choice(m.wants, SerialRead::Wants::synced_entry);
    io.word(m.digest);
    io.span(m.left);
}
template <class Io, class M>
void fields(Io& io, M& m, const SerialWrite*) {
    io.number(m.ref.value);
    io.number(m.term.value);
    io.number(m.round);
    key_fields(io, m.key);
    io.bytes(m.entry);
}
template <class Io, class M>
void fields(Io& io, M& m, const SerialVote*) {
    io.number(m.ref.value);
    fault_fields(io, m.fault);
    io.number(m.promised);
    io.flag(m.same);
    io.bytes(m.entry);
    io.flag(m.complete);
    io.flag(m.synced);
    waited_fields(io, m.waited);
}

}  // namespace ashlar::wire
