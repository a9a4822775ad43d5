// A playground's command line and its layout: what is asked for, and which nodes come of it.
#include <gtest/gtest.h>

#include <chrono>
#include <fstream>

#include "playground/layout.h"
#include "playground/options.h"
#include "playground/watch.h"
#include "test_folder.h"

namespace ashlar::cli {
namespace {

TypedPlayground typed(int nodes, int datacentres) {
    TypedPlayground out;
    out.nodes = nodes;
    out.datacentres = datacentres;
    return out;
}

play::Layout laid(const Playground& wanted) {
    std::uint16_t port = 20'000;
    return play::lay_out(wanted, "/room", "/bin/ashlard", [&] { return port++; });
}

TEST(PlaygroundArguments, DefaultsAreThreeNodesInOneDataCentre) {
    Playground out;
    EXPECT_FALSE(finish_playground({}, out));
    EXPECT_EQ(out.nodes, 3);
    EXPECT_EQ(out.datacentres, 1);
    EXPECT_TRUE(out.addresses.empty());
}

TEST(PlaygroundLayout, ApiPortsAvoidThoseOfStoppedNodesAndAreKeptUnlessTheApiIsOff) {
    Playground wanted;
    ASSERT_FALSE(finish_playground(typed(2, 1), wanted));
    play::Layout layout = laid(wanted);
    std::uint16_t port = 20'000;
    const auto next_port = [&port] { return port++; };
    play::assign_api_ports(layout, wanted, next_port);
    EXPECT_EQ(layout.nodes[0].api.text(), "127.0.0.1:20010");
    play::Layout kept = *play::parse_layout(play::json_layout(layout));
    play::assign_api_ports(kept, wanted, next_port);
    EXPECT_TRUE(kept == layout);

    wanted.settings = {{"listen.api", ""}};
    play::assign_api_ports(kept, wanted, next_port);
    EXPECT_TRUE(kept == laid(wanted));
    EXPECT_EQ(play::config_of(kept, kept.nodes[0], wanted.settings), play::config_of(kept, kept.nodes[0], {}));
}

TEST(PlaygroundFiles, AConfigurationThatSomebodyHasChangedIsPutAside) {
    const TestFolder folder;
    Playground wanted;
    ASSERT_FALSE(finish_playground(typed(2, 1), wanted));
    std::uint16_t port = 20'000;
    const play::Layout layout = play::lay_out(wanted, folder / "mine", "/bin/ashlard", [&] { return port++; });
    EXPECT_TRUE(play::put_edits_aside(layout).empty()) << "nothing is there yet";
    ASSERT_TRUE(play::write_layout(layout, {}));
    EXPECT_TRUE(play::put_edits_aside(layout).empty());
    const std::string& edited = layout.nodes[1].config;
    std::ofstream(edited) << "storage_engine: {use: memory}\n";
    std::filesystem::last_write_time(edited, std::filesystem::file_time_type::clock::now() + std::chrono::seconds(1));
    EXPECT_EQ(play::put_edits_aside(layout), std::vector<std::string>{edited + ".old"});
    ASSERT_TRUE(play::write_layout(layout, {}));
    std::string line;
    std::getline(std::ifstream(edited + ".old"), line);
    EXPECT_EQ(line, "storage_engine: {use: memory}");
    EXPECT_TRUE(play::put_edits_aside(layout).empty());
}

TEST(PlaygroundArguments, NumbersHaveBounds) {
    Playground out;
    EXPECT_FALSE(finish_playground(typed(8, 4), out));
    for (auto [nodes, datacentres] : {std::pair{0, 1}, {1, 0}, {-1, 1}, {33, 1}, {1, 33}, {9, 4}, {2'000'000'000, 2}}) {
        EXPECT_TRUE(finish_playground(typed(nodes, datacentres), out)) << nodes << " x " << datacentres;
    }
}

TEST(PlaygroundArguments, OneAddressForEachNode) {
    TypedPlayground given = typed(2, 1);
    for (const char* bad : {"10.0.0.1", "10.0.0.1,10.0.0.1", "10.0.0.1,,10.0.0.2", "10.0.0.1,10.0.0.2,10.0.0.3"}) {
        given.addresses = bad;
        Playground unused;
        EXPECT_TRUE(finish_playground(given, unused)) << bad;
    }
    given.addresses = "10.0.0.1,10.0.0.2";
    Playground out;
    ASSERT_FALSE(finish_playground(given, out));
    EXPECT_EQ(laid(out).nodes[1].background, (Endpoint{"10.0.0.2", 7314}));
}

TEST(PlaygroundArguments, SettingsHaveNamesAndTheLayoutsOwnAreRefused) {
    TypedPlayground given;
    for (const char* bad : {"", "sync", "sync.mode", "=x", "sync.=x", ".mode=x", "x=a.b", "node.name=x",
                            "listen.clients=127.0.0.1:1", "cluster.expect=1", "cluster.initial_size=1"}) {
        given.settings = {bad};
        Playground unused;
        EXPECT_TRUE(finish_playground(given, unused)) << bad;
    }
    given.settings = {"sync.mode=interval", "cluster.name=a=b"};
    Playground out;
    ASSERT_FALSE(finish_playground(given, out));
    EXPECT_EQ(out.settings[1], (std::pair<std::string, std::string>{"cluster.name", "a=b"}));
    EXPECT_EQ(laid(out).cluster, "a=b");
}

TEST(PlaygroundArguments, WhatIsOnlyPreparedMustStay) {
    TypedPlayground given;
    given.prepare = true;
    Playground out;
    EXPECT_TRUE(finish_playground(given, out));
    given.keep = "room";
    EXPECT_FALSE(finish_playground(given, out));
}

TEST(PlaygroundArguments, WhatMakesNoSenseTogetherIsRefused) {
    TypedPlayground given;
    Playground out;
    given.scale = "auto";
    const auto bad = finish_playground(given, out);
    ASSERT_TRUE(bad) << "nobody can be taken in";
    EXPECT_NE(bad->sentence.find("--waiting 3"), std::string::npos) << bad->sentence;
    given.waiting = 3;
    EXPECT_FALSE(finish_playground(given, out));
    EXPECT_TRUE(out.scales);
    given.scale = "down";
    EXPECT_TRUE(finish_playground(given, out));
    given.scale.clear();
    given.load = given.prepare = true;
    given.keep = "room";
    EXPECT_TRUE(finish_playground(given, out)) << "nothing runs that could take it";
    given.load = false;
    EXPECT_FALSE(finish_playground(given, out));
    given.waiting = 30;
    EXPECT_TRUE(finish_playground(given, out)) << "33 nodes";
}

TEST(PlaygroundArguments, WhoOnlyOpensThePageSeesTheClusterGrow) {
    TypedPlayground given;
    given.open = true;
    Playground out;
    ASSERT_FALSE(finish_playground(given, out));
    EXPECT_TRUE(out.load && out.scales);
    EXPECT_EQ(out.waiting, 3);
    given.nodes = 31;
    ASSERT_FALSE(finish_playground(given, out));
    EXPECT_EQ(out.waiting, 1) << "as many as there is room for";
    given.nodes = 3;
    given.addresses = "10.0.0.1,10.0.0.2,10.0.0.3";
    ASSERT_FALSE(finish_playground(given, out)) << "no more nodes than have an address";
    EXPECT_FALSE(out.scales);
    given.addresses.clear();
    given.waiting = 0;
    ASSERT_FALSE(finish_playground(given, out));
    EXPECT_FALSE(out.scales || out.any_waiting);
    EXPECT_EQ(out.waiting, 0);
}

TEST(PlaygroundLayout, ThoseThatWaitAreNotInTheFirstRing) {
    Playground wanted;
    wanted.nodes = 1;
    wanted.datacentres = 2;
    wanted.waiting = 2;
    const play::Layout layout = laid(wanted);
    ASSERT_EQ(layout.nodes.size(), 6u);
    EXPECT_EQ(layout.founders(), 2u);
    std::string places;
    for (const play::NodePlace& node : layout.nodes)
        places += node.name + " " + node.datacentre + "/" + node.rack + (node.waits ? " waits\n" : "\n");
    EXPECT_EQ(places, "n1 dc1/r1\nn2 dc2/r1\nn3 dc1/r2 waits\nn4 dc1/r3 waits\nn5 dc2/r2 waits\nn6 dc2/r3 waits\n");
    EXPECT_NE(play::config_of(layout, layout.nodes[0], {}).find("\"initial_size\":\"2\""), std::string::npos);
    const std::string config = play::config_of(layout, layout.nodes[4], {});
    EXPECT_NE(config.find("\"join\":\"manual\""), std::string::npos) << config;
    EXPECT_EQ(config.find("initial_size"), std::string::npos) << config;
    EXPECT_NE(config.find("\"seeds\":\"127.0.0.1:20003,127.0.0.1:20008\""), std::string::npos) << config;
    EXPECT_EQ(play::all_endpoints(layout, &play::NodePlace::clients), "127.0.0.1:20000,127.0.0.1:20005");
    const auto again = play::parse_layout(play::json_layout(layout));
    ASSERT_TRUE(again);
    EXPECT_EQ(*again, layout);
}

TEST(PlaygroundLayout, NodesAreInEachDataCentreOnRacksOfTheirOwn) {
    Playground wanted;
    wanted.nodes = 2;
    wanted.datacentres = 2;
    play::Layout layout = laid(wanted);
    ASSERT_EQ(layout.nodes.size(), 4u);
    EXPECT_EQ(layout.nodes[1].datacentre, "dc1");
    EXPECT_EQ(layout.nodes[2].datacentre, "dc2");
    EXPECT_EQ(layout.nodes[2].name, "n3");
    EXPECT_EQ(layout.nodes[2].rack, "r1");
    EXPECT_EQ(layout.nodes[3].rack, "r2");
    std::string config = play::config_of(layout, layout.nodes[3], {});
    EXPECT_NE(config.find("\"datacentre_aware\""), std::string::npos) << config;
    // The first of each data centre is asked for the others.
    EXPECT_NE(config.find("\"seeds\":\"127.0.0.1:20003,127.0.0.1:20013\""), std::string::npos) << config;
    EXPECT_NE(config.find("\"initial_size\":\"4\""), std::string::npos) << config;
}

TEST(PlaygroundLayout, ANodeAloneHasNoPortsForOthers) {
    Playground wanted;
    wanted.nodes = 1;
    play::Layout layout = laid(wanted);
    std::string config = play::config_of(layout, layout.nodes[0], {});
    EXPECT_EQ(config.find("seeds"), std::string::npos) << config;
    EXPECT_EQ(config.find("background"), std::string::npos) << config;
}

TEST(PlaygroundLayout, SettingsOfPluginsAreSectionsInSections) {
    play::Layout layout = laid({});
    std::string config = play::config_of(layout, layout.nodes[0],
                                         {{"storage_engine.use", "lsm"}, {"storage_engine.lsm.block_bytes", "8 KiB"}});
    EXPECT_NE(config.find("storage_engine: {\"use\":\"lsm\",\"lsm\":{\"block_bytes\":\"8 KiB\"}}"), std::string::npos)
        << config;
}

TEST(PlaygroundLayout, OneThatWasMadeBeforeNodesHadAPortForMonitoringIsRead) {
    boost::json::object before = play::json_layout(laid({}));
    for (boost::json::value& node : before["nodes"].as_array()) node.as_object().erase("http");
    auto read = play::parse_layout(before);
    ASSERT_TRUE(read);
    EXPECT_EQ(read->nodes[0].http, (Endpoint{"127.0.0.1", 0}));
}

TEST(PlaygroundLayout, WithKeysEachNodeHasItsOwn) {
    Playground wanted;
    wanted.secure = true;
    const play::Layout layout = laid(wanted);
    const std::string config = play::config_of(layout, layout.nodes[1], {});
    EXPECT_NE(config.find("\"mode\":\"required\""), std::string::npos) << config;
    EXPECT_NE(config.find(layout.directory + "/keys/node-n2.pem"), std::string::npos) << config;
    EXPECT_EQ(play::config_of(laid({}), layout.nodes[1], {}).find("security"), std::string::npos);
}

TEST(PlaygroundScene, PromisesAnEndWithinMinutesOnlyForFewNodes) {
    Playground wanted;
    wanted.load = wanted.scales = true;
    const auto says = [&wanted](const char* words) { return play::scene_of(wanted).find(words) != std::string::npos; };
    wanted.waiting = 3;
    EXPECT_TRUE(says("within three minutes"));
    wanted.datacentres = 2;
    EXPECT_TRUE(says("The demo ends once the cluster has shrunk again"));
    wanted.open = true;
    EXPECT_TRUE(says("until you press Ctrl-C"));
    EXPECT_FALSE(says("The demo ends"));
}

TEST(PlaygroundLayout, IsReadBackAsItWasWritten) {
    Playground wanted;
    wanted.datacentres = 2;
    wanted.secure = true;
    play::Layout layout = laid(wanted);
    auto again = play::parse_layout(play::json_layout(layout));
    ASSERT_TRUE(again);
    EXPECT_EQ(*again, layout);
    boost::json::object broken = play::json_layout(layout);
    broken.erase("nodes");
    EXPECT_FALSE(play::parse_layout(broken));
    EXPECT_FALSE(play::parse_layout(boost::json::value(nullptr)));
}

}  // namespace
}  // namespace ashlar::cli
