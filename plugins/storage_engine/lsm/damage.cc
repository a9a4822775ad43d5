#include "damage.h"

#include <algorithm>

#include "kit/text.h"
#include "names.h"

namespace ashlar::lsm {
namespace {

/// Whether a fault still makes reads fail.
bool is_in_the_way(const Version& version, const Table& table, const Fault& fault) {
    return !version.range_tombstones->hidden_in(table.facts(), *table.portion(fault.table)).holds_all(fault.tokens);
}

void add_bad_blocks(const Version& version, const Table& table, std::vector<BadBlock>& out) {
    for (const Fault& fault : table.faults().all())
        if (fault.is_lost() && is_in_the_way(version, table, fault))
            out.push_back(BadBlock{table.name(), fault.offset, fault.tokens, fault.cause});
}

void add_divided_entries(const RangeTombstone& range_tombstone, const Memtable& memtable, const Moment& moment,
                         std::vector<Write>& out) {
    if (range_tombstone.sequence <= memtable.first()) return;
    const RangeTombstones& hidden = *moment.version->range_tombstones;
    const Token last = range_tombstone.tokens.last;
    const Memtable::Node* node = memtable.at_or_after({range_tombstone.tokens.first, range_tombstone.table, {}}, last);
    for (; node != nullptr && Memtable::key_of(node).token <= last; node = memtable.after(node, last)) {
        const Memtable::Held* earlier = Memtable::visible(node, range_tombstone.sequence - 1, hidden);
        const Memtable::Held* newest = Memtable::visible(node, moment.as_of, hidden);
        if (earlier != nullptr && newest != earlier) out.push_back({Memtable::key_of(node), newest->entry()});
    }
}

}  // namespace

std::vector<BadBlock> bad_blocks_of(const Version& version) {
    std::vector<BadBlock> out;
    for (const auto& level : version.troubled_levels())
        for (const TablePtr& table : level)
            if (table->damaged()) add_bad_blocks(version, *table, out);
    return out;
}

bool has_read_errors(const Version& version, const Table& table) {
    return table.faults().find([&](const Fault& fault) {
        return fault.read_error != nullptr && is_in_the_way(version, table, fault);
    }) != nullptr;
}

std::vector<Fault> read_errors_of(const Version& version, const Table& table) {
    std::vector<Fault> out = table.faults().all();
    std::erase_if(out, [&](const Fault& fault) { return !fault.read_error || !is_in_the_way(version, table, fault); });
    return out;
}

std::vector<BadBlock> undecided_blocks_of(const Version& version) {
    std::vector<BadBlock> out;
    for (const auto& level : version.troubled_levels())
        for (const TablePtr& table : level) {
            const auto is_undecided = [&](const Fault& one) {
                return !one.is_lost() && is_in_the_way(version, *table, one);
            };
            if (const Fault* fault = table->faults().find(is_undecided))
                out.push_back(BadBlock{table->name(), fault->offset, fault->tokens, fault->cause});
        }
    return out;
}

void forgive_deleted(const Version& version) {
    for (const auto& level : version.troubled_levels())
        for (const TablePtr& table : level) {
            if (!table->damaged()) continue;
            table->forgive();
            const auto is_bad = [&](const Fault& one) { return one.is_lost() && is_in_the_way(version, *table, one); };
            if (table->faults().find(is_bad) != nullptr) table->mark_damaged();
        }
}

void add_range_tombstone(std::vector<RangeTombstone>& range_tombstones, const RangeTombstone& range_tombstone) {
    for (RangeTombstone& known : range_tombstones) {
        const bool touches =
            known.tokens.first <= range_tombstone.tokens.last && range_tombstone.tokens.first <= known.tokens.last;
        if (!touches || known.sequence != range_tombstone.sequence || known.table != range_tombstone.table ||
            known.file != range_tombstone.file)
            continue;
        known.tokens.first = std::min(known.tokens.first, range_tombstone.tokens.first);
        known.tokens.last = std::max(known.tokens.last, range_tombstone.tokens.last);
        return;
    }
    range_tombstones.push_back(range_tombstone);
}

Result<TablePtr> file_of(const Version& version, const BadBlock& bad) {
    const auto number = number_in(bad.file, table_prefix);
    for (const auto& level : version.levels)
        for (const TablePtr& table : level)
            if (table->facts().number == number) return table;
    return fail(Code::not_found, kit::text(bad.file, " is not a live SSTable"));
}

TableId table_of_block(const Version& version, const BadBlock& bad) {
    const auto file = file_of(version, bad);
    if (!file || bad.at_hand) return {};
    const Fault* fault = (*file)->faults().find([&](const Fault& one) { return one.offset == bad.offset; });
    return fault != nullptr ? fault->table : TableId{};
}

Result<std::vector<RangeTombstone>> range_tombstones_for(const Version& version, const Table& table,
                                                         const BadBlock& bad, const PurgePermits& permits) {
    if (table.faults().find([&](const Fault& one) { return one.offset == bad.offset; }) == nullptr)
        return fail(Code::not_found, kit::text(bad.file, " has no bad block at offset ", bad.offset));
    const auto is_there = [&](const Fault& one) { return one.offset == bad.offset && one.is_lost(); };
    if (table.faults().find(is_there) == nullptr)
        return fail(Code::overloaded, kit::text("the I/O error at offset ", bad.offset, " of ", bad.file, " may pass"));
    const Fault* fault = table.faults().find([&](const Fault& one) {
        return is_there(one) && bad.tokens.holds(one.tokens.first) && bad.tokens.holds(one.tokens.last);
    });
    if (fault == nullptr)
        return fail(Code::invalid_request, kit::text("the block at offset ", bad.offset, " of ", bad.file,
                                                     " covers more tokens than were marked as missing"));
    Sequence newest = table.facts().through;
    for (const auto ranges : permits.of(fault->table, fault->tokens))
        for (const PurgePermits::Permit& permit : ranges) newest = std::max(newest, permit.given);
    // The first of these makes no rewrite due before the next write, so the bad file is also named.
    std::vector<RangeTombstone> out{{newest + 1, fault->tokens, fault->table},
                                    {0, fault->tokens, fault->table, table.facts().number}};
    for (std::size_t level = 0; level < level_count; ++level)
        for (const TablePtr& file : version.candidates(level, fault->table, fault->tokens)) {
            const RangeTombstone own{0, fault->tokens, fault->table, file->facts().number};
            if (file->facts().oldest <= newest && newest < file->facts().through && conceals(own, *file))
                out.push_back(own);
        }
    return out;
}

std::vector<Write> entries_divided_by(const RangeTombstone& range_tombstone, const Moment& moment) {
    std::vector<Write> out;
    for (const MemtablePtr& frozen : moment.version->frozen) add_divided_entries(range_tombstone, *frozen, moment, out);
    add_divided_entries(range_tombstone, *moment.active, moment, out);
    return out;
}

}  // namespace ashlar::lsm
