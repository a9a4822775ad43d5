// Tests how requests are counted, and how figures are written in Prometheus' text format.
#include "host/api/request_metrics.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <numeric>
#include <thread>

#include "host/files/descriptor.h"
#include "host/files/posix_disk.h"
#include "host/files/sync_times.h"
#include "host/net/port_counters.h"
#include "scratch.h"
#include "server/monitoring/counter_metrics.h"
#include "server/monitoring/metric_text.h"
#include "server/monitoring/metrics_page.h"
#include "server/monitoring/node_pages.h"

namespace ashlar::server {
namespace {

bool has(const std::string& page, const std::string& line) {
    return ("\n" + page).find("\n" + line + "\n") != std::string::npos;
}

TEST(RequestMetrics, LatenciesAreRecordedInTheirBucketsAtTheEndOfTheLoopIteration) {
    host::RequestMetrics metrics;
    metrics.answered(port::Call::get, Level::quorum, host::result_ok, Instant{1000});
    metrics.answered(port::Call::get, Level::quorum, host::result_of(Code::timed_out), Instant{0});
    EXPECT_EQ(metrics.count(port::Call::get, Level::quorum, host::result_ok), 0u);
    ASSERT_TRUE(metrics.any_answered());
    metrics.end_turn(Instant{1100});
    EXPECT_FALSE(metrics.any_answered());
    metrics.answered(port::Call::get, Level::one, host::result_ok, Instant{0});
    metrics.end_turn(Instant{3'600'000'000});
    EXPECT_EQ(metrics.count(port::Call::get, Level::quorum, host::result_ok), 1u);
    EXPECT_EQ(metrics.count(port::Call::get, Level::quorum, host::result_of(Code::timed_out)), 1u);
    const host::Latency& latency = metrics.latency(port::Call::get);
    EXPECT_EQ(latency.buckets.front(), 1u) << "a bound belongs to its bucket";
    EXPECT_EQ(latency.buckets[4], 1u);
    EXPECT_EQ(latency.buckets.back(), 1u);
    EXPECT_EQ(latency.sum_us, 3'600'001'200u);
    EXPECT_EQ(metrics.latency(port::Call::put).sum_us, 0u);
}

TEST(SyncTimes, OnlySyncsOfTheCommitLogThreadAreMeasured) {
    const host::test::Scratch scratch;
    host::SyncTimes times;
    const auto write = [&](const char* name) {
        auto disk = host::PosixDisk::on(scratch.path());
        auto file = (*disk)->create(name);
        EXPECT_TRUE((*file)->append("bytes").has_value() && (*file)->sync().has_value());
    };
    write("table");
    std::thread([&] {
        times.measure_this_thread();
        write("log");
    }).join();
    write("another");
    const host::Latency found = times.so_far();
    EXPECT_EQ(std::accumulate(found.buckets.begin(), found.buckets.end(), 0u), 1u);
    times.add(Duration{2'000});
    EXPECT_GE(times.so_far().buckets[4], 1u) << "above 1 ms, at most 2.5 ms";
    EXPECT_EQ(times.so_far().sum_us, found.sum_us + 2'000);
}

TEST(DescriptorCount, TheKernelsCountAndTheFallbackListingBothMatchTheOpenFileDescriptors) {
    DescriptorCount count;
    const std::uint64_t before = count.now();
    EXPECT_EQ(count.counted(), before);
    std::vector<host::FileDescriptor> more;
    for (int i = 0; i < 20; ++i) more.emplace_back(::dup(0));
    EXPECT_EQ(count.now(), before + 20);
    while (count.counted() != before + 20) std::this_thread::yield();
}

TEST(MetricText, WritesSecondsAndEscapesLabels) {
    EXPECT_EQ(seconds_text(Duration{0}), "0");
    EXPECT_EQ(seconds_text(Duration{2'500}), "0.0025");
    EXPECT_EQ(seconds_text(Duration{10'000'001}), "10.000001");
    EXPECT_EQ(seconds_text(Duration{-1'500'000}), "-1.5");
    EXPECT_EQ(label_text({{"a", "x\"y\\z\n"}, {"b", ""}}), R"(a="x\"y\\z\n",b="")");
    MetricText text;
    text.metric("m_total", "Help.").value(3, R"(a="b")").value(4);
    EXPECT_EQ(text.text(), "# HELP m_total Help.\n# TYPE m_total counter\nm_total{a=\"b\"} 3\nm_total 4\n");
}

TEST(CounterMetrics, SamplesOfOneMetricAreGroupedAndCountersWithoutHelpBecomePluginValues) {
    host::Metrics meter;
    host::PortCounters(meter, "clients").closed("idle").add(2);
    meter.metric("ashlar_connections_closed_total_later", "Sorts between the two, if labels count.", "front_b");
    host::PortCounters(meter, "admin").closed("by_peer").add(1);
    meter.status_only("request_orders").add(9);
    meter.counter("somebody_elses").add(4);
    MetricText out;
    write_counters(meter.figures(), out);
    EXPECT_NE(out.text().find("# HELP ashlar_connections_closed_total Closed connections.\n"
                              "# TYPE ashlar_connections_closed_total counter\n"
                              "ashlar_connections_closed_total{port=\"admin\",reason=\"by_peer\"} 1\n"
                              "ashlar_connections_closed_total{port=\"clients\",reason=\"idle\"} 2\n"),
              std::string::npos)
        << out.text();
    EXPECT_TRUE(has(out.text(), "ashlar_plugin_value{name=\"somebody_elses\"} 4"));
    EXPECT_EQ(out.text().find(" 9\n"), std::string::npos);
}

TEST(CounterMetrics, ACountersStatusNameIsDerivedFromItsMetricNameByDefault) {
    host::Metrics meter;
    meter.metric("ashlar_cups_total", "Cups.").add(1);
    meter.metric(R"(ashlar_pots_total{of="tea_total"})", "Pots.").add(2);
    meter.metric("ashlar_spoons", "Spoons.", "cutlery", "silver").add(3);
    meter.metric("ashlar_forks", "Comes too late.", "cutlery").add(1);
    EXPECT_EQ(meter.figures(), (std::vector<host::Figure>{
                                   {"cups", 1, "ashlar_cups_total", "Cups."},
                                   {"cutlery", 4, "ashlar_spoons", "Spoons.", "silver"},
                                   {R"(pots{of="tea_total"})", 2, R"(ashlar_pots_total{of="tea_total"})", "Pots."}}));
    meter.describe("fact", "ashlar_fact", "Kept elsewhere.", {});
    EXPECT_EQ(meter.figures().size(), 3u);
    EXPECT_EQ(meter.figure("fact", 7), (host::Figure{"fact", 7, "ashlar_fact", "Kept elsewhere."}));
}

TEST(CounterMetrics, AMalformedOrDuplicateMetricIsExportedAsAGenericPluginValue) {
    const auto page_with = [](View metric, View help) {
        MetricText out;
        out.metric("ashlar_ready", "Of the node.").value(1);
        write_counters(std::vector<host::Figure>{{"first", 2, R"(ashlar_a{b="c"})", "Good."}, {"odd", 3, metric, help}},
                       out);
        return out.text();
    };
    const std::string undescribed = page_with(host::plugin_value, "");
    EXPECT_TRUE(has(undescribed, "ashlar_plugin_value{name=\"odd\"} 3"));
    for (const View metric :
         {"process_open_fds", "ashlar_two words", "ashlar_a{", "ashlar_a{}", "ashlar_a{b=c}", R"(ashlar_a{b="})",
          R"(ashlar_a{b="d")", R"(ashlar_a{b="d"e="f"})", R"(ashlar_a{b="\"})", R"(ashlar_a{b="c"})", "ashlar_ready"})
        EXPECT_EQ(page_with(metric, "Help."), undescribed) << metric;
    EXPECT_EQ(page_with("ashlar_b", "Two\nlines."), undescribed);
    EXPECT_TRUE(has(page_with(R"(ashlar_a{b="d",e="f"})", "Help."), R"(ashlar_a{b="d",e="f"} 3)"));
}

TEST(MetricsPage, ReportsABoundedNumberOfTables) {
    Ring ring;
    StatusFacts status;
    status.ring = &ring;
    std::vector<port::Table> tables(reported_tables_max + 5);
    TableSizes sizes;
    for (std::uint32_t i = 0; i < tables.size(); ++i) {
        tables[i].id = TableId{i + 1};
        tables[i].name = "t" + std::to_string(1000 + i);
        sizes[tables[i].id] = {1, 2};
    }
    const std::optional<TableSizes> known = sizes;
    const std::string page = metrics_page({status, {}, tables, known, 1, true, {}, {}, {}});
    EXPECT_TRUE(has(page, "ashlar_tables 105"));
    EXPECT_TRUE(has(page, "ashlar_table_bytes{table=\"t1099\"} 2"));
    EXPECT_EQ(page.find("t1100"), std::string::npos);
}

class ReadinessTest : public ::testing::Test {
protected:
    ReadinessTest() {
        ring_.epoch = Epoch{1};
        status_.ring = &ring_;
    }
    void nodes(int up, int down) {
        status_.nodes.clear();
        for (int i = 0; i < up + down; ++i) {
            NodeStatus& node = status_.nodes.emplace_back();
            node.member = true;
            node.state = i < up ? PeerState::suspect : PeerState::down;
        }
    }
    Ring ring_;
    StatusFacts status_;
};

TEST_F(ReadinessTest, AnIsolatedNodeIsNotReadyOnlyIfItAlsoHasToRefuseRequests) {
    nodes(1, 0);
    EXPECT_TRUE(readiness_of(status_, false).ready);
    status_.refused_tables = {"default"};
    nodes(2, 1);
    EXPECT_TRUE(readiness_of(status_, false).ready) << "the others see the same";
    nodes(1, 1);
    EXPECT_TRUE(readiness_of(status_, false).ready);
    nodes(1, 2);
    EXPECT_EQ(readiness_of(status_, false).reason.substr(0, 39), "this node can reach only 1 of 3 nodes; ");
    status_.refused_tables.clear();
    EXPECT_TRUE(readiness_of(status_, false).ready) << "cut off, but one node is enough for its tables";
}

TEST_F(ReadinessTest, NodesThatAreRunningButRejectedCannotBeReached) {
    status_.refused_tables = {"default"};
    nodes(3, 0);
    status_.nodes[1].refusal = status_.nodes[2].refusal = "protocol is 17 to 18 on this node and 6 to 13 on the other";
    EXPECT_FALSE(readiness_of(status_, false).ready);
}

TEST_F(ReadinessTest, ANodeThatServesLocalLevelsCountsOnlyItsOwnDataCentre) {
    const auto is_ready_with = [this](int up, std::initializer_list<std::size_t> in_east) {
        nodes(up, 7 - up);
        for (const std::size_t at : in_east) status_.nodes[at].entry.datacentre = "east";
        return readiness_of(status_, false).ready;
    };
    status_.refused_tables = {"default"};
    EXPECT_FALSE(is_ready_with(3, {0, 1, 2}));
    status_.local_datacentre = "east";
    EXPECT_TRUE(is_ready_with(3, {0, 1, 2}));
    EXPECT_TRUE(is_ready_with(2, {0, 1, 2}));
    EXPECT_FALSE(is_ready_with(1, {0, 1, 2}));
    EXPECT_FALSE(is_ready_with(5, {0, 5, 6})) << "the other site cannot help";
}

TEST_F(ReadinessTest, ANodeIsNotReadyWhileItIsStoppingHasNoRingOrDuplicatesAnotherNode) {
    nodes(1, 0);
    EXPECT_FALSE(readiness_of(status_, true).ready);
    status_.serves_requests = false;
    status_.problem = "another process";
    EXPECT_EQ(readiness_of(status_, false).reason, "another process");
    status_.serves_requests = true;
    ring_.epoch = Epoch{0};
    EXPECT_FALSE(readiness_of(status_, false).ready);
}

}  // namespace
}  // namespace ashlar::server
