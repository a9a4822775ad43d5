#include "feed_clients.h"

#include <algorithm>

#include "kit/text.h"
#include "serial_clients.h"

namespace ashlar::sim {
namespace {

/// The time in which a write must wake a watcher. It allows for bad links, but is below the watcher's 30 s timeout.
constexpr Duration woken_within = seconds(15);

template <class T>
T choose(SeededRandom& random, std::initializer_list<T> choices) {
    return choices.begin()[random.below(choices.size())];
}

}  // namespace

FeedClients::FeedClients(Town& town, FeedContext context, Setup setup, std::uint64_t seed)
    : town_(town), context_(std::move(context)), setup_(std::move(setup)), random_(seed) {
    context_.complain = [this](const std::string& what) {
        has_complained_ = true;
        town_.complain(what);
    };
    key_padding_ = choose<std::size_t>(random_, {0, 0, 100, 600});
    think_ = milliseconds(choose(random_, {100, 300, 1'000}));
}

void FeedClients::start_following() {
    if (std::exchange(is_following_, true)) return;
    if (!setup_.has_other_waiters && feed_messages() != 0)
        context_.complain("feed messages were sent before anybody followed or watched");
    for (const std::string& followed : setup_.followed) add_follower(followed);
    if (!setup_.followed.empty() && random_.one_in(2)) add_follower(table);
    for (std::uint64_t left = 1 + random_.below(3); left > 0; --left) add_watcher();
}

void FeedClients::add_follower(const std::string& followed) {
    FeedCopy::Subscription subscription{followed};
    subscription.is_from_now = random_.one_in(6);
    if (random_.one_in(4)) {
        subscription.shares = 3;
        subscription.share = static_cast<std::int32_t>(1 + random_.below(3));
    }
    Follower::Habits habits;
    const bool is_serial = followed == SerialClients::table || (followed == table && setup_.is_serial);
    if (!town_.storm->by_site.empty() && !is_serial && random_.one_in(2)) {
        subscription.level = Level::local_quorum;
        habits.datacentre = town_.machines[random_.below(town_.storm->by_site.size())]->datacentre();
    }
    habits.wait = milliseconds(choose(random_, {0, 0, 200, 5'000, 30'000}));
    habits.pause = milliseconds(habits.wait.us == 0 ? 1'000 : choose(random_, {50, 500}));
    habits.moves = choose<std::uint64_t>(random_, {0, 1, 10});
    habits.loses = choose<std::uint64_t>(random_, {0, 10});
    habits.splits = choose<std::uint64_t>(random_, {0, 0, 100});
    habits.keeps_up = setup_.is_routine;
    if (!habits.keeps_up && town_.storm->feed_faults) {
        habits.limit = choose<std::uint32_t>(random_, {0, 0, 1, 3, 10});
        habits.rewinds = choose<std::uint64_t>(random_, {0, 0, 40});
        habits.sleeps = choose<std::uint64_t>(random_, {0, 10, 50});
        habits.sleep = seconds(choose(random_, {3, 15, 60}));
    }
    spawn(FeedCopy(std::move(subscription), *town_.machines.front()), habits);
}

void FeedClients::spawn(FeedCopy copy, const Follower::Habits& habits) {
    const auto split = [this](FeedCopy half, const Follower::Habits& same) { spawn(std::move(half), same); };
    const std::string name = kit::text("follower ", followers_.size());
    followers_.emplace_back(context_, name, std::move(copy), habits, split, random_.next()).call();
}

void FeedClients::add_watcher() {
    Watcher::Habits habits{table, watched_key(random_.below(4))};
    habits.is_group = setup_.has_groups && random_.one_in(2);
    if (habits.is_group) habits.key.resize(habits.key.find('/') + 1);
    if (!setup_.is_serial && random_.one_in(4)) habits.level = Level::one;
    habits.wait = milliseconds(choose(random_, {700, 30'000, 30'000}));
    habits.pause = milliseconds(choose(random_, {1, 50, 300}));
    habits.moves = choose<std::uint64_t>(random_, {0, 5});
    const std::string name = kit::text("watcher ", watchers_.size());
    watchers_.emplace_back(context_, name, std::move(habits), random_.next()).wait();
}

Bytes FeedClients::watched_key(std::uint64_t number) const {
    return kit::text(number % 2 == 0 ? "flags/" : "users/", number);
}

Bytes FeedClients::choose_key() {
    if (random_.one_in(8)) return watched_key(random_.below(4));
    if (!cold_keys_.empty() && random_.one_in(2)) return cold_keys_[random_.below(cold_keys_.size())];
    const char initial = static_cast<char>('!' + random_.below(94));
    return cold_keys_.emplace_back(kit::text(View(&initial, 1), "-", cold_keys_.size(), Bytes(key_padding_, '.')));
}

void FeedClients::start_writing() {
    town_.agenda.in(random_pause(random_, think_), [this] {
        if (town_.closed) return;
        write();
        start_writing();
    });
}

/// Sends one random put, remove or touch. It may fail, because the final check reads the table to see what is stored.
void FeedClients::write() {
    OwnedOrder order;
    order.table = setup_.written[random_.below(setup_.written.size())];
    const std::size_t known_keys = cold_keys_.size();
    order.item.key = choose_key();
    const bool is_new = cold_keys_.size() != known_keys;
    order.call = is_new ? port::Call::put : choose(random_, {port::Call::put, port::Call::remove, port::Call::get});
    if (order.call == port::Call::get) order.item.touch = seconds(3'600 * static_cast<std::int64_t>(++values_));
    if (order.call == port::Call::put) {
        order.item.value = kit::text("value ", ++values_);
        order.item.overwrite = !is_new && !random_.one_in(4);
        order.item.ttl = choose(random_, {Duration{0}, Duration{0}, seconds(5), seconds(3'600)});
        order.item.has_ttl = order.item.ttl.us != 0;
    }
    if (order.table != table || !setup_.is_serial) {
        order.consistency.level = choose(random_, {Level::quorum, Level::quorum, Level::one});
        order.strict = random_.one_in(2);
        order.sync = choose(random_, {Sync::always, Sync::interval, Sync::never});
    }
    const bool reaches_quorum = setup_.is_serial || (order.strict && order.consistency.level == Level::quorum);
    const bool must_wake = order.table == table && order.call == port::Call::put && reaches_quorum;
    Machine& machine = *town_.machines[random_.below(town_.machines.size())];
    town_.trace.note(town_.agenda.now(), "feed writer: call ", static_cast<int>(order.call), " of ", order.table, " ",
                     View(order.item.key).substr(0, 40), " at ", machine.name());
    // A new key that a quorum acknowledged must reach the followers. Runs with disk rollbacks are exempt, because a
    // rollback may lose the change log record unnoticed.
    const bool is_strict_quorum = order.strict && order.consistency.level == Level::quorum;
    const bool must_arrive = is_new && town_.storm->rollback_every.us == 0 &&
                             (is_strict_quorum || (order.table == table && setup_.is_serial));
    const AcknowledgedWrite sent{order.table, order.item.key, town_.agenda.now(), {}};
    machine.send(order, [this, must_wake, must_arrive, sent](const OwnedAnswer& answer) {
        if (answer.kind != OwnedAnswer::Kind::reply) return;
        if (must_wake) expect_wakeup(sent.key, sent.sent);
        if (must_arrive) context_.acknowledged.emplace_back(sent).acknowledged = town_.agenda.now();
    });
}

/// Schedules a check that every client that watches the key at `quorum` was woken by this write, or got an error.
void FeedClients::expect_wakeup(const Bytes& key, Instant sent) {
    // Skip the check under these faults, which lose a response without telling the node that waits for it.
    if (town_.storm->damage != 0 || town_.storm->refused_send != 0) return;
    town_.agenda.in(woken_within, [this, key, sent] {
        const auto was_paused = [sent](const Machine* machine) { return machine->paused_until() >= sent; };
        if (std::ranges::any_of(town_.machines, was_paused)) return;
        for (const Watcher& watcher : watchers_) {
            const std::optional<Instant> since = watcher.believes_current_since();
            if (watcher.covers(key) && watcher.habits().level == Level::quorum && since && *since < sent)
                context_.complain(kit::text(watcher.describe(), " was not woken by the write at ", sent.us, " us"));
        }
    });
}

}  // namespace ashlar::sim
