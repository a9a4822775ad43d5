// A healthy simulated cluster with busy clients, in which a test slows one disk, link or event loop and then reads the
// report of slow requests. The seed chooses the size of the cluster, its normal delays and what the clients do.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "machine.h"

namespace ashlar::sim {

class SlowStage {
public:
    static constexpr const char* table = "carts";

    explicit SlowStage(std::uint64_t seed, Sabotage sabotage = Sabotage::none);

    struct Workload {
        std::uint32_t clients = 4;
        std::uint32_t keys = 200;
        std::uint32_t write_percent = 50;
        std::uint32_t batch_percent = 0;
        std::uint32_t scan_percent = 0;
        Consistency level{};
        /// The percentage of requests that wait for all replicas, whatever `level` says.
        std::uint32_t all_percent = 0;
        bool overwrites = false;
        std::optional<std::size_t> only_via{};  ///< If not set, each request goes to a random machine.
        Duration timeout = seconds(5);
    };
    /// Creates the table with three replicas.
    void create_table(bool is_serial, const kit::SettingTexts& settings = {});
    /// Runs the clients for this long, and then waits for their last responses.
    void run(const Workload& workload, Duration length);
    /// Pauses a machine again and again, for as long as clients run.
    void stall(std::size_t place, Duration length, Duration between);

    OwnedAnswer administer(port::AdminRequest request, std::size_t via = 0);
    server::SlowReport report(const server::AskSlow& asked = {}, const port::User& user = port::node_user());
    void wait(Duration length) { agenda_.run(agenda_.now() + length); }

    std::size_t size() const { return machines_.size(); }
    Machine& at(std::size_t place) { return *machines_[place]; }
    Network& network() { return network_; }
    SeededRandom& random() { return random_; }
    /// Returns the number of requests that the clients have sent.
    std::uint64_t sent() const { return sent_; }
    /// Returns the first failure of the simulation itself, such as an unanswered admin call, or an empty string.
    const std::string& trouble() const { return trouble_; }

private:
    void start_machines(Sabotage sabotage);
    void send_next(const Workload& workload);
    OwnedOrder draw_order(const Workload& workload);

    SeededRandom random_;
    Agenda agenda_;
    Trace trace_{false};
    Swarm swarm_;
    Storm storm_;
    Network network_;
    std::vector<std::unique_ptr<Machine>> machines_;
    bool is_serial_ = false;
    Instant clients_until_{0};
    std::uint32_t clients_ = 0;
    std::uint64_t sent_ = 0;
    std::string trouble_;
};

}  // namespace ashlar::sim
