#include "host/net/dns_resolver.h"

#include <netdb.h>
#include <sys/socket.h>

#include <algorithm>
#include <utility>

#include "kit/text.h"

namespace ashlar::host {
namespace {

constexpr Duration fresh = seconds(30);

}  // namespace

DnsResolver::DnsResolver(Reactor& reactor, Duration rest, LookUp look_up)
    : reactor_(reactor),
      rest_(rest),
      thread_(
          reactor, nullptr, [look_up](Question& one) { one.answer = look_up(one.name); },
          std::bind_front(&DnsResolver::take_answers, this)) {}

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
    if (!known.is_asked) known.is_asked = thread_.add({name}, questions_max);
}

void DnsResolver::take_answers(std::vector<Question> all) {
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
    if (answered_) answered_();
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
