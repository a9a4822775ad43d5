#include "sync.h"

#include <algorithm>
#include <optional>

#include "kit/invariant.h"
#include "transient_error.h"

namespace ashlar::lsm {
namespace {

class SyncWork final : public Work {
public:
    SyncWork(State& state, SyncDepth depth)
        : state_(state),
          depth_(depth),
          durable_(state.synced),
          log_(std::move(state.log)),
          chunks_(state.buffer.take()) {}
    ~SyncWork() override {
        if (log_ == nullptr) return;
        state_.log = std::move(log_);
        state_.buffer.give_back(std::move(chunks_));
    }

    void run() noexcept override {
        result_ = log_->write(chunks_, depth_, durable_);
        // Each time: what is synced in a directory that a start would not find is not durable.
        free_bytes_ = state_.context.disk.free_bytes();
    }

    Result<void> finish() noexcept override {
        state_.log = std::move(log_);
        state_.segments = state_.log->segments();
        state_.syncs = state_.log->syncs();
        state_.written = std::max(state_.written, state_.log->written());
        // What was applied and not written stays in memory: reads go on, and a later sync may try again.
        if (result_)
            state_.buffer.recycle(std::move(chunks_));
        else
            state_.buffer.give_back(std::move(chunks_));
        if (state_.log->is_torn()) state_.buffer.move_behind(state_.log->segment());
        if (!result_ && !is_transient(result_.error())) {
            state_.log_failed = true;
            state_.close(result_.error());
            return *state_.closed;
        }
        note_wait();
        state_.see_space(*free_bytes_);
        // no_space is how the contract says that a sync may be tried again.
        if (state_.gone) return fail(Code::no_space, state_.gone->detail);
        if (!result_) return fail(Code::no_space, state_.log_waits->detail);
        state_.synced = std::max(state_.synced, state_.log->synced());
        kit::invariant(state_.synced <= state_.written && state_.written <= state_.applied,
                       "a write is applied before it is logged, and logged before it is synced");
        return {};
    }

private:
    void note_wait() {
        const bool is_new = !result_ && !state_.log_waits;
        state_.log_waits = result_ ? std::optional<Error>() : waiting(result_.error());
        // Of a full disk see_space() tells.
        if (is_new && state_.log_waits->code != Code::no_space)
            state_.context.log.write(LogLevel::warn, state_.log_waits->detail);
    }

    State& state_;
    SyncDepth depth_;
    Sequence durable_;
    std::unique_ptr<LogFile> log_;
    std::vector<Chunk> chunks_;
    Result<void> result_;
    std::optional<Result<std::uint64_t>> free_bytes_;
};

class FailureWork final : public Work {
public:
    explicit FailureWork(Error error) : error_(std::move(error)) {}
    void run() noexcept override {}
    Result<void> finish() noexcept override { return error_; }

private:
    Error error_;
};

}  // namespace

std::unique_ptr<Work> make_sync(State& state, SyncDepth depth) {
    return std::make_unique<SyncWork>(state, depth);
}

std::unique_ptr<Work> make_failure(Error error) {
    return std::make_unique<FailureWork>(std::move(error));
}

}  // namespace ashlar::lsm
