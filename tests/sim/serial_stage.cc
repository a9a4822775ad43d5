#include "serial_stage.h"

#include <algorithm>
#include <cstdlib>

#include "kit/request_id.h"
#include "kit/serial_entry.h"
#include "kit/text.h"

namespace ashlar::sim {
namespace {

/// The client's timeout. It is long, because the chosen node first tries to forward a request to each earlier replica.
constexpr Duration stage_deadline = seconds(4);

}  // namespace

SerialStage::SerialStage(Cast cast, Sabotage sabotage, bool verbose) : KeyStage(cast, sabotage, verbose) {
    port::CreateTable order{{kit::unsaid_table(), {}, table}};
    order.table.resolver = kit::serial_name;
    begin(std::move(order));
    if (!read({0, all()})) complain("the table is not served");
}

// Control of messages

bool SerialStage::holds_back(std::size_t from, std::size_t to, const wire::Message& message) {
    const bool leads = via_ && via_->leader == from;
    // Withhold forwarded requests, so that the node that the script has chosen ends up leading the request itself.
    if (wire::holds_one_of<serial::SerialRequest>(message)) return true;
    if (competes_) return false;
    if (wire::holds_one_of<serial::SerialVote>(message) && votes_to_lose_ != 0) {
        --votes_to_lose_;
        return true;
    }
    if (wire::holds_one_of<serial::SerialRead>(message)) return !leads || !via_->reads.contains(to);
    if (wire::holds_one_of<serial::SerialWrite>(message)) return !leads || !via_->writes.contains(to);
    return wire::holds_one_of<wire::PushState, wire::Decided>(message) && ignorant_.contains(to);
}

void SerialStage::purge() {
    trace_.note(agenda_.now(), "STAGE a purge is awaited");
    comparing_ = all();
    const auto holds = [this](std::size_t place) { return !at(place).stored_under(stored_as_).empty(); };
    // Write filler keys, because an engine drops a tombstone only when it compacts.
    OwnedOrder filler;
    filler.call = port::Call::put;
    filler.item.value = Bytes(9'000, 'x');
    for (int waited = 0; waited < 100 && std::ranges::any_of(comparing_, holds); ++waited) {
        filler.item.key = kit::text("filler-", waited);
        at(0).send(filler, [](const OwnedAnswer&) {});
        wait(seconds(1));
    }
    if (std::ranges::any_of(comparing_, holds)) complain("the tombstone is not purged");
    comparing_.clear();
}

// Client requests

OwnedAnswer SerialStage::ask(const Via& via, OwnedOrder order) {
    order.table = table;
    if (order.item.key.empty()) order.item.key = key_;
    order.timeout = stage_deadline;
    trace_.note(agenda_.now(), "STAGE n", via.leader, " is asked, call ", static_cast<int>(order.call), " ",
                order.item.value);
    via_ = via;
    OwnedAnswer lost;
    lost.kind = OwnedAnswer::Kind::lost;
    const auto answer = std::make_shared<std::optional<OwnedAnswer>>();
    at(via.leader).send(std::move(order), [answer](const OwnedAnswer& given) { *answer = given; });
    wait_until(patience, [&answer] { return answer->has_value(); });
    wait(milliseconds(100));  // Lets the messages reach the replicas that the quorum did not need.
    via_.reset();
    const OwnedAnswer out = answer->value_or(lost);
    if (out.kind != OwnedAnswer::Kind::reply) wait(seconds(2));  // Lets the nodes recover from the timeouts.
    trace_.note(agenda_.now(), "STAGE answer of kind ", static_cast<int>(out.kind), out.stored ? " stored " : " ",
                out.item.values.empty() ? out.failure.error.detail : out.item.values.front());
    return out;
}

void SerialStage::note_value(std::uint64_t value, const OwnedAnswer& answer) {
    if (value == 0) return;
    contexts_[value] = answer.item.context;
    if (!history_.note_token(value, answer.written.us))
        outcome_.anomaly = kit::text("value ", value, " has two tokens");
}

void SerialStage::get(const Via& via) {
    read(via);
}

void SerialStage::get_another(const Via& via) {
    const Ring& ring = driver().agreed().ring;
    OwnedOrder order;
    order.item.key = key_;
    while (ring.partition_of(driver().token_of(order.item.key)) == ring.partition_of(stored_as_.token))
        order.item.key += '+';
    ask(via, order);
}

std::size_t SerialStage::compete(Duration length) {
    const Ring& ring = driver().agreed().ring;
    OwnedOrder order;
    order.call = port::Call::put;
    order.table = table;
    order.timeout = stage_deadline;
    order.item.key = key_ + '+';
    while (ring.partition_of(driver().token_of(order.item.key)) != ring.partition_of(stored_as_.token))
        order.item.key += '+';
    order.item.overwrite = true;
    const auto failed = std::make_shared<std::size_t>(0);
    competes_ = true;
    for (const Instant end = agenda_.now() + length; agenda_.now() < end; wait(milliseconds(20))) {
        at(0).send(order, [failed](const OwnedAnswer& answer) {
            if (answer.kind != OwnedAnswer::Kind::reply) ++*failed;
        });
        at(1).send(order, [](const OwnedAnswer&) {});
    }
    wait(stage_deadline + seconds(1));
    competes_ = false;
    return *failed;
}

bool SerialStage::read(const Via& via) {
    SerialCall call{agenda_.now() + microseconds(1)};
    const OwnedAnswer answer = ask(via, {});
    if (answer.kind != OwnedAnswer::Kind::reply) return false;
    call.end = agenda_.now();
    call.finds = SerialCall::Finds::expected;
    if (!answer.item.values.empty()) call.expected = std::strtoull(answer.item.values.front().c_str(), nullptr, 10);
    note_value(call.expected, answer);
    history_.add(call);
    return true;
}

void SerialStage::read_snapshot(const Via& via) {
    OwnedOrder order;
    order.call = port::Call::changes;
    for (int pages = 0; pages < 10; ++pages) {
        const Instant began = agenda_.now() + microseconds(1);
        const OwnedAnswer page = ask(via, order);
        if (page.kind != OwnedAnswer::Kind::reply) continue;
        order.position = page.position;
        const auto item = std::ranges::find(page.items, key_, &OwnedAnswer::One::key);
        if (item == page.items.end()) continue;
        SerialCall call{began, agenda_.now(), SerialCall::Finds::expected};
        if (!item->values.empty()) call.expected = std::strtoull(item->values.front().c_str(), nullptr, 10);
        return history_.add(call);
    }
    complain("the snapshot does not deliver the key");
}

OwnedOrder SerialStage::order_of(const Write& write) {
    OwnedOrder order;
    order.call = write.value == 0 ? port::Call::remove : write.expected ? port::Call::put_if : port::Call::put;
    if (write.value != 0) order.item.value = kit::text(write.value);
    order.item.has_context = write.expected.has_value();
    if (write.expected) order.item.context = contexts_[*write.expected];
    order.item.has_ttl = write.ttl.us != 0;
    order.item.ttl = write.ttl;
    const auto ms = static_cast<std::uint64_t>((driver().wall() + write.clock_lead).us / 1000);
    for (std::size_t i = 0; i < 6; ++i) order.request.bytes[i] = static_cast<std::uint8_t>(ms >> (40 - 8 * i));
    order.request.bytes[6] = ++requests_;
    if (write.is_timed) kit::mark_as_timed(order.request);
    return order;
}

/// Returns whether the write has a definite result.
bool SerialStage::send(const Via& via, const Write& write, const OwnedOrder& order) {
    SerialCall call{agenda_.now() + microseconds(1)};
    if (write.expected) call.finds = SerialCall::Finds::expected;
    call.expected = write.expected.value_or(0);
    call.writes = true;
    call.value = write.value;
    if (write.ttl.us != 0) history_.expires(write.value);
    const OwnedAnswer answer = ask(via, order);
    if (answer.kind == OwnedAnswer::Kind::reply) {
        call.end = agenda_.now();
        call.writes = answer.stored;
        if (answer.stored) note_value(write.value, answer);
        if (!answer.stored) call.finds = SerialCall::Finds::another;
    }
    history_.add(call);
    return answer.kind == OwnedAnswer::Kind::reply;
}

void SerialStage::write(const Via& via, const Write& write) {
    send(via, write, order_of(write));
}

OwnedOrder SerialStage::repeat(const Via& via, const Write& write) {
    const OwnedOrder first_try = order_of(write);
    OwnedOrder again = first_try;
    again.repeated = true;
    send(via, write, again);
    return first_try;
}

void SerialStage::arrive(const Via& via, const OwnedOrder& first_try) {
    ask(via, first_try);
}

void SerialStage::expect_service(const Via& via, std::uint64_t value) {
    const Write put{.value = value, .is_timed = true};
    if (!send(via, put, order_of(put))) outcome_.anomaly = "a new write is rejected";
    OwnedOrder settle = order_of({});
    settle.call = port::Call::settle;
    settle.repeated = true;
    if (const OwnedAnswer answer = ask(via, settle); answer.kind != OwnedAnswer::Kind::reply)
        outcome_.anomaly = "a new request cannot be settled: " + answer.failure.error.detail;
}

SerialStage::Outcome SerialStage::end() {
    is_open_ = true;
    wait(seconds(2));
    bool is_read = false;
    for (int tries = 0; tries < 10 && !is_read; ++tries) {
        wait(seconds(2));
        is_read = read({driver().place(), all()});
    }
    if (!is_read) complain("the key is not read after the play");
    if (const std::string fault = history_.fault(); !fault.empty()) outcome_.anomaly = "no order explains " + fault;
    outcome_.trace_hash = trace_.hash();
    return outcome_;
}

}  // namespace ashlar::sim
