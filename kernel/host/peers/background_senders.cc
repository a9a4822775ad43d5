#include "host/peers/background_senders.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "host/net/listen_address.h"
#include "host/peers/handshake.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

/// The limit on sockets opened per turn of the event loop. Opening one takes a dozen system calls.
constexpr std::size_t opened_at_once = 64;
constexpr Duration unused = seconds(60);
/// How many frames are passed to ZeroMQ in a row. This bounds how long client requests have to wait.
constexpr int frames_at_once = 64;

wire::FrameWriter writer_of(const PeerSelf& self) {
    return {self.sender, wire::cluster_mark(self.greeting.cluster), self.greeting.protocol_min};
}

/// A destination address. Either `number` holds an IP address with its port, or `name` and `port` are set.
struct ParsedAddress {
    std::string number;
    std::string name;
    std::string port;
};

Result<ParsedAddress> parse(View address) {
    if (auto number = parse_address(address)) return ParsedAddress{address_text(number->host, number->port), {}, {}};
    constexpr View letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_";
    constexpr std::size_t name_max = 253;
    const std::size_t colon = std::min(address.rfind(':'), address.size());
    const View name = address.substr(0, colon);
    const View port = address.substr(std::min(colon + 1, address.size()));
    std::uint16_t number = 0;
    auto [end, error] = std::from_chars(port.data(), port.data() + port.size(), number);
    if (name.empty() || name.size() > name_max || name.find_first_not_of(letters) != View::npos ||
        error != std::errc{} || end != port.data() + port.size())
        return fail(Code::invalid_request, "cannot connect: the address is not host:port");
    return ParsedAddress{{}, std::string(name), std::string(port)};
}

}  // namespace

BackgroundSenders::BackgroundSenders(PeerContext shared, const PeerLimits& limits, QueueBudget& budget,
                                     PeerErrorLog& notes, zmq::context_t& context, BackgroundGateway& gateway,
                                     DnsResolver::LookUp look_up)
    : shared_(shared),
      unexpected_(notes.counters().port.refused("unexpected_direction", "background_refused_backwards")),
      notes_(notes),
      context_(context),
      gateway_(gateway),
      budget_(budget),
      addresses_kept_(limits.connections),
      stale_(limits.stale),
      names_(shared.reactor, limits.name_rest, std::move(look_up)),
      ticker_(shared.reactor) {
    shared_.reactor.at_turn_end([this] { end_turn(); });
}

void BackgroundSenders::serve(const PeerSelf& self) {
    self_ = self;
    senders_.clear();  // The queued frames carry the previous identity.
    if (std::exchange(serving_, true)) return;
    names_.begin([this] { reach_all(); });
    tick();
}

/// Adds a message to the sender's next frame. The receiver never answers on this socket, so the protocol version cannot
/// be negotiated and is taken from `to`.
bool BackgroundSenders::add(Sender& sender, const port::Peer& to, const wire::Message& message) {
    const bool is_other = !sender.writer.empty() && sender.writer.protocol() != to.protocol;
    if (is_other && !sender.next.empty()) return false;
    if (is_other) sender.writer.take(sender.next);
    sender.writer.speak(to.protocol);
    const std::size_t allowed = budget_.allowance();
    const std::size_t room = allowed - std::min(allowed, sender.frame.size() + sender.next.size());
    const bool is_taken = sender.writer.add(message, std::min(room, background_bytes_max));
    sender.queued.set(sender.waiting());
    return is_taken;
}

bool BackgroundSenders::send(const port::Peer& to, const wire::Message& message) {
    Sender* sender = sender_to(to.address);
    if (sender == nullptr || !add(*sender, to, message)) {
        notes_.counters().not_taken.add();
        return false;
    }
    notes_.counters().messages_out.add();
    sender->used = now();
    if (!sender->dirty) {
        sender->dirty = true;
        dirty_.emplace_back(to.address);
    }
    return true;
}

BackgroundSenders::Sender* BackgroundSenders::sender_to(View address) {
    auto found = senders_.find(address);
    if (found != senders_.end()) return found->second.get();
    if (!serving_ || address.empty()) return nullptr;
    if (senders_.size() >= addresses_kept_) make_room();
    if (senders_.size() >= addresses_max) return nullptr;
    auto parsed = parse(address);
    if (!parsed) {
        notes_.tell(LogLevel::warn, std::string(address), PeerProblem::dial_failed, parsed.error().detail, now());
        return nullptr;
    }
    auto sender = std::make_unique<Sender>(writer_of(self_), budget_);
    sender->name = parsed->name;
    sender->port = parsed->port;
    sender->at = parsed->number;
    sender->used = sender->waiting_since = now();
    return senders_.emplace(std::string(address), std::move(sender)).first->second.get();
}

/// Opens a sender's first socket. Returns false if that fails, and the sender must then be discarded.
bool BackgroundSenders::begin(const std::string& address, Sender& sender) {
    sender.is_new = false;
    if (sender.name.empty() ? open(sender, sender.at) : reach(sender)) return true;
    notes_.tell(LogLevel::warn, address, PeerProblem::dial_failed, sender.why, now());
    notes_.counters().not_taken.add();
    return false;
}

/// Connects to the host name's current address, or does nothing if it has none yet. Returns false if the socket cannot
/// be opened.
bool BackgroundSenders::reach(Sender& sender) {
    auto number = names_.find(sender.name, now());
    if (!number) {
        sender.why = number.error().detail;
        return true;
    }
    const std::string at =
        kit::text(number->find(':') == std::string::npos ? *number : kit::text("[", *number, "]"), ":", sender.port);
    return (sender.socket && sender.at == at) || open(sender, at);
}

bool BackgroundSenders::open(Sender& sender, const std::string& at) {
    auto way = gateway_.way_to(at);
    auto socket = ZmqSocket::make(shared_.reactor, context_, zmq::socket_type::dealer);
    Result<void> connected;
    if (socket && way) connected = (*socket)->connect((*way)->endpoint());
    if (!socket || !way || !connected) {
        sender.why = !socket ? socket.error().detail : !way ? way.error().detail : connected.error().detail;
        return false;
    }
    sender.way = std::move(*way);
    sender.socket = std::move(*socket);
    sender.at = at;
    sender.is_doubted = false;
    greet(sender);
    sender.socket->watch([this, &sender] { speak(sender); });
    return true;
}

void BackgroundSenders::reach_all() {
    for (auto& [address, sender] : senders_) {
        if (sender->is_new || sender->name.empty() || (sender->socket && !sender->is_doubted)) continue;
        if (!reach(*sender)) notes_.tell(LogLevel::warn, address, PeerProblem::dial_failed, sender->why, now());
        if (sender->socket) speak(*sender);
    }
}

/// Makes the greeting, which identifies this node and its cluster, the next frame to be sent.
void BackgroundSenders::greet(Sender& sender) {
    greeting_frame(self_).swap(sender.frame);
    sender.queued.set(sender.waiting());
    sender.greets = true;
    sender.waiting_since = now();
}

/// Closes the least recently used idle socket. Does nothing if every socket may still have something to send.
void BackgroundSenders::make_room() {
    if (now() < no_idle_until_) return;
    const auto rank = [](const auto& one) { return std::pair(one.second->waiting() != 0, one.second->used); };
    const auto oldest = std::ranges::min_element(senders_, {}, rank);
    if (oldest->second->waiting() == 0 && now() - oldest->second->used > stale_)
        senders_.erase(oldest);
    else
        no_idle_until_ = now() + microseconds(stale_.us / 2);
}

void BackgroundSenders::speak(Sender& sender) {
    for (int turns = 0; turns < frames_at_once && sender.socket; ++turns) {
        // No messages are expected on this socket. Drop them, so that they cannot pile up.
        for (int n = 0; n < frames_at_once && sender.socket->readable(); ++n) {
            zmq::message_t unexpected;
            if (!sender.socket->receive(unexpected)) break;
            unexpected_.add();
        }
        if (sender.frame.empty()) {
            sender.frame.swap(sender.next);
            if (sender.frame.empty() && sender.writer.empty()) return;
            if (sender.frame.empty()) sender.writer.take(sender.frame);
            sender.waiting_since = now();
        }
        const std::size_t size = sender.frame.size();
        if (sender.socket->send(sender.frame, budget_.in_zeromq())) {
            notes_.counters().bytes_out.add(static_cast<std::int64_t>(size));
            notes_.counters().frames_out.add();
            sender.queued.set(sender.waiting());
            sender.greets = false;
            sender.is_doubted = false;
            sender.lost_since.reset();
        } else if (!sender.socket->writable()) {
            return;
        }
    }
}

std::optional<BackgroundSenders::Lost> BackgroundSenders::lost(View address) const {
    const auto found = senders_.find(address);
    if (found == senders_.end() || !found->second->lost_since) return std::nullopt;
    const Sender& sender = *found->second;
    return Lost{*sender.lost_since, sender.at.empty() ? sender.why : sender.at};
}

void BackgroundSenders::drop_stale(const std::string& address, Sender& sender) {
    if (!sender.lost_since) sender.lost_since = sender.waiting_since;
    if ((!sender.frame.empty() && !sender.greets) || !sender.next.empty())
        notes_.tell(LogLevel::info, address, PeerProblem::dropped, sender.socket ? "cannot be reached" : sender.why,
                    now());
    // Drop the finished frames, but keep the messages that were queued after them, with a fresh timeout. Those may have
    // been sent because the peer has just come back.
    Bytes().swap(sender.next);
    if (!sender.writer.empty()) sender.writer.take(sender.next);
    greet(sender);
    if (sender.name.empty()) return;
    sender.is_doubted = true;
    if (sender.socket) names_.report_failure(sender.name, now());
    // Try the host name's next IP address, or its first one if the name had not been resolved before.
    if (!reach(sender)) notes_.tell(LogLevel::warn, address, PeerProblem::dial_failed, sender.why, now());
}

void BackgroundSenders::tick() {
    ticker_.after(microseconds(stale_.us / 2), [this] {
        Instant time = now();
        for (auto at = senders_.begin(); at != senders_.end();) {
            Sender& sender = *at->second;
            const bool waits = !sender.is_new && (!sender.socket || !sender.frame.empty());
            if (waits && time - sender.waiting_since > stale_) drop_stale(at->first, sender);
            at = time - sender.used > unused ? senders_.erase(at) : std::next(at);
        }
        tick();
    });
}

void BackgroundSenders::end_turn() {
    // speak() queues no messages, so dirty_ does not grow during this iteration.
    std::size_t opened = 0;
    std::erase_if(dirty_, [&](const std::string& address) {
        const auto found = senders_.find(address);
        if (found == senders_.end()) return true;
        Sender& sender = *found->second;
        if (sender.is_new && ++opened > opened_at_once) return false;
        if (sender.is_new && !begin(address, sender)) {
            senders_.erase(found);
            return true;
        }
        sender.dirty = false;
        speak(sender);
        return true;
    });
    if (!dirty_.empty()) shared_.reactor.run_again();
}

}  // namespace ashlar::host
