#include "bench/link.h"

#include <array>

namespace ashlar::cli::bench {

Result<std::unique_ptr<Link>> Link::open(const Endpoint& to, std::shared_ptr<const TlsKeys> keys, int timeout_ms) {
    try {
        return std::unique_ptr<Link>(new Link(to, keys, timeout_ms));
    } catch (const Fault& fault) {
        Failure failure = failed(to.text() + " cannot be reached: " + fault.what());
        failure.exit = Exit::unreachable;
        return failure;
    }
}

long Link::write(std::string_view bytes) {
    // Loop because write_some() sends only one TLS record, and epoll will not signal that more can be sent.
    std::size_t sent = 0;
    while (sent < bytes.size()) {
        const long done = socket_.write_some(bytes.substr(sent));
        if (done < 0) return -1;
        if (done == 0) break;
        sent += static_cast<std::size_t>(done);
    }
    return static_cast<long>(sent);
}

bool Link::send(std::string_view bytes) {
    if (!unsent_.empty()) {
        unsent_.append(bytes);
        return flush();
    }
    const long done = write(bytes);
    if (done < 0) return false;
    unsent_.assign(bytes.substr(static_cast<std::size_t>(done)));
    return true;
}

bool Link::flush() {
    if (unsent_.empty()) return true;
    const long done = write(unsent_);
    if (done < 0) return false;
    unsent_.erase(0, static_cast<std::size_t>(done));
    return true;
}

bool Link::receive() {
    std::array<char, 64 * 1024> piece;  // NOLINT: read_some() fills it
    while (true) {
        const long got = socket_.read_some(piece);
        if (got <= 0) return got == 0;
        received.append(piece.data(), static_cast<std::size_t>(got));
        // A short read means that no data is left, except with TLS, which may buffer data that epoll will not report.
        if (socket_.tls() == nullptr && got < std::ssize(piece)) return true;
    }
}

}  // namespace ashlar::cli::bench
