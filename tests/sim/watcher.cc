#include "watcher.h"

#include <algorithm>

#include "kit/text.h"

namespace ashlar::sim {

std::string Watcher::describe() const {
    return kit::text(name_, " of ", habits_.is_group ? "group" : "key", " '", habits_.key, "'");
}

void Watcher::wait() {
    if (context_.phase == FeedContext::Phase::stopped) return;
    const std::vector<Machine*> machines = context_.machines();
    const bool moves =
        context_.phase == FeedContext::Phase::faults && habits_.moves != 0 && random_.one_in(habits_.moves);
    if (moves || std::ranges::count(machines, machine_) == 0) machine_ = machines[random_.below(machines.size())];
    OwnedOrder order;
    order.call = port::Call::wait_for_write;
    order.table = habits_.table;
    order.item.key = habits_.key;
    order.position = mark_;
    order.following.is_group = habits_.is_group;
    order.following.wait = context_.phase == FeedContext::Phase::waiting ? FeedContext::longest_wait : habits_.wait;
    ++context_.calls;
    machine_->send(std::move(order), [this](const OwnedAnswer& answer) { woken(answer); });
}

void Watcher::woken(const OwnedAnswer& answer) {
    if (context_.phase == FeedContext::Phase::stopped) return;
    if (answer.kind == OwnedAnswer::Kind::failure && answer.failure.error.code == Code::invalid_request)
        return context_.complain(kit::text(describe(), ": a valid wait was refused: ", answer.failure.error.detail));
    if (answer.kind != OwnedAnswer::Kind::reply) return start_again();
    const bool must_read = !mark_ || answer.followed.has_changed;
    context_.trace.note(context_.agenda.now(), describe(), " at ", machine_->name(),
                        must_read ? " reads" : " waits on");
    mark_ = answer.position;
    if (!must_read) return wait();
    current_since_.reset();
    ++context_.counts.watch_reads;
    OwnedOrder order;
    order.call = habits_.is_group ? port::Call::scan : port::Call::get;
    order.table = habits_.table;
    order.consistency = Consistency{habits_.level, 0};
    order.strict = true;
    (habits_.is_group ? order.prefix : order.item.key) = habits_.key;
    read(std::move(order), context_.agenda.now(), {});
}

void Watcher::read(OwnedOrder order, Instant began, TableCopy found) {
    machine_->send(order, [this, order, began, found](const OwnedAnswer& answer) mutable {
        if (answer.kind != OwnedAnswer::Kind::reply) return start_again();
        if (!habits_.is_group) found[habits_.key] = state_of(answer.item);
        for (const OwnedAnswer::One& item : answer.items) found[item.key] = state_of(item);
        order.has_page = answer.has_page;
        order.page = answer.page;
        if (answer.has_page) return read(std::move(order), began, std::move(found));
        keys_ = std::move(found);
        current_since_ = began;
        context_.agenda.in(random_pause(random_, habits_.pause), [this] { wait(); });
    });
}

void Watcher::start_again() {
    machine_ = nullptr;
    mark_.reset();
    current_since_.reset();
    context_.agenda.in(random_pause(random_, milliseconds(500)), [this] { wait(); });
}

std::string Watcher::difference(const TableCopy& read, WallTime horizon) const {
    return first_difference(keys_, read, horizon, [this](const Bytes& key) { return covers(key); });
}

}  // namespace ashlar::sim
