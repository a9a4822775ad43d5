#include "state.h"

#include <algorithm>
#include <limits>

#include "kit/text.h"

namespace ashlar::lsm {

void SnapshotList::add(const std::shared_ptr<const Moment>& moment) {
    if (held_.size() >= sweep_at_) sweep();
    held_.emplace_back(moment->as_of, moment);
}

void SnapshotList::sweep() {
    std::erase_if(held_, [](const auto& s) { return s.second.expired(); });
    sweep_at_ = std::max<std::size_t>(64, held_.size() * 2);
}

Sequence SnapshotList::oldest() {
    sweep();
    Sequence oldest = std::numeric_limits<Sequence>::max();
    for (const auto& [as_of, moment] : held_) oldest = std::min(oldest, as_of);
    return oldest;
}

std::size_t SnapshotList::size() const {
    auto held = [](const auto& s) { return !s.second.expired(); };
    return static_cast<std::size_t>(std::count_if(held_.begin(), held_.end(), held));
}

Error waiting(const Error& cause) {
    if (cause.code == Code::no_space)
        return fail(
            Code::no_space,
            "the disk is full, and earlier writes are still waiting for space: free some disk space or drop tables");
    return fail(Code::overloaded, "writes are rejected until earlier writes have been stored: " + cause.detail);
}

const Error* State::in_the_way() const {
    if (gone) return &*gone;
    if (flush_waits) return &*flush_waits;
    return log_waits && (log == nullptr || buffer.bytes() != 0) ? &*log_waits : nullptr;
}

Fullness State::fullness() const {
    const std::uint64_t reserve = context.tuning.disk_reserve_bytes;
    const Error* waits = in_the_way();
    if (space.below(reserve + refused_bytes) || (waits != nullptr && waits->code == Code::no_space))
        return Fullness::full;
    return space.below(little_room()) ? Fullness::near : Fullness::ample;
}

std::uint64_t State::little_room() const {
    constexpr std::uint64_t tenth = 10;
    constexpr std::uint64_t share_most = std::uint64_t{100} << 30;  // of a very large disk a tenth is plenty
    const std::uint64_t reserve = context.tuning.disk_reserve_bytes;
    const auto size = static_cast<std::uint64_t>(std::max<std::int64_t>(context.disk_size.value.load(), 0));
    // A compaction of level 0 rewrites at most these two levels, and a deeper one only a table and what it overlaps.
    const std::uint64_t compaction_bytes = version->levels[0].bytes() + version->levels[1].bytes();
    const std::uint64_t above = std::max(compaction_bytes, std::min(size / tenth, share_most));
    return std::max(Space::near_to(reserve), reserve + above);
}

void State::publish(Version next) {
    version = std::make_shared<const Version>(std::move(next));
}

void State::see_space(const Result<std::uint64_t>& free) {
    if (!free) {
        if (free.error().code != Code::unavailable || gone) return;
        gone = fail(Code::closed, "writes are rejected: " + free.error().detail);
        return context.log.write(LogLevel::error, gone->detail);
    }
    if (gone) context.log.write(LogLevel::info, "the data directory is back: writes are accepted again");
    gone.reset();
    space = Space{*free, buffer.bytes()};

    tell_fullness();
}

void State::tell_fullness() {
    const Fullness now = fullness();
    const std::uint64_t reserve = context.tuning.disk_reserve_bytes;
    // Around a limit the free disk goes up and down: that it has passed is said once it is well behind.
    constexpr std::uint64_t well = 1u << 20;
    const bool is_on_edge = now < told && (told == Fullness::full ? space.below(reserve + refused_bytes + well)
                                                                  : space.below(little_room() / 8 * 9));
    if (now == told || is_on_edge) return;
    const std::string figures = kit::text(space.left(), " bytes are free");
    if (now == Fullness::full && !space.below(reserve + refused_bytes))
        context.log.write(LogLevel::error,
                          kit::text("the disk is full: it has rejected a write although ", figures,
                                    ", so check its free inodes (df -i), the user's quota and the limit on file "
                                    "sizes. Writes are rejected until the disk accepts them again"));
    else if (now == Fullness::full)
        context.log.write(LogLevel::error, kit::text("the disk is full: ", figures, ", ", reserve,
                                                     " are reserved (disk_reserve_bytes). Writes are rejected until "
                                                     "you free some disk space or drop tables"));
    else if (told == Fullness::full)
        context.log.write(LogLevel::info,
                          kit::text("the disk has free space again: ", figures, ", and writes are accepted"));
    else if (now == Fullness::near)
        context.log.write(LogLevel::warn,
                          kit::text("the disk is nearly full: ", figures, ", and writes will be rejected below ",
                                    reserve, " (disk_reserve_bytes)"));
    else
        context.log.write(LogLevel::info, kit::text("the disk is no longer nearly full: ", figures));
    told = now;
}

void State::freeze() {
    Version next = *version;
    next.frozen.push_back(active);
    publish(std::move(next));
    buffer.cut();
    active = context.make_memtable(buffer.segment(), applied + 1);
}

void State::close(const Error& cause) {
    if (closed) return;
    closed = fail(
        Code::closed,
        kit::text("writes have stopped for good after a failure; fix the cause and restart the node: ", cause.detail));
    context.log.write(LogLevel::error, closed->detail);
}

void State::note_used(std::span<const Write> batch) {
    for (const Write& write : batch) {
        if (version->may_hold(write.key.table)) continue;
        Version next = *version;
        next.add_table(write.key.table);
        publish(std::move(next));
    }
}

void State::add_retirement(const Retirement& retirement, Sequence sequence) {
    if (!retirement.whole) {
        if (retirement.forget_before.us != 0)
            retired.permits.add(retirement.table, {retirement.tokens, retirement.forget_before, sequence});
        return;
    }
    // What was permitted for data that goes says nothing of data that comes later.
    retired.permits.clear(retirement.table, retirement.tokens);
    const auto is_retired = [&](TableId table) { return retirement.table == TableId{} || retirement.table == table; };
    // When the log is replayed, the manifest may already have later range tombstones, which hide a file loaded since.
    std::erase_if(retired.range_tombstones, [&](const RangeTombstone& h) {
        return retirement.tokens.first <= h.tokens.first && h.tokens.last <= retirement.tokens.last &&
               is_retired(h.table) && h.file == 0 && h.sequence <= sequence;
    });
    retired.range_tombstones.push_back(RangeTombstone{sequence, retirement.tokens, retirement.table});
    Version next = *version;
    if (retirement.tokens == TokenRange{}) std::erase_if(next.tables, is_retired);
    next.range_tombstones = std::make_shared<const RangeTombstones>(retired.range_tombstones);
    publish(std::move(next));
}

Sequence State::skip_sequence() {
    buffer.add_retirement(Retirement{TokenRange{0, 0}, TableId{}, false, WallTime{0}}, ++applied);
    return applied;
}

void State::publish_range_tombstones() {
    Version next = *version;
    next.range_tombstones = std::make_shared<const RangeTombstones>(retired.range_tombstones);
    publish(std::move(next));
}

}  // namespace ashlar::lsm
