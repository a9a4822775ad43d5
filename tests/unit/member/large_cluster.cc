#include "large_cluster.h"

#include <algorithm>
#include <map>

#include "kit/text.h"
#include "phi_accrual.h"
#include "swim.h"

namespace ashlar::test {
namespace {

std::string address_of(std::uint64_t node, int port) {
    return kit::text("10.20.", 100 + node / 100, ".", 100 + node % 100, ":", port);
}

wire::RosterEntry seasoned_entry(std::uint64_t node, std::uint32_t start) {
    wire::RosterEntry entry = GossipCluster::entry(node, (1u << 16) + start);
    entry.heartbeat = 2'600'000;
    entry.name = kit::text("ashlar-node-", node);
    entry.machine = kit::text("server-", node / 16);
    entry.clients_at = address_of(node, 7311);
    entry.link_at = address_of(node, 7313);
    entry.background_at = address_of(node, 7314);
    entry.admin_at = address_of(node, 7312);
    entry.http_at = address_of(node, 7315);
    entry.settings = "partitioner.equal_partitions.partitions 32768";
    entry.formats.assign(6, wire::LoadedFormat{0x70000000, 1});
    entry.epoch = entry.joint_proven = Epoch{5000};
    entry.counters = entry.data_bytes = entry.disk_free_bytes = std::uint64_t{1} << 38;
    entry.convergence_age = seconds(100);
    entry.clients.reads = entry.clients.writes = std::string(wire::client_times_max, 'h');
    return entry;
}

DetectorMaker detector_named(const std::string& name) {
    const std::map<std::string, DetectorMaker> makers{
        {"heartbeat", [](Random&) { return std::make_unique<heartbeat::Heartbeat>(heartbeat::Patience{}); }},
        {"phi_accrual", [](Random&) { return std::make_unique<phi_accrual::PhiAccrual>(phi_accrual::Thresholds{}); }},
        {"swim", [](Random& random) { return std::make_unique<swim::Swim>(swim::Rules{}, random); }}};
    return makers.at(name);
}

}  // namespace

LargeCluster::LargeCluster(std::uint64_t count, const std::string& detector, std::uint64_t seed)
    : nodes(seed), random_(seed) {
    nodes.make = detector_named(detector);
    nodes.counts_by_name = false;
    nodes.seeds = {address_of(1, 7314), address_of(2, 7314), "seed.example:7314"};
    for (std::uint64_t node = 1; node <= count; ++node) {
        nodes.add_node(seasoned_entry(node, 1));
        running_.push_back(node);
    }
}

std::optional<Duration> LargeCluster::poll(const std::function<bool()>& is_done) {
    constexpr Duration step = milliseconds(100), limit = seconds(120);
    for (Duration passed{0}; passed <= limit; passed = passed + step) {
        if (is_done()) return passed;
        nodes.run(step);
    }
    return std::nullopt;
}

std::optional<Duration> LargeCluster::await_all_alive() {
    return poll([this] {
        for (std::uint64_t node : running_) {
            const TestNode& observer = nodes.at(node);
            for (std::uint64_t other : running_)
                if (observer.state(other) != PeerState::alive) return false;
        }
        return true;
    });
}

LargeCluster::Idle LargeCluster::idle(Duration time) {
    Idle out;
    for (std::uint64_t node : running_) {
        TestNode& one = nodes.at(node);
        one.bytes_sent = one.messages_sent = 0;
        out.state_changes -= one.members.changes();
    }
    const auto length = static_cast<std::uint64_t>(time.us / 1'000'000);
    for (std::uint64_t second = 0; second < length; ++second) {
        // Change a statistic in each gossip entry every second, as a real node does.
        for (std::uint64_t node : running_) ++nodes.at(node).members.self().requests;
        nodes.run(seconds(1));
    }
    for (std::uint64_t node : running_) {
        const TestNode& one = nodes.at(node);
        out.state_changes += one.members.changes();
        out.mean_bytes += one.bytes_sent;
        out.mean_messages += one.messages_sent;
        out.most_bytes = std::max(out.most_bytes, one.bytes_sent / length);
    }
    out.mean_bytes /= running_.size() * length;
    out.mean_messages /= running_.size() * length;
    return out;
}

std::optional<Duration> LargeCluster::kill(std::uint64_t count) {
    for (std::uint64_t i = 0; i < count; ++i) {
        std::swap(running_[random_.below(running_.size())], running_.back());
        killed_.push_back(running_.back());
        running_.pop_back();
        nodes.kill(killed_.back());
    }
    return poll([this] {
        for (std::uint64_t node : running_) {
            const TestNode& observer = nodes.at(node);
            for (std::uint64_t dead : killed_)
                if (observer.state(dead) != PeerState::down) return false;
        }
        return true;
    });
}

std::int64_t LargeCluster::live_marked_down() {
    std::int64_t count = 0;
    for (std::uint64_t node : running_) {
        const TestNode& observer = nodes.at(node);
        count += observer.meter.value("member_marked_down");
        for (std::uint64_t dead : killed_) count -= observer.state(dead) == PeerState::down ? 1 : 0;
    }
    return count;
}

void LargeCluster::restart_killed() {
    for (std::uint64_t node : std::exchange(killed_, {})) {
        nodes.add_node(seasoned_entry(node, 2));
        running_.push_back(node);
    }
}

}  // namespace ashlar::test
