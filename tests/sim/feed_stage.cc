#include "feed_stage.h"

#include <algorithm>

#include "feed_context.h"
#include "kit/text.h"

namespace ashlar::sim {
namespace {

/// The time in which a waiting call must return after an event. It is far shorter than the call's own timeout.
constexpr Duration stage_promptness = seconds(3);

}  // namespace

FeedStage::FeedStage(std::uint32_t newcomers, Sabotage sabotage, bool verbose)
    : KeyStage({3, newcomers, true, false}, sabotage, verbose) {
    begin(port::CreateTable{{kit::unsaid_table(), {}, table}});
    follower_.emplace(FeedCopy::Subscription{table}, driver());
    follow(all());
}

bool FeedStage::holds_back(std::size_t from, std::size_t to, const wire::Message& message) {
    if (wire::holds_one_of<wire::ReadRequest>(message)) return !readers_.contains(to);
    if (wire::holds_one_of<feed::LogRequest>(message)) return silent_.contains(to);
    if (wire::holds_one_of<feed::WriteNotice>(message)) return loses_notices_;
    if (wire::holds_one_of<wire::PushState, wire::Decided>(message)) return ignorant_.contains(to);
    return wire::holds_one_of<wire::WriteRequest>(message) && from != driver().place() && !written_.contains(to);
}

OwnedOrder FeedStage::order_of(port::Call call) const {
    OwnedOrder order;
    order.call = call;
    order.table = table;
    order.item.key = key_;
    order.strict = true;
    return order;
}

/// Sends a request and waits for the response. The request counts as lost if none arrives within `most`.
OwnedAnswer FeedStage::ask(Machine& machine, const OwnedOrder& order, Duration most) {
    const auto answer = std::make_shared<std::optional<OwnedAnswer>>();
    machine.send(order, [answer](const OwnedAnswer& given) { *answer = given; });
    if (!wait_until(most, [&answer] { return answer->has_value(); })) answer->emplace().kind = OwnedAnswer::Kind::lost;
    return **answer;
}

void FeedStage::note_anomaly(const std::string& what) {
    if (outcome_.anomaly.empty()) outcome_.anomaly = what;
}

Duration FeedStage::put(const Places& reached, Sync sync) {
    trace_.note(agenda_.now(), "STAGE a put");
    OwnedOrder order = order_of(port::Call::put);
    order.item.value = kit::text(++puts_);
    order.item.has_ttl = true;
    order.item.ttl = seconds(3'600);
    order.consistency = Consistency{Level::one, 0};
    order.sync = sync;
    order.timeout = seconds(1);
    written_ = reached;
    const Instant sent = agenda_.now();
    const OwnedAnswer answer = ask(at(*reached.begin()), order);
    const Duration took = agenda_.now() - sent;
    if (answer.kind != OwnedAnswer::Kind::reply) complain("a put fails: " + answer.failure.error.detail);
    wait(order.timeout);
    written_.clear();
    return took;
}

void FeedStage::put_at_quorum(const Places& reached) {
    wait(milliseconds(1));
    const Instant sent = agenda_.now();
    put(reached);
    acknowledged_.push_back({table, key_, sent, agenda_.now()});
}

void FeedStage::follow_without(const Places& silent, const Places& readers) {
    silent_ = silent;
    readers_ = readers;
    for (int calls = 0; calls < 4; ++calls) {
        wait(milliseconds(200));
        call(*follower_, driver().place());
    }
    silent_.clear();
}

void FeedStage::write_while_down(const Places& down) {
    constexpr int keys = 40;
    is_open_ = true;
    follow(all());
    for (const std::size_t place : down) at(place).crash(Loss::nothing);
    wait(seconds(30));
    std::vector<Bytes> readable;
    for (int number = 0; number < keys; ++number) {
        OwnedOrder order = order_of(port::Call::put);
        order.item.key = order.item.value = other_keys_.emplace_back(kit::text("other ", number));
        order.consistency = Consistency{Level::one, 0};
        if (ask(driver(), order).kind != OwnedAnswer::Kind::reply) complain("a put fails while two nodes are down");
        OwnedOrder get = order_of(port::Call::get);
        get.item.key = order.item.key;
        get.consistency = Consistency{Level::quorum, 0};
        if (ask(driver(), get).kind == OwnedAnswer::Kind::reply) readable.push_back(get.item.key);
    }
    if (readable.empty() || readable.size() == keys) complain("the two nodes must share some partitions, but not all");
    for (int calls = 0; calls < 4 * keys; ++calls)
        if (call(*follower_, driver().place(), {}, 2).followed.is_caught_up) note_anomaly("it has caught up too early");
    for (const Bytes& key : readable)
        if (!follower_->keys().contains(key)) note_anomaly("a readable key is not delivered: " + key);
    start_all();
}

void FeedStage::touch() {
    OwnedOrder order = order_of(port::Call::get);
    order.item.touch = seconds(86'400);
    const WallTime promised = driver().wall() + order.item.touch;
    readers_ = all();
    const std::vector<WallTime> expiries = ask(driver(), order).item.expiries;
    if (expiries.empty() || expiries.front() < promised) complain("the value is not touched");
}

/// Calls the feed until four pages in a row report "caught up", because closing a gap in a log takes several calls.
void FeedStage::follow(const Places& readers) {
    readers_ = readers;
    int caught_up = 0;
    for (int calls = 0; calls < 50 && caught_up < 4 && outcome_.anomaly.empty(); ++calls) {
        const OwnedAnswer page = call(*follower_, driver().place());
        caught_up = page.followed.is_caught_up && page.followed.unreachable == 0 ? caught_up + 1 : 0;
        wait(milliseconds(200));
    }
    if (caught_up == 0 && outcome_.anomaly.empty()) complain("the follower does not catch up");
}

OwnedAnswer FeedStage::call(FeedCopy& follower, std::size_t place, Duration wait, std::uint32_t limit) {
    OwnedOrder order = follower.next_call();
    order.following.wait = wait;
    order.limit = limit;
    const Instant began = agenda_.now();
    const OwnedAnswer page = ask(at(place), order);
    trace_.note(agenda_.now(), "STAGE a follower is given ", page.items.size(), " keys",
                page.followed.snapshot_begins ? " and a snapshot " : " ", page.failure.error.detail);
    note_anomaly(follower.apply_answer(page, {began, agenda_.now(), acknowledged_}, counts_));
    return page;
}

void FeedStage::crowd_with_followers(std::size_t place, int calls) {
    readers_.clear();
    for (; calls > 0; --calls) at(place).send(follower_->next_call(), [](const OwnedAnswer&) {});
    wait(milliseconds(100));
}

void FeedStage::begin_watch() {
    readers_ = all();
    mark_ = ask(driver(), order_of(port::Call::wait_for_write)).position;
    watched_ = ask(driver(), order_of(port::Call::get)).item.values;
}

void FeedStage::continue_watch() {
    OwnedOrder order = order_of(port::Call::wait_for_write);
    order.position = mark_;
    order.following.wait = FeedContext::longest_wait;
    if (ask(driver(), order, stage_promptness).followed.has_changed)
        watched_ = ask(driver(), order_of(port::Call::get)).item.values;
    if (std::ranges::count(watched_, kit::text(puts_)) == 0) note_anomaly("the watcher was not woken");
}

void FeedStage::revoke_during_wait(port::Call call) {
    administer({port::AlterTable{table, {{"readers", "+ann"}, {"named-only", "true"}}, true}});
    OwnedOrder order = order_of(call);
    order.user = "ann";
    order.following.is_from_now = true;
    order.position = ask(driver(), order).position;
    order.following.wait = FeedContext::longest_wait;
    const auto is_open = std::make_shared<bool>(true);
    driver().send(order, [is_open](const OwnedAnswer&) { *is_open = false; });
    wait(seconds(1));
    if (!*is_open) return complain("the user does not wait");
    administer({port::AlterTable{table, {{"readers", "-ann"}}, true}});
    wait(stage_promptness);
    if (*is_open) note_anomaly("a wait outlives its revoked permission");
    if (ask(driver(), order).failure.error.code != Code::not_authorized) note_anomaly("the next call is not refused");
}

void FeedStage::recreate_table(const Places& ignorant) {
    is_open_ = true;
    administer({port::DropTable{table}});
    wait(seconds(1));
    is_open_ = false;
    ignorant_ = ignorant;
    begin(port::CreateTable{{kit::unsaid_table(), {}, table}});
}

void FeedStage::alter_table(const std::string& setting, const std::string& value) {
    administer({port::AlterTable{table, {{setting, value}}}});
    wait(seconds(1));
}

void FeedStage::restart_cleanly(const Places& places) {
    for (const std::size_t place : places) at(place).stop([] {});
    if (!wait_until(patience, [&] { return std::ranges::none_of(places, [this](auto one) { return at(one).up(); }); }))
        complain("a node does not stop");
    start_all();
}

void FeedStage::move_until_joint() {
    may_move_ = Move::joint;
    comparing_ = all();
    if (!wait_until(patience, [this] { return move_at(driver()) == Move::joint; }))
        complain("the partition is not joint");
    comparing_.clear();
    wait(seconds(1));
}

void FeedStage::move_until_verified() {
    comparing_ = all();
    let_move(Move::joint);
    compare(all());
    if (move_at(driver()) != Move::joint) complain("the partition is not joint");
}

void FeedStage::finish_move() {
    comparing_ = all();
    let_move(Move::arrived);
    if (!wait_until(seconds(300), [this] { return !driver().moves(); })) complain("the move does not end");
    wait(seconds(1));
    comparing_.clear();
}

void FeedStage::cancel_move() {
    may_move_ = Move::arrived;
    server::RingRequest cancel;
    cancel.action = server::RingRequest::Action::cancel;
    administer({server::ChangeRing{cancel}});
    wait(seconds(1));
}

FeedStage::Outcome FeedStage::end() {
    is_open_ = true;
    finish_move();
    wait(patience);
    const auto is_complete = [this](std::size_t place) { return at(place).gaps_milli() == 0; };
    wait_until(seconds(300), [&] { return std::ranges::all_of(all(), is_complete); });
    follow(all());
    OwnedOrder get = order_of(port::Call::get);
    get.consistency = Consistency{Level::all, 0};
    const OwnedAnswer read = ask(driver(), get);
    if (read.kind != OwnedAnswer::Kind::reply) complain("the key is not read after the play");
    TableCopy expected{{key_, state_of(read.item)}};
    for (const Bytes& key : other_keys_) {
        get.item.key = key;
        expected[key] = state_of(ask(driver(), get).item);
    }
    note_anomaly(follower_->difference(expected, driver().wall()));
    outcome_.trace_hash = trace_.hash();
    return outcome_;
}

}  // namespace ashlar::sim
