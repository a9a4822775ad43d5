#include "replica_stage.h"

#include <algorithm>

#include "kit/text.h"

namespace ashlar::sim {

ReplicaStage::ReplicaStage(Cast cast, Sabotage sabotage, bool verbose) : KeyStage(cast, sabotage, verbose) {
    port::CreateTable order{{kit::unsaid_table(), {}, table}};
    order.table.group_by = "/";
    begin(std::move(order));
}

bool ReplicaStage::holds_back(std::size_t from, std::size_t to, const wire::Message& message) {
    if (!delivers_hints_ && std::holds_alternative<wire::PushHint>(message)) return true;
    return std::ranges::any_of(rules_, [&](const Rule& rule) { return rule(from, to, message); });
}

OwnedOrder ReplicaStage::order(port::Call call, Level level, const Bytes& value) const {
    OwnedOrder out;
    out.call = call;
    out.table = table;
    out.item.key = key_;
    out.item.value = value;
    out.consistency = Consistency{level, 0};
    out.strict = true;
    out.timeout = seconds(2);
    return out;
}

OwnedAnswer ReplicaStage::ask(std::size_t via, const OwnedOrder& order) {
    trace_.note(agenda_.now(), "STAGE n", via, " is asked, call ", static_cast<int>(order.call), " ", order.item.value);
    const auto answer = std::make_shared<std::optional<OwnedAnswer>>();
    at(via).send(order, [answer](const OwnedAnswer& given) { *answer = given; });
    wait_until(patience, [&answer] { return answer->has_value(); });
    wait(milliseconds(100));  // Lets the messages reach the replicas that the quorum did not need.
    OwnedAnswer lost;
    lost.kind = OwnedAnswer::Kind::lost;
    const OwnedAnswer out = answer->value_or(lost);
    trace_.note(agenda_.now(), "STAGE answer of kind ", static_cast<int>(out.kind), " ", out.failure.error.detail);
    return out;
}

OwnedAnswer ReplicaStage::require(std::size_t via, const OwnedOrder& order) {
    OwnedAnswer answer = ask(via, order);
    if (answer.kind != OwnedAnswer::Kind::reply) complain("a request fails: " + answer.failure.error.detail);
    return answer;
}

void ReplicaStage::put(const Places& reached, const Bytes& value) {
    withhold([&reached](std::size_t, std::size_t to, const wire::Message& message) {
        return !reached.contains(to) && std::holds_alternative<wire::WriteRequest>(message);
    });
    require(*reached.begin(), order(port::Call::put, reached.size() == 1 ? Level::one : Level::quorum, value));
    rules_.pop_back();
}

void ReplicaStage::fill(std::size_t keys, std::size_t value_bytes) {
    OwnedOrder filler = order(port::Call::put, Level::all, Bytes(value_bytes, 'x'));
    for (std::size_t i = 0; i < keys; ++i) {
        filler.item.key = kit::text("filler-", fillers_++);
        at(0).send(filler, [](const OwnedAnswer&) {});
    }
}

Machine::Held ReplicaStage::held(std::size_t place, View key) {
    const auto found = at(place).held(table, key.empty() ? View(key_) : key, at(place).wall());
    return found ? *found : Machine::Held{};
}

bool ReplicaStage::holds(std::size_t place, const Bytes& value) {
    return std::ranges::count(held(place).values, value) != 0;
}

void ReplicaStage::expect(bool is_correct, const std::string& anomaly) {
    if (is_correct || !outcome_.anomaly.empty()) return;
    trace_.note(agenda_.now(), "ANOMALY ", anomaly);
    outcome_.anomaly = anomaly;
}

void ReplicaStage::expect_values(std::size_t via, Level level, const Values& expected) {
    const std::vector<Bytes> found = require(via, order(port::Call::get, level)).item.values;
    std::string anomaly = "a read returns the values";
    for (const Bytes& value : found) anomaly += kit::text(" '", value, "'");
    expect(std::ranges::is_permutation(found, expected), anomaly);
}

void ReplicaStage::expect_value_or_failure(std::size_t via, Level level, const Bytes& value) {
    const OwnedAnswer read = ask(via, order(port::Call::get, level));
    expect(read.kind != OwnedAnswer::Kind::reply || std::ranges::count(read.item.values, value) != 0,
           kit::text("a read misses the acknowledged value '", value, "'"));
}

}  // namespace ashlar::sim
