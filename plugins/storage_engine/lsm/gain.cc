#include "gain.h"

#include <algorithm>

namespace ashlar::lsm {
namespace {

double real(std::uint64_t number) {
    return static_cast<double>(number);
}

/// Returns the share of `whole` that lies in `part`.
double share_of(TokenRange whole, TokenRange part) {
    if (!overlap(whole, part)) return 0;
    return (real(std::min(whole.last, part.last) - std::max(whole.first, part.first)) + 1) /
           (real(whole.last - whole.first) + 1);
}

/// Returns what is freed if these entries replace older ones of the average size, as far as there are any.
double replacement_gain(double entries, double bytes, double older_entries, double older_bytes) {
    if (entries <= 0 || older_entries <= 0) return 0;
    return std::min(entries, older_entries) * std::max(older_bytes / older_entries - bytes / entries, 0.0);
}

/// In level 0, the older files have the lower numbers. Files that share only a token, and no range of keys, never
/// merge.
bool is_beneath(const TableFacts& file, std::size_t level, const TableFacts& upper) {
    if (level == 0) return file.number < upper.number;
    return file.first.in_tree() <= upper.last.in_tree() && upper.first.in_tree() <= file.last.in_tree();
}

}  // namespace

/// Sums what the older files have beneath some entries of a table, which are in `upper` or else in the memtable.
GainEstimator::Amount GainEstimator::beneath(std::uint32_t level, const TableFacts* upper, TableId table,
                                             TokenRange tokens, std::uint64_t entries) const {
    Amount sum;
    for (std::size_t below = level == 0 ? 0 : level + 1; below < level_count; ++below)
        for (const TablePtr& file : version_.candidates(below, table, tokens)) {
            const Portion* portion = file->portion(table);
            if (portion == nullptr || file->damaged() ||
                (upper != nullptr && !is_beneath(file->facts(), below, *upper)))
                continue;
            if (version_.range_tombstones->hides_all(file->facts(), *portion)) continue;
            // A few entries span few tokens, but each of them may still have an older one.
            const double matched = real(entries) * share_of(tokens, portion->tokens) / real(portion->entries);
            const double share = std::max(share_of(portion->tokens, tokens), std::min(matched, 1.0));
            sum.entries += share * real(portion->entries);
            sum.bytes += share * real(portion->bytes);
            sum.has_blocked = sum.has_blocked || (share > 0 && portion->blocked != 0);
        }
    return sum;
}

/// Whether the newer entries that blocked a purge in this portion of a file may still exist: in a memtable that
/// predates the file, or in a newer file that overlaps the portion and will therefore be merged with it.
bool GainEstimator::is_covered(std::uint32_t level, const TableFacts& facts, const Portion& portion) const {
    if (unflushed_ <= facts.through) return true;
    for (std::size_t above = 0; above < std::max(level, 1u); ++above)
        for (const TablePtr& file : version_.candidates(above, portion.table, portion.tokens)) {
            const Portion* newer = file->portion(portion.table);
            if (newer != nullptr && overlap(newer->tokens, portion.tokens) && is_beneath(facts, level, file->facts()))
                return true;
        }
    return false;
}

double GainEstimator::retired_share(const TableFacts& facts, const Portion& portion) const {
    double share = 0;
    version_.range_tombstones->any_of(portion.table, [&](const RangeTombstone& h) {
        // Over data at rest, the range tombstone of a discarded block is newer than any file can be.
        if (h.sequence <= applied_ && h.applies_to(facts)) share += share_of(portion.tokens, h.tokens);
        return false;
    });
    return std::min(share, 1.0);
}

/// Judges endings by the times of the permits, and not by the clock, so that a wrong clock starts no compaction. The
/// tokens for which there is no permit are left out, because a node has none for the partitions of other nodes.
GainEstimator::Share GainEstimator::permitted(const Portion& portion, const Endings& endings,
                                              WallTime without_permit) const {
    if (endings.entries == 0) return {};
    Share out;
    double covered = 0;
    for (const auto permits : permits_.of(portion.table, portion.tokens))
        for (const PurgePermits::Permit& permit : permits) {
            const double width = share_of(portion.tokens, permit.tokens);
            const WallTime before = permits_.before(permit);
            covered += width;
            out.ended += width * endings.share_before(before);
            out.is_any = out.is_any || endings.any_before(before);
        }
    if (covered == 0) return {endings.share_before(without_permit), endings.any_before(without_permit)};
    out.ended /= covered;
    return out;
}

Gain GainEstimator::of(std::uint32_t level, const Table& file) const {
    Gain gain;
    const TableFacts& facts = file.facts();
    if (file.unused_bytes() > facts.file_bytes / 10) gain.retired = real(file.unused_bytes());
    for (const Portion& portion : facts.portions) {
        gain.entries += real(portion.entries);
        gain.retired += retired_share(facts, portion) * real(portion.bytes);
        // Some tables never get a permit. Their expired values still shrink to tombstones.
        const Share expired = permitted(portion, portion.expiring, std::min(permits_.latest(), now_));
        gain.ended += expired.ended * real(portion.expiring.bytes);
        gain.has_ended = gain.has_ended || expired.is_any;

        const Endings& tombstones = portion.tombstones;
        Share purgeable = permitted(portion, tombstones, WallTime{0});
        // The newer entry that blocked a purge can vanish without a merge, for example if a crash loses the write.
        if (portion.blocked != 0 && !is_covered(level, facts, portion)) purgeable.is_any = true;
        const Amount older = beneath(level, &facts, portion.table, portion.tokens, portion.entries);
        if (older.entries == 0) {
            gain.ended += purgeable.ended * real(tombstones.bytes);
            gain.has_ended = gain.has_ended || purgeable.is_any;
            gain.purgeable_entries += purgeable.ended * real(tombstones.entries);
            continue;
        }
        gain.has_covering = gain.has_covering || purgeable.is_any || older.has_blocked;
        gain.covering_entries += purgeable.ended * real(tombstones.entries);
        gain.beneath += older.bytes;
        gain.entries_beneath += older.entries;
        gain.replaced +=
            replacement_gain(real(tombstones.entries), real(tombstones.bytes), older.entries, older.bytes) +
            replacement_gain(real(portion.entries - tombstones.entries), real(portion.bytes) - real(tombstones.bytes),
                             older.entries, older.bytes);
    }
    gain.replaced = std::max(gain.replaced, std::min(real(file.sampled_gain().value_or(0)), gain.beneath));
    return gain;
}

double GainEstimator::of(const Memtable& memtable) const {
    double gain = 0;
    for (const auto& [table, share] : memtable.shares()) {
        const Amount older = beneath(0, nullptr, table, TokenRange{}, share.entries);
        gain += replacement_gain(real(share.entries - share.keys), 0, older.entries, older.bytes) +
                replacement_gain(real(share.keys), real(share.bytes), older.entries, older.bytes);
    }
    return gain;
}

}  // namespace ashlar::lsm
