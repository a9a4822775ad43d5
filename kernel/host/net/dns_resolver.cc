#include "host/net/dns_resolver.h"

#include <fcntl.h>
#include <netdb.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

#include "host/files/descriptor.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

constexpr Duration fresh = seconds(30);

using Answer = Result<std::vector<std::string>>;

}  // namespace

struct DnsResolver::SharedState {
    std::mutex mutex;
    std::condition_variable asked;
    std::deque<std::string> questions;
    std::vector<std::pair<std::string, Answer>> answers;
    bool closed = false;
    FileDescriptor bell{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};

    void serve(const LookUp& look_up) {
        std::unique_lock lock(mutex);
        for (;;) {
            asked.wait(lock, [this] { return closed || !questions.empty(); });
            if (closed) return;
            const std::string name = questions.front();
            lock.unlock();
            Answer answer = look_up(name);
            lock.lock();
            if (closed) return;
            // The name stays in the queue during the lookup, so that it counts towards questions_max.
            questions.pop_front();
            answers.emplace_back(name, std::move(answer));
            std::uint64_t one = 1;
            (void)!::write(bell.get(), &one, sizeof one);
        }
    }
};

DnsResolver::DnsResolver(Reactor& reactor, Duration rest, LookUp look_up)
    : reactor_(reactor),
      rest_(rest),
      look_up_(std::move(look_up)),
      shared_(std::make_shared<SharedState>()),
      bell_(reactor.io()) {}

DnsResolver::~DnsResolver() {
    std::lock_guard lock(shared_->mutex);
    shared_->closed = true;
    shared_->asked.notify_one();
}

Result<std::string> DnsResolver::find(const std::string& name, Instant now) {
    auto found = names_.find(name);
    if (found == names_.end()) {
        if (names_.size() >= names_max && !make_room())
            return fail(Code::unavailable, "cannot be resolved: too many host name lookups at once");
        found = names_.emplace(name, Known{}).first;
    }
    Known& known = found->second;
    known.used = now;
    const Duration lasts = known.addresses.empty() ? rest_ : fresh;
    const bool is_new = known.addresses.empty() && known.why.empty();
    if (is_new || now - known.answered > lasts) ask(name, known);
    if (!known.addresses.empty()) return known.addresses[known.turn % known.addresses.size()];
    return fail(Code::unavailable, known.why.empty() ? "its host name is being resolved" : known.why);
}

void DnsResolver::report_failure(const std::string& name, Instant now) {
    auto found = names_.find(name);
    if (found == names_.end() || found->second.addresses.empty()) return;
    Known& known = found->second;
    ++known.turn;
    if (now - known.answered > rest_) ask(name, known);
}

void DnsResolver::ask(const std::string& name, Known& known) {
    if (known.is_asked) return;
    if (!is_begun_ && !start()) return;
    std::lock_guard lock(shared_->mutex);
    if (shared_->questions.size() >= questions_max) return;
    shared_->questions.push_back(name);
    known.is_asked = true;
    shared_->asked.notify_one();
}

bool DnsResolver::start() {
    boost::system::error_code error;
    if (!bell_.is_open()) bell_.assign(::fcntl(shared_->bell.get(), F_DUPFD_CLOEXEC, 0), error);
    if (error) return false;
    try {
        // Detached: a lookup that hangs must not delay the shutdown. The thread uses shared state only.
        std::thread([desk = shared_, look_up = look_up_] { desk->serve(look_up); }).detach();
    } catch (const std::system_error&) {
        return false;  // no thread available: a later call tries again
    }
    await();
    return is_begun_ = true;
}

void DnsResolver::take_answers() {
    std::vector<std::pair<std::string, Answer>> all;
    {
        std::lock_guard lock(shared_->mutex);
        all.swap(shared_->answers);
    }
    for (auto& [name, answer] : all) {
        Known& known = names_[name];  // a name with a pending lookup is never evicted
        known.is_asked = false;
        known.answered = reactor_.now().steady;
        if (answer) {
            // Keep using the current address if the new answer still has it, whatever its order.
            std::string current = known.addresses.empty() ? "" : known.addresses[known.turn % known.addresses.size()];
            known.addresses = std::move(*answer);
            auto same = std::find(known.addresses.begin(), known.addresses.end(), current);
            known.turn = same == known.addresses.end() ? 0 : static_cast<std::size_t>(same - known.addresses.begin());
        }
        // If the lookup failed, keep the known addresses: they may still be right.
        if (!answer) known.why = kit::text("cannot be resolved: ", answer.error().detail);
    }
    if (!all.empty() && answered_) answered_();
}

void DnsResolver::await() {
    bell_.async_wait(boost::asio::posix::stream_descriptor::wait_read, [this](const boost::system::error_code& error) {
        if (error) return;
        std::uint64_t count = 0;
        (void)!::read(shared_->bell.get(), &count, sizeof count);
        take_answers();
        await();
    });
}

/// Evicts the least recently used name that has no pending lookup.
bool DnsResolver::make_room() {
    auto oldest = names_.end();
    for (auto at = names_.begin(); at != names_.end(); ++at)
        if (!at->second.is_asked && (oldest == names_.end() || at->second.used < oldest->second.used)) oldest = at;
    if (oldest == names_.end()) return false;
    names_.erase(oldest);
    return true;
}

Result<std::vector<std::string>> look_up(const std::string& name) {
    addrinfo wish{};
    wish.ai_socktype = SOCK_STREAM;
    wish.ai_flags = AI_ADDRCONFIG;
    addrinfo* found = nullptr;
    if (int error = ::getaddrinfo(name.c_str(), nullptr, &wish, &found); error != 0)
        return fail(Code::unavailable, ::gai_strerror(error));
    std::vector<std::string> out;
    for (const addrinfo* at = found; at != nullptr; at = at->ai_next) {
        char text[NI_MAXHOST];
        if (::getnameinfo(at->ai_addr, at->ai_addrlen, text, sizeof text, nullptr, 0, NI_NUMERICHOST) == 0)
            out.emplace_back(text);
    }
    ::freeaddrinfo(found);
    if (out.empty()) return fail(Code::unavailable, "the host name has no address");
    return out;
}

}  // namespace ashlar::host
