#include "request/admin/setting_changes.h"

#include <algorithm>
#include <utility>

#include "kit/setting_text.h"
#include "request/admin/mirror_role.h"
#include "request/admin/rights_check.h"

namespace ashlar::request {
namespace {

Result<void> apply_to_cluster(const port::AlterCluster& call, ledger::Agreed& state) {
    for (const auto& [name, texts] : call.tables) {
        const auto table = std::ranges::find(state.tables, name, &port::Table::name);
        if (table == state.tables.end())
            return fail(Code::not_found, kit::text("there is no table '", View(name).substr(0, 64), "'"));
        for (const auto& [setting, text] : texts) {
            const auto* row = kit::setting_named(kit::table_settings, setting);
            if (row != nullptr && (row->since <= kit::last_with_fields || row->is_fixed()))
                return fail(Code::invalid_request,
                            kit::text(setting, " cannot be changed in the same call as cluster settings"));
        }
        const kit::TableSettings before = *table;
        if (auto applied = kit::apply_texts(kit::table_settings, texts, *table); !applied) return applied;
        if (auto updated = update_mirror_role(before, state.epoch(), *table); !updated) return updated;
    }
    return kit::apply_texts(kit::cluster_settings, call.settings, state.settings);
}

}  // namespace

bool SettingChanges::has_room(const port::Turn& turn, port::Ticket ticket) const {
    if (!survey_.is_full()) return true;
    port::refuse(turn, ticket,
                 fail(Code::overloaded, kit::text(RightsSurvey::surveys_max,
                                                  " permission calls are already waiting for other nodes: try again")));
    return false;
}

void SettingChanges::change(const port::Turn& turn, const port::AdminRequest& request, Edit edit, Done done) {
    ledger::Changes::Then then = [ticket = request.ticket, done = std::move(done)](const port::Turn& later,
                                                                                   const Result<void>& outcome) {
        outcome ? done(later, {}) : port::refuse(later, ticket, outcome.error());
    };
    guard_.audit().follow(turn, request, edit, then);
    propose_(turn, std::move(edit), request.deadline, std::move(then));
}

void SettingChanges::change_rights(const port::Turn& turn, const port::AdminRequest& request, bool force, Edit edit,
                                   Done done) {
    if (guard_.agreed().epoch().value == 0)
        return port::refuse(
            turn, request.ticket,
            fail(Code::unavailable, "this node has not joined a cluster yet: `ashlar status` shows why"));
    if (!has_room(turn, request.ticket)) return;
    survey_.ask(turn, true, request.deadline, [=, this](const port::Turn& asked, const Survey& members) {
        const auto notes = std::make_shared<std::vector<std::string>>();
        // The check runs within the edit, because another operator may have changed the metadata meanwhile.
        Edit checked = [=, this, now = survey_.slowest_clock(asked.now.wall)](ledger::Agreed& state) -> Result<void> {
            const ledger::Agreed before = state;
            if (auto edited = edit(state); !edited) return edited;
            if (auto tidy = access::tidy_names(state, now); !tidy) return tidy;
            auto found = check_rights({before, state, members, guard_.own(), request.user, force});
            if (!found) return found.error();
            *notes = std::move(*found);
            return {};
        };
        change(asked, request, std::move(checked), [=, this](const port::Turn& agreed, const port::Confirmation&) {
            survey_.ask(agreed, false, request.deadline, [=](const port::Turn& last, const Survey& obeying) {
                done(last, {static_cast<std::uint32_t>(obeying.members()), obeying.silent, *notes});
            });
        });
    });
}

void SettingChanges::change_for_client(const port::Turn& turn, const port::AdminRequest& request, Edit edit,
                                       ledger::Changes::Then then) {
    ledger::Changes::Then confirm = [this, deadline = request.deadline, then = std::move(then)](
                                        const port::Turn& agreed, const Result<void>& outcome) {
        if (!outcome || survey_.is_full()) return then(agreed, outcome);
        survey_.ask(agreed, false, deadline, [then](const port::Turn& last, const Survey&) { then(last, {}); });
    };
    guard_.audit().follow(turn, request, edit, confirm);
    propose_(turn, std::move(edit), request.deadline, std::move(confirm));
}

void SettingChanges::alter_cluster(const port::Turn& turn, const port::AdminRequest& request,
                                   const port::AlterCluster& call) {
    change_rights(
        turn, request, call.anyway, [call](ledger::Agreed& state) { return apply_to_cluster(call, state); },
        [this, ticket = request.ticket](const port::Turn& later, port::Confirmation confirmation) {
            later.effects.answer(ticket, port::ClusterChanged{guard_.agreed().settings, std::move(confirmation)});
        });
}

void SettingChanges::report_ungranted_uses(const port::Turn& turn, const port::AdminRequest& request) {
    if (!has_room(turn, request.ticket)) return;
    survey_.ask(turn, true, request.deadline,
                [this, ticket = request.ticket](const port::Turn& later, const Survey& members) {
                    const ledger::Agreed& state = guard_.agreed();
                    later.effects.answer(
                        ticket, port::UnnamedUses{members.uses(state), members.silent, access::has_rules(state)});
                });
}

}  // namespace ashlar::request
