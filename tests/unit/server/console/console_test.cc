// Tests the console's request guard and its JSON responses.
#include <gtest/gtest.h>

#include <boost/json.hpp>

#include "kit/text.h"
#include "server/console/change_json.h"
#include "server/console/client_times.h"
#include "server/console/console_file.h"
#include "server/console/console_routes.h"
#include "server/console/key_json.h"
#include "server/console/request_guard.h"

namespace ashlar::server {
namespace {

namespace json = boost::json;

struct Asked {
    const char* what;
    HttpRequest request;
    unsigned status;  ///< 0 if the request is allowed.
};

HttpRequest get(View path, View host, View fetch_site = {}) {
    HttpRequest out;
    out.path = path;
    out.host = host;
    out.fetch_site = fetch_site;
    return out;
}

HttpRequest post(View host, View type, View origin = {}) {
    HttpRequest out = get("/api/v1/key", host);
    out.is_post = true;
    out.content_type = type;
    out.origin = origin;
    return out;
}

TEST(ConsoleGuard, RejectsCrossSiteRequestsAndUnknownHostNames) {
    constexpr View json_type = "application/json";
    for (const Asked& asked : std::initializer_list<Asked>{
             {"by address", get("/", "127.0.0.1:7315"), 0},
             {"by address of IPv6", get("/", "[::1]:7315"), 0},
             {"by localhost", get("/", "LocalHost:7315"), 0},
             {"by the name of the node", get("/api/v1/ring", "Shop-1:7315"), 0},
             {"without a browser", get("/api/v1/ring", ""), 0},
             {"rebound DNS", get("/api/v1/ring", "evil.example:7315"), 403},
             {"rebound DNS, a page", get("/", "evil.example"), 403},
             {"a name that begins alike", get("/", "localhost.evil.example"), 403},
             {"its own page", get("/api/v1/ring", "localhost", "same-origin"), 0},
             {"typed into the address", get("/api/v1/ring", "localhost", "none"), 0},
             {"another site", get("/api/v1/ring", "localhost", "cross-site"), 403},
             {"another port of this machine", get("/api/v1/ring", "localhost", "same-site"), 403},
             {"a link of another site", get("/", "localhost", "cross-site"), 0},
             {"JSON", post("localhost:7315", json_type, "http://localhost:7315"), 0},
             {"JSON with a charset", post("localhost:7315", "application/json; charset=utf-8"), 0},
             {"a form", post("localhost:7315", "application/x-www-form-urlencoded"), 415},
             {"no type", post("localhost:7315", ""), 415},
             {"a script of another site", post("localhost:7315", json_type, "http://evil.example"), 403},
             {"another port", post("localhost:7315", json_type, "http://localhost:80"), 403},
             {"a file", post("localhost:7315", json_type, "null"), 403},
         }) {
        const auto refused = refusal_of(asked.request, {"shop-1"});
        EXPECT_EQ(refused ? refused->status : 0, asked.status) << asked.what;
        if (refused) {
            EXPECT_NE(refused->headers.find("frame-ancestors 'none'"), std::string::npos);
        }
    }
}

TEST(ConsolePages, AreFoundByTheirPaths) {
    ASSERT_NE(console_file("/"), nullptr);
    EXPECT_EQ(console_file("/")->type, "text/html; charset=utf-8");
    EXPECT_EQ(console_file("/js/app.js")->type, "text/javascript; charset=utf-8");
    EXPECT_EQ(console_file("/js/nothing.js"), nullptr);
    EXPECT_EQ(console_file("/../console.h"), nullptr);
}

/// A cluster of `size` nodes as node n1 sees it. Every tenth node is down.
struct Cluster {
    explicit Cluster(std::size_t size) {
        status.cluster = "shop";
        status.name = "n1";
        status.node = NodeId{1};
        status.ring = &placed;
        status.verdict = {Health::warning, "all consistency levels are available", {"n10 is down: start it"}, {"n10"}};
        for (std::size_t i = 1; i <= size; ++i) {
            NodeStatus& node = status.nodes.emplace_back();
            node.entry.node = NodeId{i};
            node.entry.name = kit::text("n", i);
            node.entry.datacentre = i % 2 == 0 ? "east" : "west";
            node.entry.rack = "r1";
            node.entry.clients_at = kit::text("10.0.0.", i, ":7311");
            node.entry.background_at = kit::text("10.0.0.", i, ":7314");
            node.entry.data_bytes = i * 1'000;
            node.entry.disk_free_bytes = 1'000'000;
            node.member = true;
            node.state_for_ms = 61'000;
            if (i % 10 == 0) node.state = PeerState::down;
            if (i % 10 == 0) node.accusers = {"n1", "n2", "n3", "n4", "n5"};
            placed.members.push_back({node.entry.node, node.entry.datacentre, "r1", 1});
            view.held[node.entry.node] = static_cast<std::uint32_t>(1'000'000 / size);
        }
    }
    ConsoleFacts facts() { return {status, tables, sizes, view, change, traffic}; }

    Ring placed;
    StatusFacts status;
    std::vector<port::Table> tables;
    std::optional<TableSizes> sizes = TableSizes{};
    RingView view;
    server::RingReport change;
    std::vector<TrafficPoint> traffic;
};

json::value at(const json::object& list, std::size_t row, View column) {
    const json::array& names = list.at("columns").as_array();
    for (std::size_t i = 0; i < names.size(); ++i)
        if (names[i].as_string() == json::string_view(column.data(), column.size()))
            return list.at("rows").at(row).at(i);
    ADD_FAILURE() << "no column " << column;
    return {};
}

TEST(ConsoleRoutes, ResponsesAreBoundedForClustersOfAnySize) {
    for (const std::size_t size : {0u, 1u, 3u, 300u, 1'000u}) {
        Cluster cluster(size);
        const ConsoleFacts facts = cluster.facts();
        EXPECT_EQ(ring_json(facts).at("rows").as_array().size(), size);
        EXPECT_LE(json::serialize(ring_json(facts)).size(), 1'000 + size * 130);
        const json::object nodes = nodes_json(facts, {});
        EXPECT_EQ(nodes.at("total").to_number<std::size_t>(), size);
        EXPECT_EQ(nodes.at("rows").as_array().size(), std::min<std::size_t>(size, 100));
        EXPECT_LE(nodes_json(facts, parse_query("limit=99999")).at("rows").as_array().size(), 500u);
        EXPECT_EQ(overview_json(facts).at("cluster").as_string(), "shop");
    }
}

TEST(ConsoleRoutes, UnhealthyNodesAreListedFirstAndCanBeFiltered) {
    Cluster cluster(30);
    const ConsoleFacts facts = cluster.facts();
    const json::object all = nodes_json(facts, {});
    EXPECT_EQ(at(all, 0, "name").as_string(), "n10");
    EXPECT_EQ(at(all, 0, "state").as_string(), "down");
    EXPECT_EQ(at(all, 0, "since_s").to_number<int>(), 61);
    EXPECT_EQ(at(all, 0, "accused_by").as_array().size(), 4u);
    EXPECT_EQ(at(all, 0, "accused_by_count").to_number<int>(), 5);
    EXPECT_EQ(nodes_json(facts, parse_query("state=trouble")).at("total").to_number<int>(), 3);
    EXPECT_EQ(nodes_json(facts, parse_query("find=10.0.0.7%3A")).at("total").to_number<int>(), 1);
    EXPECT_EQ(nodes_json(facts, parse_query("name=n3")).at("total").to_number<int>(), 1);
    EXPECT_EQ(at(nodes_json(facts, parse_query("sort=data_bytes&down=1")), 0, "name").as_string(), "n30");
    EXPECT_EQ(nodes_json(facts, parse_query("sort=constructor&limit=-1&&=&%zz=%")).at("total").to_number<int>(), 30);
    for (NodeStatus& node : cluster.status.nodes) {
        node.entry.clients.reads = pack_times({1'000}, seconds(10));
        node.entry.kept = {{NodeId{10}, 5}};
        node.entry.http_at = "10.0.0.1:7315";
    }
    EXPECT_EQ(at(nodes_json(facts, {}), 0, "hints_pending").to_number<int>(), 27 * 5) << "of those that are up";
    const json::object seen = overview_json(facts);
    EXPECT_NEAR(seen.at("clients").at("reads_s").to_number<double>(), 2'700, 135);
    EXPECT_EQ(seen.at("others").as_array().size(), 2u);
    EXPECT_EQ(seen.at("warnings").at(0).at("node").as_string(), "n10");
    EXPECT_EQ(seen.at("warnings").at(0).at("since_s").to_number<int>(), 61);
    EXPECT_TRUE(seen.at("move").is_null());
}

TEST(ConsoleRoutes, OtherConsolesAreLinkedOnlyIfTheBrowserCanReachThem) {
    Cluster cluster(3);
    const auto linked = [&](const char* asked_at, std::initializer_list<const char*> at, bool tls = false) {
        for (std::size_t i = 0; i < 3; ++i) cluster.status.nodes[i].entry.http_at = at.begin()[i];
        ConsoleFacts facts = cluster.facts();
        facts.asked_at = asked_at;
        facts.tls = tls;
        const json::object seen = overview_json(facts);
        std::string out;
        for (const json::value& other : seen.at("others").as_array())
            out += std::string(other.at("url").as_string()) + " ";
        return out;
    };
    const auto on_loopback = {"127.0.0.1:7315", "127.0.0.1:7315", "127.0.0.1:7315"};
    const auto on_other_ports = {"127.0.0.1:7315", "127.0.0.1:8315", "127.0.0.1:9315"};
    EXPECT_EQ(linked("127.0.0.1:7315", on_loopback), "") << "each is on a machine of its own";
    EXPECT_EQ(linked("127.0.0.1:7315", on_other_ports), "") << "these, too";
    EXPECT_EQ(linked("10.0.0.1:7315", {"10.0.0.1:7315", "127.0.0.1:7315", "10.0.0.3:7315"}), "http://10.0.0.3:7315/ ");
    EXPECT_EQ(linked("10.0.0.1:7315", {"10.0.0.1:7315", "", "10.0.0.3:7315"}, true), "https://10.0.0.3:7315/ ");
    for (std::size_t i = 0; i < 3; ++i) cluster.status.nodes[i].entry.background_at = kit::text("127.0.0.1:", i);
    EXPECT_EQ(linked("localhost:7315", on_other_ports), "http://127.0.0.1:8315/ http://127.0.0.1:9315/ ");
    EXPECT_EQ(linked("localhost:5000", on_other_ports), "") << "through a tunnel";
}

TEST(ConsoleRoutes, TableSizesAreExtrapolatedFromThisNodesShareOfTheRing) {
    Cluster cluster(4);
    port::Table table;
    table.id = TableId{7};
    table.name = "carts";
    table.replication.replicas = 3;
    cluster.tables.push_back(table);
    cluster.sizes->emplace(TableId{7}, TableSize{50, 5'000});
    cluster.status.convergence.push_back({"carts", {TableId{7}, 8, 2, seconds(31), 5}});
    const json::object told = tables_json(cluster.facts(), {});
    EXPECT_EQ(at(told, 0, "keys").to_number<int>(), 200);
    EXPECT_EQ(at(told, 0, "read").as_string(), "quorum");
    EXPECT_EQ(at(told, 0, "convergence_age_ms").to_number<int>(), 31'000);
    EXPECT_EQ(tables_json(cluster.facts(), parse_query("find=CART")).at("total").to_number<int>(), 1);
    EXPECT_EQ(tables_json(cluster.facts(), parse_query("find=orders")).at("total").to_number<int>(), 0);
}

TEST(ConsoleRoutes, ChangeRequestsAreParsedAndValidated) {
    const auto parse = [](const char* text) { return parse_change(json::parse(text).as_object()); };
    const auto plan = parse(R"({"action": "plan", "join": ["n4"], "dead": ["n2"]})");
    ASSERT_TRUE(plan);
    EXPECT_EQ(plan->join, std::vector<std::string>{"n4"});
    EXPECT_EQ(plan->dead, std::vector<std::string>{"n2"});
    EXPECT_EQ(parse(R"({"action": "commit", "plan": "00000000000000ff"})")->plan, 255u);
    for (const char* bad :
         {"{}", R"({"action": "drop"})", R"({"action": "commit"})", R"({"action": "commit", "plan": "xyz"})",
          R"({"action": "plan", "join": "n4"})", R"({"action": "plan", "join": [4]})"})
        EXPECT_FALSE(parse(bad)) << bad;
}

TEST(ConsoleKey, EachVersionShowsItsValueAndItsReplicas) {
    server::Explanation found;
    found.table_name = "carts";
    found.owners = 2;
    server::ExplainedVersion version;
    version.dot = {Actor{NodeId{1}, 1}, 5};
    version.wall = WallTime{1'700'000'000'123'456};
    version.bytes = 3;
    version.hash = 99;
    found.joined.versions = {version};
    for (const char* name : {"n1", "n2", "n3"}) {
        server::ExplainedReplica& replica = found.replicas.emplace_back();
        replica.name = name;
        replica.owner = replica.name != "n3";
        replica.said = server::ExplainedReplica::Said::nothing;
    }
    found.replicas[0].said = server::ExplainedReplica::Said::entry;
    found.replicas[0].entry.versions = {version};
    const json::object told = key_json(found, "<b>", {{98, "other"}, {99, "tea"}});
    EXPECT_EQ(told.at("key").as_string(), "<b>");
    const json::value& one = told.at("versions").at(0);
    EXPECT_EQ(one.at("value").as_string(), "tea");
    EXPECT_EQ(one.at("written").as_string(), "2023-11-14T22:13:20.123Z");
    EXPECT_EQ(one.at("held_by").as_array(), json::array{"n1"});
    EXPECT_EQ(told.at("replicas").as_array().size(), 2u) << "a stand-in that has nothing tells nothing";
}

TEST(ConsoleTraffic, EachTimeIntervalCountsOnlyItsOwnRequests) {
    host::RequestMetrics requests;
    TrafficHistory history;
    Instant now{seconds(1'000).us};
    const auto serve = [&](port::Call call, int times, Duration took, host::RequestResult result = host::result_ok) {
        for (int i = 0; i < times; ++i) requests.answered(call, Level::quorum, result, now);
        now = now + took;
        history.note(now, requests);
        requests.end_turn(now);
    };
    serve(port::Call::get, 10, microseconds(80));
    serve(port::Call::put, 4, microseconds(900), host::result_of(Code::timed_out));
    now = Instant{seconds(1'006).us};
    serve(port::Call::get, 2, milliseconds(20));
    const std::vector<TrafficPoint> points = history.points_until(Instant{seconds(1'010).us}, requests);
    ASSERT_EQ(points.size(), TrafficHistory::points);
    const TrafficPoint& first = points[points.size() - 5];
    EXPECT_EQ(first.reads, 5u) << "a second";
    EXPECT_EQ(first.writes, 2u);
    EXPECT_EQ(first.failed, 2u);
    EXPECT_LE(first.read_p99_us, 100);
    EXPECT_GT(first.write_p99_us, 500);
    EXPECT_EQ(points[points.size() - 4].reads, 0u);
    EXPECT_EQ(points[points.size() - 2].reads, 1u);
    EXPECT_GT(points[points.size() - 2].read_p99_us, 10'000);
    EXPECT_EQ(history.points_until(Instant{seconds(2'000).us}, requests).back().reads, 0u);
}

TEST(ConsoleLatencies, ALatencyHistogramPacksIntoOneBytePerBucketWithLittleError) {
    LatencyCounts counts{};
    counts[0] = 100'000;
    counts[3] = 900;
    counts[16] = 1;
    const std::string packed = pack_times(counts, seconds(5));
    EXPECT_EQ(packed.size(), host::latency_buckets);
    const LatencyCounts back = unpack_times(packed);
    EXPECT_NEAR(static_cast<double>(back[0]), 200'000, 10'000);
    EXPECT_NEAR(static_cast<double>(back[3]), 1'800, 90);
    EXPECT_GE(back[16], 1u);
    EXPECT_EQ(back[1], 0u);
    EXPECT_EQ(pack_times({}, seconds(5)), "");
    EXPECT_EQ(count_of(unpack_times(std::string(40, '\xff'))), 0u) << "too long";
    EXPECT_LE(slowest_hundredth_us(back), 500);
    EXPECT_EQ(slowest_hundredth_us({}), 0);
}

}  // namespace
}  // namespace ashlar::server
