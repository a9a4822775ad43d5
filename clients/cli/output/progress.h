// The progress line that a long command shows on a terminal: a bar, the work done, its rate and the time left.
#pragma once

#include <chrono>
#include <cstdint>
#include <mutex>
#include <string>

#include "output/output.h"

namespace ashlar::cli {

class Progress {
public:
    /// Positions in the work, in any unit: where this run began, where it is, and the end (0 if unknown).
    struct Extent {
        double from = 0, at = 0, end = 0;
    };

    explicit Progress(Output& out) : out_(out) {}

    void restart() { began_ = Clock::now(); }
    /// Returns true on the first call, and then at most five times a second.
    bool is_due();
    /// Draws a line such as "[####....] 50 %  TEXT  RATE/s  3 s left". There is no bar if the end is unknown.
    void show(const Extent& extent, const std::string& text, const std::string& rate);
    void clear() { out_.progress(""); }
    double seconds() const { return std::chrono::duration<double>(Clock::now() - began_).count(); }
    double per_second(std::int64_t count) const;

private:
    using Clock = std::chrono::steady_clock;
    Output& out_;
    Clock::time_point began_ = Clock::now(), shown_{};
};

/// Counts the bytes that several threads process, and shows their progress for as long as it exists.
class ByteProgress {
public:
    /// `what` follows the byte counts, for example "copied".
    ByteProgress(Output& out, std::string what, std::uint64_t bytes)
        : progress_(out), what_(std::move(what)), bytes_(static_cast<double>(bytes)) {}
    ~ByteProgress() { progress_.clear(); }

    void add(std::uint64_t bytes);
    /// Returns a text such as "1.2 GiB in 12.3 s, 100 MiB/s".
    std::string summary() const;

private:
    Progress progress_;
    std::string what_;
    double bytes_, done_ = 0;
    std::mutex mutex_;
};

}  // namespace ashlar::cli
