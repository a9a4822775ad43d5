// Errands on several nodes at once: begins them, follows them to their ends, and keeps what each node said of its own.
//
// One connection per node. A node that is lost on the way is asked again for ten seconds, then given up and named.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "connection/session.h"

namespace ashlar::cli {

/// One node that long work is begun on.
struct Asked {
    std::unique_ptr<Connection<thrift::AshlarAdminClient>> link;
    thrift::StatusResponse status;  ///< Only that of the first node is sure to describe the others too.
    bool is_discovered = false;     ///< It is not listed in --admin.
    thrift::ErrandReport report;    ///< as it was heard last
    bool begun = false;
    bool over = false;
    std::optional<Failure> lost;  ///< it could not begin, or could not be followed to its end
    std::chrono::steady_clock::time_point heard = std::chrono::steady_clock::now();  ///< when it answered last
};

class Errands {
public:
    explicit Errands(Session& session) : session_(session) {}

    /// Connects once to every node that --admin lists and, with `discover`, to the other members of their ring that are
    /// not down. Nodes that cannot be reached or are not in the ring are reported. Fails if no node is left.
    Result<Done> gather(bool discover);
    /// Asks a node for its status again.
    Result<Done> refresh(Asked& asked);
    std::vector<Asked>& nodes() { return asked_; }
    const std::vector<Asked>& nodes() const { return asked_; }
    /// Names of ring members that were not reached, as the nodes that were see them, of this data centre (empty: of
    /// all); `alive`: only those that run.
    std::vector<std::string> left_out(const std::string& datacentre, bool alive) const;

    /// Starts the job on every node, by a call that returns the job's number.
    template <class Method, class Request>
    void begin(Method method, const Request& request) {
        for (Asked& asked : asked_) {
            auto answer = asked.link->ask(Repeat::never, method, request);
            if (!answer) {
                asked.lost = answer.failure();
                continue;
            }
            asked.report.errand = answer->errand;
            asked.begun = true;
        }
    }
    /// Asks once how each stands that was begun.
    void look();
    /// Until all that was begun is over; draws how far it is on a terminal.
    void follow();

private:
    Result<Asked> connect(const Endpoint& endpoint);
    bool has(const std::string& node) const;
    void leave_out_strangers(const thrift::StatusResponse& newest);
    void discover_members(const thrift::StatusResponse& newest);
    bool poll(Asked& asked);
    void draw() const;

    Session& session_;
    std::vector<Asked> asked_;
    std::vector<Endpoint> silent_;  ///< These have not answered, and were reported.
};

/// What a scrub found bad is being healed, or is good again: from replicas, or from what the node itself had elsewhere.
bool is_healing(const thrift::BadBlock& bad);
bool is_healed(const thrift::BadBlock& bad);

/// How far an errand is, in a few words: "12 of 64 partitions".
std::string progress_of(const thrift::ErrandReport& report);

}  // namespace ashlar::cli
