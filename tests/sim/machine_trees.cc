// Machine: the checks of its Merkle trees, the silent loss of a key, and the planted bugs of tracking.
#include <algorithm>
#include <cstdlib>

#include "kit/bytes.h"
#include "kit/text.h"
#include "machine.h"
#include "ring/key_groups.h"

namespace ashlar::sim {
namespace {

const std::string saved_trees_name = "trees";

/// Reads the head of saved trees (docs/internals/disk.md, section "Trees").
repair::ValidityStamp stamp_in(View bytes) {
    constexpr std::size_t magic_and_format_bytes = 12;
    kit::Reader in(bytes.substr(magic_and_format_bytes));
    repair::ValidityStamp stamp;
    stamp.node.value = in.u64();
    stamp.life = in.u32();
    stamp.applied = in.u64();
    stamp.at.us = in.i64();
    stamp.ways = in.u64();
    stamp.full = in.u32();
    return stamp;
}

}  // namespace

/// Other planted bugs must be found by the checks that they are meant to prove. The audit must not find a damaged block
/// for the node, either.
bool Machine::audits_trees() const {
    const Sabotage bug = recipe_.sabotage;
    return !rotten_ && !has_lost_silently_ &&
           (bug == Sabotage::none || bug == Sabotage::skip_first_write || bug == Sabotage::restore_old_trees ||
            bug == Sabotage::ignore_overflow);
}

void Machine::audit_heard(NodeId from, const wire::Message& message) {
    if (const auto* request = std::get_if<wire::HashRequest>(&message); request != nullptr && audits_trees())
        audit_.heard(agenda_.now(), from, *request, veil_->changes());
}

void Machine::audit_said(NodeId to, const wire::Message& message) {
    const auto* response = std::get_if<wire::HashResponse>(&message);
    if (response == nullptr || !audits_trees()) return;
    is_auditing_ = true;
    const auto problem = audit_.check(agenda_.now(), to, *response, veil_->changes(), *engine_, *joiner_);
    is_auditing_ = false;
    if (problem) reports_.complain(*problem);
}

/// A permit from before the clock was set back lets the engine purge values that look alive to the node.
void Machine::audit_reported_losses() {
    if (has_clock_fallen_) return;
    const std::int64_t lost = engine_host_->meter().value("repair_lost_keys");
    if (lost != 0 && audits_trees()) reports_.complain(kit::text("it reported ", lost, " lost keys, but lost none"));
}

bool Machine::lose_silently(const std::string& name, View key) {
    const auto had = held(name, key, wall());
    if (!had || had->values.empty()) return false;
    const port::Table& table = *std::ranges::find(node_->tables(), name, &port::Table::name);
    const Token token = ring::token_of(*partitioner_, key, ring::separator_of(table.group_by));
    trace_.note(agenda_.now(), seat_.name, " silently loses ", key);
    has_lost_silently_ = true;
    return engine_->retire(Retirement{{token, token}, table.id, true}).has_value();
}

void Machine::bend_tracking(node::Parts& parts) {
    const Sabotage bug = recipe_.sabotage;
    if (bug == Sabotage::restore_old_trees) restore_old_trees();
    if (bug != Sabotage::skip_first_write && bug != Sabotage::ignore_overflow) return;
    bent_tracking_ = std::make_unique<BentTracking>(*parts.engine, bug, parts.limits.tracked_keys_most);
    parts.engine = bent_tracking_.get();
    // The batch now overflows in the wrapper, where nobody marks a bucket.
    if (bug == Sabotage::ignore_overflow) parts.limits.tracked_keys_most = port::Limits{}.tracked_keys_most;
}

/// Call this before the start removes the file.
void Machine::remember_trees() {
    if (recipe_.sabotage != Sabotage::restore_old_trees) return;
    if (Bytes saved = disk_->contents("node/" + saved_trees_name); !saved.empty()) old_trees_ = std::move(saved);
}

/// Stamps the trees of the last clean stop as valid for this start, whatever was written since.
void Machine::restore_old_trees() {
    if (old_trees_.empty()) return;
    repair::ValidityStamp stamp = stamp_in(old_trees_);
    auto trees = repair::read_trees(old_trees_, stamp);
    if (!trees) std::abort();
    repair::HashTrees forest(stamp.full);
    forest.plant(std::move(*trees));
    stamp.life = past_.life != 0 ? past_.life : ledger_->state().life();
    stamp.applied = engine_->applied();
    // If the disk is full, the node refuses the incomplete file.
    auto file = ledger_disk_->create(saved_trees_name);
    repair::TreeRecording recording(forest, stamp);
    for (Bytes piece = recording.next(); file && !piece.empty(); piece = recording.next()) (void)(*file)->append(piece);
    ledger::State stopped;
    stopped.clean = true;
    (void)trees_->take(stopped, true);
}

}  // namespace ashlar::sim
