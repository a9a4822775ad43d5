// Builds a background task (Work) from two functions: one for a worker thread, and one for the event loop afterwards.
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "ashlar/storage_engine.h"

namespace ashlar::rocks {

/// Calls `run` on a worker thread, and then `finish` on the event loop with the result.
template <class Run, class Finish>
std::unique_ptr<Work> make_work(Run run, Finish finish) {
    class FunctionWork final : public Work {
    public:
        FunctionWork(Run first, Finish second) : run_(std::move(first)), finish_(std::move(second)) {}
        void run() noexcept override { result_.emplace(run_()); }
        Result<void> finish() noexcept override { return finish_(*result_); }

    private:
        Run run_;
        Finish finish_;
        std::optional<std::invoke_result_t<Run&>> result_;
    };
    return std::make_unique<FunctionWork>(std::move(run), std::move(finish));
}

}  // namespace ashlar::rocks
