#include "server/mirrors/record_writes.h"

#include <algorithm>
#include <utility>

#include "kit/copy_id.h"
#include "kit/setting_text.h"
#include "request/admin/mirror_role.h"
#include "request/mirror/mirror_rules.h"

namespace ashlar::server {
namespace {

constexpr std::size_t held_writes_most = 1024;
/// The pause between attempts to make a table a mirror target. The change fails for as long as any node runs an older
/// version, so it is not proposed again with every write of a record.
constexpr Duration protection_pause = seconds(5);

void refuse_record_write(const port::Turn& turn, port::Ticket ticket, Code code, std::string why,
                         Duration retry_after = {}) {
    port::Failure failure;
    failure.error = fail(code, std::move(why));
    failure.retry_after = retry_after;
    turn.effects.refuse(ticket, failure);
}

}  // namespace

RecordWrites::RecordWrites(const node::Metadata& metadata, request::ClientCalls& calls,
                           request::SettingChanges& settings)
    : catalogue_(metadata.catalogue), guard_(metadata.guard), calls_(calls), settings_(settings) {
    calls_.connect(static_cast<request::MirrorRecordWrites&>(*this));
}

bool RecordWrites::defers(const port::Turn& turn, const port::Request& request) {
    const port::Table* target = request::target_of_record(catalogue_, request.item.key);
    if (is_resuming_ || target == nullptr) return false;
    // The removals with which `ashlar table promote` cleans up are marked as those of a mirror.
    const bool removes = request.call == port::Call::remove && !request.mirroring.is_mirror;
    if (target->promoted) {
        const auto ahead = copies_ahead_until_.find(target->id);
        if (!removes || ahead == copies_ahead_until_.end() || ahead->second <= turn.now.steady) return false;
        resume_at(turn, ahead->second, Held(request));
        return true;
    }
    const bool promotes = removes && target->mirror_target;
    const bool protects = request.call == port::Call::put_if && request.mirroring.protects && !target->mirror_target &&
                          protects_from_ <= turn.now.steady;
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
        refuse_record_write(turn, request.ticket, Code::overloaded, "too many requests are waiting for the same change",
                            milliseconds(100));
        return true;
    }
    held.emplace_back(request);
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
    // The wait begins again, because a member could accept copies until it confirmed the promotion.
    const bool waits = promotes && copies_ahead_until_.contains(change.first);
    const Instant time = turn.now.steady + (waits ? kit::mirror_lead : Duration{0});
    for (Held& held : waiting.mapped()) {
        if (outcome || !promotes)
            resume_at(turn, time, std::move(held));
        else
            refuse_record_write(
                turn, held.request.ticket, Code::unavailable,
                "the record was kept, because its table could not be promoted: " + outcome.error().detail);
    }
}

/// A removal that cannot wait so long is rejected, and clients retry it.
void RecordWrites::resume_at(const port::Turn& turn, Instant time, Held held) {
    if (time <= turn.now.steady || (time < held.request.deadline && ready_.size() < held_writes_most))
        ready_.emplace(time, std::move(held));
    else
        refuse_record_write(
            turn, held.request.ticket, Code::overloaded,
            "the table has been promoted, but its mirror's record can be removed only a second later: try again",
            time - turn.now.steady);
}

void RecordWrites::decided(const port::Turn& turn, const ledger::Agreed& before, const ledger::Agreed&) {
    std::erase_if(copies_ahead_until_, [&](const auto& entry) { return entry.second <= turn.now.steady; });
    for (const port::Table& old : before.tables) {
        const tables::ServedTable* table = old.mirror_target ? catalogue_.find(old.id) : nullptr;
        if (table != nullptr && table->table->promoted && table->is_serial())
            copies_ahead_until_[old.id] = turn.now.steady + kit::mirror_lead;
    }
}

void RecordWrites::pump(const port::Turn& turn) {
    is_resuming_ = true;
    while (due() <= turn.now.steady) {
        Held held = std::move(ready_.extract(ready_.begin()).mapped());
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
    for (auto& [change, writes] : std::exchange(held_, {}))
        for (Held& held : writes) ready_.emplace(turn.now.steady, std::move(held));
    for (const auto& [time, held] : std::exchange(ready_, {}))
        refuse_record_write(turn, held.request.ticket, Code::closed, "this node is stopping; use another node");
}

}  // namespace ashlar::server
