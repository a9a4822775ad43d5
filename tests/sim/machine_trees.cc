// The part of Machine that checks the Merkle trees, injects bugs into them, and makes an engine lose a key unnoticed.
#include <algorithm>

#include "kit/text.h"
#include "machine.h"
#include "node/internals.h"
#include "ring/key_groups.h"

namespace ashlar::sim {

/// Whether to check this node's Merkle trees. They are not checked under an injected bug that concerns something else,
/// which another check must find. Nor are they checked on a damaged disk, because the check's scan would discover
/// corrupt blocks that the node must find by itself.
bool Machine::audits_trees() const {
    const Sabotage bug = recipe_.sabotage;
    return !rotten_ && !has_lost_silently_ &&
           (bug == Sabotage::none || bug == Sabotage::skip_first_write || bug == Sabotage::drop_dirty_marks ||
            bug == Sabotage::ignore_overflow || bug == Sabotage::accept_torn_save || bug == Sabotage::save_unsynced ||
            bug == Sabotage::show_load_late);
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

/// Fails the run if the node reports lost keys although it has lost none. The check is skipped after the node's clock
/// has gone back, because purged keys may then look like lost keys.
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
    if (bug != Sabotage::skip_first_write && bug != Sabotage::ignore_overflow) return;
    bent_tracking_ = std::make_unique<BentTracking>(*parts.engine, bug, parts.limits.tracked_keys_most);
    parts.engine = bent_tracking_.get();
    // Give the node a higher limit on tracked keys than the wrapper has, so that the node does not notice when the
    // wrapper skips the keys beyond its limit.
    if (bug == Sabotage::ignore_overflow) parts.limits.tracked_keys_most = port::Limits{}.tracked_keys_most;
}

/// Injected bug: takes the changed Merkle tree leaves in order to save them, although the engine has not yet synced the
/// writes that they cover.
void Machine::remember_trees() {
    if (recipe_.sabotage != Sabotage::save_unsynced) return;
    bool has_more = false;
    unsynced_trees_ = node_->controls().forest.take_changed(~std::size_t{0}, has_more);
}

/// Loads the saved Merkle trees. With an injected bug, it first puts wrong leaves with valid checksums into the file.
Result<void> Machine::load_trees(const ledger::State& state, bool kept) {
    trees_ = std::make_unique<repair::TreeFile>(*ledger_disk_);
    if (!kept) return trees_->remove();
    const bool tears = recipe_.sabotage == Sabotage::accept_torn_save && !state.clean;
    std::vector<repair::SavedBucket> buckets = std::exchange(unsynced_trees_, {});
    if (auto loaded = trees_->load(state, *engine_); !loaded || (!tears && buckets.empty())) return loaded;
    const auto saved = trees_->take();
    if (!saved) return {};
    for (repair::SavedBucket& bucket : buckets) bucket.as_of = engine_->applied();
    if (tears) {
        for (const auto& [place, bucket] : saved->buckets.buckets()) buckets.push_back(bucket);
        // Simulate a torn write, in which the end of the last chunk reads as zeros.
        if (!buckets.empty()) buckets.back().content.sum.high = 0;
    }
    if (trees_->begin(saved->header) && trees_->append(buckets, saved->written)) (void)trees_->publish();
    return trees_->load(state, *engine_);
}

}  // namespace ashlar::sim
