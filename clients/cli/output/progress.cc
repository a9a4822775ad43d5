#include "output/progress.h"

#include <algorithm>
#include <cstdio>

#include "output/byte_text.h"

namespace ashlar::cli {

bool Progress::is_due() {
    const Clock::time_point now = Clock::now();
    if (now - shown_ < std::chrono::milliseconds(200)) return false;
    shown_ = now;
    return true;
}

void Progress::show(const Extent& extent, const std::string& text, const std::string& rate) {
    std::string line;
    if (extent.end > 0) {
        constexpr std::size_t width = 24;
        const double share = std::min(1.0, extent.at / extent.end);  // A file may grow while it is read.
        const auto filled = static_cast<std::size_t>(share * width);
        line = "[" + std::string(filled, '#') + std::string(width - filled, '.') + "] " +
               std::to_string(static_cast<int>(share * 100)) + " %  ";
    }
    line += text;
    if (const double gone = seconds(); gone > 0.5) {
        line += "  " + rate + "/s";
        if (extent.from < extent.at && extent.at < extent.end) {
            const double left = gone * (extent.end - extent.at) / (extent.at - extent.from);
            line += "  " + std::to_string(static_cast<std::int64_t>(left)) + " s left";
        }
    }
    out_.progress(line);
}

double Progress::per_second(std::int64_t count) const {
    const double gone = seconds();
    return gone > 0 ? static_cast<double>(count) / gone : 0;
}

void ByteProgress::add(std::uint64_t bytes) {
    const std::scoped_lock lock(mutex_);
    done_ += static_cast<double>(bytes);
    if (!progress_.is_due()) return;
    progress_.show({0, done_, bytes_}, byte_size(done_) + " of " + byte_size(bytes_) + " " + what_,
                   byte_size(progress_.per_second(static_cast<std::int64_t>(done_))));
}

std::string ByteProgress::summary() const {
    const double gone = progress_.seconds();
    char time[32];
    std::snprintf(time, sizeof time, "%.1f s", gone);
    return byte_size(done_) + " in " + time + (done_ > 0 && gone > 0 ? ", " + byte_size(done_ / gone) + "/s" : "");
}

}  // namespace ashlar::cli
