#include "counter_clients.h"

#include "kit/copy_id.h"
#include "kit/text.h"
#include "serial_clients.h"

namespace ashlar::sim {

CounterClients::CounterClients(Town& town, std::uint64_t seed, std::function<void()> after_answer)
    : town_(town), random_(seed), after_answer_(std::move(after_answer)) {}

Duration CounterClients::up_to(Duration most) {
    return Duration{static_cast<std::int64_t>(1 + random_.below(static_cast<std::uint64_t>(most.us)))};
}

Machine& CounterClients::any_machine() {
    return *town_.machines[random_.below(town_.machines.size())];
}

void CounterClients::live() {
    town_.agenda.in(up_to(seconds(20)), [this] { begin_crowd(); });
}

void CounterClients::begin_crowd() {
    if (town_.closed) return;
    Counter& counter = counters_.emplace_back();
    counter.name = kit::text("counter-", counters_.size());
    counter.to_begin = static_cast<std::int64_t>(200 + random_.below(400));
    counter.max = random_.one_in(2) ? counter.to_begin : counter.to_begin * 3 / 4;
    counter.marks_every_attempt = random_.one_in(2);
    if (random_.one_in(4)) counter.clock_lead = up_to(seconds(12));
    for (std::uint64_t clients = 4 + random_.below(100); clients > 0; --clients) begin(counter);
    if (random_.one_in(4)) town_.agenda.in(up_to(milliseconds(500)), [this, &counter] { mark_as_copy(counter); });
    live();
}

/// Makes the key forget its requests, as a mirror does. No retry may then count again or be settled as not applied.
void CounterClients::mark_as_copy(const Counter& counter) {
    if (town_.closed) return;
    OwnedOrder order;
    order.call = port::Call::settle;
    order.table = SerialClients::table;
    order.item.key = counter.name;
    order.request = timed_request_id(any_machine().wall() + up_to(milliseconds(20)), random_);
    std::ranges::copy(kit::copy_mark, order.request.bytes.begin() + kit::copy_mark_offset);
    order.repeated = true;
    town_.trace.note(town_.agenda.now(), counter.name, " is marked as a copy");
    any_machine().send(order, [](const OwnedAnswer&) {});
}

void CounterClients::begin(Counter& counter) {
    if (town_.closed || counter.to_begin == 0) return;
    --counter.to_begin;
    ++counter.undecided;
    ++town_.acted;
    const auto call = std::make_shared<Call>();
    call->counter = &counter;
    call->highest_before = counter.results.empty() ? 0 : *counter.results.rbegin();
    call->order.call = port::Call::increment;
    call->order.table = SerialClients::table;
    call->order.item.key = counter.name;
    call->order.increment.amount = 1;
    call->order.increment.max = counter.max;
    const Duration lead = random_.one_in(2) ? counter.clock_lead : Duration{0};
    call->order.request = timed_request_id(any_machine().wall() + lead, random_);
    call->order.repeated = counter.marks_every_attempt;
    call->order.timeout = seconds(2);
    if (!random_.one_in(50)) return attempt(call);
    // Simulate a first attempt that is delayed in the network, so that a retry overtakes it.
    town_.agenda.in(up_to(seconds(3)),
                    [this, order = call->order] { any_machine().send(order, [](const OwnedAnswer&) {}); });
    call->is_in_doubt = true;
    retry(call);
}

void CounterClients::attempt(const Shared& call) {
    OwnedOrder order = call->order;
    order.repeated = order.repeated || call->is_in_doubt;
    const std::uint32_t number = ++call->attempts;
    const auto is_current = [call, number] { return !call->is_over && call->attempts == number; };
    any_machine().send(order, [this, call, is_current](const OwnedAnswer& answer) {
        if (!is_current()) return;
        // Occasionally drop the response, as if it were lost on its way to the client.
        if (random_.one_in(50)) return;
        handle_answer(call, answer);
        if (answer.kind == OwnedAnswer::Kind::reply && random_.one_in(10)) after_answer_();
    });
    town_.agenda.in(milliseconds(500), [this, call, is_current] {
        if (!is_current()) return;
        call->is_in_doubt = true;
        retry(call);
    });
}

void CounterClients::retry(const Shared& call) {
    if (call->attempts >= 20) return end(*call, !call->is_in_doubt);
    if (call->is_in_doubt && random_.one_in(8)) call->order.call = port::Call::settle;
    ++call->attempts;
    town_.agenda.in(up_to(milliseconds(200)), [this, call] { attempt(call); });
}

void CounterClients::handle_answer(const Shared& call, const OwnedAnswer& answer) {
    using Outcome = wire::IncrementResult::Outcome;
    const Counter& counter = *call->counter;
    if (answer.kind != OwnedAnswer::Kind::reply) {
        const bool failed = answer.kind == OwnedAnswer::Kind::failure;
        if (answer.kind == OwnedAnswer::Kind::lost || (failed && answer.failure.may_have_landed))
            call->is_in_doubt = true;
        const bool is_final = failed && answer.failure.error.code == Code::invalid_request;
        if (is_final) town_.trace.note(town_.agenda.now(), counter.name, " gives up: ", answer.failure.error.detail);
        return is_final ? end(*call, !call->is_in_doubt) : retry(call);
    }
    const wire::IncrementResult result = answer.increment;
    const bool is_settled = call->order.call == port::Call::settle && !answer.stored;
    if (result.outcome == Outcome::applied)
        handle_applied(*call, result.value);
    else if (!is_settled && result != wire::IncrementResult{Outcome::out_of_bounds, counter.max})
        town_.complain(kit::text(counter.name, " refuses an increment at ", result.value, " of ", counter.max));
    end(*call, true);
}

void CounterClients::handle_applied(const Call& call, std::int64_t result) {
    Counter& counter = *call.counter;
    town_.trace.note(town_.agenda.now(), counter.name, " shows ", result);
    if (!counter.results.insert(result).second)
        town_.complain(kit::text("two increments of ", counter.name, " return ", result));
    if (result <= call.highest_before || result > counter.max)
        town_.complain(kit::text("an increment of ", counter.name, " returns ", result, " after ", call.highest_before,
                                 ", with a maximum of ", counter.max));
    if (!random_.one_in(20)) return;
    OwnedOrder again = call.order;
    again.repeated = true;
    town_.agenda.in(up_to(seconds(15)), [this, again, result] {
        any_machine().send(again, [this, result, name = again.item.key](const OwnedAnswer& answer) {
            const wire::IncrementResult first{wire::IncrementResult::Outcome::applied, result};
            if (answer.kind == OwnedAnswer::Kind::reply && answer.increment != first)
                town_.complain(kit::text("a retry of the increment of ", name, " that returned ", result, " returns ",
                                         answer.increment.value));
        });
    });
}

void CounterClients::end(Call& call, bool is_decided) {
    call.is_over = true;
    if (is_decided) --call.counter->undecided;
    town_.agenda.in(up_to(milliseconds(2)), [this, counter = call.counter] { begin(*counter); });
}

void CounterClients::judge(const std::function<OwnedAnswer(const OwnedOrder&)>& ask) {
    for (const Counter& counter : counters_) {
        OwnedOrder order;
        order.table = SerialClients::table;
        order.item.key = counter.name;
        const std::int64_t least = counter.results.empty() ? 0 : *counter.results.rbegin();
        const OwnedAnswer answer = ask(order);
        if (answer.kind != OwnedAnswer::Kind::reply)
            return town_.complain("a counter cannot be read after the faults have ended: " +
                                  answer.failure.error.detail);
        const std::int64_t value = answer.item.values.empty() ? 0 : std::stoll(answer.item.values.front());
        const std::int64_t most = std::min(counter.max, std::ssize(counter.results) + counter.undecided);
        if (value < least || value > most)
            town_.complain(kit::text(counter.name, " is ", value, ", but must be between ", least, " and ", most));
    }
}

std::uint64_t CounterClients::acked() const {
    std::uint64_t sum = 0;
    for (const Counter& counter : counters_) sum += counter.results.size();
    return sum;
}

}  // namespace ashlar::sim
