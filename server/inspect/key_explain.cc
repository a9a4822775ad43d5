#include "server/inspect/key_explain.h"

#include <algorithm>

#include "kit/hash.h"
#include "kit/text.h"
#include "request/replica/local_replica.h"
#include "server/inspect/key_lookup.h"

namespace ashlar::server {
namespace {

/// Operators ask for one key at a time.
constexpr std::size_t questions_max = 16;
constexpr std::size_t serving_max = 64;

bool has(const ExplainedEntry& entry, const Dot& dot) {
    return std::any_of(entry.versions.begin(), entry.versions.end(),
                       [&dot](const ExplainedVersion& version) { return version.dot == dot; });
}

/// Counts the versions of `one` that `other` lacks.
std::uint32_t missing_in(const ExplainedEntry& other, const ExplainedEntry& one) {
    return static_cast<std::uint32_t>(
        std::count_if(one.versions.begin(), one.versions.end(),
                      [&other](const ExplainedVersion& version) { return !has(other, version.dot); }));
}

}  // namespace

bool KeyExplain::administer(const port::Turn& turn, const port::AdminRequest& request) {
    const auto* call = request.call.as<ExplainKey>();
    if (call != nullptr) explain(turn, request, *call);
    return call != nullptr;
}

void KeyExplain::hear(const port::Turn& turn, NodeId from, const wire::Message& message) {
    if (const auto* ask = wire::get_if<ExplainRequest>(message)) hear_request(turn, from, *ask);
    if (const auto* answer = wire::get_if<ExplainResponse>(message)) hear_response(turn, from, *answer);
}

void KeyExplain::explain(const port::Turn& turn, const port::AdminRequest& request, const ExplainKey& call) {
    tables::ServedTable* table = catalogue_.find(View(call.table));
    if (closed_)
        return port::refuse(turn, request.ticket, fail(Code::closed, "this node is stopping; use another node"));
    if (catalogue_.ring()->claims.empty())
        return port::refuse(turn, request.ticket, fail(Code::unavailable, "this node has not joined a cluster yet"));
    if (table == nullptr)
        return port::refuse(
            turn, request.ticket,
            fail(Code::not_found, kit::text("there is no table '", View(call.table).substr(0, 64), "'")));
    if (call.key.empty())
        return port::refuse(turn, request.ticket,
                            fail(Code::invalid_request, "the key is empty; a key must be at least 1 byte long"));
    if (questions_.size() >= questions_max)
        return port::refuse(
            turn, request.ticket,
            fail(Code::overloaded, kit::text(questions_.size(), " explain requests are already running")));
    Question& question = questions_.emplace_back();
    // Start with the time, so that no response to a question from before a restart matches.
    if (refs_ == 0) refs_ = static_cast<std::uint64_t>(turn.now.wall.us);
    question.ref = ++refs_;
    question.ticket = request.ticket;
    question.key.assign(call.key);
    question.deadline = request.deadline;
    Explanation& out = question.explanation;
    out.table = table->table->id;
    out.table_name = table->table->name;
    out.resolver = table->table->resolver;
    out.is_serial = table->is_serial();
    out.token = ring::token_of(partitioner_, call.key, table->separator);
    const Ring& ring = table->placement->ring();
    out.partition = ring.range_of(ring.partition_of(out.token));
    out.epoch = ring.epoch;
    list_replicas(table->placement->walk(out.token), question);
    ask_all(turn, question);
    answer_finished(turn);
}

/// The preference list, then all other members: they may still hold the key, or hints for it.
void KeyExplain::list_replicas(const Walk& walk, Question& question) const {
    std::vector<tables::Target> writers;
    tables::choose_writers(walk, catalogue_.self(), peers_.health, writers);
    std::vector<NodeId> nodes = walk.nodes;
    for (const Member& member : catalogue_.ring()->members)
        if (std::find(nodes.begin(), nodes.end(), member.node) == nodes.end()) nodes.push_back(member.node);
    Explanation& out = question.explanation;
    out.owners = walk.owners;
    for (std::size_t i = 0; i < nodes.size(); ++i) {
        ExplainedReplica& replica = out.replicas.emplace_back();
        replica.node = nodes[i];
        replica.rank = i < walk.nodes.size() ? static_cast<std::uint32_t>(i + 1) : 0;
        replica.owner = i < walk.owners;
        replica.state = peers_.health.state(nodes[i]);
        for (const tables::Target& target : writers)
            if (target.node == nodes[i]) replica.stands_in_for = target.absent;
        if (const wire::RosterEntry* entry = peers_.members.entry(nodes[i])) replica.name = entry->name;
        if (const Member* member = catalogue_.ring()->member(nodes[i])) {
            replica.datacentre = member->datacentre;
            replica.rack = member->rack;
        }
    }
    question.entries.resize(nodes.size());
    question.waits.resize(nodes.size(), true);
}

void KeyExplain::ask_all(const port::Turn& turn, Question& question) {
    ExplainRequest ask;
    ask.ref.value = question.ref;
    ask.key = EntryKey{question.explanation.token, question.explanation.table, question.key};
    ask.left = question.deadline - turn.now.steady;
    auto& replicas = question.explanation.replicas;
    for (const ExplainedReplica& replica : replicas)
        if (replica.owner) ask.owners.push_back(replica.node);
    for (std::size_t i = 0; i < replicas.size(); ++i) {
        if (replicas[i].node == catalogue_.self()) {
            look_here(turn, question, i);
        } else if (!peers_.send(turn, replicas[i].node, ask)) {
            replicas[i].said = Said::unreachable;
            question.waits[i] = false;
        }
    }
}

void KeyExplain::look_here(const port::Turn& turn, const Question& question, std::size_t place) {
    std::vector<NodeId> owners;
    for (const ExplainedReplica& replica : question.explanation.replicas)
        if (replica.owner) owners.push_back(replica.node);
    auto work = std::make_unique<KeyLookup>(
        engine_.snapshot(), EntryKey{question.explanation.token, question.explanation.table, question.key},
        std::move(owners));
    KeyLookup* look = work.get();
    works_.start(turn, port::WorkQueue::read, question.deadline, std::move(work),
                 [this, look, ref = question.ref, node = question.explanation.replicas[place].node](
                     const port::Turn& later, const Result<void>& outcome) {
                     ExplainResponse answer;
                     if (!outcome) answer.fault = wire::Fault::of(outcome.error());
                     answer.epoch = catalogue_.ring()->epoch;
                     answer.entry = look->entry;
                     answer.owes = look->owes;
                     record_response(ref, node, answer);
                     answer_finished(later);
                 });
}

void KeyExplain::hear_response(const port::Turn& turn, NodeId from, const ExplainResponse& answer) {
    record_response(answer.ref.value, from, answer);
    answer_finished(turn);
}

void KeyExplain::record_response(std::uint64_t ref, NodeId from, const ExplainResponse& answer) {
    for (Question& question : questions_) {
        if (question.ref != ref) continue;
        for (std::size_t i = 0; i < question.waits.size(); ++i) {
            ExplainedReplica& replica = question.explanation.replicas[i];
            if (replica.node != from || !question.waits[i]) continue;
            question.waits[i] = false;
            replica.epoch = answer.epoch;
            replica.said = answer.entry.empty() ? Said::nothing : Said::entry;
            replica.owes = answer.owes;
            question.entries[i].assign(answer.entry);
            if (answer.fault.none()) continue;
            replica.said = Said::failed;
            replica.error = answer.fault.error();
        }
    }
}

void KeyExplain::lost(const port::Turn& turn, NodeId peer) {
    if (questions_.empty()) return;
    for (Question& question : questions_) {
        for (std::size_t i = 0; i < question.waits.size(); ++i) {
            if (question.explanation.replicas[i].node != peer || !question.waits[i]) continue;
            question.waits[i] = false;
            question.explanation.replicas[i].said = Said::unreachable;
        }
    }
    answer_finished(turn);
}

void KeyExplain::pump(const port::Turn& turn) {
    if (!questions_.empty()) answer_finished(turn);
}

Instant KeyExplain::due() const {
    Instant due = port::never;
    for (const Question& question : questions_) due = std::min(due, question.deadline);
    return due;
}

void KeyExplain::close(const port::Turn& turn) {
    closed_ = true;
    for (const Question& question : questions_)
        port::refuse(turn, question.ticket, fail(Code::closed, "this node is stopping; use another node"));
    questions_.clear();
}

/// Answers the questions that wait for no node any more. Removes them from questions_.
void KeyExplain::answer_finished(const port::Turn& turn) {
    for (auto at = questions_.begin(); at != questions_.end();) {
        const bool waits = std::find(at->waits.begin(), at->waits.end(), true) != at->waits.end();
        if (waits && turn.now.steady < at->deadline) {
            ++at;
            continue;
        }
        conclude(turn, *at);
        at = questions_.erase(at);
    }
}

void KeyExplain::conclude(const port::Turn& turn, Question& question) {
    const tables::ServedTable* table = catalogue_.find(question.explanation.table);
    if (table == nullptr)
        return port::refuse(turn, question.ticket, fail(Code::not_found, "the table has been dropped"));
    // A message to a node that is down was not received.
    for (ExplainedReplica& replica : question.explanation.replicas) {
        replica.state = peers_.health.state(replica.node);
        if (replica.said == Said::silent && replica.state == PeerState::down) replica.said = Said::unreachable;
    }
    compare(*table->resolver.resolver, turn.now.wall, question);
    turn.effects.answer(question.ticket, question.explanation);
}

void KeyExplain::compare(const ConflictResolver& resolver, WallTime now, Question& question) {
    Explanation& out = question.explanation;
    Bytes joined;
    for (std::size_t i = 0; i < out.replicas.size(); ++i) {
        ExplainedReplica& replica = out.replicas[i];
        if (replica.said != Said::entry) continue;
        auto opened = open(resolver, question.entries[i], now);
        Result<Bytes> both =
            joined.empty() ? Result<Bytes>(question.entries[i]) : resolver.join(joined, question.entries[i]);
        if (!opened || !both) {
            replica.said = Said::failed;
            replica.error = !opened ? opened.error() : both.error();
            continue;
        }
        replica.entry = std::move(*opened);
        joined = std::move(*both);
    }
    if (joined.empty()) return;
    if (auto opened = open(resolver, joined, now)) out.joined = std::move(*opened);
    const bool shows_value = std::ranges::any_of(
        out.joined.versions, [](const ExplainedVersion& version) { return version.kind == VersionKind::value; });
    // Anti-entropy compares entries without their hidden duplicates, which each replica drops in its own time.
    const auto without_duplicates = [&resolver](View entry) {
        const Result<Bytes> settled = resolver.settle(entry, Keep{});
        return settled ? *settled : Bytes(entry);
    };
    for (std::size_t i = 0; i < out.replicas.size(); ++i) {
        ExplainedReplica& replica = out.replicas[i];
        if (replica.said != Said::entry && replica.said != Said::nothing) continue;
        replica.lacks = missing_in(replica.entry, out.joined);
        replica.outdated = missing_in(out.joined, replica.entry);
        replica.repaired =
            replica.owner && request::is_behind(replica.entry.hash, out.joined.hash, shows_value) &&
            (replica.said == Said::nothing || without_duplicates(question.entries[i]) != without_duplicates(joined));
    }
}

Result<ExplainedEntry> KeyExplain::open(const ConflictResolver& resolver, View entry, WallTime now) const {
    Reading reading;
    if (auto opened = resolver.read(entry, now, reading); !opened) return opened.error();
    ExplainedEntry out;
    out.bytes = entry.size();
    out.hash = kit::hash64(entry);
    out.truncated = reading.truncated;
    out.context = std::move(reading.context);
    for (const Version& version : reading.versions) {
        ExplainedVersion& made = out.versions.emplace_back();
        made.kind = version.kind;
        made.dot = version.dot;
        if (const wire::RosterEntry* writer = peers_.members.entry(version.dot.actor.node)) made.writer = writer->name;
        made.wall = version.wall;
        made.expires = version.expires;
        made.bytes = version.value.size();
        if (version.kind == VersionKind::value) made.hash = kit::hash64(version.value);
        made.request = version.request;
    }
    return out;
}

void KeyExplain::hear_request(const port::Turn& turn, NodeId from, const ExplainRequest& ask) {
    ExplainResponse failure;
    failure.ref = ask.ref;
    failure.epoch = catalogue_.ring()->epoch;
    Error error;
    if (closed_) error = fail(Code::closed, "this node is stopping");
    if (catalogue_.find(ask.key.table) == nullptr)
        error = fail(Code::not_found, "the table is not in this node's cluster metadata");
    if (serving_ >= serving_max)
        error = fail(Code::overloaded, kit::text(serving_, " explain requests from other nodes are already running"));
    if (!error.detail.empty()) {
        failure.fault = wire::Fault::of(error);
        return (void)peers_.send(turn, from, failure);
    }
    ++serving_;
    auto work = std::make_unique<KeyLookup>(engine_.snapshot(), ask.key, ask.owners);
    KeyLookup* look = work.get();
    const Instant until = turn.now.steady + ask.left;
    works_.start(turn, port::WorkQueue::read, until, std::move(work),
                 [this, look, from, ref = ask.ref, until](const port::Turn& later, const Result<void>& outcome) {
                     --serving_;
                     if (until < later.now.steady) return;
                     ExplainResponse answer;
                     answer.ref = ref;
                     if (!outcome) answer.fault = wire::Fault::of(outcome.error());
                     answer.epoch = catalogue_.ring()->epoch;
                     answer.entry = look->entry;
                     answer.owes = look->owes;
                     (void)peers_.send(later, from, answer);
                 });
}

}  // namespace ashlar::server
