// The client and admin handlers behind a real listener: what is answered without the node, what becomes a request to
// the node, and what closes the connection. A fake node answers at once.
#include <gtest/gtest.h>
#include <thrift/protocol/TBinaryProtocol.h>
#include <thrift/protocol/TCompactProtocol.h>
#include <thrift/transport/TBufferTransports.h>
#include <thrift/transport/TSocket.h>

#include <algorithm>
#include <thread>

#include "Ashlar.h"
#include "AshlarAdmin.h"
#include "host/api/client_handler.h"
#include "host/api/listener.h"
#include "host/api/reply_writer.h"
#include "host/config/flags.h"
#include "host/metrics/metrics.h"
#include "server/admin_api/admin_handler.h"
#include "server/inspect/calls.h"

namespace ashlar::host {
namespace {

namespace thrift_library = apache::thrift;

/// Answers a get with its own request, refuses puts, and returns the table of an admin request.
class AnsweringNode final : public EventSink {
public:
    AnsweringNode(Reactor& reactor, PendingCalls& calls) : reactor_(reactor), answers_(calls) {}
    const Now& now() override { return reactor_.now(); }
    void step(const port::Event& event) override {
        if (const auto* node_request = std::get_if<const port::Request*>(&event)) return serve(**node_request);
        if (const auto* node_request = std::get_if<const port::AdminRequest*>(&event)) administer(**node_request);
    }
    port::AdminRequest heard;  ///< the last request
    Duration left{0};          ///< time until its deadline

private:
    void administer(const port::AdminRequest& node_request) {
        heard = node_request;
        left = node_request.deadline - now().steady;
        const port::Ticket ticket = node_request.ticket;
        const port::AdminCall& call = node_request.call;
        if (const auto* create = call.as<port::CreateTable>())
            return answers_.answer(ticket, port::TableChanged{create->table});
        if (call.as<port::DropTable>() != nullptr || call.as<port::AlterTable>() != nullptr)
            return answers_.answer(ticket, port::TableChanged{});
        const auto* cancel = call.as<server::CancelJob>();
        answers_.answer(ticket, server::JobStarted{41 + (cancel != nullptr ? cancel->job : 0)});
    }
    void serve(const port::Request& node_request) {
        if (node_request.call == port::Call::put) {
            port::Failure failure;
            failure.error = fail(Code::no_space, "full");
            failure.retry_safe = true;
            return answers_.refuse(node_request.ticket, failure);
        }
        port::ReplyVersion version;
        version.value = node_request.item.key;
        port::Reply reply;
        reply.call = node_request.call;
        reply.item.values = {&version, 1};
        reply.item.context = node_request.table;
        std::vector<port::ReplyItem> items(node_request.items.size());
        for (std::size_t i = 0; i < items.size(); ++i) items[i].key = node_request.items[i].key;
        reply.items = items;
        answers_.reply(node_request.ticket, reply);
    }
    Reactor& reactor_;
    ReplyWriter answers_;
};

class SilentLog final : public Log {
public:
    void write(LogLevel, View) noexcept override {}
};

class HandlerTest : public ::testing::Test {
protected:
    HandlerTest()
        : node_(reactor_, calls_),
          client_handler_(calls_, node_,
                          ClientInfo{[] { return HelloFacts{"v", "c", 0, "n", Epoch{7}, 1, 100, 2, 3, 4, "p"}; },
                                     [this]() -> const Ring& { return ring_; },
                                     [this]() -> const std::vector<std::string>& { return addresses_; },
                                     [](const port::User&) { return UserFacts{}; }},
                          {}),
          admin_handler_(
              calls_, node_,
              server::AdminInfo{[](const port::User&, const port::Need&) { return port::Objection(); },
                                [this]() -> const ledger::State& { return state_; },
                                [this](bool) {
                                    server::StatusFacts f;
                                    f.ring = &ring_;
                                    f.state = "serving";
                                    f.counters = {{.name = "hints_stored", .value = 5, .formerly = "hints_kept"},
                                                  {"never_renamed", 6}};
                                    return f;
                                },
                                [this]() -> const std::vector<Config::Entry>& { return entries_; },
                                [] { return std::vector<server::PluginStatus>{}; },
                                [this] { return errands_; },
                                [this](const std::string& table) -> Result<server::OwnershipFacts> {
                                    if (table != "a") return fail(Code::not_found, "no such table");
                                    return server::OwnershipFacts{
                                        &ring_, "p", &tables_[0], {{NodeId{1}, 2, 900, 1000}}, {"n"}, addresses_};
                                },
                                [] {
                                    return std::optional(TableSizes{{TableId{0}, {5, 60}}});
                                },
                                {},
                                {},
                                []() -> const tables::TableUsage& {
                                    static const tables::TableUsage none;
                                    return none;
                                }}),
          clients_(ListenerContext{reactor_, client_handler_, budget_, meter_, log_}, "clients", {}),
          admin_(ListenerContext{reactor_, admin_handler_, budget_, meter_, log_}, "admin", {}) {
        ring_.epoch = state_.agreed.ring.epoch = Epoch{7};
        ring_.members = {Member{NodeId{1}, "dc", "r", 1}};
        ring_.claims = {Claim{0, NodeId{1}}, Claim{1, NodeId{1}}};
        addresses_ = {"here:1"};
        tables_.resize(2);
        server::AdminJob scrub;
        scrub.number = 5;
        scrub.scrub.bad.push_back({BadBlock{"f", 9, {}, "checksum"}, server::Healing::refilling});
        server::AdminJob repair;
        repair.number = 6;
        repair.kind = server::AdminJob::Kind::verify;
        repair.state = server::AdminJob::State::done;
        repair.repair.differing[NodeId{2}] = 3;
        repair.repair.silent.insert(NodeId{3});
        errands_.errands = {scrub, repair};
        errands_.names[NodeId{2}] = "n2";
        tables_[0].name = "a";
        tables_[1].name = "b";
        client_port_ = parse_address(*clients_.bind(*parse_address("127.0.0.1:0")))->port;
        admin_port_ = parse_address(*admin_.bind(*parse_address("127.0.0.1:0")))->port;
        EXPECT_TRUE(clients_.serve().has_value());
        EXPECT_TRUE(admin_.serve().has_value());
        reactor_.on_wake([this] { reactor_.stop(); });
        loop_ = std::thread([this] { reactor_.run(); });
    }
    ~HandlerTest() override {
        reactor_.wake();
        loop_.join();
    }
    template <class Client, class Protocol>
    std::unique_ptr<Client> client(std::uint16_t port) {
        auto socket = std::make_shared<thrift_library::transport::TSocket>("127.0.0.1", port);
        socket->setRecvTimeout(10'000);
        auto framed = std::make_shared<thrift_library::transport::TFramedTransport>(socket);
        framed->open();
        return std::make_unique<Client>(std::make_shared<Protocol>(framed));
    }

    Reactor reactor_;
    PendingCalls calls_;
    AnsweringNode node_;
    Ring ring_;
    std::vector<std::string> addresses_;
    ledger::State state_;
    std::vector<port::Table>& tables_ = state_.agreed.tables;
    server::JobFacts errands_;
    std::vector<Config::Entry> entries_{{"a.b", "1", "default"}};
    Metrics meter_;
    SilentLog log_;
    BufferBudget budget_;
    ClientHandler client_handler_;
    server::AdminHandler admin_handler_;
    Listener clients_;
    Listener admin_;
    std::uint16_t client_port_ = 0;
    std::uint16_t admin_port_ = 0;
    std::thread loop_;
};

void talk(thrift::AshlarClient& client) {
    thrift::HelloResponse hello;
    client.hello(hello, {});
    EXPECT_EQ(hello.status, 1);
    EXPECT_EQ(hello.epoch, 7);
    thrift::GetRequest get;
    get.table = "t";
    get.key = "k";
    thrift::GetResponse got;
    client.get(got, get);
    ASSERT_EQ(got.values.size(), 1u);
    EXPECT_EQ(got.values[0].value, "k");
    EXPECT_EQ(got.context, "t");
    get.__isset.options = true;
    get.options.__set_sync(9);
    EXPECT_THROW(client.get(got, get), thrift::StoreError) << "refused without asking the node";
    try {
        thrift::PutResponse put;
        client.put(put, {});
        FAIL() << "the node refuses puts";
    } catch (const thrift::StoreError& error) {
        EXPECT_EQ(error.error_code, 6);
        EXPECT_EQ(error.detail, "full");
        EXPECT_TRUE(error.retry_safe);
    }
    thrift::MultiGetRequest many;
    many.keys = {"x", "y"};
    thrift::MultiGetResponse items;
    client.multi_get(items, many);
    ASSERT_EQ(items.items.size(), 2u);
    EXPECT_EQ(items.items[1].key, "y");
    many.keys.assign(1025, "k");
    EXPECT_THROW(client.multi_get(items, many), thrift::StoreError) << "too many items are answered, not cut off";
    thrift::RingRequest ask;
    thrift::RingResponse ring;
    client.ring(ring, ask);
    EXPECT_EQ(ring.claims.size(), 2u);
    EXPECT_EQ(ring.claims[1].first, "0000000000000001");
    EXPECT_EQ(ring.members.at(0).address, "here:1");
    ask.__set_epoch(7);
    client.ring(ring, ask);
    EXPECT_EQ(ring.claims.size(), 0u) << "the client has this ring";
    ask.__set_addresses(ring.addresses);
    client.ring(ring, ask);
    EXPECT_EQ(ring.members.size(), 0u) << "and knows where its members are";
    ask.__set_addresses(ring.addresses + 1);
    client.ring(ring, ask);
    EXPECT_EQ(ring.members.size(), 1u) << "one has moved";
    EXPECT_EQ(ring.claims.size(), 2u);
}

TEST_F(HandlerTest, ServesClientsInBothProtocols) {
    auto binary = client<thrift::AshlarClient, thrift_library::protocol::TBinaryProtocol>(client_port_);
    talk(*binary);
    auto compact = client<thrift::AshlarClient, thrift_library::protocol::TCompactProtocol>(client_port_);
    talk(*compact);
    EXPECT_EQ(calls_.count(), 0u);
}

TEST_F(HandlerTest, UnknownMethodsAreSaidAndTheConnectionGoesOn) {
    auto admin = client<thrift::AshlarAdminClient, thrift_library::protocol::TBinaryProtocol>(client_port_);
    thrift::StatusResponse status;
    for (int i = 0; i < 3; ++i) {
        try {
            admin->status(status, {});
            FAIL() << "this port has no status";
        } catch (const thrift_library::TApplicationException& failure) {
            EXPECT_EQ(failure.getType(), thrift_library::TApplicationException::UNKNOWN_METHOD);
            EXPECT_STREQ(failure.what(), "unknown method 'status'");
        }
    }
}

TEST_F(HandlerTest, ServesOperators) {
    auto admin = client<thrift::AshlarAdminClient, thrift_library::protocol::TCompactProtocol>(admin_port_);
    thrift::StatusResponse status;
    admin->status(status, {});
    EXPECT_EQ(status.state, "serving");
    thrift::DescribeTablesRequest which;
    thrift::DescribeTablesResponse tables;
    admin->describe_tables(tables, which);
    EXPECT_EQ(tables.tables.size(), 2u);
    EXPECT_EQ(tables.tables[0].keys_here, 5);
    EXPECT_EQ(tables.tables[0].bytes_here, 60);
    which.__set_name("b");
    admin->describe_tables(tables, which);
    EXPECT_EQ(tables.tables.size(), 1u);
    which.__set_name("c");
    EXPECT_THROW(admin->describe_tables(tables, which), thrift::StoreError);
    thrift::OwnershipRequest owned;
    thrift::OwnershipResponse shares;
    EXPECT_THROW(admin->ownership(shares, owned), thrift::StoreError) << "there is no default table here";
    owned.table = "a";
    admin->ownership(shares, owned);
    EXPECT_EQ(shares.epoch, 7);
    EXPECT_EQ(shares.partitions, 2);
    ASSERT_EQ(shares.shares.size(), 1u);
    EXPECT_EQ(shares.shares[0].name, "n");
    EXPECT_EQ(shares.shares[0].claimed_ppm, 900);
    EXPECT_EQ(shares.shares[0].held_ppm, 1000);
    thrift::ConfigResponse config;
    admin->config(config, {});
    EXPECT_EQ(config.entries.at(0).origin, "default");
    thrift::CreateTableRequest create;
    create.name = "t";
    create.__set_ttl_s(9);
    thrift::Consistency level;
    level.level = 1;
    level.__set_replicas(2);
    create.__set_read_consistency(level);
    thrift::CreateTableResponse created;
    admin->create_table(created, create);
    EXPECT_EQ(created.table.ttl_s, 9);
    EXPECT_EQ(created.table.read_replicas, 2);
    create.__set_ttl_s(-1);
    EXPECT_THROW(admin->create_table(created, create), thrift::StoreError);
}

TEST_F(HandlerTest, ARenamedCounterIsReportedByBothNames) {
    auto admin = client<thrift::AshlarAdminClient, thrift_library::protocol::TCompactProtocol>(admin_port_);
    thrift::StatusResponse status;
    admin->status(status, {});
    ASSERT_EQ(status.counters.size(), 3u);
    EXPECT_EQ(status.counters[0].name + "=" + status.counters[0].text, "hints_stored=5");
    EXPECT_FALSE(status.counters[0].__isset.renamed_to);
    EXPECT_EQ(status.counters[1].name + "=" + status.counters[1].text, "hints_kept=5");
    EXPECT_EQ(status.counters[1].renamed_to, "hints_stored");
    EXPECT_EQ(status.counters[2].name, "never_renamed");
}

TEST_F(HandlerTest, ATableIsMadeInTheTimeThatItsClientWaits) {
    auto admin = client<thrift::AshlarAdminClient, thrift_library::protocol::TBinaryProtocol>(admin_port_);
    thrift::CreateTableRequest create;
    thrift::CreateTableResponse created;
    create.name = "t";
    admin->create_table(created, create);
    EXPECT_EQ(node_.left, seconds(10));
    create.__set_timeout_ms(1500);
    admin->create_table(created, create);
    EXPECT_EQ(node_.left, milliseconds(1500));
    thrift::DropTableRequest drop;
    thrift::DropTableResponse dropped;
    drop.__set_timeout_ms(70);
    admin->drop_table(dropped, drop);
    EXPECT_EQ(node_.left, milliseconds(70));
    create.__set_timeout_ms(0);
    EXPECT_THROW(admin->create_table(created, create), thrift::StoreError);
}

TEST_F(HandlerTest, TheFieldsOfAlterTableBecomeTheTextsOfSetTable) {
    auto admin = client<thrift::AshlarAdminClient, thrift_library::protocol::TBinaryProtocol>(admin_port_);
    thrift::CreateTableRequest alter;
    thrift::CreateTableResponse altered;
    alter.name = "t";
    alter.replicas = 2;
    alter.__set_ttl_s(0);
    alter.__set_blind_puts(true);
    admin->alter_table(altered, alter);
    EXPECT_EQ(node_.heard.call.as<port::AlterTable>()->settings,
              (kit::SettingTexts{{"replicas", "2"}, {"ttl", "0s"}, {"blind-puts", "true"}}));
    thrift::SetTableRequest set;
    set.create = true;
    set.settings.resize(1);
    set.settings[0].name = "readers";
    set.settings[0].text = "bob,ann";
    admin->set_table(altered, set);
    ASSERT_EQ(altered.table.settings.size(), 1u);
    EXPECT_EQ(altered.table.settings[0].text, "ann,bob");
    set.settings[0].name = "compression";
    EXPECT_THROW(admin->set_table(altered, set), thrift::StoreError) << "no table is made without a setting";
}

TEST_F(HandlerTest, TakesOrdersForLongWorkAndTellsHowFarItIs) {
    auto admin = client<thrift::AshlarAdminClient, thrift_library::protocol::TCompactProtocol>(admin_port_);
    thrift::ErrandResponse begun;
    thrift::RepairRequest repair;
    repair.__set_table("t");
    repair.__set_last("00000000000000FF");
    repair.__set_datacentre("east");
    repair.__set_dry_run(true);
    admin->repair(begun, repair);
    EXPECT_EQ(begun.errand, 41);
    const auto heard = *node_.heard.call.as<server::Repair>();
    EXPECT_EQ(heard.table, "t");
    EXPECT_EQ(heard.tokens, (TokenRange{0, 255}));
    EXPECT_EQ(heard.datacentre, "east");
    EXPECT_TRUE(heard.dry_run && !heard.as_first);
    repair.__set_first("0x00000000000001");
    EXPECT_THROW(admin->repair(begun, repair), thrift::StoreError);
    admin->scrub(begun, {});
    EXPECT_TRUE(node_.heard.call.as<server::Scrub>() != nullptr);
    thrift::CancelErrandRequest cancel;
    cancel.errand = 1;
    admin->cancel_errand(begun, cancel);
    EXPECT_EQ(begun.errand, 42);

    thrift::ErrandsResponse told;
    admin->errands(told, {});
    ASSERT_EQ(told.errands.size(), 2u);
    EXPECT_EQ(told.errands[0].kind, "scrub");
    EXPECT_EQ(told.errands[0].scrub.bad.at(0).healing, "refilling");
    EXPECT_EQ(told.errands[1].state, "done");
    const auto& replicas = told.errands[1].repair.replicas;
    ASSERT_EQ(replicas.size(), 2u);
    EXPECT_EQ(replicas[0].name, "n2");
    EXPECT_EQ(replicas[0].keys, 3);
    EXPECT_FALSE(replicas[0].silent);
    EXPECT_EQ(replicas[1].node, "0000000000000003");
    EXPECT_TRUE(replicas[1].silent);
    thrift::ErrandsRequest one;
    one.__set_errand(6);
    admin->errands(told, one);
    ASSERT_EQ(told.errands.size(), 1u);
    EXPECT_EQ(told.errands[0].errand, 6);
    one.__set_errand(7);
    EXPECT_THROW(admin->errands(told, one), thrift::StoreError);
}

TEST(Flags, AreReadAndRefused) {
    auto flags = parse_flags({"--config", "f", "--set", "a.b=c=d", "--plugins=/p", "--ready-file", "r"});
    ASSERT_TRUE(flags.has_value());
    EXPECT_EQ(flags->act, Flags::Act::serve);
    EXPECT_EQ(flags->config_file, "f");
    EXPECT_EQ(flags->set, (std::vector<std::string>{"a.b=c=d", "plugins.directory=/p"}));
    EXPECT_EQ(flags->ready_file, "r");
    EXPECT_EQ(parse_flags({"--check-config", "f"})->act, Flags::Act::check_config);
    EXPECT_EQ(parse_flags({"--check-config=f"})->config_file, "f");
    EXPECT_EQ(parse_flags({"--explain"})->act, Flags::Act::explain);
    EXPECT_FALSE(parse_flags({"--config"}).has_value());
    EXPECT_FALSE(parse_flags({"--conf", "x"}).has_value());
    EXPECT_FALSE(parse_flags({"stray"}).has_value());
}

}  // namespace
}  // namespace ashlar::host
