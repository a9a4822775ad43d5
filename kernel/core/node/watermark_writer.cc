#include "node/watermark_writer.h"

#include <utility>

#include "base/work_of.h"

namespace ashlar::node {

void WatermarkWriter::pump(const port::Turn& turn) {
    if (files_ == nullptr || turn.now.steady < not_before_ || engine_.synced() == written_) return;
    not_before_ = port::never;
    const Watermark watermark = Watermark::of(changes_.state(), engine_.synced(), dots_.last(), false, turn.now.wall);
    // Only the outer copy is written, so that a hung disk under engine/ cannot hold up the node metadata.
    works_.start(turn, port::WorkQueue::ledger,
                 base::work_of([files = files_, watermark] { return files->write(watermark); }),
                 [this, synced = watermark.synced](const port::Turn& later, const Result<void>& outcome) {
                     if (outcome) written_ = synced;
                     not_before_ = later.now.steady + interval;
                 });
}

void WatermarkWriter::finish(const port::Turn& turn, std::function<void(const port::Turn&, bool)> then) {
    if (files_ == nullptr) return then(turn, true);
    const Watermark watermark = Watermark::of(changes_.state(), engine_.synced(), dots_.last(), true, turn.now.wall);
    works_.start(turn, port::WorkQueue::ledger,
                 base::work_of([files = files_, watermark] { return files->write_both(watermark); }),
                 [this, then = std::move(then)](const port::Turn& later, const Result<void>& outcome) {
                     if (!outcome) log_.write(LogLevel::warn, "cannot write the watermark: " + outcome.error().detail);
                     then(later, static_cast<bool>(outcome));
                 });
}

}  // namespace ashlar::node
