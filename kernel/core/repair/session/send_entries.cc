#include "repair/session/send_entries.h"

#include <utility>

#include "kit/checksum.h"

namespace ashlar::repair {

void SendEntries::go_on(const port::Turn& turn) {
    if (task_->stopped) return end(turn, stopped());
    if (last_page_ || pieces_.empty()) return end(turn, {});
    if (seen_ == nullptr && may_spare_peer()) {
        task_->spared = peer_;
        return end(turn, {});
    }
    auto work = std::make_unique<EntryScan>(
        tools_.engine.snapshot(), tools_.joiner,
        PageRequest{task_->table, task_->keep, pieces_, after_, tools_.transfers.window(peer_), only_});
    EntryScan* scan = work.get();
    tools_.works.start(turn, port::WorkQueue::background_read, std::move(work),
                       [self = shared_from_this(), scan](const port::Turn& later, const Result<void>& outcome) {
                           if (!outcome) return self->end(later, outcome);
                           self->scanned(later, *scan);
                       });
}

void SendEntries::scanned(const port::Turn& turn, EntryScan& scan) {
    if (task_->stopped) return end(turn, stopped());
    task_->tally.entries_too_large += scan.too_large;
    last_page_ = !scan.more;
    after_ = scan.end;
    std::vector<Line> lines = std::move(scan.lines);
    if (seen_ != nullptr) {
        std::erase_if(lines, [this](const Line& line) {
            auto known = seen_->find(std::pair(line.token, line.key));
            return known != seen_->end() && known->second == kit::checksum(line.entry);
        });
    }
    if (lines.empty()) return go_on(turn);
    wire::PushEntries give;
    give.epoch = task_->epoch;
    give.table = task_->table;
    give.lines = views_of(lines);
    const std::size_t bytes = bytes_of(lines);
    // A page that is too large for the background transport is a single entry (entry_scan.h).
    const port::Channel channel = bytes > background_most ? port::Channel::link : port::Channel::background;
    auto then = [self = shared_from_this(), entries = lines.size(), bytes](const port::Turn& later,
                                                                           const wire::Message* message) {
        const auto answer = response_in<wire::EntriesAck>(message);
        answer ? self->taken(later, **answer, entries, bytes) : self->end(later, answer.error());
    };
    tools_.requests.ask(turn, peer_, channel, give, std::move(then));
}

void SendEntries::taken(const port::Turn& turn, const wire::EntriesAck& answer, std::size_t entries,
                        std::size_t bytes) {
    task_->tally.entries_given += entries;
    task_->tally.bytes_given += bytes;
    tools_.transfers.answered(turn.now.steady, peer_, entries, answer.load_milli);
    const Duration pause = tools_.transfers.pause_after_page(turn.now.steady, peer_, entries, bytes);
    if (pause.us == 0) return go_on(turn);
    tools_.requests.later(turn, pause, [self = shared_from_this()](const port::Turn& later) { self->go_on(later); });
}

}  // namespace ashlar::repair
