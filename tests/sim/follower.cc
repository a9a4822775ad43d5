#include "follower.h"

#include <algorithm>

#include "kit/text.h"

namespace ashlar::sim {
namespace {

constexpr std::int32_t follower_shares_max = 6;

std::string response_text(const OwnedAnswer& answer) {
    if (answer.kind == OwnedAnswer::Kind::failure) return answer.failure.error.detail;
    if (answer.kind != OwnedAnswer::Kind::reply) return "the node is down";
    const port::Followed& page = answer.followed;
    std::string out = kit::text(answer.items.size(), " keys, ", page.unreachable, " unreachable");
    if (page.snapshot_begins) out += ", a snapshot begins";
    if (page.snapshot_milli) out += kit::text(", snapshot at ", *page.snapshot_milli);
    if (page.snapshot_ends) out += ", the snapshot ends";
    return page.is_caught_up ? out + ", caught up" : out;
}

}  // namespace

Follower::Follower(FeedContext& context, std::string name, FeedCopy copy, Habits habits, Spawn spawn,
                   std::uint64_t seed)
    : context_(context),
      name_(std::move(name)),
      copy_(std::move(copy)),
      habits_(std::move(habits)),
      spawn_(std::move(spawn)),
      random_(seed) {}

std::string Follower::describe() const {
    const FeedCopy::Subscription& followed = copy_.subscription();
    return kit::text(name_, " of table ", followed.table, " (share ", followed.share, "/", followed.shares, ")");
}

bool Follower::happens(std::uint64_t rate) {
    return context_.phase == FeedContext::Phase::faults && rate != 0 && random_.one_in(rate);
}

void Follower::choose_machine() {
    std::vector<Machine*> machines = context_.machines();
    if (!habits_.datacentre.empty())
        std::erase_if(machines, [this](const Machine* one) { return one->datacentre() != habits_.datacentre; });
    if (std::ranges::count(machines, machine_) == 0 || (habits_.moves != 0 && random_.one_in(habits_.moves)))
        machine_ = machines[random_.below(machines.size())];
}

void Follower::call_within(Duration most) {
    context_.agenda.in(random_pause(random_, most), [this] { call(); });
}

void Follower::call() {
    if (is_stopped_ || context_.phase == FeedContext::Phase::stopped) return;
    choose_machine();
    OwnedOrder order = copy_.next_call();
    order.limit = habits_.limit;
    order.following.wait = context_.phase == FeedContext::Phase::waiting ? FeedContext::longest_wait : habits_.wait;
    ++context_.calls;
    if (happens(habits_.loses)) {
        // Simulate a lost response by ignoring it. The next call may even overtake this one.
        machine_->send(std::move(order), [](const OwnedAnswer&) {});
        return call_within(milliseconds(300));
    }
    const bool waits = order.following.wait.us != 0;
    machine_->send(std::move(order), [this, waits, began = context_.agenda.now()](const OwnedAnswer& answer) {
        handle_answer(answer, began, waits);
    });
}

void Follower::handle_answer(const OwnedAnswer& answer, Instant began, bool waits) {
    if (is_stopped_ || context_.phase == FeedContext::Phase::stopped) return;
    const Instant now = context_.agenda.now();
    const bool is_page = answer.kind == OwnedAnswer::Kind::reply;
    last_response_ = response_text(answer);
    context_.trace.note(now, describe(), " at ", machine_->name(), ": ", last_response_);
    std::string problem;
    // A member that is unreachable at the first call may force a second snapshot later, so allow one.
    if (is_page && !copy_.has_position() && answer.followed.unreachable != 0) habits_.keeps_up = false;
    // Small pages can keep a follower from reaching the end of a member's log before that member has left.
    const std::size_t before = std::exchange(departures_seen_, context_.departures());
    if (behind_since_ && now - *behind_since_ > FeedContext::time_to_read && departures_seen_ > before)
        unread_logs_ += departures_seen_ - before;
    if (is_page && (answer.followed.is_caught_up || answer.items.empty()))
        behind_since_.reset();
    else if (is_page && !behind_since_)
        behind_since_ = now;
    if (habits_.keeps_up && copy_.has_position() && answer.followed.snapshot_begins &&
        !context_.may_have_lost_a_log(unread_logs_))
        problem = "it has kept up, but is given a second snapshot";
    if (habits_.limit != 0 && answer.items.size() > habits_.limit) problem = "a page exceeds the limit";
    // Expect all acknowledged writes only from a call that does not wait. A waiting call relies on notifications, which
    // may still be in flight.
    FeedCopy::Call call{began, now, {}};
    if (!waits) call.writes = context_.acknowledged;
    if (problem.empty()) problem = copy_.apply_answer(answer, call, context_.counts);
    if (!problem.empty()) return context_.complain(kit::text(describe(), ": ", problem));

    for (const OwnedAnswer::One& item : answer.items) {
        context_.trace.note(now, name_, " is given ", View(item.key).substr(0, 40), " with ", item.values.size());
        if (context_.delivered) context_.delivered(copy_.subscription().table, began, item);
    }
    if (!answer.items.empty() || answer.followed.snapshot_begins) last_delivery_ = now;
    caught_up_at_.reset();
    if (is_page && answer.followed.is_caught_up && answer.followed.unreachable == 0) caught_up_at_ = now;
    if (!is_page) machine_ = nullptr;
    if (is_page) misbehave();
    if (happens(habits_.sleeps)) return call_within(habits_.sleep);
    call_within(!is_page ? milliseconds(300) : answer.followed.is_caught_up ? habits_.pause : milliseconds(5));
}

void Follower::misbehave() {
    if (happens(200)) try_bad_position();
    if (happens(habits_.rewinds)) saved_ = copy_;
    if (saved_ && happens(habits_.rewinds)) {
        context_.trace.note(context_.agenda.now(), name_, " goes back to an old position");
        copy_.rewind(*saved_);
        caught_up_at_.reset();
    }
    if (copy_.subscription().shares < follower_shares_max && happens(habits_.splits)) {
        context_.trace.note(context_.agenda.now(), name_, " splits its share");
        spawn_(copy_.split(), habits_);
    }
}

/// Sends a position that is damaged or belongs to another token range or data centre, and checks that it is rejected.
void Follower::try_bad_position() {
    OwnedOrder order = copy_.next_call();
    const std::vector<Machine*> machines = context_.machines();
    Machine& machine = *machines[random_.below(machines.size())];
    const char* what = "of another data centre";
    if (order.following.shares > 1 && random_.one_in(2)) {
        what = "of another share";
        order.following.share = order.following.share % order.following.shares + 1;
    } else if (habits_.datacentre.empty() || machine.datacentre() == habits_.datacentre) {
        what = "that is damaged";
        char& byte = (*order.position)[random_.below(order.position->size())];
        byte = static_cast<char>(byte ^ (1 << random_.below(8)));
    }
    machine.send(std::move(order), [this, what](const OwnedAnswer& answer) {
        if (answer.kind == OwnedAnswer::Kind::reply)
            context_.complain(kit::text(describe(), ": a position ", what, " was accepted"));
    });
}

bool Follower::is_quiet(Instant since, Duration length) const {
    return is_stopped_ ||
           (caught_up_at_ && *caught_up_at_ >= since && last_delivery_ + length <= context_.agenda.now());
}

}  // namespace ashlar::sim
