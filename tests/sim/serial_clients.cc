#include "serial_clients.h"

#include <algorithm>
#include <array>
#include <cstdlib>

#include "features/serial/key_changes.h"
#include "kit/text.h"

namespace ashlar::sim {
namespace {

constexpr std::size_t abandoned_max = 6;

template <class T, std::size_t N>
T any_of_these(SeededRandom& random, const T (&these)[N]) {
    return these[random.below(N)];
}

}  // namespace

SerialClients::SerialClients(Town& town, std::uint64_t seed, std::function<void()> after_answer)
    : town_(town), random_(seed), after_answer_(std::move(after_answer)), hot_(1 + random_.below(3)), cold_(12) {
    think_ = milliseconds(any_of_these(random_, {100, 300, 600}));
    patience_ = milliseconds(any_of_these(random_, {100, 500, 1'500}));
    gets_ = any_of_these(random_, {30u, 60u, 90u});
    removes_ = any_of_these(random_, {0u, 20u, 50u});
    with_ttl_ = any_of_these(random_, {0u, 0u, 30u});
    held_up_ = any_of_these(random_, {0u, 5u, 20u});
    abandons_ = any_of_these(random_, {0u, 10u, 90u});
    in_haste_ = any_of_these(random_, {0u, 10u, 70u});
}

Duration SerialClients::up_to(Duration most) {
    return Duration{static_cast<std::int64_t>(1 + random_.below(static_cast<std::uint64_t>(most.us)))};
}

void SerialClients::live() {
    for (std::size_t client = 0; client < 6; ++client) rest(client % town_.machines.size());
}

void SerialClients::rest(std::size_t home) {
    town_.agenda.in(up_to(random_.one_in(3) ? milliseconds(5) : think_), [this, home] { act(home); });
}

/// Picks a key. A key whose history has grown too long for the linearizability check, or has too many unknown outcomes,
/// is replaced by a new key.
SerialClients::Key& SerialClients::pick_key() {
    std::vector<Key*>& among = random_.one_in(4) ? cold_ : hot_;
    Key*& key = among[random_.below(among.size())];
    if (key == nullptr || key->calls + 1 >= SerialHistory::calls_max || key->abandoned >= abandoned_max) {
        key = &keys_.emplace_back();
        key->name = kit::text(std::string(1, static_cast<char>('a' + random_.below(26))), "-seat-", keys_.size());
    }
    return *key;
}

SerialClients::Shared SerialClients::begin(Key& key) {
    ++town_.acted;
    ++key.calls;
    const auto effort = std::make_shared<Effort>();
    effort->key = &key;
    effort->call.begin = town_.agenda.now();
    effort->order.table = table;
    effort->order.item.key = key.name;
    effort->order.timeout = seconds(2);
    return effort;
}

/// Reads a key `reads` times through random machines, after a write with an unknown outcome. The key gets no further
/// writes, so the reads show whether different leaders agree on that outcome.
void SerialClients::watch(Key& key, std::uint32_t reads) {
    town_.agenda.in(up_to(seconds(3)), [this, &key, reads] {
        if (town_.closed || key.calls + 1 >= SerialHistory::calls_max) return;
        const Shared effort = begin(key);
        effort->home = random_.below(town_.machines.size());
        effort->goes_on = false;
        attempt(effort);
        if (reads > 1) watch(key, reads - 1);
    });
}

void SerialClients::act(std::size_t home) {
    if (town_.closed) return;
    const Shared effort = begin(pick_key());
    effort->home = home;
    effort->order.timeout = random_.one_in(20) ? up_to(milliseconds(20)) : seconds(2);
    if (random_.below(100) < gets_) return attempt(effort);
    // Give some writes a short timeout to leave them unfinished. With enough time, the nodes would complete them.
    if (random_.below(100) < in_haste_) effort->order.timeout = up_to(milliseconds(40));
    draw_write(*effort);
    writes_.push_back(effort);
    if (random_.below(100) >= held_up_) return attempt(effort);
    // Delay the first attempt and ignore its response. The history records the outcome of the retries.
    const Duration late = up_to(random_.one_in(2) ? seconds(1) : seconds(40));
    last_late_try_ = std::max(last_late_try_, town_.agenda.now() + late);
    town_.agenda.in(late, [this, late, order = effort->order] {
        if (seems_made_after_purge(order.request, late)) return;
        town_.trace.note(town_.agenda.now(), "seats: ", order.item.key, " gets the late first try of ",
                         order.item.value);
        town_.machines[random_.below(town_.machines.size())]->send(order, [](const OwnedAnswer&) {});
    });
    effort->is_in_doubt = true;
    try_again(effort);
}

/// Whether a node could take this request ID, which was made `age` ago, for one that is newer than the last purge. That
/// needs a purge under clocks that were hours fast, and a clock that disagrees with the one that made the ID. The
/// protocol does not promise to recognise such a request (decision 91).
bool SerialClients::seems_made_after_purge(const RequestId& id, Duration age) const {
    const WallTime made = kit::time_of(id);
    return std::ranges::any_of(town_.machines, [&](const Machine* machine) {
        return machine->up() && machine->agreed().purged_before > made + machine->swarm().limits.clock_skew &&
               std::abs((made + age).us - machine->wall().us) > seconds(1).us;
    });
}

void SerialClients::draw_write(Effort& effort) {
    OwnedOrder& order = effort.order;
    const Key& key = *effort.key;
    const bool removes = random_.below(100) < removes_;
    effort.call.writes = true;
    effort.call.value = removes ? 0 : ++values_;
    order.call = removes ? port::Call::remove : port::Call::put;
    if (!removes) order.item.value = kit::text(effort.call.value);
    if (!removes && random_.below(100) < with_ttl_) {
        order.item.has_ttl = true;
        order.item.ttl = up_to(seconds(3));
        effort.key->history.expires(effort.call.value);
    }
    const bool creates = !removes && random_.one_in(4);
    if (creates || (!key.context.empty() && !random_.one_in(3))) {
        effort.call.finds = SerialCall::Finds::expected;
        effort.call.expected = creates ? 0 : key.value;
        order.item.has_context = true;
        if (!creates) order.item.context = key.context;
        if (creates || (!removes && random_.one_in(2))) order.call = port::Call::put_if;
    }
    // The request ID contains a timestamp, which comes from the clock of the client's machine.
    order.request = id_made(town_.machines[effort.home]->wall() + (effort.home == 0 ? clock_error_ : Duration{0}));
}

RequestId timed_request_id(WallTime when, SeededRandom& random) {
    const auto ms = static_cast<std::uint64_t>(when.us / 1000);
    RequestId out;
    for (std::size_t i = 0; i < out.bytes.size(); ++i)
        out.bytes[i] = static_cast<std::uint8_t>(i < 6 ? ms >> (40 - 8 * i) : random.next());
    kit::mark_as_timed(out);
    return out;
}

void SerialClients::attempt(const Shared& effort) {
    OwnedOrder order = effort->order;
    order.repeated = effort->is_in_doubt;
    if (effort->settles) {
        order.call = port::Call::settle;
        order.item = OwnedItem{order.item.key, {}, {}};
    }
    const std::size_t count = town_.machines.size();
    std::size_t place = effort->tries == 0 && !random_.one_in(5) ? effort->home : random_.below(count);
    if (town_.behind && random_.one_in(2)) place = *town_.behind;
    const std::uint32_t number = ++effort->tries;
    town_.trace.note(town_.agenda.now(), "seats: ", order.item.key, " call ", static_cast<int>(order.call), " value ",
                     effort->call.value, " expects ", effort->call.expected, " try ", number, " at n", place);
    town_.machines[place]->send(order, [this, effort, number](const OwnedAnswer& answer) {
        if (effort->is_over || effort->tries != number) return;
        handle_answer(effort, answer);
        if (answer.kind == OwnedAnswer::Kind::reply) after_answer_();
    });
    town_.agenda.in(patience_, [this, effort, number] {
        if (effort->is_over || effort->tries != number) return;
        effort->is_in_doubt = effort->call.writes;
        try_again(effort);
    });
}

void SerialClients::try_again(const Shared& effort) {
    if (!effort->is_in_doubt) return end(effort, false);
    if (effort->tries >= 40 || random_.below(100) < abandons_) {
        if (++effort->key->abandoned < abandoned_max && random_.one_in(2)) {
            effort->key->abandoned = abandoned_max;
            watch(*effort->key, 8);
        }
        return end(effort, true);
    }
    effort->settles = effort->settles || random_.one_in(4);
    effort->order.timeout = seconds(2);
    ++effort->tries;  // Makes the client ignore a late response to the previous attempt.
    town_.agenda.in(up_to(random_.one_in(2) ? milliseconds(10) : milliseconds(400)), [this, effort] {
        if (!effort->is_over) attempt(effort);
    });
}

void SerialClients::handle_answer(const Shared& effort, const OwnedAnswer& answer) {
    const bool failed = answer.kind == OwnedAnswer::Kind::failure;
    const bool is_conflict = failed && answer.failure.error.code == Code::conflict;
    if (answer.kind != OwnedAnswer::Kind::reply && !is_conflict) {
        const bool may_be = answer.kind == OwnedAnswer::Kind::lost || (failed && answer.failure.may_have_landed);
        effort->is_in_doubt = effort->is_in_doubt || (effort->call.writes && may_be);
        return try_again(effort);
    }
    effort->call.end = town_.agenda.now();
    if (!effort->call.writes) {
        if (is_conflict) town_.complain("a read of a serial table fails with a conflict");
        record_read(*effort->key, effort->call, answer);
        return end(effort, false);
    }
    if (answer.stored) {
        record_stored(*effort, answer);
        return end(effort, true);
    }
    town_.trace.note(town_.agenda.now(), "seats: ", effort->key->name, " refuses ", effort->call.value);
    if (effort->settles) return end(effort, false);
    if (effort->call.finds != SerialCall::Finds::expected) town_.complain("a write without a condition is refused");
    effort->call.finds = SerialCall::Finds::another;
    effort->call.writes = false;
    end(effort, true);
}

void SerialClients::record_read(Key& key, SerialCall call, const OwnedAnswer& answer) {
    call.finds = SerialCall::Finds::expected;
    if (answer.item.values.size() > 1) town_.complain("a key of a serial table has siblings");
    if (!answer.item.values.empty()) {
        call.expected = std::strtoull(answer.item.values.front().c_str(), nullptr, 10);
        if (!key.history.note_token(call.expected, answer.written.us))
            town_.complain(kit::text("twice: value ", call.expected, " of ", key.name, " has two tokens"));
    }
    town_.trace.note(town_.agenda.now(), "seats: ", key.name, " shows ", call.expected);
    key.value = call.expected;
    key.context = answer.item.context;
    key.history.add(call);
}

void SerialClients::record_delivery(Instant began, const OwnedAnswer::One& item) {
    const auto key = std::ranges::find(keys_, item.key, &Key::name);
    if (key == keys_.end() || key->calls + 1 >= SerialHistory::calls_max) return;
    ++key->calls;
    OwnedAnswer read;
    read.item = item;
    read.written = item.written;
    record_read(*key, SerialCall{began, town_.agenda.now()}, read);
}

void SerialClients::record_stored(Effort& effort, const OwnedAnswer& answer) {
    ++acked_;
    Key& key = *effort.key;
    SerialCall& call = effort.call;
    town_.trace.note(town_.agenda.now(), "seats: ", key.name, " stores ", call.value, " token ", answer.written.us);
    if (call.value != 0 && !key.history.note_token(call.value, answer.written.us))
        town_.complain(kit::text("twice: value ", call.value, " of ", key.name, " has two tokens"));
    if (call.value == 0 && !effort.settles && call.finds == SerialCall::Finds::anything)
        call.finds = answer.found ? SerialCall::Finds::another : SerialCall::Finds::expected;
    key.value = call.value;
    key.context = answer.item.context;
}

void SerialClients::end(const Shared& effort, bool counts) {
    effort->is_over = true;
    if (counts) effort->key->history.add(effort->call);
    if (effort->goes_on) rest(effort->home);
}

void SerialClients::judge(const std::function<OwnedAnswer(const OwnedOrder&)>& ask) {
    for (Key& key : keys_) {
        OwnedOrder order;
        order.table = table;
        order.item.key = key.name;
        SerialCall call{town_.agenda.now()};
        const OwnedAnswer answer = ask(order);
        if (answer.kind != OwnedAnswer::Kind::reply)
            return town_.complain("a serial table is not read after the faults have ended: " +
                                  answer.failure.error.detail);
        call.end = town_.agenda.now();
        record_read(key, call, answer);
    }
    for (const Shared& effort : writes_)
        if (!effort->is_over) end(effort, true);
    for (Key& key : keys_)
        if (const std::string fault = key.history.fault(); !fault.empty())
            return town_.complain(kit::text("no order explains what clients were told of ", key.name, ": ", fault));
}

void SerialClients::check_service(const Machine& machine, const std::function<OwnedAnswer(const OwnedOrder&)>& ask) {
    if (keys_.empty()) return;  // The faults kept the table from being created.
    const auto serves = [&](port::Call call, const std::string& key, Duration clock_error) {
        OwnedOrder order;
        order.call = call;
        order.table = table;
        order.item.key = key;
        order.repeated = call == port::Call::settle;
        order.request = id_made(machine.wall() + clock_error);
        const OwnedAnswer answer = ask(order);
        if (answer.kind != OwnedAnswer::Kind::reply)
            town_.complain(kit::text(order.repeated ? "settle" : "a put", " of ", key,
                                     " fails after the clocks were corrected: ", answer.failure.error.detail));
    };
    std::vector<std::string> names{"beside a fast client"};
    const Duration lead = seconds(30) + up_to(random_.one_in(2) ? seconds(30) : seconds(86'400));
    for (std::size_t i = 0; i <= serial::RequestLog::records_max; ++i) {
        // This client's clock is `lead` ahead. If the purge cutoff is in the future, use only 30 s, because the put
        // would otherwise fail.
        const bool is_kept_out = machine.wall() < machine.agreed().purged_before;
        serves(port::Call::put, names.front(), is_kept_out ? seconds(30) : lead);
    }
    for (const Key* key : hot_)
        if (key != nullptr) names.push_back(key->name);
    for (const std::string& name : names)
        for (const port::Call call : {port::Call::put, port::Call::settle}) serves(call, name, Duration{0});
}

}  // namespace ashlar::sim
