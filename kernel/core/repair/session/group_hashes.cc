#include "repair/session/group_hashes.h"

#include <algorithm>
#include <array>
#include <utility>

#include "kit/bytes.h"

namespace ashlar::repair {
namespace {

/// The most leaves that one comparison may scan, in total and per table. The total takes a second or two.
constexpr std::size_t scans_most = 1024, table_scans_most = 64;
/// One iteration of the event loop looks up at most this many partitions, at about a tenth of a microsecond each,
/// because clients wait meanwhile.
constexpr std::size_t look_ups_most = 8192;

}  // namespace

SetHash hash_of(const std::vector<TableHashes>& tables) {
    SetHash all;
    for (const TableHashes& table : tables) {
        Bytes sum;
        kit::Writer out(sum);
        out.u64(table.sum.low);
        out.u64(table.sum.high);
        const kit::Hash128 mixed = kit::hash128(sum, table.table.value);
        if (table.sum != SetHash{}) all += SetHash{mixed.low, mixed.high};
    }
    return all;
}

bool GroupHashes::is_empty(TableId table) const {
    if (!tools_.forest.is_current(table)) return false;
    const BucketTree::Step all = tools_.forest.tree(table).first_of(whole_circle, Keep{group_.as_of, WallTime{0}});
    // first_of() stops at the first stale leaf, so check that its result covers the whole table.
    return all.known && all.tokens == whole_circle && all.content.keys == 0;
}

void GroupHashes::go_on(const port::Turn& turn) {
    // ask() may call its callback at once, which re-enters this function. The inner call leaves the work to this loop.
    if (std::exchange(is_looking_, true)) return;
    for (std::size_t asked = next_; next_ < group_.tables.size(); asked = next_) {
        const TableId table = group_.tables[next_];
        if (is_empty(table)) {
            ++next_;
            continue;
        }
        if (looked_at_ >= look_ups_most) {
            looked_at_ = 0;
            is_looking_ = false;
            return tools_.requests.later(turn, Duration{0},
                                         [self = shared_from_this()](const port::Turn& later) { self->go_on(later); });
        }
        ask(turn, table);
        if (next_ == asked) {
            is_looking_ = false;
            return;
        }
    }
    if (then_) std::exchange(then_, nullptr)(turn, std::move(found_));
}

void GroupHashes::ask(const port::Turn& turn, TableId table) {
    HashRequest request;
    request.table = table;
    request.keep = Keep{group_.as_of, WallTime{0}};
    request.scans_most =
        std::max<std::size_t>(std::min(table_scans_most, scans_most - std::min(scans_, scans_most)), 1);
    std::vector<std::uint32_t> numbers;
    for (std::uint32_t number = 0; number < group_.partitions.size(); ++number) {
        if (group_.left_out.contains(table, number)) continue;
        numbers.push_back(number);
        request.pieces.push_back(group_.partitions[number]);
        request.permits.push_back(permits_.known(table, group_.partitions[number]));
    }
    looked_at_ += numbers.size();
    tools_.sums.ask(turn, std::move(request),
                    [self = shared_from_this(), table, numbers = std::move(numbers)](const port::Turn& later,
                                                                                     const Result<HashReport>& report) {
                        if (!report) {
                            if (self->then_) std::exchange(self->then_, nullptr)(later, report.error());
                            return;
                        }
                        self->add_table(table, numbers, *report);
                        ++self->next_;
                        self->go_on(later);
                    });
}

void GroupHashes::add_table(TableId table, const std::vector<std::uint32_t>& numbers, const HashReport& report) {
    scans_ += report.scans;
    TableHashes out;
    out.table = table;
    auto unknown = report.unknown.begin();
    for (std::size_t i = 0; i < numbers.size(); ++i) {
        const Content& piece = report.pieces[i];
        const bool known = unknown == report.unknown.end() || *unknown != i;
        if (!known) ++unknown;
        if (known && piece.keys == 0) continue;
        out.partitions.push_back(PartitionHash{numbers[i], known, piece.tombstones != 0, piece.sum, piece.keys});
        out.known = out.known && known;
        if (known) out.sum += piece.sum;
    }
    if (!out.partitions.empty()) found_.push_back(std::move(out));
}

}  // namespace ashlar::repair
