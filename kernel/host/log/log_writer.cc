#include "host/log/log_writer.h"

#include <limits.h>
#include <poll.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "host/os/threads.h"

namespace ashlar::host {
namespace {

constexpr Duration last_patience = seconds(2);
constexpr Duration rest = milliseconds(100);  // The pause after a failed write.

/// Sleeps with nanosleep, because std::this_thread::sleep_for is not safe in a signal handler.
void sleep_for(Duration length) {
    timespec left{length.us / 1'000'000, length.us % 1'000'000 * 1000};
    while (::nanosleep(&left, &left) != 0 && errno == EINTR) {
    }
}

class DescriptorOutlet final : public LogOutlet {
public:
    explicit DescriptorOutlet(int descriptor) : descriptor_(descriptor) {}
    /// Writes of up to PIPE_BUF bytes to a pipe are atomic, so they are not interleaved with other writers' lines.
    std::size_t batch_bytes() const override { return PIPE_BUF; }
    bool write(View lines) override;

private:
    int descriptor_;
};

bool DescriptorOutlet::write(View lines) {
    while (!lines.empty()) {
        const ssize_t n = ::write(descriptor_, lines.data(), lines.size());
        if (n >= 0) {
            lines.remove_prefix(static_cast<std::size_t>(n));
        } else if (errno == EAGAIN) {
            // The parent process may have made the shared descriptor non-blocking.
            pollfd ready{descriptor_, POLLOUT, 0};
            (void)::poll(&ready, 1, -1);
        } else if (errno != EINTR) {
            return false;
        }
    }
    return true;
}

}  // namespace

struct LogWriter::SharedState {
    SharedState(std::unique_ptr<LogOutlet> o, std::shared_ptr<Meter> m, Note n)
        : outlet(std::move(o)),
          batch(outlet->batch_bytes(), '\0'),
          meter(std::move(m)),
          lost_in_all(
              meter->metric("ashlar_log_lines_lost_total", "Log lines dropped because they were not read in time.")),
          note(std::move(n)) {}

    void serve();
    bool write_batch();
    bool report_lost_lines();
    bool put(View lines);
    View next_lines();
    void lose(std::uint64_t lines) {
        lost.fetch_add(lines);
        lost_in_all.add(static_cast<std::int64_t>(lines));
    }
    bool is_idle() const { return taken.load() == written.load() && lost.load() == 0; }
    /// Whether nothing is left to write: the queue is empty, and any lost lines have been reported or cannot be.
    bool is_done() const { return taken.load() == written.load() && (lost.load() == 0 || refuses.load()); }
    void ring_bell() {
        bell.fetch_add(1);
        bell.notify_one();
    }

    const std::unique_ptr<LogOutlet> outlet;
    std::string batch;  ///< Used only by the log thread.
    const std::shared_ptr<Meter> meter;
    Meter::Counter& lost_in_all;
    const Note note;
    std::array<char, room_bytes> ring;
    std::atomic<std::uint64_t> written{0};  ///< The total bytes ever put into the ring.
    std::atomic<std::uint64_t> taken{0};    ///< The total bytes ever removed from the ring.
    std::atomic<std::uint64_t> lost{0};     ///< Lost lines that the log has not reported yet.
    std::atomic<bool> refuses{false};       ///< Whether the last write to the outlet failed.
    std::atomic<std::uint32_t> bell{0};
    std::atomic<bool> is_closing{false};
    std::atomic<bool> wants_check{false};
};

void LogWriter::SharedState::serve() {
    for (;;) {
        // Read the wake-up counter `bell` before checking for work. Otherwise a notification between the check and the
        // wait would be lost.
        const std::uint32_t heard = bell.load();
        if (is_closing.load()) return;
        if (is_idle() && wants_check.exchange(false))
            outlet->check();
        else if (is_idle())
            bell.wait(heard);
        else if (!write_batch())
            sleep_for(rest);
    }
}

/// Writes one batch of the queued lines. Returns false if the outlet did not accept it.
bool LogWriter::SharedState::write_batch() {
    if (taken.load() == written.load()) return report_lost_lines();
    const View lines = next_lines();
    const bool has_left = put(lines);
    if (!has_left) lose(static_cast<std::uint64_t>(std::count(lines.begin(), lines.end(), '\n')));
    taken.fetch_add(lines.size());
    return has_left;
}

bool LogWriter::SharedState::report_lost_lines() {
    const std::uint64_t lines = lost.load();
    if (!put(note(lines))) return false;
    lost.fetch_sub(lines);
    return true;
}

/// Returns as many whole lines as fit into one batch, or the first part of a line that is longer than a batch.
View LogWriter::SharedState::next_lines() {
    const std::uint64_t from = taken.load();
    const std::size_t size = std::min<std::uint64_t>(written.load() - from, batch.size());
    const std::size_t start = from % room_bytes;
    const std::size_t first = std::min(size, room_bytes - start);
    std::copy_n(ring.begin() + static_cast<std::ptrdiff_t>(start), first, batch.begin());
    std::copy_n(ring.begin(), size - first, batch.begin() + static_cast<std::ptrdiff_t>(first));
    const View all(batch.data(), size);
    const std::size_t end = all.rfind('\n');
    return end == View::npos ? all : all.substr(0, end + 1);
}

bool LogWriter::SharedState::put(View lines) {
    const bool has_left = outlet->write(lines);
    refuses.store(!has_left);
    return has_left;
}

LogWriter::LogWriter(int descriptor, std::shared_ptr<Meter> meter, Note note)
    : LogWriter(std::make_unique<DescriptorOutlet>(descriptor), std::move(meter), std::move(note)) {}

LogWriter::LogWriter(std::unique_ptr<LogOutlet> outlet, std::shared_ptr<Meter> meter, Note note)
    : shared_(std::make_shared<SharedState>(std::move(outlet), std::move(meter), std::move(note))) {
    thread_ = std::thread([state = shared_] {
        enter_thread("log");
        // Raise the thread's priority, since it uses little CPU time and log lines should not be late on a busy
        // machine. If that is not permitted, the thread keeps the normal priority.
        constexpr int sooner = -10;
        (void)::setpriority(PRIO_PROCESS, 0, sooner);
        state->serve();
    });
}

LogWriter::~LogWriter() {
    const bool all_left = drain(last_patience);
    shared_->is_closing.store(true);
    shared_->ring_bell();
    if (all_left)
        thread_.join();
    else
        thread_.detach();
}

void LogWriter::write(View line) noexcept {
    SharedState& state = *shared_;
    const std::uint64_t at = state.written.load();
    if (state.lost.load() != 0 || line.size() > room_bytes - (at - state.taken.load())) return state.lose(1);
    const std::size_t start = at % room_bytes;
    const std::size_t first = std::min(line.size(), room_bytes - start);
    std::copy_n(line.begin(), first, state.ring.begin() + static_cast<std::ptrdiff_t>(start));
    std::copy_n(line.begin() + static_cast<std::ptrdiff_t>(first), line.size() - first, state.ring.begin());
    state.written.store(at + line.size());
    state.ring_bell();
}

void LogWriter::check_outlet() const noexcept {
    shared_->wants_check.store(true);
    shared_->ring_bell();
}

bool LogWriter::drain(Duration patience) const noexcept {
    constexpr Duration step = milliseconds(1);
    for (Duration waited{0}; !shared_->is_done(); waited.us += step.us) {
        if (waited.us >= patience.us) return false;
        sleep_for(step);
    }
    return true;
}

}  // namespace ashlar::host
