// A connection to the first node of a list that answers, with fail-over to the others. Each address of a host name
// is a node of its own. A channel is for one thread at a time.
#pragma once

#include <functional>
#include <limits>
#include <map>

#include "client/wire.h"

namespace ashlar::client {

/// When a call moves on to the next node. It always does if it cannot connect.
enum class Repeat : std::uint8_t {
    never,      ///< Only if this node refused the request without applying it.
    elsewhere,  ///< Also if the connection broke, which is safe for reads.
    answer      ///< Not at all, because the call only reads the response to a pipelined request.
};

class Channel {
public:
    /// Makes calls with a generated client, and returns the status of the response.
    using Attempt = std::function<std::int32_t(const std::shared_ptr<Wire>&)>;
    /// Decides whether to try again after a failure, and pauses first if it says yes.
    using GoOn = std::function<bool(const Fault&)>;

    /// Identifies a node for all channels with the same endpoints, even if they resolved its host in a different order.
    struct Place {
        std::size_t endpoint = 0;
        std::string address = {};  ///< empty for any node of the endpoint
        bool operator==(const Place&) const = default;
    };

    /// Runs `attempt` on one node after another, as far as `repeat` allows. If that fails, it begins another round
    /// for as long as `go_on` agrees, and then throws the last Fault.
    void ask(Repeat repeat, const Attempt& attempt, const GoOn& go_on = {});
    /// Makes this node the next to be tried, and closes a connection to any other.
    void turn_to(const Place& place);
    /// Switches to the next node, if there is more than one.
    void move_on();
    void close() { wire_.reset(); }
    const Place& at() const { return at_; }
    const Endpoint& where() const;
    /// The nodes that the channel has given up on, each with the reason.
    const std::map<std::string, std::string>& passed_over() const { return passed_over_; }

    std::vector<Endpoint> endpoints;
    std::shared_ptr<const TlsKeys> keys;  ///< null for plaintext
    /// An optional handshake on each new connection, which ensures that no write is sent to a node that hangs. It
    /// returns false if the node has not joined a cluster; such a node is used only as a last resort.
    std::function<bool(const std::shared_ptr<Wire>&)> greet;
    bool greets_only_node = true;  ///< Whether `greet` is called even if there is only one node.
    Socket::Timeout timeout;       ///< with `greet`, its `connect_ms` also limits the TLS handshake and the greeting
    /// A further limit on `timeout.connect_ms`, which applies if there is another node to turn to.
    std::int64_t hasty_connect_ms = std::numeric_limits<std::int64_t>::max();

private:
    void connect(bool needs_cluster);
    /// Connects to the current node and calls `greet`. Returns false if the node has not joined a cluster.
    bool open_wire();
    void resolve_host();
    /// Returns the number of known nodes. An endpoint that has not been resolved counts as one node.
    std::size_t node_count() const;
    void try_nodes(Repeat repeat, const Attempt& attempt);
    void pass_over(const std::string& why);

    Place at_;
    /// For each endpoint, the nodes that its host last resolved to.
    std::map<std::size_t, std::vector<Endpoint>> nodes_;
    int losses_ = 0;  ///< connections that have broken since the last complete response
    std::shared_ptr<Wire> wire_;
    std::map<std::string, std::string> passed_over_;
};

}  // namespace ashlar::client
