#include "connection/jobs.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <thread>

#include "ashlar_constants.h"
#include "output/byte_text.h"

namespace ashlar::cli {
namespace {

using Client = thrift::AshlarAdminClient;

constexpr std::chrono::milliseconds first_pause{50};
constexpr std::chrono::milliseconds longest_pause{500};
constexpr std::chrono::seconds silence_max{10};

/// Nothing it began is still to come: also what a scrub found is healed, or will not be.
bool is_over(const thrift::ErrandReport& report) {
    return report.state != "running" && std::ranges::none_of(report.scrub.bad, is_healing);
}

}  // namespace

bool is_healing(const thrift::BadBlock& bad) {
    return bad.healing == "refilling" || bad.healing == "rewriting";
}

bool is_healed(const thrift::BadBlock& bad) {
    return bad.healing == "refilled" || bad.healing == "rewritten";
}

Result<Done> Errands::gather() {
    Failure last = failed("");
    for (const Endpoint& endpoint : session_.admin_route.endpoints) {
        Route route = session_.admin_route;
        route.endpoints = {endpoint};
        Asked asked;
        asked.link = std::make_unique<Connection<Client>>(route);
        auto status = asked.link->ask(Repeat::never, &Client::status);
        if (!status) {
            last = status.failure();
            const std::string silent = passed_over_text(asked.link->passed_over());
            session_.out.complain(escape(silent.empty() ? last.sentence : "did not answer: " + silent));
            continue;
        }
        asked.status = *status;
        bool known = std::any_of(asked_.begin(), asked_.end(),
                                 [&](const Asked& other) { return other.status.node == asked.status.node; });
        if (!known) asked_.push_back(std::move(asked));
    }
    leave_out_strangers();
    if (!asked_.empty()) return Done{};
    last.sentence = "none of the nodes could be reached";
    return last;
}

/// Who waits to join, or has left, holds nothing of the ring. The newest ring that is known tells who that is.
void Errands::leave_out_strangers() {
    if (asked_.empty()) return;
    const auto newest = std::ranges::max_element(asked_, {}, [](const Asked& one) { return one.status.epoch; });
    const std::string cluster = newest->status.cluster, id = newest->status.cluster_id;
    std::set<std::string> members;
    for (const thrift::NodeStanding& node : newest->status.nodes)
        if (node.member) members.insert(node.node);
    if (members.empty()) return;
    std::erase_if(asked_, [&](const Asked& one) {
        const bool another = one.status.cluster != cluster || (!id.empty() && !one.status.cluster_id.empty() &&
                                                               one.status.cluster_id != id);  // of the same name
        if (another || members.contains(one.status.node)) return false;
        session_.out.remark("(node " + escape(one.status.name) +
                            " was skipped because it is not a member of the ring)");
        return true;
    });
}

std::vector<std::string> Errands::left_out(const std::string& datacentre, bool alive) const {
    std::vector<std::string> out;
    for (const thrift::NodeStanding& node : asked_.front().status.nodes) {
        if (!node.member || (alive && node.state == "down")) continue;
        if (!datacentre.empty() && node.datacentre != datacentre) continue;
        if (std::none_of(asked_.begin(), asked_.end(),
                         [&](const Asked& asked) { return asked.status.node == node.node; }))
            out.push_back(node.name);
    }
    return out;
}

bool Errands::poll(Asked& asked) {
    thrift::ErrandsRequest request;
    request.__set_errand(asked.report.errand);
    auto answer = asked.link->ask(Repeat::never, &Client::errands, request);
    if (!answer) {
        const bool gone = answer.failure().error_code == thrift::g_ashlar_constants.ERROR_NOT_FOUND;
        if (!gone && std::chrono::steady_clock::now() - asked.heard < silence_max) return false;
        asked.lost = answer.failure();
        return true;
    }
    asked.heard = std::chrono::steady_clock::now();
    if (!answer->errands.empty()) asked.report = answer->errands.front();
    return is_over(asked.report);
}

void Errands::draw() const {
    std::string line;
    for (const Asked& asked : asked_) {
        if (!asked.begun) continue;
        line += (line.empty() ? "" : "   ") + asked.status.name + ": " +
                (asked.lost ? "unreachable" : progress_of(asked.report));
    }
    session_.out.progress(escape(line));
}

void Errands::look() {
    for (Asked& asked : asked_)
        if (asked.begun) asked.over = poll(asked);
}

void Errands::follow() {
    auto pause = first_pause;
    for (;;) {
        bool all = true;
        for (Asked& asked : asked_) {
            if (asked.begun && !asked.over) asked.over = poll(asked);
            all = all && (!asked.begun || asked.over);
        }
        if (all) break;
        draw();
        std::this_thread::sleep_for(pause);
        pause = std::min(pause * 2, longest_pause);
    }
    session_.out.progress("");
}

std::string progress_of(const thrift::ErrandReport& report) {
    if (report.kind == "scrub") {
        if (report.state != "running") {
            const auto waiting = std::ranges::count_if(report.scrub.bad, is_healing);
            return waiting == 0 ? report.state : std::to_string(waiting) + " damaged blocks awaiting repair";
        }
        return byte_size(static_cast<double>(report.scrub.bytes)) + " of about " +
               byte_size(static_cast<double>(std::max(report.scrub.bytes, report.scrub.bytes_in_all)));
    }
    return std::to_string(report.repair.partitions_done) + " of " + std::to_string(report.repair.partitions) +
           " partitions";
}

}  // namespace ashlar::cli
