// Machine: orders in, answers out, and the lanes.
#include <algorithm>

#include "access/guard.h"
#include "machine.h"

namespace ashlar::sim {
namespace {

port::Item view_of(const OwnedItem& item) {
    port::Item out{item.key, item.value, item.context, item.has_context, item.overwrite, item.has_ttl, item.ttl};
    out.touch = item.touch;
    return out;
}

OwnedAnswer::One own(const port::ReplyItem& item) {
    OwnedAnswer::One out;
    out.key = Bytes(item.key);
    for (const port::ReplyVersion& version : item.values) out.values.emplace_back(version.value);
    for (const port::ReplyVersion& version : item.values) out.expiries.push_back(version.expires);
    if (!item.values.empty()) out.written = item.values.front().wall;
    out.context = Bytes(item.context);
    if (item.failure != nullptr) {
        out.error = item.failure->error;
        out.reason = item.failure->reason;
        out.retry_safe = item.failure->retry_safe;
        out.may_have_landed = item.failure->may_have_landed;
    }
    out.achieved = item.achieved;
    out.achieved.timing = nullptr;
    return out;
}

/// An order that is not answered so long after its deadline never will be.
constexpr Duration answer_slack = seconds(2);
constexpr Duration admin_max = seconds(10);

}  // namespace

void Machine::send(OwnedOrder owned, Answered answered) {
    show_observers(owned, answered);
    if (bend_availability(owned, answered)) return;
    bend_groups(owned, answered);
    if (!bend_feed_call(owned, answered)) deliver(std::move(owned), std::move(answered));
}

void Machine::deliver(OwnedOrder owned, Answered answered) {
    agenda_.in(delay(milliseconds(1)), [this, owned = std::move(owned), answered = std::move(answered)] {
        take(owned, answered, agenda_.now());
    });
}

void Machine::take(const OwnedOrder& owned, const Answered& answered, Instant arrived) {
    if (agenda_.now() < paused_until_) {
        // Its bytes wait until they are read, or go with the process.
        agenda_.at(paused_until_, [this, owned, answered, arrived, life = life_] {
            if (life == life_) return take(owned, answered, arrived);
            OwnedAnswer lost;
            lost.kind = OwnedAnswer::Kind::lost;
            answered(lost);
        });
        return;
    }
    if (!up() || when_stopped_) {
        OwnedAnswer nobody;
        nobody.kind = OwnedAnswer::Kind::unreached;
        agenda_.in(milliseconds(1), [answered, nobody] { answered(nobody); });
        return;
    }
    std::vector<port::Item> items;
    for (const OwnedItem& item : owned.items) items.push_back(view_of(item));
    port::Request order;
    order.call = owned.call;
    order.ticket = port::Ticket{++tickets_};
    order.table = owned.table;
    order.item = view_of(owned.item);
    order.items = items;
    order.sync = owned.sync;
    order.consistency = owned.consistency;
    order.strict = owned.strict;
    if (recipe_.sabotage != Sabotage::forget_requests) order.request = owned.request;
    order.repeated = owned.repeated && (recipe_.sabotage != Sabotage::forget_refusal || owned.call == port::Call::settle);
    if (recipe_.sabotage == Sabotage::take_retry_for_new) order.repeated = false;
    if (recipe_.sabotage == Sabotage::forget_ids && owned.repeated) order.request.bytes.back() ^= 1;
    order.deadline = steady() + owned.timeout;
    order.page = owned.page;
    order.has_page = owned.has_page;
    order.limit = owned.limit;
    order.reverse = owned.reverse;
    order.keys_only = owned.keys_only;
    order.prefix = owned.prefix;
    order.from_key = owned.from_key;
    order.to_key = owned.to_key;
    order.increment = owned.increment;
    order.unread = agenda_.now() - arrived;
    if (!owned.user.empty())
        order.user = &connections_.try_emplace(owned.user, port::User{{owned.user, {}, {}}}).first->second;
    bend(order);
    port::Ticket ticket = order.ticket;
    open_[ticket] = Open{answered, false};
    port::Following following = owned.following;
    Bytes position = owned.position.value_or(Bytes());
    if (port::may_wait(order.call)) {
        bend_position(owned, position);
        if (owned.position) following.position = position;
        order.following = &following;
        Open& open = open_[ticket];
        open.may_wait = true;
        open.epoch = agreed().epoch();
        if (const port::Table* table = access::table_named(agreed(), owned.table)) open.table = *table;
    }
    expect_answer(ticket, agenda_.now() + owned.timeout + following.wait + answer_slack);
    trace_.note(agenda_.now(), seat_.name, " order ", ticket.value, " call ", static_cast<int>(order.call));
    step(&order);
    skips_read_ = false;
}

void Machine::expect_answer(port::Ticket ticket, Instant by) {
    agenda_.at(by, [this, ticket] {
        if (open_.count(ticket) == 0) return;
        // A node that ends tells its operators nothing more of what is put to the vote: their connections end with it.
        if (when_stopped_ && open_[ticket].administers) return expect_answer(ticket, agenda_.now() + answer_slack);
        if (agenda_.now() < paused_until_ + answer_slack) return expect_answer(ticket, paused_until_ + answer_slack);
        reports_.complain("an order was never answered");
    });
}

void Machine::administer(port::AdminRequest order, Answered answered) {
    if (!up()) return;
    bend(order);
    bend_slow_call(order);
    // As the admin port does: a change of rights asks all members before its vote, and after it.
    if (order.call.as<server::ChangeRing>() == nullptr) order.deadline = steady() + admin_max;
    order.ticket = port::Ticket{++tickets_};
    open_[order.ticket] = Open{std::move(answered), true};
    expect_answer(order.ticket, agenda_.now() + admin_max + answer_slack);
    trace_.note(agenda_.now(), seat_.name, " administers ", order.ticket.value, ": ",
                order.call.need().what);
    step(&order);
}

void Machine::answer(port::Ticket ticket, OwnedAnswer given) {
    auto at = open_.find(ticket);
    if (at == open_.end()) return reports_.complain("an order was answered twice, or nobody's was");
    trace_.note(agenda_.now(), seat_.name, " answer ", ticket.value, " kind ", static_cast<int>(given.kind), " values ",
                given.item.values.size(), " items ", given.items.size(), " ",
                given.kind == OwnedAnswer::Kind::failure ? View(given.failure.error.detail) : View());
    if (Open& open = at->second; open.may_wait) {
        given.table = std::move(open.table);
        given.epoch = open.epoch;
        given.has_epoch_changed = open.epoch != agreed().epoch();
    }
    // Bytes that left the process arrive, crash or not.
    agenda_.in(delay(milliseconds(1)),
               [answered = std::move(at->second.answered), given = std::move(given)] { answered(given); });
    open_.erase(at);
}

void Machine::reply(port::Ticket ticket, const port::Reply& reply) {
    OwnedAnswer out;
    out.item = own(reply.item);
    for (const port::ReplyItem& item : reply.items) out.items.push_back(own(item));
    out.found = reply.found;
    out.stored = reply.stored;
    out.increment = reply.increment;
    out.sum = reply.sum;
    out.written = reply.item.values.empty() ? reply.written : reply.item.values.front().wall;
    out.page = Bytes(reply.page);
    out.has_page = reply.has_page;
    if (reply.followed != nullptr) {
        out.followed = *reply.followed;
        out.position = std::exchange(out.followed.position, View());
    }
    answer(ticket, std::move(out));
}

void Machine::refuse(port::Ticket ticket, const port::Failure& failure) {
    OwnedAnswer out;
    out.kind = OwnedAnswer::Kind::failure;
    out.failure = failure;
    out.failure.achieved.timing = nullptr;
    answer(ticket, std::move(out));
}

void Machine::answer(port::Ticket ticket, const port::AdminAnswer& given) {
    OwnedAnswer out;
    if (const auto* changed = given.as<port::TableChanged>()) {
        out.table = changed->table;
        out.confirmation = changed->confirmation;
    }
    if (const auto* changed = given.as<port::ClusterChanged>()) out.confirmation = changed->confirmation;
    if (const auto* report = given.as<server::RingReport>()) out.ring = *report;
    if (const auto* report = given.as<server::SlowReport>()) out.slow = *report;
    answer(ticket, std::move(out));
}

void Machine::run(port::WorkQueue lane, port::WorkId id, Work& work, Instant until) {
    // Both read queues have any number of threads here, so they need not be told apart.
    if (lane == port::WorkQueue::background_read) lane = port::WorkQueue::read;
    lanes_[lane].queue.push_back(Waiting{id, &work, until});
    start_lane(lane);
}

/// A slow disk is a fault too: with small slices it compacts 100 KB/s, and would still be at it when all is judged.
Duration Machine::lane_delay() {
    return delay(healed_ ? std::min(swarm_.lane_delay_max, milliseconds(20)) : swarm_.lane_delay_max);
}

void Machine::start_lane(port::WorkQueue lane) {
    Lane& state = lanes_[lane];
    if (lane == port::WorkQueue::sync && stalled_life_ == life_) return;
    if (state.queue.empty() || (state.busy && lane != port::WorkQueue::read)) return;
    Waiting next = state.queue.front();
    state.queue.pop_front();
    state.busy = true;
    const bool serves_requests = lane == port::WorkQueue::sync || lane == port::WorkQueue::read;
    later(lane_delay() + (serves_requests ? disk_slower_by_ : Duration{0}),
          [this, lane, next] { carry_out(lane, next); });
}

void Machine::carry_out(port::WorkQueue lane, Waiting waiting) {
    const bool timely = steady() <= waiting.until;
    if (timely) waiting.work->run();
    if (disk_->powerless()) {
        crash(Loss::lottery);
        return;
    }
    // Done, but the loop learns of it later: what happens in between meets a work whose effect is there unnoticed.
    later(lane_delay(), [this, lane, timely, id = waiting.id] {
        lanes_[lane].busy = false;
        start_lane(lane);
        trace_.note(agenda_.now(), seat_.name, " work done, lane ", static_cast<int>(lane));
        step(port::WorkDone{id, timely});
    });
}

}  // namespace ashlar::sim
