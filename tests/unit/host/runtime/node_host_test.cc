// Checks that the kernel is a complete store by itself. This program does not link anything from server/.
#include "host/runtime/node_host.h"

#include <gtest/gtest.h>
#include <thrift/protocol/TBinaryProtocol.h>
#include <thrift/transport/TBufferTransports.h>
#include <thrift/transport/TSocket.h>

#include <csignal>
#include <fstream>
#include <thread>

#include "../scratch.h"
#include "Ashlar.h"
#include "base/seeded_random.h"
#include "host/metrics/metrics.h"

namespace ashlar::host {
namespace {

/// Stores a value through the client API and returns the values that a get then finds.
std::vector<std::string> put_and_get(const std::string& address) {
    namespace transport = apache::thrift::transport;
    auto socket = std::make_shared<transport::TSocket>("127.0.0.1", std::stoi(address.substr(address.rfind(':') + 1)));
    socket->setRecvTimeout(60'000);
    auto frames = std::make_shared<transport::TFramedTransport>(socket);
    frames->open();
    thrift::AshlarClient client(std::make_shared<apache::thrift::protocol::TBinaryProtocol>(frames));
    thrift::PutRequest put;
    put.__set_table("default");
    put.__set_key("greeting");
    put.__set_value("hello");
    thrift::PutResponse written;
    client.put(written, put);
    thrift::GetRequest get;
    get.__set_table("default");
    get.__set_key("greeting");
    thrift::GetResponse found;
    client.get(found, get);
    std::vector<std::string> values;
    for (const auto& version : found.values) values.push_back(version.value);
    return values;
}

TEST(NodeHost, ServesAPutAndAGetWithoutTheServerLayer) {
    const test::Scratch scratch;
    const std::string data = scratch.path() + "/data", file = scratch.path() + "/ashlar.yaml";
    std::ofstream(file) << "node: {data_directory: " << data << "}\n"
                        << "listen: {clients: '127.0.0.1:0'}\n"
                        << "plugins: {directory: " PLUGIN_DIRECTORY "}\n";
    const auto flags = parse_flags({"--config", file});
    ASSERT_TRUE(flags) << flags.error().detail;
    auto setup = read_setup(*flags);
    ASSERT_TRUE(setup) << setup.error().detail;
    const auto meter = std::make_shared<Metrics>();
    ConsoleLog log(LogLevel::error, meter);
    base::SeededRandom random(1);
    auto directory = DataDirectory::open(data, 64);
    ASSERT_TRUE(directory) << directory.error().detail;
    const auto plugins = PluginSet::make(*setup, log, *meter, random);
    ASSERT_TRUE(plugins) << plugins.error().detail;
    const auto ledger = ledger::Ledger::open(*directory->own);
    ASSERT_TRUE(ledger) << ledger.error().detail;
    Reactor reactor;
    PortSecurity security(reactor, log);

    NodeHost host(*setup, **plugins, *directory, **ledger, reactor, security, log, *meter, random);
    ASSERT_TRUE(host.bind());
    const auto started = host.start({});
    ASSERT_TRUE(started) << started.error().detail;
    ASSERT_TRUE(host.serve());
    std::vector<std::string> values;
    std::thread client([&] {
        EXPECT_NO_THROW(values = put_and_get(host.clients_at()));
        std::raise(SIGTERM);
    });
    host.loop().run();
    client.join();

    EXPECT_EQ(values, std::vector<std::string>{"hello"});
    EXPECT_TRUE((*ledger)->state().clean);
}

}  // namespace
}  // namespace ashlar::host
