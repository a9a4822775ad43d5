#include "node/quarantine.h"

#include <utility>

#include "kit/text.h"
#include "member/compatibility.h"
#include "node/remembered_identity.h"

namespace ashlar::node {
namespace {

constexpr Duration notify_interval = seconds(1);

void turn_away(const port::Turn& turn, port::Ticket ticket, const std::string& why) {
    port::Failure failure;
    failure.error = fail(Code::unavailable, why);
    turn.effects.refuse(ticket, failure);
}

}  // namespace

Quarantine::Quarantine(Log& log, std::string duplicate_at, wire::RosterEntry self)
    : log_(log), duplicate_at_(std::move(duplicate_at)), self_(std::move(self)) {
    if (duplicate_at_.empty()) return;
    enter(kit::text("another process is running with the identity of this node, ", member::printable(self_.name), " (",
                    kit::hex16(self_.node.value), "): it is at ", member::printable(duplicate_at_),
                    ", and this one, at ", self_.background_at,
                    ", is not serving requests. The data directory was copied: stop one of the two, and restart this "
                    "one if it is the one that you keep"));
    self_.incarnation = no_incarnation;
    self_.heartbeat = 1;
}

void Quarantine::enter_as_outdated_copy(std::uint32_t life) {
    enter(older_copy_words(kit::text("incarnation ", incarnation_text(life)), incarnation_text(self_.incarnation)));
}

void Quarantine::enter(std::string problem) {
    if (is_active()) return;
    problem_ = std::move(problem);
    log_.write(LogLevel::error, problem_);
}

void Quarantine::step(const port::Turn& turn, const port::Event& event) {
    if (const auto* request = std::get_if<const port::Request*>(&event))
        return turn_away(turn, (*request)->ticket, problem_);
    if (const auto* request = std::get_if<const port::AdminRequest*>(&event))
        return turn_away(turn, (*request)->ticket, problem_);
    if (std::holds_alternative<port::StopAsked>(event)) return turn.effects.stopped();
    if (duplicate_at_.empty()) return;
    if (turn.now.steady >= notify_at_) {
        notify_at_ = turn.now.steady + notify_interval;
        turn.effects.send(port::Peer{self_.node, duplicate_at_}, port::Channel::background,
                          wire::GossipDelta{{self_}, {}});
    }
    turn.effects.wake_at(notify_at_);
}

}  // namespace ashlar::node
