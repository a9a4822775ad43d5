#include "damage.h"

#include <algorithm>
#include <optional>

#include "kit/text.h"

namespace ashlar::lsm {
namespace {

/// The block that begins at an offset.
std::optional<std::size_t> block_at(const Table& table, std::uint64_t offset) {
    const BlockIndex& index = table.index();
    std::size_t low = 0, high = index.size();
    while (low < high) {
        const std::size_t middle = low + (high - low) / 2;
        if (index.place(middle).offset < offset)
            low = middle + 1;
        else
            high = middle;
    }
    if (low == index.size() || index.place(low).offset != offset) return std::nullopt;
    return low;
}

TokenRange all_tokens(const Table& table) {
    return TokenRange{table.facts().first.token, table.facts().last.token};
}

bool is_hidden(const Version& version, const Table& table, const TokenRange& tokens) {
    const EntryKey low{tokens.first, {}, {}}, high{tokens.last, TableId{~0u}, {}};
    return version.range_tombstones->holds_all(low, high, table.facts().through);
}

void add_bad_blocks(const Version& version, const Table& table, std::vector<BadBlock>& out) {
    if (table.broken()) {
        if (!is_hidden(version, table, all_tokens(table)))
            out.push_back(BadBlock{table.name(), 0, all_tokens(table), table.broken()->detail});
        return;
    }
    for (std::size_t i : table.bad_blocks()) {
        const TokenRange tokens = tokens_of_block(table, i);
        if (!is_hidden(version, table, tokens))
            out.push_back(BadBlock{table.name(), table.index().place(i).offset, tokens, "block checksum mismatch"});
    }
}

}  // namespace

TokenRange tokens_of_block(const Table& table, std::size_t i) {
    const Token first = i == 0 ? table.facts().first.token : table.index().last_token(i - 1);
    return TokenRange{first, table.index().last_token(i)};
}

std::vector<BadBlock> bad_blocks_of(const Version& version) {
    std::vector<BadBlock> out;
    for (const auto& level : version.levels)
        for (const TablePtr& table : level)
            if (table->damaged()) add_bad_blocks(version, *table, out);
    return out;
}

void forgive(const Version& version, const Table& table) {
    // From the end: many are given up one after the other, and the last of them tells at once that there are more.
    bool left = false;
    for (std::size_t i = table.index().size(); !left && i-- > 0;)
        left = table.is_bad(i) && !is_hidden(version, table, tokens_of_block(table, i));
    table.forgive();
    if (left) table.mark_damaged();
}

void forgive_deleted(const Version& version) {
    for (const auto& level : version.levels)
        for (const TablePtr& table : level)
            if (table->damaged()) forgive(version, *table);
}

void add_range_tombstone(std::vector<RangeTombstone>& range_tombstones, const RangeTombstone& range_tombstone) {
    for (RangeTombstone& known : range_tombstones) {
        const bool touches =
            known.tokens.first <= range_tombstone.tokens.last && range_tombstone.tokens.first <= known.tokens.last;
        if (!touches || known.sequence != range_tombstone.sequence || known.table != range_tombstone.table) continue;
        known.tokens.first = std::min(known.tokens.first, range_tombstone.tokens.first);
        known.tokens.last = std::max(known.tokens.last, range_tombstone.tokens.last);
        return;
    }
    range_tombstones.push_back(range_tombstone);
}

Result<TablePtr> table_of(const Version& version, const BadBlock& bad) {
    for (const auto& level : version.levels)
        for (const TablePtr& table : level)
            if (table->name() == bad.file) return table;
    return fail(Code::not_found, kit::text(bad.file, " is not a live SSTable"));
}

Result<RangeTombstone> range_tombstone_for(const Table& table, const BadBlock& bad, const PurgePermits& permits) {
    TokenRange tokens = all_tokens(table);
    if (!table.broken()) {
        auto block = block_at(table, bad.offset);
        if (!block) return fail(Code::not_found, kit::text(bad.file, " has no data block at offset ", bad.offset));
        tokens = tokens_of_block(table, *block);
    }
    if (tokens.first < bad.tokens.first || bad.tokens.last < tokens.last)
        return fail(Code::invalid_request, kit::text("the block at offset ", bad.offset, " of ", bad.file,
                                                     " covers more tokens than were marked as missing"));
    Sequence newest = table.facts().through;
    for (const auto& [id, ranges] : permits.tables())
        for (const PurgePermits::Permit& permit : ranges)
            if (permit.tokens.first <= tokens.last && tokens.first <= permit.tokens.last)
                newest = std::max(newest, permit.given);
    return RangeTombstone{newest + 1, tokens, TableId{}};
}

}  // namespace ashlar::lsm
