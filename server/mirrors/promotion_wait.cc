#include "server/mirrors/promotion_wait.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "kit/copy_id.h"

namespace ashlar::server {

PromotionWait::PromotionWait(const node::Metadata& metadata, request::SettingChanges& settings)
    : catalogue_(metadata.catalogue) {
    settings.postpone_responses(std::bind_front(&PromotionWait::postpone, this));
}

bool PromotionWait::is_pending(TableId table, Instant now) const {
    const auto found = pending_until_.find(table);
    return found != pending_until_.end() && now < found->second;
}

void PromotionWait::decided(const port::Turn& turn, const ledger::Agreed& before, const ledger::Agreed& now) {
    std::erase_if(pending_until_, [&](const auto& entry) { return !is_pending(entry.first, turn.now.steady); });
    for (const port::Table& table : now.tables) {
        const auto old = std::ranges::lower_bound(before.tables, table.name, {}, &port::Table::name);
        if (old == before.tables.end() || old->id != table.id) continue;
        const bool has_opened = (old->mirror_target && !table.mirror_target) || (table.promoted && !old->promoted);
        if (has_opened && catalogue_.is_serial(table)) pending_until_[table.id] = turn.now.steady + kit::mirror_lead;
    }
}

/// Any change of settings is postponed while a promotion is pending, because it may be a retry of that promotion. The
/// wait begins only now, because a member could accept copies until it confirmed the change.
void PromotionWait::postpone(const port::Turn& turn, Instant agreed_at, Instant deadline, Then respond) {
    const auto was_pending = [&](const auto& entry) { return is_pending(entry.first, agreed_at); };
    if (is_closed_ || std::ranges::none_of(pending_until_, was_pending)) return respond(turn);
    const Instant until = turn.now.steady + kit::mirror_lead;
    postponed_.emplace(deadline.us == 0 ? until : std::min(until, deadline), std::move(respond));
}

void PromotionWait::pump(const port::Turn& turn) {
    while (due() <= turn.now.steady) postponed_.extract(postponed_.begin()).mapped()(turn);
}

void PromotionWait::close(const port::Turn& turn) {
    is_closed_ = true;
    for (const auto& [until, respond] : std::exchange(postponed_, {})) respond(turn);
}

}  // namespace ashlar::server
