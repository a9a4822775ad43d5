// Writes log lines to a file descriptor or the journal without blocking the caller, even if the reader is slow, stalled
// or gone.
//
// Lines wait in a bounded ring buffer, and a thread writes them in batches of whole lines. If a line does not fit, it
// and all later lines are counted as lost until the buffer is empty; then one line reports how many were lost. Lines
// that fail to be written, because the disk is full or the reader is gone, are counted too. Only one thread at a time
// may call write(), while any thread may call the other functions.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <thread>

#include "ashlar/host.h"

namespace ashlar::host {

/// The destination of log lines. Its methods may block, and only the log thread calls them.
class LogOutlet {
public:
    virtual ~LogOutlet() = default;
    /// The maximum size of one write(). A longer line is passed in parts.
    virtual std::size_t batch_bytes() const = 0;
    /// Writes whole lines. Returns false if they could not be written, in which case they are lost.
    virtual bool write(View lines) = 0;
    /// Tests whether the destination is still writable. LogWriter::check_outlet() requests this call.
    virtual void check() {}
};

class LogWriter {
public:
    /// Formats the line which reports that `lost` lines were dropped. Called on the log thread.
    using Note = std::function<std::string(std::uint64_t lost)>;
    static constexpr std::size_t room_bytes = 1 << 20;

    /// Counts lost lines in `meter` as log_lines_lost.
    LogWriter(std::unique_ptr<LogOutlet> outlet, std::shared_ptr<Meter> meter, Note note);
    /// The descriptor belongs to the caller and stays open.
    LogWriter(int descriptor, std::shared_ptr<Meter> meter, Note note);
    /// Waits up to 2 s for queued lines: a stalled reader must not keep the process from ending.
    ~LogWriter();
    LogWriter(const LogWriter&) = delete;
    LogWriter& operator=(const LogWriter&) = delete;

    /// Queues a line, which must end with a line feed.
    void write(View line) noexcept;
    /// Asks the log thread to call LogOutlet::check() once it has nothing to write.
    void check_outlet() const noexcept;
    /// Waits until all lines have been written, and returns false on a timeout. It is safe to call in a signal handler.
    bool drain(Duration patience) const noexcept;

private:
    /// Shared with the thread, which outlives this object if it is blocked by a stalled reader.
    struct SharedState;
    std::shared_ptr<SharedState> shared_;
    std::thread thread_;
};

}  // namespace ashlar::host
