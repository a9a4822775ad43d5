#include "test_node.h"

#include "ashlar/plugin.h"
#include "wire/codec.h"

#include <cstdlib>

namespace ashlar::test {
namespace {

Answer::One one_of(const port::ReplyItem& item) {
    Answer::One out;
    out.key = Bytes(item.key);
    for (const port::ReplyVersion& version : item.values) out.values.emplace_back(version.value);
    out.versions.assign(item.values.begin(), item.values.end());
    out.context = Bytes(item.context);
    out.achieved = item.achieved;
    if (item.failure != nullptr) {
        out.error = item.failure->error;
        out.retry_safe = item.failure->retry_safe;
        out.retry_after = item.failure->retry_after;
    }
    return out;
}

node::Identity identity(const std::string& resolver) {
    node::Identity wanted;
    wanted.name = "stage";
    wanted.partitioner = "eight_claims";
    wanted.engine = "memory";
    wanted.default_resolver = resolver;
    wanted.resolvers = {resolver};
    return wanted;
}

std::unique_ptr<ConflictResolver> make_resolver(const std::string& name) {
    if (name == "crdt") return std::make_unique<crdt::Crdt>(1 << 20);
    if (name == "serial") return std::make_unique<serial::Serial>();
    if (name == "last_write_wins") return std::make_unique<last_write_wins::LastWriteWins>();
    return std::make_unique<dotted_version_vector::DottedVersionVector>();
}

std::unique_ptr<Replicator> make_replicator(const std::optional<Casting>& casting) {
    if (casting) {
        const std::vector<Member>& members = casting->agreed.ring.members;
        if (casting->by_claims || (!members.empty() && members.front().datacentre != members.back().datacentre))
            return std::make_unique<datacentre_aware::DatacentreAware>();
    }
    return std::make_unique<FirstMembers>();
}

}  // namespace

TestNode::TestNode(port::Limits limits, std::optional<Casting> casting)
    : replicator(make_replicator(casting)),
      resolver(make_resolver(casting ? casting->resolver : "dotted_version_vector")),
      limits_(limits),
      casting_(std::move(casting)) {
    joiner = std::make_unique<node::EntryJoiner>(
        std::map<std::string, ConflictResolver*>{{resolver_name(), resolver.get()}});
    host = std::make_unique<sim::PlainHost>(disk, *joiner);
    engine = std::make_unique<ScriptedEngine>(std::move(*memory::make(*host, defaults(memory::settings))));
    restart();
}

void TestNode::restart() {
    node.reset();
    works.clear();
    answers_.clear();
    said.clear();
    is_stopped = false;
    woken_at = port::never;
    ledger = std::move(*ledger::Ledger::open(disk));
    node::Identity wanted = identity(resolver_name());
    if (casting_) wanted.expect = 2;
    if (!node::prepare(*ledger, wanted, host->random(), partitioner)) std::abort();
    if (!feed_files.recover(ledger->state(), true)) std::abort();
    if (!node::start_incarnation(*ledger)) std::abort();
    if (casting_ && ledger->state().node != casting_->self) {
        ledger::State state = ledger->state();
        state.node = casting_->self;
        state.agreed = casting_->agreed;
        if (!ledger->store_now(state)) std::abort();
    }
    node::Parts parts;
    parts.partitioner = &partitioner;
    parts.replicator = replicator.get();
    parts.detector = &detector;
    parts.resolvers[resolver_name()] = resolver.get();
    parts.resolver_capabilities[resolver_name()] = resolver_name() == "last_write_wins" ? merges_blind_writes
                                                   : resolver_name() == "crdt"          ? applies_operations
                                                                                        : std::uint64_t{0};
    if (resolver_name() != "crdt") parts.resolver_capabilities[resolver_name()] |= prefers_later_expiry;
    if (resolver_name() == "vector_clock") parts.resolver_capabilities["vector_clock"] |= per_key_counters;
    if (resolver_name() == "serial") parts.resolver_capabilities["serial"] |= ordered_by_leader;
    parts.engine = engine.get();
    if (keeps_checkpoints) parts.engine_disk = &disk;
    parts.engine_name = "memory";
    parts.default_resolver = resolver_name();
    parts.ledger = ledger.get();
    parts.log = &host->log();
    parts.meter = &host->meter();
    parts.random = &host->random();
    parts.limits = limits_;
    parts.identity = identity(resolver_name());
    if (casting_) {
        parts.self.name = name();
        parts.self.datacentre = "dc1";
        parts.self.rack = "rack1";
        parts.self.protocol_max = casting_->protocol;
        parts.self.join = casting_->join;
        parts.identity.expect = 2;  // so that it makes no ring of its own
        parts.consensus.replace_dead_node_after = seconds(3);
        parts.self.link_at = parts.self.background_at = std::to_string(casting_->self.value);
        parts.cluster.seeds = {"1"};
    }
    parts.past = past;
    parts.data_written = data_written;
    node = std::make_unique<node::Node>(parts);
    features::attach_all(*node, &feed_files);
    modules.emplace(*node, &disk);
}

void TestNode::step(const port::Event& event) {
    if (std::holds_alternative<port::Woken>(event)) woken_at = port::never;
    node->step(now, event, *this);
}

port::Ticket TestNode::send(port::Request request) {
    request.ticket = port::Ticket{++tickets_};
    if (request.table.empty()) request.table = "default";
    if (request.deadline == Instant{}) request.deadline = now.steady + seconds(5);
    step(&request);
    return request.ticket;
}

bool TestNode::run_one(port::WorkQueue lane) {
    for (auto at = works.begin(); at != works.end(); ++at) {
        if (at->lane != lane) continue;
        step(carry_out(at));
        return true;
    }
    return false;
}

port::WorkDone TestNode::run_oldest() {
    return carry_out(works.begin());
}

port::WorkDone TestNode::carry_out(std::deque<Waiting>::iterator at) {
    const Waiting waiting = *at;
    works.erase(at);
    const bool timely = now.steady <= waiting.until;
    if (timely) waiting.work->run();
    return port::WorkDone{waiting.id, timely};
}

void TestNode::settle() {
    for (;;) {
        step(port::TurnEnded{});
        if (works.empty()) return;
        step(run_oldest());
    }
}

std::optional<Answer> TestNode::take(port::Ticket ticket) {
    auto at = answers_.find(ticket);
    if (at == answers_.end()) return std::nullopt;
    Answer answer = std::move(at->second);
    answers_.erase(at);
    return answer;
}

Answer TestNode::call(port::Request request) {
    port::Ticket ticket = send(request);
    settle();
    auto answer = take(ticket);
    if (!answer) std::abort();
    return *answer;
}

void TestNode::answer(port::Ticket ticket, const port::AdminAnswer& answer) {
    Answer& out = answers_[ticket];
    if (const auto* changed = answer.as<port::TableChanged>()) {
        out.table = changed->table;
        out.confirmation = changed->confirmation;
    }
    if (const auto* changed = answer.as<port::ClusterChanged>()) out.confirmation = changed->confirmation;
    if (const auto* uses = answer.as<port::UnnamedUses>()) out.unnamed = *uses;
    if (const auto* report = answer.as<server::StopReport>()) out.stop_report = *report;
    if (const auto* job = answer.as<server::JobStarted>()) out.job = job->number;
    if (const auto* explanation = answer.as<server::Explanation>()) out.explanation = *explanation;
    if (const auto* report = answer.as<server::RingReport>()) out.ring = *report;
    if (const auto* piece = answer.as<server::CheckpointPiece>()) out.piece = Bytes(piece->bytes);
    if (const auto* checkpoint = answer.as<server::Checkpoint>()) {
        out.checkpoint = *checkpoint;
        out.files.assign(checkpoint->files.begin(), checkpoint->files.end());
    }
}

port::Ticket TestNode::ask(port::AdminRequest request) {
    request.ticket = port::Ticket{++tickets_};
    step(&request);
    return request.ticket;
}

Answer TestNode::administer(port::AdminRequest request) {
    port::Ticket ticket = ask(request);
    settle();
    auto answer = take(ticket);
    if (!answer) std::abort();
    return *answer;
}

port::Request TestNode::order_of(port::Call call, View key, View value, View context) {
    port::Request request;
    request.call = call;
    request.item.key = key;
    request.item.value = value;
    request.item.context = context;
    request.item.has_context = !context.empty();
    return request;
}
port::Request TestNode::put_request(View key, View value) {
    return order_of(port::Call::put, key, value);
}

Answer TestNode::get(View key) {
    return call(order_of(port::Call::get, key));
}
Answer TestNode::exists(View key) {
    return call(order_of(port::Call::exists, key));
}
Answer TestNode::put(View key, View value, View context, bool overwrite) {
    port::Request request = order_of(port::Call::put, key, value, context);
    request.item.overwrite = overwrite;
    return call(request);
}
Answer TestNode::remove(View key, View context) {
    return call(order_of(port::Call::remove, key, {}, context));
}
Answer TestNode::put_if(View key, View value, View expected) {
    return call(order_of(port::Call::put_if, key, value, expected));
}

bool TestNode::send(const port::Peer& to, port::Channel channel, const wire::Message& message) {
    if (!casting_ || !wire::is_known(message, to.protocol)) return false;
    Said one{to.address.empty() ? std::to_string(to.node.value) : std::string(to.address), channel, to.protocol, {}};
    wire::encode(message, one.message, one.protocol);
    if (one.message.size() > largest_message || to.node == unreachable) return false;
    said.push_back(std::move(one));
    return true;
}

void TestNode::reply(port::Ticket ticket, const port::Reply& reply) {
    Answer& answer = answers_[ticket];
    answer.item = one_of(reply.item);
    for (const port::ReplyItem& item : reply.items) answer.items.push_back(one_of(item));
    answer.found = reply.found;
    answer.stored = reply.stored;
    answer.sum = reply.sum;
    answer.increment = reply.increment;
    answer.page = Bytes(reply.page);
    answer.has_page = reply.has_page;
    if (reply.followed == nullptr) return;
    answer.followed = *reply.followed;
    answer.position = std::exchange(answer.followed.position, {});
}

}  // namespace ashlar::test
