// A connection to the first node of a list that answers, with fail-over to the others. Each address of a host name
// is a node of its own. A channel is for one thread at a time.
#pragma once

#include <functional>
#include <limits>
#include <map>

#include "client/met_nodes.h"
#include "client/wire.h"

namespace ashlar::client {

/// Returns the `hello` of this program. The API version in it promises the node that every retry is marked.
thrift::HelloRequest hello_of(const std::string& program);

/// Says after which failures a call is sent to the next node. Failing to connect always leads to the next node.
enum class Repeat : std::uint8_t {
    never,          ///< Only if the node refused the request without applying it.
    elsewhere,      ///< Also if the connection broke. This is safe for reads.
    if_unanswered,  ///< Only if the connection broke. This suits a read that its caller can do without.
    answer          ///< Never, because the call only reads the response to an earlier, pipelined request.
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
        std::string address = {};  ///< Empty for any node of the endpoint.
        bool operator==(const Place&) const = default;
    };

    /// Runs `attempt`, and fails over to the other nodes as far as `repeat` allows. If the call still fails, `go_on`
    /// decides whether to start over. Once `go_on` returns false, the last Fault is thrown. A node that may not know
    /// the table yet is passed over, but only once, so that a missing table still fails promptly.
    void ask(Repeat repeat, const Attempt& attempt, const GoOn& go_on = {});
    /// Makes this node the next to be tried, and closes a connection to any other.
    void turn_to(const Place& place);
    /// Switches to the next node, if there is more than one.
    void move_on();
    void close() { wire_.reset(); }
    bool is_open() const { return wire_ != nullptr; }
    const Place& at() const { return at_; }
    const Endpoint& where() const;
    /// The nodes that the channel has given up on, each with the reason.
    const std::map<std::string, std::string>& passed_over() const { return passed_over_; }

    std::vector<Endpoint> endpoints;
    std::shared_ptr<const TlsKeys> keys;  ///< Null for plaintext.
    /// Copies of a channel share this. It is up to `greet` to record each node's `hello` here.
    std::shared_ptr<MetNodes> met = std::make_shared<MetNodes>();
    /// An optional handshake on each new connection, which ensures that no write is sent to a node that hangs. It
    /// returns false if the node has not joined a cluster; such a node is used only as a last resort.
    std::function<bool(const std::shared_ptr<Wire>&)> greet;
    bool greets_only_node = true;  ///< Whether `greet` is called even if there is only one node.
    /// If `greet` is not called, this is sent together with the first call on a connection.
    std::optional<thrift::HelloRequest> hello;
    /// If `greet` is set, `connect_ms` also limits the TLS handshake and the call of `greet`.
    Socket::Timeout timeout;
    /// A shorter connect timeout, which applies instead of `timeout.connect_ms` if there is another node to fail over
    /// to.
    std::int64_t hasty_connect_ms = std::numeric_limits<std::int64_t>::max();

private:
    void connect(bool needs_cluster);
    /// Connects to the current node and calls `greet`. Returns false if the node has not joined a cluster.
    bool open_wire(std::int64_t connect_ms);
    void resolve_host();
    /// Returns the number of known nodes. An endpoint that has not been resolved counts as one node.
    std::size_t node_count() const;
    void try_nodes(Repeat repeat, const Attempt& attempt);
    void pass_over(const std::string& why);

    Place at_;
    /// For each endpoint, the nodes that its host last resolved to.
    std::map<std::size_t, std::vector<Endpoint>> nodes_;
    int losses_ = 0;  ///< Connections that have broken since the last complete response.
    std::shared_ptr<Wire> wire_;
    std::map<std::string, std::string> passed_over_;
};

}  // namespace ashlar::client
