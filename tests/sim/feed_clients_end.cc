// The checks of FeedClients that apply once the writes have stopped and the cluster has healed.
#include <algorithm>

#include "feed_clients.h"
#include "kit/text.h"

namespace ashlar::sim {
namespace {

/// The time that followers get to catch up. The slowest follower sleeps for a minute and then reads a snapshot key by
/// key.
constexpr Duration quiet_within = seconds(900);
constexpr Duration quiet_for = seconds(10);
/// The time in which a write must reach all clients. It is far below the 30 s timeout of a long poll, but leaves time
/// for clients that poll without waiting.
constexpr Duration prompt_within = seconds(5);
/// A replica notifies a subscribed node of writes for 40 s, and removes expired subscriptions every 10 s.
constexpr Duration subscriptions_gone_within = seconds(55);
constexpr std::uint64_t probe_rounds = 4;

}  // namespace

void FeedClients::judge(const std::vector<port::Table>& tables, const Ask& ask) {
    start_following();
    context_.phase = FeedContext::Phase::calm;
    const auto probed = std::ranges::find(tables, table, &port::Table::name);
    if (probed == tables.end()) return context_.complain(kit::text("table ", table, " does not exist"));
    // Stop the followers of tables that were never created because of the faults.
    for (Follower& follower : followers_)
        if (std::ranges::count(tables, follower.copy().subscription().table, &port::Table::name) == 0) follower.stop();
    wait_until_quiet();
    if (!has_complained_) compare_copies(tables, ask);
    if (!has_complained_) check_promptness(*probed, ask);
    if (!has_complained_) check_idle_waits();
    context_.phase = FeedContext::Phase::stopped;
    if (!has_complained_ && random_.one_in(8)) check_silence(ask);
}

void FeedClients::wait_until_quiet() {
    Agenda& agenda = town_.agenda;
    const Instant since = agenda.now();
    const auto is_quiet = [since](const Follower& follower) { return follower.is_quiet(since, quiet_for); };
    agenda.run(since + prompt_within);
    while (!has_complained_ && !std::ranges::all_of(followers_, is_quiet) && agenda.now() < since + quiet_within)
        agenda.run(agenda.now() + seconds(1));
    if (const auto restless = std::ranges::find_if_not(followers_, is_quiet); restless != followers_.end())
        context_.complain(kit::text(restless->describe(), " does not catch up and stay quiet; its last response was: ",
                                    restless->last_response()));
}

/// Compares each follower's copy of its table with what gets return. The copies are saved before the gets, because read
/// repair could otherwise deliver a change that a follower had missed.
void FeedClients::compare_copies(const std::vector<port::Table>& tables, const Ask& ask) {
    const std::deque<Follower> followers = followers_;
    for (const port::Table& one : tables) {
        std::vector<const TableCopy*> copies;
        for (const Follower& follower : followers)
            if (follower.copy().subscription().table == one.name) copies.push_back(&follower.copy().keys());
        if (copies.empty()) continue;
        const Result<TableCopy> read = read_table(one, copies, ask);
        if (!read) return context_.complain("a read fails after the faults have ended: " + read.error().detail);
        for (const Follower& follower : followers) {
            if (follower.copy().subscription().table != one.name) continue;
            if (const std::string what = follower.copy().difference(*read, horizon()); !what.empty())
                return context_.complain(kit::text(follower.describe(), " has a wrong copy: ", what));
        }
    }
}

OwnedOrder FeedClients::probe(std::uint64_t number) {
    OwnedOrder order;
    order.call = random_.one_in(4) ? port::Call::remove : port::Call::put;
    order.table = table;
    order.item.key = watched_key(number);
    order.item.overwrite = order.call == port::Call::put;
    if (order.item.overwrite) order.item.value = kit::text("value ", ++values_);
    if (!setup_.is_serial) order.consistency = Consistency{Level::all, 0};
    return order;
}

/// Checks that watchers and followers see new writes promptly. Each round after the first writes a key twice in quick
/// succession, so that the second write often falls between a watcher's read and its next wait.
void FeedClients::check_promptness(const port::Table& probed, const Ask& ask) {
    Agenda& agenda = town_.agenda;
    TableCopy written;
    for (std::uint64_t round = 0; round <= probe_rounds && !has_complained_; ++round) {
        if (round != 0) {
            ask(probe(round - 1));
            agenda.run(agenda.now() + random_pause(random_, milliseconds(100)));
            const OwnedOrder last = probe(round - 1);
            if (ask(last).kind == OwnedAnswer::Kind::reply && last.call == port::Call::put) written[last.item.key];
        }
        TableCopy read;
        for (std::uint64_t number = 0; number < probe_rounds; ++number) {
            OwnedOrder get;
            get.table = probed.name;
            get.item.key = watched_key(number);
            get.consistency = probe(number).consistency;
            read[get.item.key] = state_of(ask(get).item);
        }
        std::string late;
        const auto find_late = [&] {
            for (const Watcher& watcher : watchers_)
                if (const std::string what = watcher.difference(read, horizon()); !what.empty())
                    return kit::text(watcher.describe(), " is not current: ", what);
            for (const Follower& follower : followers_) {
                const FeedCopy& copy = follower.copy();
                const auto is_due = [&](const Bytes& key) {
                    return copy.is_in_share(key) && read.contains(key) &&
                           (written.contains(key) || copy.keys().contains(key));
                };
                if (copy.subscription().table != probed.name) continue;
                if (const std::string what = first_difference(copy.keys(), read, horizon(), is_due); !what.empty())
                    return kit::text(follower.describe(), " is not current: ", what);
            }
            return std::string();
        };
        const Instant until = agenda.now() + prompt_within;
        while (!(late = find_late()).empty() && agenda.now() < until) agenda.run(agenda.now() + milliseconds(200));
        if (!late.empty()) context_.complain(kit::text(prompt_within.us / 1'000'000, " s after a write, ", late));
    }
}

/// Checks that waiting clients cause only a few calls and messages between nodes while nothing is written.
void FeedClients::check_idle_waits() {
    Agenda& agenda = town_.agenda;
    context_.phase = FeedContext::Phase::waiting;
    agenda.run(agenda.now() + prompt_within);
    const std::uint64_t calls_before = context_.calls, messages_before = feed_messages();
    const Epoch epoch_before = newest_epoch();
    agenda.run(agenda.now() + quiet_for);
    const std::uint64_t calls = context_.calls - calls_before, messages = feed_messages() - messages_before;
    // Each new epoch ends all waits, so allow extra calls for it.
    const std::uint64_t epochs = newest_epoch().value - epoch_before.value;
    const std::uint64_t allowed = (followers_.size() + watchers_.size()) * (4 + 3 * epochs);
    if (calls > allowed || messages > 4 * allowed * town_.machines.size())
        context_.complain(kit::text("without any write, waiting clients cause ", calls, " calls and ", messages,
                                    " feed messages in ", quiet_for.us / 1'000'000, " s"));
}

void FeedClients::check_silence(const Ask& ask) {
    Agenda& agenda = town_.agenda;
    // Wait until the last calls have ended, and the replicas' subscriptions to writes have expired.
    agenda.run(agenda.now() + FeedContext::longest_wait + subscriptions_gone_within);
    const std::uint64_t before = feed_messages();
    for (std::uint64_t number = 0; number < probe_rounds; ++number) ask(probe(number));
    agenda.run(agenda.now() + FeedContext::longest_wait + prompt_within);
    if (feed_messages() != before) context_.complain("feed messages are sent although nobody follows or watches");
}

Epoch FeedClients::newest_epoch() const {
    Epoch newest;
    for (const Machine* machine : town_.machines)
        if (machine->up()) newest = std::max(newest, machine->agreed().epoch());
    return newest;
}

std::uint64_t FeedClients::feed_messages() const {
    std::uint64_t sum = 0;
    for (const Machine* machine : town_.machines) sum += machine->feed_messages();
    return sum;
}

}  // namespace ashlar::sim
