// Builds a background task (Work) from one function that runs on a worker thread.
#pragma once

#include <functional>
#include <memory>

#include "ashlar/storage_engine.h"

namespace ashlar::base {

/// `job` runs on a worker thread, and its result is the outcome of the work.
inline std::unique_ptr<Work> work_of(std::function<Result<void>()> job) {
    struct Call final : Work {
        void run() noexcept override { outcome = job(); }
        Result<void> finish() noexcept override { return outcome; }

        std::function<Result<void>()> job;
        Result<void> outcome;
    };
    auto call = std::make_unique<Call>();
    call->job = std::move(job);
    return call;
}

}  // namespace ashlar::base
