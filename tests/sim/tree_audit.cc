#include "tree_audit.h"

#include <algorithm>
#include <utility>

#include "kit/entry.h"
#include "kit/text.h"
#include "repair/hash_tree/content.h"

namespace ashlar::sim {
namespace {

/// The least virtual time between two checks, which bounds the CPU time that the audit adds to a run.
constexpr Duration audit_pause = milliseconds(200);

/// Whether any version in the entry has a request ID. If so, a retry may have left a duplicate of the version in
/// another SSTable, and the entry's hash changes when compaction removes that duplicate.
bool has_request_id(View entry) {
    kit::EntryWalk walk(kit::without_records(entry));
    for (kit::StoredVersion version; walk.next(version);)
        if (version.request.given()) return true;
    return false;
}

Result<repair::Delta> plain_hash(const Snapshot& snapshot, const Joiner& joiner, TableId table,
                                 const TokenRange& tokens, const Keep& keep) {
    ScanRange range;
    range.table = table;
    range.tokens = tokens;
    auto cursor = snapshot.scan(range);
    if (!cursor) return cursor.error();
    for (repair::Delta found;;) {
        const auto more = (*cursor)->next();
        if (!more) return more.error();
        if (!*more) return found;
        const auto settled = joiner.settle(table, (*cursor)->entry(), keep);
        if (!settled) return settled.error();
        if (settled->empty()) continue;
        found.sum += repair::hash_of((*cursor)->key().key, *settled);
        ++found.keys;
    }
}

}  // namespace

class TreeAudit::WatchedJoiner final : public Joiner {
public:
    WatchedJoiner(const Joiner& joiner, TreeAudit& audit) : joiner_(joiner), audit_(audit) {}

    Result<Bytes> join(TableId table, View a, View b) const noexcept override { return joiner_.join(table, a, b); }
    Result<Bytes> settle(TableId table, View entry, const Keep& keep) const noexcept override {
        auto settled = joiner_.settle(table, entry, keep);
        // Ignore calls that change nothing. Also ignore those without a purge cutoff, whose result is not stored.
        if (!settled || keep.forget_before == repair::no_moment || *settled == entry) return settled;
        WallTime& from = audit_.exact_from_[table];
        from = std::max(from, settled->empty() || has_request_id(entry) ? repair::no_moment : keep.now);
        return settled;
    }

private:
    const Joiner& joiner_;
    TreeAudit& audit_;
};

std::unique_ptr<Joiner> TreeAudit::watching(const Joiner& joiner) {
    return std::make_unique<WatchedJoiner>(joiner, *this);
}

void TreeAudit::heard(Instant now, NodeId from, const wire::HashRequest& request, std::uint64_t changes) {
    // Skip a request that was seen before, because its response may have been computed when the first copy arrived.
    const bool is_new = requests_.emplace(from, request.ref.value).second;
    if (!is_new || request.by_token || request.slice_bits != 0 || now < pick_at_) return;
    picked_ = Picked{from, request, changes};
}

std::optional<std::string> TreeAudit::check(Instant now, NodeId to, const wire::HashResponse& response,
                                            std::uint64_t changes, StorageEngine& engine, const Joiner& joiner) {
    if (!picked_ || picked_->from != to || picked_->request.ref != response.ref) return std::nullopt;
    const Picked picked = *std::exchange(picked_, std::nullopt);
    const wire::HashRequest& request = picked.request;
    if (!response.fault.none() || response.pieces.size() != request.pieces.size()) return std::nullopt;
    if (changes != picked.changes || request.as_of < exact_from_[request.table]) return std::nullopt;
    pick_at_ = now + audit_pause;
    const Keep keep{request.as_of, std::min(request.forget_before, request.as_of)};
    const auto snapshot = engine.snapshot();
    for (std::size_t i = 0; i < request.pieces.size(); ++i) {
        const TokenRange& tokens = request.pieces[i];
        const auto held = plain_hash(*snapshot, joiner, request.table, tokens, keep);
        const wire::PieceSum& said = response.pieces[i];
        if (!held || (held->sum == repair::SetHash{said.low, said.high} && held->keys == said.keys)) continue;
        return kit::text("it sent a wrong hash for tokens ", kit::hex16(tokens.first), " to ", kit::hex16(tokens.last),
                         " of table ", request.table.value, ": the hash is of ", said.keys,
                         " keys, and its engine holds ", held->keys);
    }
    return std::nullopt;
}

}  // namespace ashlar::sim
