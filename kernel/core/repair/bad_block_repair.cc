#include "repair/bad_block_repair.h"

#include <algorithm>
#include <map>

#include "kit/invariant.h"
#include "kit/text.h"
#include "tables/hint_record.h"

namespace ashlar::repair {
namespace {

constexpr Duration absence_pause = seconds(1);
/// Damaged blocks are collected for this long and repaired together, since each repair uses one of 65,535 writer IDs.
constexpr Duration heal_pause = seconds(10);

/// Whether this node serves some of these tokens of a table, or of any table if `id` is {0}, for which no other replica
/// `counts`. A node that is still receiving a partition is not one of its replicas yet.
bool lacks_replica(tables::Catalogue& catalogue, const StorageEngine& engine, TableId id, TokenRange tokens,
                   const auto& counts) {
    const Ring& ring = *catalogue.ring();
    const auto is_other_replica = [&](NodeId node) { return node != catalogue.self() && counts(node); };
    for (const port::Table& table : catalogue.tables()) {
        if ((id != TableId{} && id != table.id) || !engine.may_hold(table.id)) continue;
        for (std::size_t at = 0; at < ring.claims.size(); ++at) {
            if (ring.range_of(at).last < tokens.first || tokens.last < ring.range_of(at).first) continue;
            const std::span<const NodeId> owners = catalogue.at(table.id).placement->owners(ring.claims[at].first);
            if (std::ranges::count(owners, catalogue.self()) != 0 && std::ranges::none_of(owners, is_other_replica))
                return true;
        }
    }
    return false;
}

}  // namespace

void BadBlockRepair::pump(const port::Turn& turn) {
    if (turn.now.steady < look_at_) return;
    look_at_ = turn.now.steady + absence_pause;
    // A discarded block may have held tokens of which this node is not a replica. Anti-entropy never restores those
    // tokens, so they must not stay marked as missing.
    if (missing_.needs_owned()) missing_.keep_to(turn, catalogue_.owned());
    problem_.clear();
    needs_new_disk_ = false;
    std::vector<Damage> wanted;
    for (Damage& damage : damaged()) {
        const Name name = damage.name();
        const std::string why = refused_.contains(name) ? "the storage engine refused to discard it" : why_left(damage);
        if (why.empty()) {
            if (!waits_for_disk(damage)) wanted.push_back(std::move(damage));
            continue;
        }
        problem_ = kit::text("a damaged block", of_table(damage.table), " in ", damage.block.file, " at offset ",
                             damage.block.offset, " cannot be repaired: ", why);
        needs_new_disk_ =
            needs_new_disk_ || refused_.contains(name) ||
            !catalogue_.owned_alone(damage.table, damage.block.tokens, engine_).empty() ||
            lacks_replica(catalogue_, engine_, damage.table, damage.block.tokens, [](NodeId) { return true; });
        if (said_.insert(name).second) log_.write(LogLevel::error, problem_);
    }
    if (!wanted.empty() && !opening_ && heal_at_ <= turn.now.steady) heal(turn, std::move(wanted));
}

/// Asks the engine each time, so that the status warns from the first failed read.
std::string BadBlockRepair::problem() const {
    if (!problem_.empty()) return problem_;
    const std::vector<BadBlock> pending = engine_.rewriting();
    for (const BadBlock& block : pending)
        if (!block.at_hand)
            return kit::text(block.file, " cannot be read at offset ", block.offset, ", and the node is retrying: ",
                             block.detail.empty() ? "check the disk and `dmesg`" : block.detail);
    for (const BadBlock& block : pending)
        if (!block.detail.empty())
            return kit::text(block.file,
                             " is damaged on the disk and cannot be rewritten, so a restart may fail: ", block.detail);
    if (!pending.empty()) return pending.front().file + " is damaged on the disk and is being rewritten";
    EngineHealth health;
    engine_.health(health);
    return health.damaged_files == 0 ? "" : "a data file is corrupt or cannot be read, and has not been repaired yet";
}

std::vector<BadBlockRepair::Damage> BadBlockRepair::damaged() const {
    std::vector<Damage> out;
    for (const BadBlock& block : engine_.bad_blocks()) out.push_back({block, engine_.table_of(block)});
    return out;
}

std::string BadBlockRepair::of_table(TableId table) const {
    if (table == TableId{}) return {};
    if (table == tables::hint_table) return " of the node's internal records";
    const tables::ServedTable* served = catalogue_.find(table);
    return served == nullptr ? " of a dropped table" : " of table " + served->table->name;
}

std::set<BadBlockRepair::Name> BadBlockRepair::to_discard() const {
    std::set<Name> out;
    for (const Damage& damage : damaged())
        if (!refused_.contains(damage.name()) && why_left(damage).empty()) out.insert(damage.name());
    return out;
}

std::string BadBlockRepair::why_left(const Damage& damage) const {
    if (const std::string what = catalogue_.owned_alone(damage.table, damage.block.tokens, engine_); !what.empty())
        return "no other node has a replica of " + what;
    if (waits_for_replica(damage))
        return "it may be the last copy, and is kept until another replica is up and complete";
    if (waits_for_hints(damage))
        return "it may contain hints, and will be discarded once all readable hints have been delivered";
    return {};
}

/// A block that the disk cannot read may become readable again, and a discard also hides older entries that are intact.
bool BadBlockRepair::waits_for_replica(const Damage& damage) const {
    return lacks_replica(catalogue_, engine_, damage.table, damage.block.tokens,
                         [this](NodeId node) { return is_source(node); });
}

/// Whether a replica can restore what this node discards. If all replicas are damaged, they must neither all discard
/// nor all wait, so the one with the highest ID keeps its blocks until another has been repaired. A node
/// that is being rebuilt need not defer to a lower ID, because the other replica is already waiting for it.
bool BadBlockRepair::is_source(NodeId node) const {
    const wire::RosterEntry* entry = members_.entry(node);
    if (entry == nullptr || entry->refilling_milli != 0) return false;
    if (members_.state(node) != PeerState::alive && members_.state(node) != PeerState::slow) return false;
    return !entry->has(wire::Alarm::damaged_file) || catalogue_.self() < node || members_.self().refilling_milli != 0;
}

/// Losing a hint forces a repair of every partition, so all readable hints are delivered before the block is discarded.
bool BadBlockRepair::waits_for_hints(const Damage& damage) const {
    return tables::may_hold_records(damage.block, damage.table, tables::hint_token) && !hints_.readable_are_delivered();
}

/// Every attempt uses up a writer ID, so a postponed block is tried again only while the disk accepts and syncs writes.
bool BadBlockRepair::waits_for_disk(const Damage& damage) const {
    if (!postponed_.contains(damage.name())) return false;
    EngineHealth health;
    engine_.health(health);
    return syncs_awaited_ != 0 || health.is_disk_full || health.is_stopped;
}

void BadBlockRepair::heal(const port::Turn& turn, std::vector<Damage> wanted) {
    opening_ = true;
    heal_at_ = turn.now.steady + heal_pause;
    std::map<TableId, base::TokenRanges> tokens;
    for (const Damage& damage : wanted) base::add(tokens[damage.table], damage.block.tokens);
    // No node is a replica of the hint table, so MissingRanges::keep_to() soon clears any mark for it.
    std::vector<ledger::Gap> gaps;
    for (const auto& [table, ranges] : tokens)
        gaps.push_back({table == TableId{} ? std::vector<TableId>() : std::vector{table}, ranges});
    auto discard = [this, wanted = std::move(wanted), marked_before = missing_.times_marked()](
                       const port::Turn&, const Result<void>& outcome) {
        opening_ = false;
        if (!outcome) return log_.write(LogLevel::error, "cannot repair damaged blocks yet: " + outcome.error().detail);
        kit::invariant(missing_.times_marked() != marked_before,
                       "a damaged block is discarded only after its tokens are durably marked as missing");
        // Check each block again, because a hint may have been stored while its tokens were being marked as missing.
        for (const Damage& damage : wanted)
            if (why_left(damage).empty()) give_up(damage);
    };
    missing_.forget(turn, gaps, std::move(discard));
}

void BadBlockRepair::give_up(const Damage& damage) {
    const BadBlock& block = damage.block;
    auto done = engine_.give_up(block);
    if (!done && done.error().code == Code::overloaded) return postpone(damage);
    postponed_.erase(damage.name());
    if (!done && done.error().code != Code::not_found) {
        refused_.insert(damage.name());
        return log_.write(LogLevel::error, kit::text("cannot discard a damaged block", of_table(damage.table), ": ",
                                                     done.error().detail));
    }
    if (tables::may_hold_records(block, damage.table, tables::hint_token)) hints_.lost(catalogue_.partitions(engine_));
    discarded_count_.add();
    discarded_.insert(damage.name());
    log_.write(LogLevel::warn,
               kit::text(block.file, " at offset ", block.offset, " is damaged (", block.detail,
                         "): discarded the block", of_table(damage.table),
                         ". This node will not serve the affected data until it has been fetched from the other "
                         "replicas"));
}

/// The block stays listed as damaged, so pump() tries again. The discard may be waiting for a dirty mark to become
/// durable (WriteTrackingEngine), and an idle node has no other reason to sync.
void BadBlockRepair::postpone(const Damage& damage) {
    postponed_.insert(damage.name());
    ++syncs_awaited_;
    commits_.after_all([this](const port::Turn&) { --syncs_awaited_; });
}

}  // namespace ashlar::repair
