#include "node/quarantine.h"

#include <utility>

#include "kit/text.h"
#include "member/compatibility.h"
#include "node/remembered_identity.h"

namespace ashlar::node {
namespace {

constexpr Duration tell_every = seconds(1);

void turn_away(const port::Turn& turn, port::Ticket ticket, const std::string& why) {
    port::Failure failure;
    failure.error = fail(Code::unavailable, why);
    turn.effects.refuse(ticket, failure);
}

}  // namespace

Quarantine::Quarantine(Log& log, std::string duplicate_at, wire::RosterEntry self)
    : log_(log), double_at_(std::move(duplicate_at)), self_(std::move(self)) {
    if (double_at_.empty()) return;
    stand(kit::text("another process is running with the identity of this node, ", member::printable(self_.name), " (",
                    kit::hex16(self_.node.value), "): it is at ", member::printable(double_at_), ", and this one, at ",
                    self_.background_at,
                    ", is not serving requests. The data directory was copied: stop one of the two, and restart this "
                    "one if it is the one that you keep"));
    self_.incarnation = no_incarnation;
    self_.heartbeat = 1;
}

void Quarantine::stand_as_copy(std::uint32_t life) {
    stand(older_copy_words(kit::text("incarnation ", incarnation_text(life)), incarnation_text(self_.incarnation)));
}

void Quarantine::stand(std::string problem) {
    if (stands()) return;
    problem_ = std::move(problem);
    log_.write(LogLevel::error, problem_);
}

void Quarantine::step(const port::Turn& turn, const port::Event& event) {
    if (const auto* request = std::get_if<const port::Request*>(&event))
        return turn_away(turn, (*request)->ticket, problem_);
    if (const auto* request = std::get_if<const port::AdminRequest*>(&event))
        return turn_away(turn, (*request)->ticket, problem_);
    if (std::holds_alternative<port::StopAsked>(event)) return turn.effects.stopped();
    if (double_at_.empty()) return;
    if (turn.now.steady >= tell_at_) {
        tell_at_ = turn.now.steady + tell_every;
        turn.effects.send(port::Peer{self_.node, double_at_}, port::Channel::background,
                          wire::GossipDelta{{self_}, {}});
    }
    turn.effects.wake_at(tell_at_);
}

}  // namespace ashlar::node
