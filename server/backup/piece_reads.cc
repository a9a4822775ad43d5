#include "server/backup/piece_reads.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "kit/text.h"
#include "server/backup/calls.h"
#include "server/backup/checkpoint_works.h"

namespace ashlar::server {

void PieceReads::add(const port::Turn& turn, const port::AdminRequest& request, Piece piece) {
    if (waiting_.size() >= waiting_max)
        return port::refuse(
            turn, request.ticket,
            fail(Code::overloaded, kit::text(waiting_.size(), " checkpoint reads are already queued: try again")));
    const Instant previous = waiting_.empty() ? turn.now.steady : std::max(turn.now.steady, waiting_.back().due);
    const Instant due = previous + pause_before(piece.bytes);
    waiting_.push_back({std::move(piece), request.ticket, request.deadline, due});
    pump(turn);
}

/// Parallel transfers take turns at even intervals, instead of reading their pieces at the same moment.
Duration PieceReads::pause_before(std::uint32_t bytes) const {
    if (pace_.pressure_milli() == 0) return Duration{0};
    const std::uint64_t rate = std::max(base::Throttle::rate_at(pace_.pressure_milli()), bytes_per_second_min);
    const std::uint64_t transfers = waiting_.size() + running_ + 1;
    return Duration{static_cast<std::int64_t>(std::uint64_t{bytes} * 1'000'000 / (rate * transfers))};
}

Instant PieceReads::due() const {
    return waiting_.empty() || running_ >= running_max ? port::never : waiting_.front().due;
}

void PieceReads::pump(const port::Turn& turn) {
    for (; due() <= turn.now.steady; waiting_.pop_front()) start(turn, waiting_.front());
}

void PieceReads::start(const port::Turn& turn, const Waiting& read) {
    ++running_;
    auto bytes = std::make_shared<Bytes>();
    works_.start(turn, port::WorkQueue::background_read, read.deadline,
                 read_piece(*disk_, read.piece.path, read.piece.offset, read.piece.bytes, bytes),
                 [this, bytes, ticket = read.ticket](const port::Turn& later, const Result<void>& done) {
                     --running_;
                     pace_.worked(bytes->size());
                     if (!done) return port::refuse(later, ticket, done.error());
                     later.effects.answer(ticket, CheckpointPiece{*bytes});
                 });
}

void PieceReads::close(const port::Turn& turn) {
    for (const Waiting& read : std::exchange(waiting_, {}))
        port::refuse(turn, read.ticket, fail(Code::closed, "this node is stopping"));
}

}  // namespace ashlar::server
