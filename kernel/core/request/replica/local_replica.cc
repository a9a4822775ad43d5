#include "request/replica/local_replica.h"

#include <array>
#include <utility>

#include "kit/invariant.h"
#include "tables/hint_record.h"

namespace ashlar::request {
namespace {

/// Of the range, as it was when the read was asked for.
struct Standing {
    bool complete = true, returned = false, is_lookup = false;
};

LocalReadResult answer_of(const Result<Found>& found, const Standing& standing) {
    LocalReadResult answer;
    answer.complete = standing.complete;
    answer.returned = standing.returned;
    answer.is_lookup = standing.is_lookup;
    if (!found) {
        answer.ok = false;
        answer.error = found.error();
    } else if (found->state == Found::State::present) {
        answer.entry = found->entry();
    } else if (found->state == Found::State::needs_disk) {
        answer.ok = false;
        answer.error =
            fail(Code::io, "the storage engine returned needs_disk for a snapshot read, which is not allowed");
    }
    return answer;
}

class LookUp final : public Work {
public:
    LookUp(std::shared_ptr<const Snapshot> snapshot, const EntryKey& key, std::shared_ptr<MemoryPools> memory)
        : snapshot_(std::move(snapshot)),
          token_(key.token),
          table_(key.table),
          key_(key.key),
          memory_(std::move(memory)) {}
    void run() noexcept override {
        found_ = snapshot_->get(EntryKey{token_, table_, key_});
        if (!found_) return;
        if (!memory_->reserve_entry(reservation_, found_->entry().size())) found_ = too_many_large_entries();
    }
    Result<void> finish() noexcept override {
        reservation_.reset();
        return {};
    }
    const Result<Found>& found() const { return found_; }

private:
    std::shared_ptr<const Snapshot> snapshot_;
    Token token_;
    TableId table_;
    Bytes key_;
    std::shared_ptr<MemoryPools> memory_;
    Reservation reservation_;  ///< Covers the result while it waits for the event loop.
    Result<Found> found_ = Found{};
};

}  // namespace

void LocalReplica::durable(const port::Turn& turn, base::SlotId name, const Result<void>& outcome) {
    LocalWriteResult answer;
    answer.ok = answer.synced = outcome.has_value();
    answer.pause = syncs_.pause();
    if (!outcome) answer.error = outcome.error();
    listener_.write_done(turn, name, answer);
}

std::optional<LocalReadResult> LocalReplica::read(const port::Turn& turn, const LocalRead& ask) {
    const Standing standing{ask.complete, ask.returned, ask.is_lookup};
    found_ = engine_.get(ask.key);
    if (!found_ || found_->state != Found::State::needs_disk) return answer_of(found_, standing);
    if (!ask.may_wait) return std::nullopt;
    auto work = std::make_unique<LookUp>(engine_.snapshot(), ask.key, memory_);
    LookUp* look_up = work.get();
    works_.start(turn, port::WorkQueue::read, ask.until, std::move(work),
                 [this, look_up, name = ask.name, standing, began = turn.now.steady](const port::Turn& later,
                                                                                     const Result<void>& outcome) {
                     LocalReadResult answer =
                         outcome ? answer_of(look_up->found(), standing) : answer_of(outcome.error(), standing);
                     answer.began = began;
                     listener_.read_done(later, name, answer);
                 });
    return std::nullopt;
}

Result<Sequence> LocalReplica::apply(const LocalWrite& ask) {
    Write write{ask.key, ask.entry};
    if (ask.seen != 0) return engine_.apply_update(write, ask.seen);
    return engine_.apply(std::span<const Write>(&write, 1));
}

Result<Sequence> LocalReplica::apply_hinted(const LocalWrite& ask) {
    const auto record =
        tables::HintWrite::pending(tables::HintKey{ask.absent, ask.key}, ask.entry, engine_.applied() + 1);
    if (auto room = hints_.admit(record); !room) return room.error();
    const std::array<Write, 2> writes{Write{ask.key, ask.entry}, record.write()};
    auto applied = engine_.apply(writes);
    if (applied) hints_.kept(ask.absent, record);
    return applied;
}

std::optional<LocalWriteResult> LocalReplica::write(const port::Turn& turn, const LocalWrite& ask) {
    auto applied = ask.absent.value == 0 ? apply(ask) : apply_hinted(ask);
    if (!ask.is_handoff) syncs_.note_arrival(turn.now.steady, !applied && applied.error().code == Code::overloaded);
    if (!applied) return LocalWriteResult{false, applied.error(), false};
    kit::invariant(applied_ < *applied, "the engine gives each write a higher sequence number");
    applied_ = *applied;
    return confirm(turn, ask.name, *applied, ask.sync);
}

std::optional<LocalWriteResult> LocalReplica::confirm(const port::Turn& turn, base::SlotId name, Sequence sequence,
                                                      Sync sync) {
    if (sequence <= syncs_.synced()) return LocalWriteResult{true, {}, true};
    if (sync == Sync::always || syncs_.delays_writes()) {
        syncs_.wait(*this, name, sequence);
        return std::nullopt;
    }
    syncs_.note(turn, sync);
    return LocalWriteResult{true, {}, false};
}

}  // namespace ashlar::request
