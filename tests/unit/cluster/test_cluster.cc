#include "test_cluster.h"

#include <iterator>

namespace ashlar::test {
namespace {

constexpr Duration step = milliseconds(10);

ledger::Agreed agreed_on(const ClusterOptions& cast) {
    ledger::Agreed agreed;
    std::vector<Member> members;
    for (std::uint32_t i = 0; i < cast.nodes * cast.datacentres; ++i)
        members.push_back(Member{NodeId{i + 1}, "dc" + std::to_string(i / cast.nodes + 1), "rack1", 1});
    PlanRequest request;
    request.members = members;
    agreed.ring = *EightClaims().plan(request);
    port::Table table;
    table.id = TableId{1};
    table.name = "default";
    table.replication.replicas = cast.replicas;
    table.resolver = cast.resolver;
    table.engine = "memory";
    table.group_by = cast.group_by;
    table.read = table.write = Consistency{Level::quorum, 0};
    agreed.tables.push_back(table);
    agreed.last_table = 1;
    return agreed;
}

}  // namespace

TestCluster::TestCluster(const ClusterOptions& cast) : cast_(cast) {
    ledger::Agreed agreed = agreed_on(cast);
    for (const Member& member : agreed.ring.members) {
        Casting casting{member.node, agreed, cast.resolver, cast.name_prefix + std::to_string(member.node.value),
                        cast.by_claims};
        if (cast.older.contains(static_cast<std::uint32_t>(member.node.value))) casting.protocol = wire::protocol_min;
        stages_.push_back(std::make_unique<TestNode>(cast.limits, casting));
    }
    run(seconds(5));
}

std::uint32_t TestCluster::come_home_empty(std::uint32_t node) {
    lose({node});
    const auto number = static_cast<std::uint32_t>(stages_.size() + 1);
    Casting casting{NodeId{number}, {}, cast_.resolver, cast_.name_prefix + std::to_string(node)};
    stages_.push_back(std::make_unique<TestNode>(cast_.limits, casting));
    at(number).now = at(1).now;
    at(number).detector.told[NodeId{node}] = PeerState::down;
    cut(node, number);
    for (int i = 0; i < 30 && at(number).node->ring().member(NodeId{number}) == nullptr; ++i) run(seconds(1));
    return number;
}

std::uint32_t TestCluster::add(wire::JoinMode mode) {
    const auto number = static_cast<std::uint32_t>(stages_.size() + 1);
    Casting casting{NodeId{number}, {}, cast_.resolver, {}, cast_.by_claims};
    casting.join = mode;
    if (cast_.older.contains(number)) casting.protocol = wire::protocol_min;
    stages_.push_back(std::make_unique<TestNode>(cast_.limits, casting));
    at(number).now = at(1).now;
    at(number).detector.told = at(1).detector.told;
    return number;
}

void TestCluster::scrap(std::uint32_t node) {
    stages_[node - 1].reset();
    tell(node, PeerState::down);
}

bool TestCluster::is_settled(std::uint32_t node) {
    return !at(node).ledger->state().agreed.move.any();
}

void TestCluster::carry(std::uint32_t from) {
    TestNode& stage = at(from);
    while (!stage.said.empty()) {
        TestNode::Said said = std::move(stage.said.front());
        stage.said.pop_front();
        auto to = static_cast<std::uint32_t>(std::stoul(said.to));
        if (!is_cut(from, to))
            letters_.push_back(Letter{from, to, said.channel, said.protocol, std::move(said.message)});
    }
}

void TestCluster::settle() {
    for (bool more = true; more;) {
        more = false;
        for (std::uint32_t i = 1; i <= stages_.size(); ++i) {
            if (stages_[i - 1] == nullptr) continue;
            at(i).settle();
            carry(i);
        }
        while (!letters_.empty()) {
            more = true;
            Letter letter = std::move(letters_.front());
            letters_.pop_front();
            if (stages_[letter.to - 1] == nullptr || stages_[letter.from - 1] == nullptr) continue;
            wire::Message message;
            if (!wire::decode(letter.message, message, letter.protocol)) std::abort();
            if (held_back_.contains(wire::name_of(message))) {
                on_the_way_.push_back(std::move(letter));
                continue;
            }
            ++said_[wire::name_of(message)];
            if (change_) change_(letter.from, message);
            const std::size_t kind = message.index();
            const bool repair = (kind >= wire::Message(wire::HashRequest{}).index() &&
                                 kind <= wire::Message(wire::SyncResult{}).index()) ||
                                (kind >= wire::Message(wire::GroupRequest{}).index() &&
                                 kind <= wire::Message(wire::GroupResult{}).index());
            if (repair) repair_bytes_ += letter.message.size();
            TestNode& stage = at(letter.to);
            const std::string proven = at(letter.from).name();
            stage.step(port::Heard{wire::Sender{NodeId{letter.from}, at(letter.from).ledger->state().life()},
                                   letter.channel, &message, proven});
            carry(letter.to);
        }
    }
}

void TestCluster::run(Duration time) {
    for (Duration passed{0}; passed < time; passed = passed + step) {
        settle();
        for (auto& stage : stages_) {
            if (stage == nullptr) continue;
            stage->pass(step);
            if (stage->woken_at <= stage->now.steady) stage->step(port::Woken{});
        }
    }
    settle();
}

Answer TestCluster::call(std::uint32_t node, port::Request request) {
    port::Ticket ticket = at(node).send(request);
    for (int i = 0; i < 1000; ++i) {
        settle();
        if (auto answer = at(node).take(ticket)) return *answer;
        run(step);
    }
    std::abort();
}

Answer TestCluster::strict_get(std::uint32_t node, View key, Consistency consistency) {
    port::Request request = TestNode::order_of(port::Call::get, key);
    request.consistency = consistency;
    request.strict = true;
    return call(node, request);
}

server::Explanation TestCluster::explain(std::uint32_t node, View key, Duration patience) {
    port::AdminRequest request{server::ExplainKey{"default", Bytes(key)}};
    request.deadline = at(node).now.steady + patience;
    port::Ticket ticket = at(node).ask(request);
    for (int i = 0; i < 1000; ++i) {
        settle();
        if (auto answer = at(node).take(ticket)) return answer->explanation.value();
        run(step);
    }
    std::abort();
}

Answer TestCluster::put(std::uint32_t node, View key, View value, Consistency consistency) {
    port::Request request = TestNode::put_request(key, value);
    request.consistency = consistency;
    return call(node, request);
}

Answer TestCluster::get(std::uint32_t node, View key, Consistency consistency) {
    port::Request request = TestNode::order_of(port::Call::get, key);
    request.consistency = consistency;
    return call(node, request);
}

void TestCluster::cut(std::uint32_t a, std::uint32_t b, bool is_cut) {
    std::pair<std::uint32_t, std::uint32_t> way{std::min(a, b), std::max(a, b)};
    if (!is_cut) {
        cuts_.erase(way);
        return;
    }
    cuts_.insert(way);
    at(a).step(port::LinkLost{NodeId{b}});
    at(b).step(port::LinkLost{NodeId{a}});
}

void TestCluster::isolate(std::uint32_t node, bool is_cut) {
    for (std::uint32_t other = 1; other <= stages_.size(); ++other)
        if (other != node) cut(node, other, is_cut);
}

void TestCluster::let_go() {
    held_back_.clear();
    letters_.insert(letters_.begin(), std::make_move_iterator(on_the_way_.begin()),
                    std::make_move_iterator(on_the_way_.end()));
    on_the_way_.clear();
}

void TestCluster::tell(std::uint32_t node, PeerState state) {
    for (auto& stage : stages_)
        if (stage != nullptr) stage->detector.told[NodeId{node}] = state;
}

void TestCluster::lose(std::initializer_list<std::uint32_t> nodes) {
    for (std::uint32_t node : nodes) {
        isolate(node);
        tell(node, PeerState::down);
    }
    run(seconds(4));
}

void TestCluster::bring_back(std::uint32_t node) {
    isolate(node, false);
    tell(node, PeerState::alive);
    run(seconds(8));
}

std::uint64_t TestCluster::said(const std::string& name) const {
    auto at = said_.find(name);
    return at == said_.end() ? 0 : at->second;
}

port::Request overwriting(View value) {
    port::Request request = TestNode::put_request("key", value);
    request.item.overwrite = true;
    return request;
}

std::string held(TestCluster& cluster, std::uint32_t node, View key) {
    return cluster.strict_get(node, key, one).value();
}

std::uint64_t owed(TestCluster& cluster, std::uint32_t by, std::uint32_t to) {
    auto hints = cluster.at(by).node->facts().hints;
    auto at = hints.find(NodeId{to});
    return at == hints.end() ? 0 : at->second.entries;
}

}  // namespace ashlar::test
