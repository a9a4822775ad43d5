#include "server/mirrors/record_writes.h"

#include <utility>

#include "kit/setting_text.h"
#include "request/admin/mirror_role.h"
#include "request/coordinator/mirror_rules.h"

namespace ashlar::server {
namespace {

constexpr std::size_t held_writes_most = 1024;
/// The pause between attempts to make a table a mirror target. The change fails for as long as any node runs an older
/// version, so it is not proposed again with every write of a record.
constexpr Duration protection_pause = seconds(5);

void refuse_record_write(const port::Turn& turn, port::Ticket ticket, Code code, std::string why) {
    port::Failure failure;
    failure.error = fail(code, std::move(why));
    if (code == Code::overloaded) failure.retry_after = milliseconds(100);
    turn.effects.refuse(ticket, failure);
}

}  // namespace

RecordWrites::RecordWrites(const node::Metadata& metadata, request::ClientCalls& calls,
                           request::SettingChanges& settings, const PromotionWait& promotions)
    : catalogue_(metadata.catalogue),
      guard_(metadata.guard),
      calls_(calls),
      settings_(settings),
      promotions_(promotions) {
    calls_.connect(static_cast<request::MirrorRecordWrites&>(*this));
}

bool RecordWrites::defers(const port::Turn& turn, const port::Request& request) {
    const port::Table* target = request::target_of_record(catalogue_, request.item.key);
    if (is_resuming_ || target == nullptr) return false;
    // A removal during a pending promotion waits for it too, because it may be the retry of the removal that began it.
    const bool promotes =
        request.call == port::Call::remove &&
        (target->mirror_target || (target->promoted && promotions_.is_pending(target->id, turn.now.steady)));
    const bool protects = request.call == port::Call::put_if && request.mirroring.protects && !target->mirror_target &&
                          !target->promoted && protects_from_ <= turn.now.steady;
    if (!promotes && !protects) return false;
    if (request.user != nullptr && !guard_.allows(*request.user, kit::right::write, target)) {
        if (promotes)
            refuse_record_write(turn, request.ticket, Code::not_authorized,
                                kit::text("removing this record promotes table '", target->name,
                                          "', which requires the write permission on that table"));
        return promotes;
    }
    std::vector<Held>& held = held_[{target->id, promotes}];
    if (held.size() == held_writes_most) {
        refuse_record_write(turn, request.ticket, Code::overloaded,
                            "too many requests are waiting for the same change");
        return true;
    }
    held.push_back({request, Bytes(request.item.key), Bytes(request.item.value), Bytes(request.item.context)});
    if (held.size() == 1) propose(turn, request, *target, promotes);
    return true;
}

void RecordWrites::propose(const port::Turn& turn, const port::Request& request, const port::Table& target,
                           bool promotes) {
    port::AlterTable call;
    call.name = target.name;
    call.settings = {{promotes ? "promoted" : "mirror-target", "true"}};
    const Change change{target.id, promotes};
    const auto edit = [change](ledger::Agreed& state) -> Result<void> {
        const auto table = std::ranges::find(state.tables, change.first, &port::Table::id);
        if (table == state.tables.end() || table->promoted) return {};
        const kit::TableSettings before = *table;
        (change.second ? table->promoted : table->mirror_target) = true;
        return request::update_mirror_role(before, state.epoch(), *table);
    };
    // Allow the metadata change half of the remaining time, and leave the other half for the write itself.
    const Instant deadline = turn.now.steady + Duration{(request.deadline - turn.now.steady).us / 2};
    settings_.change_for_client(
        turn, {std::move(call), deadline, {}, request.user != nullptr ? *request.user : port::node_user()}, edit,
        [this, change](const port::Turn& later, const Result<void>& outcome) {
            resume_writes(later, change, outcome);
        });
}

void RecordWrites::resume_writes(const port::Turn& turn, Change change, const Result<void>& outcome) {
    const auto waiting = held_.extract(change);
    if (waiting.empty()) return;
    const bool promotes = change.second;
    if (!outcome && !promotes) protects_from_ = turn.now.steady + protection_pause;
    for (Held& held : waiting.mapped()) {
        if (outcome || !promotes)
            ready_.push_back(std::move(held));
        else
            refuse_record_write(
                turn, held.request.ticket, Code::unavailable,
                "the record was kept, because its table could not be promoted: " + outcome.error().detail);
    }
}

void RecordWrites::pump(const port::Turn& turn) {
    if (ready_.empty()) return;
    is_resuming_ = true;
    for (Held& held : std::exchange(ready_, {})) {
        held.request.table = kit::mirror_records_table;
        held.request.item.key = held.key;
        held.request.item.value = held.value;
        held.request.item.context = held.context;
        // The user's permissions were already checked, and the pointer may dangle if the connection has closed.
        held.request.user = nullptr;
        calls_.request(turn, held.request);
    }
    is_resuming_ = false;
}

void RecordWrites::close(const port::Turn& turn) {
    for (auto& [change, writes] : std::exchange(held_, {})) ready_.insert(ready_.end(), writes.begin(), writes.end());
    for (const Held& held : std::exchange(ready_, {}))
        refuse_record_write(turn, held.request.ticket, Code::closed, "this node is stopping; use another node");
}

}  // namespace ashlar::server
