// Client: orders that write, each known to the model before it is sent.
#include <set>

#include "client.h"
#include "kit/request_id.h"
#include "kit/text.h"
#include "merging.h"
#include "serial_clients.h"

namespace ashlar::sim {
namespace {

constexpr std::uint32_t tries_max = 4;

/// Whether nothing was written, nor will be.
bool certain(const OwnedAnswer& answer) {
    return answer.kind == OwnedAnswer::Kind::unreached ||
           (answer.kind == OwnedAnswer::Kind::failure && !answer.failure.may_have_landed);
}

/// Whether a repeat can do nothing that this try did not.
bool may_repeat(const OwnedAnswer& answer) {
    return answer.kind == OwnedAnswer::Kind::unreached ||
           (answer.kind == OwnedAnswer::Kind::failure && answer.failure.retry_safe);
}

}  // namespace

WriteRecord Client::record_of(const Effort& effort) const {
    WriteRecord record;
    record.place = effort.spot.prefix + effort.key;
    record.remove = effort.order.call == port::Call::remove;
    bool has_context = effort.order.item.has_context;
    record.sees_all = !has_context && (effort.order.item.overwrite || record.remove);
    if (has_context) record.sees = effort.sees;
    if (has_context) record.context_read_at = effort.context_read_at;
    record.sync = effort.order.sync == Sync::table_default ? town_.swarm.limits.sync : effort.order.sync;
    record.owners = owners_written(effort.spot, effort.order.consistency, effort.order.strict);
    record.all = effort.spot.terms.owners;
    // It looks first at its own level, and unless it is strict makes do with fewer where there are no more.
    const bool sure = town_.storm == nullptr || effort.order.strict;
    record.read_owners =
        sure ? owners_read(effort.spot, effort.order.consistency, effort.order.strict) : Reach::any_of(0, record.all);
    record.request = effort.order.request;
    record.recorded = record.request.given() && town_.all_record() && !effort.key.starts_with(merged_key);
    if (has_context) record.follows = effort.follows;
    record.value = element_of(effort.order.item.value);
    record.ttl = effort.order.item.has_ttl ? effort.order.item.ttl : effort.spot.terms.ttl;
    record.invoked = town_.agenda.now();
    return record;
}

void Client::write(port::Call call, bool with_context, bool overwrite) {
    Spot spot = pick_spot();
    auto effort = writing(std::move(spot), pick_key());
    OwnedOrder& order = effort->order;
    order.call = call;
    order.item.overwrite = overwrite;
    auto seen = seen_.find(effort->spot.prefix + effort->key);
    if (with_context && seen != seen_.end()) {
        order.item.context = seen->second.context;
        order.item.has_context = !order.item.context.empty();
        effort->sees = seen->second.sees;
        effort->follows = seen->second.written;
        effort->context_read_at = seen->second.read_at;
    }
    order.sync = pick_sync();
    if (call != port::Call::remove)
        order.item.value = Model::make_value(town_.model.next_number(), town_.swarm.value_bytes);
    if (call != port::Call::remove && random_.below(1'000'000) < town_.swarm.with_ttl) {
        order.item.has_ttl = true;
        order.item.ttl = milliseconds(static_cast<std::int64_t>(1 + random_.below(10'000)));
    }
    set_out(effort);
}

void Client::merge() {
    Spot spot = pick_spot();
    auto effort = writing(std::move(spot), town_.swarm.key(town_.swarm.keys + random_.below(town_.swarm.merged_keys)));
    effort->order.call = port::Call::put;
    effort->order.sync = pick_sync();
    effort->order.item.value = merging_operation(Model::make_value(town_.model.next_number(), 0));
    set_out(effort);
}

std::shared_ptr<Client::Effort> Client::writing(Spot spot, Bytes key) {
    auto effort = std::make_shared<Effort>();
    effort->spot = std::move(spot);
    effort->key = std::move(key);
    effort->order.item.key = effort->key;
    return effort;
}

/// Most IDs have a time, as those of the libraries do. It is that of the slowest clock, so no node finds it ahead.
RequestId Client::draw_request() {
    const Instant now = town_.agenda.now();
    if (!random_.one_in(4)) return timed_request_id(town_.wall_low(now, now), random_);
    RequestId request;
    for (std::uint8_t& byte : request.bytes) byte = static_cast<std::uint8_t>(random_.next());
    request.bytes[0] |= 1;
    return request;
}

/// Under a name, perhaps, and at some level.
void Client::set_out(const std::shared_ptr<Effort>& effort) {
    OwnedOrder& order = effort->order;
    if (random_.below(1'000'000) < town_.swarm.with_request_id) order.request = draw_request();
    pick_level(effort->spot, order);
    effort->number = begin(*effort);
    if (const Machine& first = *town_.machines.front(); first.up()) effort->epoch = first.agreed().epoch();
    attempt(effort);
}

WriteNumber Client::begin(const Effort& effort) {
    WriteRecord record = record_of(effort);
    std::string numbers;
    for (WriteNumber seen : record.sees) numbers += kit::text(" ", seen);
    town_.trace.note(town_.agenda.now(), "write ", town_.model.next_number(), record.remove ? " removes " : " puts ",
                     record.place, " sync ", static_cast<int>(record.sync), record.sees_all ? " over all" : " over",
                     numbers);
    return town_.model.begin(std::move(record));
}

/// The libraries send no operation to another node.
bool Client::is_hasty(const Effort& effort) const {
    return town_.swarm.hasty && effort.order.request.given() && !effort.key.starts_with(merged_key);
}

void Client::attempt(std::shared_ptr<Effort> effort) {
    const std::uint32_t turn = effort->tries++;
    town_.model.tried(effort->number, town_.wall_high(Instant{0}, town_.agenda.now()));
    effort->order.repeated = effort->doubtful && kit::is_marked_as_timed(effort->order.request);
    const auto answered = [this, effort](const OwnedAnswer& answer) { settle(effort, answer); };
    if (is_hasty(*effort))
        send_hastily(effort->spot, effort->order, turn, answered);
    else
        send(effort->spot, effort->order, answered);
}

/// A pending retry counts as in flight, or else it could reach a new table of the same name.
void Client::retry_within(std::uint64_t most_ms, const Spot& spot, std::function<void()> retry) {
    town_.watch.in_flight += spot.extra ? 1 : 0;
    town_.agenda.in(milliseconds(static_cast<std::int64_t>(random_.below(most_ms))),
                    [this, is_counted = spot.extra, retry = std::move(retry)] {
                        town_.watch.in_flight -= is_counted ? 1 : 0;
                        retry();
                    });
}

void Client::settle(std::shared_ptr<Effort> effort, const OwnedAnswer& answer) {
    if (!town_.all_record()) town_.model.unrecorded(effort->number);
    if (answer.kind == OwnedAnswer::Kind::reply) {
        bool stored = effort->order.call != port::Call::put_if || answer.stored;
        if (stored)
            succeed(*effort, answer.item);
        else
            end(*effort, effort->doubtful ? Outcome::unknown : Outcome::refused);
        if (effort->tries == 1 && is_protected(*effort) && random_.one_in(4))
            town_.agenda.in(
                Duration{static_cast<std::int64_t>(random_.below(random_.one_in(2) ? 1'000'000 : 30'000'000))},
                [this, effort] { resend_late(*effort); });
        return rest();
    }
    if (!certain(answer)) effort->doubtful = true;
    // Some do again what they must not; those with a name more often.
    const bool is_safe = may_repeat(answer);
    const bool hasty = is_hasty(*effort);
    const bool again = hasty || (is_safe ? random_.one_in(2) : effort->order.request.given() && effort->doubtful);
    if (again && effort->tries < tries_max && !town_.closed && still_there(effort->spot)) {
        if (!is_safe) town_.model.retried(effort->number);
        retry_within(hasty ? 20 : 500, effort->spot, [this, effort] { attempt(effort); });
        return;
    }
    end(*effort, effort->doubtful ? Outcome::unknown : Outcome::refused);
    rest();
}

/// Whether sending this acknowledged write again is guaranteed to have no effect. It must be a write that replaces what
/// it finds, because any other may add a sibling. Its first attempt must be durable on replicas that its read meets,
/// and no clock may be set back.
bool Client::is_protected(const Effort& effort) const {
    const WriteRecord& record = town_.model.write(effort.number);
    const Storm* storm = town_.storm;
    return record.outcome == Outcome::acked && record.sees_all && kit::is_marked_as_timed(record.request) &&
           record.sync == Sync::always && !record.may_be_lost && !effort.spot.extra &&
           Reach::overlap(record.owners, record.read_owners, record.all) && town_.swarm.clock_jump_every.us == 0 &&
           (storm == nullptr || (storm->older == 0 && !storm->wrong_clocks));
}

/// Whether the nodes that stored this write still remember it, and are still the replicas of its key.
bool Client::is_remembered(const Effort& effort) const {
    const Instant invoked = town_.model.write(effort.number).invoked;
    return std::ranges::all_of(town_.machines, [&](const Machine* machine) {
        return machine->sound_since() <= invoked && machine->agreed().epoch() == effort.epoch;
    });
}

/// Acts like a proxy that has lost the response, or like a network that delivers the first attempt after its retry. The
/// model is not told, so it reports any effect as a lost or a returned value.
void Client::resend_late(const Effort& effort) {
    if (town_.closed || !is_protected(effort)) return;
    OwnedOrder order = effort.order;
    order.repeated = !is_remembered(effort) || random_.one_in(2);
    town_.trace.note(town_.agenda.now(), "write ", effort.number, order.repeated ? " is resent" : " arrives late");
    if (order.repeated) return send(effort.spot, std::move(order), [](const OwnedAnswer&) {});
    // The attempt must end before a replica can restart and forget the write.
    order.timeout = milliseconds(100);
    Machine& machine = pick_machine(effort.spot, order);
    send_to(machine, effort.spot, std::move(order), [](const OwnedAnswer&) {});
}

void Client::end(const Effort& effort, Outcome outcome) {
    Instant invoked = town_.model.write(effort.number).invoked;
    Instant now = town_.agenda.now();
    town_.trace.note(now, "write ", effort.number, " ends ", static_cast<int>(outcome));
    town_.model.end(effort.number, outcome, now, town_.wall_low(invoked, now), town_.dated_high(invoked, now));
}

void Client::succeed(const Effort& effort, const OwnedAnswer::One& answer) {
    end(effort, Outcome::acked);
    const WriteRecord& record = town_.model.write(effort.number);
    if (record.sync == Sync::always && answer.achieved.synced == 0 && !record.remove) {
        town_.complain("a write with sync always was acknowledged without a synced replica");
    }
    if (!still_there(effort.spot) || answer.context.empty()) return;
    town_.model.gave(effort.number, answer.context);
    Seen& seen = seen_[record.place];
    seen.context = answer.context;
    seen.written = effort.number;
    seen.read_at = {};
    // What an overwrite replaced is not told, so its context is not relied on for more than its own write.
    seen.sees = record.sees_all ? std::vector<WriteNumber>{} : record.sees;
    if (!record.remove) seen.sees.push_back(effort.number);
}

void Client::multi_put() {
    auto bundle = std::make_shared<Bundle>();
    OwnedOrder& order = bundle->order;
    order.call = port::Call::multi_put;
    order.sync = pick_sync();
    bundle->spot = pick_spot();
    pick_level(bundle->spot, order);
    if (random_.below(1'000'000) < town_.swarm.with_request_id) order.request = draw_request();
    std::set<Bytes> keys;
    for (std::uint64_t i = random_.below(5); i > 0; --i) {
        Effort effort;
        effort.spot = bundle->spot;
        effort.key = pick_key();
        // A name stands for one write of each key.
        if (!keys.insert(effort.key).second && order.request.given()) continue;
        effort.order.call = port::Call::put;
        effort.order.sync = order.sync;
        effort.order.consistency = order.consistency;
        effort.order.strict = order.strict;
        effort.order.request = order.request;
        effort.order.item.key = effort.key;
        effort.order.item.overwrite = random_.one_in(2);
        effort.order.item.value = Model::make_value(town_.model.next_number(), town_.swarm.value_bytes);
        effort.number = begin(effort);
        bundle->efforts.push_back(std::move(effort));
    }
    attempt_all(bundle);
}

/// Those that have no good answer yet.
void Client::attempt_all(const std::shared_ptr<Bundle>& bundle) {
    bundle->order.repeated = bundle->tries++ > 0 && kit::is_marked_as_timed(bundle->order.request);
    bundle->order.items.clear();
    for (const Effort& effort : bundle->efforts) {
        town_.model.tried(effort.number, town_.wall_high(Instant{0}, town_.agenda.now()));
        bundle->order.items.push_back(effort.order.item);
    }
    send(bundle->spot, bundle->order, [this, bundle](const OwnedAnswer& answer) { settle_all(bundle, answer); });
}

void Client::settle_all(const std::shared_ptr<Bundle>& bundle, const OwnedAnswer& answer) {
    const bool replied = answer.kind == OwnedAnswer::Kind::reply;
    if (replied && answer.items.size() != bundle->efforts.size())
        return town_.complain("a multi_put was not answered item by item");
    std::vector<Effort> open;
    bool doubtful = false;
    for (std::size_t i = 0; i < bundle->efforts.size(); ++i) {
        Effort& effort = bundle->efforts[i];
        if (!town_.all_record()) town_.model.unrecorded(effort.number);
        if (replied && !answer.items[i].error) {
            succeed(effort, answer.items[i]);
            continue;
        }
        if (replied ? answer.items[i].may_have_landed : !certain(answer)) effort.doubtful = true;
        if (replied ? !answer.items[i].retry_safe : !may_repeat(answer)) effort.reckless = true;
        doubtful = doubtful || effort.doubtful;
        open.push_back(std::move(effort));
    }
    bundle->efforts = std::move(open);
    const bool again = doubtful && bundle->order.request.given() && bundle->tries < tries_max && !town_.closed;
    if (again && still_there(bundle->spot)) {
        for (const Effort& effort : bundle->efforts)
            if (effort.reckless) town_.model.retried(effort.number);
        retry_within(500, bundle->spot, [this, bundle] { attempt_all(bundle); });
        return;
    }
    for (const Effort& effort : bundle->efforts) end(effort, effort.doubtful ? Outcome::unknown : Outcome::refused);
    rest();
}

}  // namespace ashlar::sim
