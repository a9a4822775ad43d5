#include "request/scan/coordinator/scan_coordinator.h"

#include <algorithm>

#include "kit/text.h"
#include "request/coordinator/operation/replica_choice.h"
#include "request/coordinator/operation/request_errors.h"
#include "request/versions/client_context.h"
#include "wire/frame.h"

namespace ashlar::request {
namespace {

/// The memory reserved for a page, as a multiple of the page's size limit. It covers the responses of a quorum of two
/// replicas and of one speculative read, and the page itself.
constexpr std::uint64_t replies_in_memory = 4;
/// A page may always read this many bytes, so that a small page can skip many entries without many round trips.
constexpr std::uint64_t page_bytes_least = 256 * 1024;
/// The most pages of one table that may wait for memory. A page takes up to about 10 ms on a worker thread, so the last
/// of them waits about a second.
constexpr std::size_t waiting_max = 256;

/// Each response for a segment can exceed its share of the page by one entry, so a page reads only as many segments at
/// once as the node has memory for, and at least one.
bool has_memory_for_segment(const ScanPlan& plan, const port::Limits& limits) {
    const std::uint64_t largest_entry =
        std::min(std::uint64_t{limits.entry_bytes} * limits.siblings_refuse, wire::entry_bytes_max);
    const std::uint64_t room = std::max(limits.large_bytes / (replies_in_memory - 1), wire::entry_bytes_max);
    const auto begun = std::ranges::count_if(
        plan.segments(), [](const ScanPlan::Segment& segment) { return segment.request.given() || segment.result; });
    return static_cast<std::uint64_t>(begun) < room / largest_entry;
}

}  // namespace

Result<void> ScanCoordinator::admit(const port::Turn& turn, const tables::ServedTable& table,
                                    const port::Request& request, Operation& op) {
    Page from{table.table->id, request.reverse, request.reverse ? ~Token{0} : Token{0}, {}};
    if (request.has_page && !request.page.empty()) {
        auto page = decode_page(request.page, from.table, request.reverse);
        if (!page) return page.error();
        from = std::move(*page);
    }
    KeyWindow keys = window_of(request, context_.partitioner, context_.catalogue.keeps_order(), table.separator);
    from = keys.within(std::move(from));
    const bool by_table = request.consistency.level == Level::table_default;
    const Consistency level = by_table ? table.table->read : request.consistency;
    if (const auto needs = table.placement->needs(level); !needs) return needs.error();

    op.call = port::Call::scan;
    op.ticket = request.ticket;
    op.key.assign(request.prefix.empty() ? request.from_key : request.prefix);  // Only the slow log uses the key.
    op.began = turn.now.steady;
    op.deadline = request.deadline;
    op.read_level = level;
    const port::Limits& limits = context_.limits;
    const std::uint32_t entries =
        request.limit == 0 ? limits.page_entries : std::min(request.limit, limits.page_entries);
    // The budget grants a single page any amount, so the page itself must be small enough for it.
    const std::uint64_t bytes = std::max(
        page_bytes_least, std::min(std::uint64_t{entries} * limits.entry_bytes, limits.scan_bytes / replies_in_memory));
    const Duration half{(request.deadline - turn.now.steady).us / 2};
    op.scanning.page = pages_.take();
    pages_.at(op.scanning.page)
        .plan.emplace(std::move(from), ScanBounds{entries, std::min<std::uint64_t>(bytes, limits.page_bytes)},
                      ScanFilter{std::move(keys), request.keys_only, op.read_options.lists_keys},
                      turn.now.steady + half);
    return {};
}

void ScanCoordinator::advance_page(const port::Turn& turn, Operation& op) {
    ScanPlan& plan = plan_of(op);
    if (!plan.room.given() && !reserve_memory(turn, op)) return;
    if (auto renewed = renew_needs(context_, op); !renewed) return lifecycle_.refuse(turn, op.id, renewed.error());
    op.enter(Stage::filling_page);
    plan.add_finished_segments();
    if (!plan.ended(turn.now.steady)) {
        ring::Placement& placement = *context_.catalogue.at(op.table).placement;
        while (has_memory_for_segment(plan, context_.limits)) {
            ScanPlan::Segment* next = plan.next_segment(placement);
            if (next == nullptr) break;
            begin_segment(turn, op, *next);
        }
        return;
    }
    if (!plan.moved()) return lifecycle_.refuse(turn, op.id, *plan.failure());
    op.read_options.lists_keys ? send_keys(turn, op) : send_page(turn, op);
}

bool ScanCoordinator::try_to_reserve(const Operation& op) {
    ScanPlan& plan = plan_of(op);
    plan.room = memory_.take(op.table, replies_in_memory * plan.bounds().bytes);
    if (plan.room.given()) last_admitted_ = op.table;
    return plan.room.given();
}

/// Returns false if the page has been queued, or refused because its table's queue is full.
bool ScanCoordinator::reserve_memory(const port::Turn& turn, Operation& op) {
    if (!waiting_.contains(op.table) && try_to_reserve(op)) return true;
    std::deque<base::SlotId>& queue = waiting_[op.table];
    if (queue.size() >= waiting_max) {
        lifecycle_.refuse(
            turn, op.id,
            fail(Code::overloaded,
                 kit::text(queue.size(), " scans of this table are already waiting for memory (limits.scan_bytes)")));
        return false;
    }
    op.enter(Stage::queued);
    queue.push_back(op.id);
    return false;
}

Operation* ScanCoordinator::next_waiting() {
    const auto rank = [this](const Operation& op) {
        return std::pair(memory_.used_by(op.table), op.table <= last_admitted_);
    };
    Operation* next = nullptr;
    for (auto at = waiting_.begin(); at != waiting_.end();) {
        std::deque<base::SlotId>& queue = at->second;
        while (!queue.empty() && ops_.find(queue.front()) == nullptr) queue.pop_front();
        if (queue.empty()) {
            at = waiting_.erase(at);
            continue;
        }
        Operation& first = ops_.at(queue.front());
        if (next == nullptr || rank(first) < rank(*next)) next = &first;
        ++at;
    }
    return next;
}

void ScanCoordinator::admit_queued_pages() {
    while (const Operation* op = next_waiting()) {
        if (!try_to_reserve(*op)) return;
        waiting_[op->table].pop_front();
        ops_.make_ready(op->id);
    }
}

void ScanCoordinator::begin_segment(const port::Turn& turn, const Operation& whole, ScanPlan::Segment& segment) {
    Operation& op = ops_.allocate(whole.table, nullptr);
    const base::SlotId id = op.id;
    const ScanPlan& plan = plan_of(whole);
    op.call = port::Call::scan;
    op.strict = true;  // A fallback node never has all entries of a range.
    op.read_level = whole.read_level;
    op.began = turn.now.steady;
    op.waits.begin(turn.now.steady, Duration{0});
    // Once the page has results, further segments get an earlier deadline, so that the page is still sent in time.
    op.deadline = plan.moved() ? plan.until : whole.deadline;
    op.enter(Stage::reading_segment);
    op.scanning.segment = segments_.take();
    SegmentState& state = segment_of(op);
    state.page = whole.id;
    state.place = segment.place;
    state.bounds = plan.share();
    state.entries_to_read = plan.entries_to_read(context_.limits.page_entries);
    read_segment(turn, op);
    ops_.park(id);
}

void ScanCoordinator::end_segment(const port::Turn& turn, Operation& op, Result<ScannedRange> result) {
    const SegmentState& state = segment_of(op);
    ScanPlan::Segment& segment = plan_of(state).at(state.place);
    segment.request = {};
    segment.result = std::move(result);
    ops_.at(state.page).waits.include(turn, op.waits);
    ops_.make_ready(state.page);
    lifecycle_.finish(turn, op.id);
}

void ScanCoordinator::note_pending(const port::Turn& turn, Operation& page) {
    for (const ScanPlan::Segment& segment : plan_of(page).segments()) {
        Operation* reading = ops_.find(segment.request);
        if (reading == nullptr) continue;
        ops_.note_pending(turn, *reading);
        page.waits.include(turn, reading->waits);
    }
}

void ScanCoordinator::release(const port::Turn& turn, Operation& op) {
    if (op.scanning.segment.given()) {
        reader_.abandon(segment_of(op).own_read);
        segments_.give_back(op.scanning.segment);
    }
    if (!op.scanning.page.given()) return;
    for (const ScanPlan::Segment& segment : plan_of(op).segments()) {
        Operation* reading = ops_.find(segment.request);
        if (reading == nullptr) continue;
        reading->asks.clear();  // Keeps the replicas of a cancelled segment from being reported as slow.
        lifecycle_.finish(turn, segment.request);
    }
    pages_.give_back(op.scanning.page);
}

void ScanCoordinator::send_keys(const port::Turn& turn, Operation& op) {
    ScanPlan& plan = plan_of(op);
    const ring::Separator separator = context_.catalogue.at(op.table).separator;
    std::vector<ScanPlace> keys;
    keys.reserve(plan.entries().size());
    for (std::size_t i = 0; i < plan.entries().size(); ++i) {
        const View key = plan.entries().item(i).key;
        keys.push_back({ring::token_of(context_.partitioner, key, separator), Bytes(key)});
    }
    std::optional<ScanPlace> next;
    if (plan.next()) next = ScanPlace{plan.next()->token, plan.next()->key};
    op.target->listed(op.ticket, keys, std::move(next));
    lifecycle_.answered(turn, op.id);
}

void ScanCoordinator::send_page(const port::Turn& turn, Operation& op) {
    ScanPlan& plan = plan_of(op);
    const tables::LoadedResolver& resolver = context_.catalogue.at(op.table).resolver;
    ScannedEntries& entries = plan.entries();
    std::vector<port::ReplyItem> items;
    items.reserve(entries.size());
    std::size_t room = 0;
    for (std::size_t i = 0; i < entries.size(); ++i)
        room += wrapped_bytes_max(items.emplace_back(entries.item(i)).context);
    Bytes contexts(room, '\0');
    char* at = contexts.data();
    const bool is_stamped = resolver.stamps_decide();
    for (std::size_t i = 0; i < items.size(); ++i) {
        port::ReplyItem& item = items[i];
        item.context = wrap_context_at(ContextOf{op.table, resolver.tag, item.key},
                                       Given{item.context, is_stamped ? entries.stamp(i) : WallTime{0}}, at);
        at += item.context.size();
    }
    port::Reply reply;
    reply.call = port::Call::scan;
    reply.items = items;
    reply.item.achieved = plan.achieved();
    Bytes next;
    if (plan.next()) {
        next = encode_page(*plan.next());
        reply.page = next;
        reply.has_page = true;
    }
    op.target->reply(turn, op, reply);
    lifecycle_.answered(turn, op.id);
}

}  // namespace ashlar::request
