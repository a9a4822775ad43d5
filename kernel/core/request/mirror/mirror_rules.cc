#include "request/mirror/mirror_rules.h"

#include "kit/text.h"
#include "wire/frame.h"

namespace ashlar::request {
namespace {

port::Objection admit_mirror(const port::Table& target, const port::Mirroring& mirror, WallTime now) {
    const std::string& name = target.name;
    if (target.promoted)
        return port::reject(Code::conflict, wire::Reason::mirror_fenced,
                            kit::text("table '", name, "' was promoted, so no mirror may write to it"));
    if (mirror.is_mirror && mirror.term != target.mirror_term)
        return port::reject(Code::conflict, wire::Reason::mirror_fenced,
                            kit::text("table '", name, "' was promoted after this mirror had started"));
    if (mirror.until.us != 0 && mirror.until < now)
        return port::reject(Code::conflict, wire::Reason::mirror_fenced,
                            "the mirror's lease had ended when its write arrived");
    return {};
}

}  // namespace

const port::Table* target_of_record(tables::Catalogue& catalogue, View key) {
    const std::size_t slash = key.find('/');
    const tables::ServedTable* target = slash == View::npos ? nullptr : catalogue.find(key.substr(0, slash));
    return target != nullptr ? target->table : nullptr;
}

port::Objection admit_mirror_write(tables::Catalogue& catalogue, WallTime now, const port::Table& table,
                                   const port::Request& request, View key) {
    const port::Mirroring& mirror = request.mirroring;
    if (table.name != kit::mirror_records_table) {
        if (mirror.is_mirror) return admit_mirror(table, mirror, now);
        return port::reject(
            Code::invalid_request, wire::Reason::mirror_target,
            kit::text("table '", table.name,
                      "' is a mirror target, so only its mirror may write to it. To fail over to it: ashlar "
                      "table promote ",
                      table.name));
    }
    const port::Table* target = target_of_record(catalogue, key);
    if (target == nullptr || request.call == port::Call::remove || request.call == port::Call::settle) return {};
    if (target->mirror_target && !mirror.is_mirror)
        return fail(Code::invalid_request,
                    kit::text("table '", target->name,
                              "' is a mirror target, so its mirror must be of version 0.12.0 or later: upgrade the "
                              "`ashlar` command"));
    return admit_mirror(*target, mirror, now);
}

bool is_whole_crdt(const port::Table& table, const port::Request& request, const port::Item& item) {
    return table.mirror_target && request.mirroring.is_mirror && item.operation && !item.key.empty() &&
           item.key.size() + item.value.size() <= wire::entry_bytes_max / 2;
}

port::MirrorState mirror_state(const ledger::Agreed& state, const port::Table& table, WallTime now) {
    // The term is the epoch of the promotion. A member that left in order had stopped storing writes before it left.
    const auto is_lost = [&table](const ledger::Departure& one) {
        return one.epoch.value > table.mirror_term && one.no_writes_from > one.epoch;
    };
    return {table.id,
            now,
            table.mirror_target,
            table.promoted,
            table.mirror_term,
            table.mirror_lost_nodes,
            static_cast<std::uint32_t>(state.recoveries.size()),
            state.has_feed() && state.departures.complete_after.value <= table.mirror_term && state.move.dead.empty() &&
                std::ranges::none_of(state.departures.list, is_lost)};
}

}  // namespace ashlar::request
