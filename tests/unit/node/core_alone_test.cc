// Tests the core without kernel/features, kernel/host and server/, which this program does not link. A module that is
// defined entirely in this file adds a message and an admin call to the core.
#include <gtest/gtest.h>

#include <deque>
#include <optional>

#include "dotted_version_vector.h"
#include "faulty_disk.h"
#include "memory.h"
#include "node/entry_joiner.h"
#include "node/node.h"
#include "plain_host.h"
#include "test_parts.h"
#include "wire/fields.h"

namespace ashlar::echo {

/// A test message that is sent to another node, which returns it with `is_response` set.
struct Echo {
    wire::Ref ref;
    bool is_response = false;
    std::vector<NodeId> path;
    static const wire::MessageType type;
};

template <class Io, class M>
void fields(Io& io, M& m, const Echo*) {
    io.number(m.ref.value);
    io.flag(m.is_response);
    wire::nodes_fields(io, m.path);
}

const wire::MessageType Echo::type = wire::describe<Echo>(200, "echo", wire::protocol_max);

namespace {

struct AskEcho {
    NodeId node;
    port::Need need() const { return {kit::right::operate, "ask for an echo"}; }
};
struct EchoReport {
    std::vector<NodeId> path;
};

class EchoModule final : public node::Module {
public:
    EchoModule(const node::Metadata& metadata, const node::Peers& peers)
        : self_(metadata.catalogue.self()), peers_(peers) {}

    bool administer(const port::Turn& turn, const port::AdminRequest& request) override {
        const auto* call = request.call.as<AskEcho>();
        if (call != nullptr) (void)peers_.send(turn, call->node, Echo{{request.ticket.value}, false, {self_}});
        return call != nullptr;
    }
    wire::MessageTypes messages() const override { return wire::types_of<Echo>(); }
    void hear(const port::Turn& turn, NodeId from, const wire::Message& message) override {
        Echo echo = *wire::get_if<Echo>(message);
        if (echo.is_response) return turn.effects.answer(port::Ticket{echo.ref.value}, EchoReport{echo.path});
        echo.is_response = true;
        echo.path.push_back(self_);
        (void)peers_.send(turn, from, echo);
    }

private:
    const NodeId self_;
    const node::Peers peers_;
};

/// A single node that keeps the outcome of its last call, and the bytes of the last message that it sent on the link.
class BareNode final : private port::Effects {
public:
    explicit BareNode(std::uint64_t seed, std::uint64_t resolver_capabilities = 0) : host_(disk_, joiner_, seed) {
        node::Parts parts;
        parts.identity.name = "bare";
        parts.identity.partitioner = "eight_claims";
        parts.identity.engine = parts.engine_name = "memory";
        parts.identity.default_resolver = parts.default_resolver = resolver_name;
        parts.identity.resolvers = {resolver_name};
        EXPECT_TRUE(node::prepare(*ledger_, parts.identity, host_.random(), partitioner_));
        EXPECT_TRUE(node::start_incarnation(*ledger_));
        parts.partitioner = &partitioner_;
        parts.replicator = &replicator_;
        parts.detector = &detector_;
        parts.resolvers[resolver_name] = &resolver_;
        parts.resolver_capabilities[resolver_name] = resolver_capabilities;
        parts.engine = engine_.get();
        parts.ledger = ledger_.get();
        parts.log = &host_.log();
        parts.meter = &host_.meter();
        parts.random = &host_.random();
        node_.emplace(std::move(parts));
    }

    NodeId id() const { return ledger_->state().node; }
    void attach_echo() { node_->attach(std::make_unique<EchoModule>(node_->metadata(), node_->peers())); }
    void call(port::Call kind, View key, View value = {}) {
        const port::Following following;
        port::Request request;
        request.call = kind;
        request.table = "default";
        request.item.key = key;
        request.item.value = value;
        request.following = &following;
        request.deadline = now_.steady + seconds(5);
        handle(&request);
    }
    void administer(const port::AdminRequest& request) { handle(&request); }
    void receive_from(const BareNode& other) {
        wire::Message message;
        ASSERT_TRUE(wire::decode(other.sent, message));
        handle(port::Heard{{other.id(), 1}, port::Channel::link, &message});
    }

    std::optional<std::vector<Bytes>> values;
    std::optional<Code> refusal;
    std::optional<port::AdminAnswer> answered;
    Bytes sent;

private:
    /// Passes the event to the node, and then runs all the work that it causes.
    void handle(const port::Event& event) {
        values.reset();
        refusal.reset();
        node_->step(now_, event, *this);
        for (node_->step(now_, port::TurnEnded{}, *this); !works_.empty();
             node_->step(now_, port::TurnEnded{}, *this)) {
            const auto [work_id, work] = works_.front();
            works_.pop_front();
            work->run();
            node_->step(now_, port::WorkDone{work_id}, *this);
        }
    }
    void reply(port::Ticket, const port::Reply& reply) override {
        values.emplace();
        for (const port::ReplyVersion& version : reply.item.values) values->emplace_back(version.value);
    }
    void refuse(port::Ticket, const port::Failure& failure) override { refusal = failure.error.code; }
    void answer(port::Ticket, const port::AdminAnswer& answer) override { answered = answer; }
    bool send(const port::Peer&, port::Channel channel, const wire::Message& message) override {
        if (channel != port::Channel::link) return false;
        sent.clear();
        wire::encode(message, sent);
        return true;
    }
    void run(port::WorkQueue, port::WorkId work_id, Work& work, Instant) override {
        works_.emplace_back(work_id, &work);
    }
    void wake_at(Instant) override {}
    void stopped() override {}

    static constexpr const char* resolver_name = "dotted_version_vector";
    const Now now_{Instant{1'000'000}, WallTime{1'700'000'000'000'000}};
    sim::FaultyDisk disk_;
    test::EightClaims partitioner_;
    test::FirstMembers replicator_;
    test::Trusting detector_;
    dotted_version_vector::DottedVersionVector resolver_;
    node::EntryJoiner joiner_{std::map<std::string, ConflictResolver*>{{resolver_name, &resolver_}}};
    sim::PlainHost host_;
    std::unique_ptr<StorageEngine> engine_ = std::move(*memory::make(host_, test::defaults(memory::settings)));
    std::unique_ptr<ledger::Ledger> ledger_ = std::move(*ledger::Ledger::open(disk_));
    std::optional<node::Node> node_;
    std::deque<std::pair<port::WorkId, Work*>> works_;
};

TEST(CoreAlone, ServesAPutAndAGet) {
    BareNode node(1);
    node.call(port::Call::put, "key", "value");
    EXPECT_TRUE(node.values.has_value());
    node.call(port::Call::get, "key");
    EXPECT_EQ(node.values, std::vector<Bytes>{"value"});
}

TEST(CoreAlone, RejectsTheCallsOfModulesThatAreNotAttached) {
    BareNode node(1);
    node.call(port::Call::wait_for_write, "key");
    EXPECT_EQ(node.refusal, Code::unsupported);
    node.administer({AskEcho{}});
    EXPECT_EQ(node.refusal, Code::unsupported);
}

TEST(CoreAlone, RejectsAWriteToASerialTableWithoutTheSerialModule) {
    BareNode node(1, ordered_by_leader);
    node.call(port::Call::put, "key", "value");
    EXPECT_EQ(node.refusal, Code::unsupported);
}

TEST(CoreAlone, DoesNotKnowTheMessagesOfModulesThatAreNotLinked) {
    for (const std::uint8_t number : {21, 42, 48, 54, 56})
        EXPECT_FALSE(wire::is_known_kind(number, wire::protocol_max));
}

TEST(CustomModule, AddsAMessageAndAnAdminCall) {
    BareNode first(1), second(2);
    first.attach_echo();
    second.attach_echo();
    first.administer({AskEcho{second.id()}});
    second.receive_from(first);
    EXPECT_FALSE(first.answered.has_value());
    first.receive_from(second);
    ASSERT_TRUE(first.answered.has_value());
    ASSERT_NE(first.answered->as<EchoReport>(), nullptr);
    EXPECT_EQ(first.answered->as<EchoReport>()->path, (std::vector{first.id(), second.id()}));
}

TEST(CustomModule, AModulesMessageIsValidatedLikeAMessageOfTheCore) {
    const Echo echo{{7}, false, {NodeId{1}}};
    Bytes bytes, oversized;
    wire::encode(echo, bytes);
    wire::encode(Echo{{7}, false, std::vector<NodeId>(wire::members_max + 1)}, oversized);
    wire::Message message;
    EXPECT_TRUE(wire::decode(bytes, message));
    EXPECT_STREQ(wire::name_of(message), "echo");
    EXPECT_FALSE(wire::decode(bytes + "x", message));
    EXPECT_FALSE(wire::decode(View(bytes).substr(0, bytes.size() - 1), message));
    EXPECT_FALSE(wire::decode(oversized, message));
    EXPECT_FALSE(wire::decode(bytes, message, wire::protocol_max - 1));
    EXPECT_FALSE(wire::is_known(echo, wire::protocol_max - 1));
}

TEST(CustomModuleDeathTest, TwoMessagesCannotShareANumber) {
    EXPECT_DEATH(wire::describe<Echo>(1, "other", wire::protocol_max), "every message has a number of its own");
}

}  // namespace
}  // namespace ashlar::echo
