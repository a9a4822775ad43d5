// The part of Machine that tells the observers of requests what is true of it, and injects the bugs that they must
// find.
#include "machine.h"

namespace ashlar::sim {

Instant Machine::sound_since() const {
    if (!up() || stopping() || agenda_.now() < paused_until_) return port::never;
    if (full_ || harmed_ || disk_->powerless() || !writable()) return port::never;
    return std::max({started_at_, paused_until_, disk_freed_at_});
}

bool Machine::is_complete_replica(const std::string& table, View key) const {
    const tables::ServedTable* served = up() ? catalogue().find(table) : nullptr;
    if (served == nullptr) return false;
    const Token token = token_of(key, served->table->group_by);
    return catalogue().answers_for(*served, TokenRange{token, token});
}

std::vector<Bytes> Machine::stored_values(const std::string& table, View key) {
    is_auditing_ = true;
    auto stored = held(table, key, wall());
    is_auditing_ = false;
    return stored ? std::move(stored->values) : std::vector<Bytes>();
}

void Machine::show_observers(const OwnedOrder& order, Answered& answered) {
    for (RequestObserver* observer : observers_) {
        Answered observe = observer->requested(*this, order);
        if (!observe) continue;
        answered = [observe = std::move(observe), next = std::move(answered)](const OwnedAnswer& answer) {
            observe(answer);
            next(answer);
        };
    }
}

bool Machine::bend_availability(const OwnedOrder& order, Answered& answered) {
    const Sabotage bug = recipe_.sabotage;
    if (order.call == port::Call::get && (bug == Sabotage::deny_unknown_key || bug == Sabotage::hide_degraded)) {
        answered = [bug, is_strict = order.strict, next = std::move(answered)](OwnedAnswer answer) {
            const bool is_refused =
                answer.kind == OwnedAnswer::Kind::failure && answer.failure.error.code == Code::unavailable;
            if (bug == Sabotage::hide_degraded) answer.item.achieved.degraded = false;
            if (bug == Sabotage::deny_unknown_key && is_refused && !is_strict) {
                answer.kind = OwnedAnswer::Kind::reply;
                answer.item.achieved.degraded = true;
            }
            next(answer);
        };
    }
    if (bug != Sabotage::overwrite_needs_read || order.call != port::Call::put || !order.item.overwrite) return false;
    OwnedOrder read;
    read.table = order.table;
    read.item.key = order.item.key;
    read.strict = true;
    read.timeout = order.timeout;
    deliver(std::move(read), [this, order, answered](const OwnedAnswer& answer) {
        answer.kind == OwnedAnswer::Kind::reply ? deliver(order, answered) : answered(answer);
    });
    return true;
}

}  // namespace ashlar::sim
