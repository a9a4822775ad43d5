// Calls the admin API of the nodes in a release's pods.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "connection/session.h"
#include "kubernetes/release.h"

namespace ashlar::cli::kubernetes {

/// A member that responds, and its status.
struct Peer {
    std::string pod;
    thrift::StatusResponse view;
};

class PodNodes {
public:
    /// `given` supplies the timeout and the certificates. If it has none and the variable ASHLAR_SECURITY_MODE is
    /// "required", the certificate of the node that the other ASHLAR_SECURITY_ variables describe is presented.
    PodNodes(Release release, Route given) : release_(std::move(release)), given_(std::move(given)) {}

    /// Returns the route to a pod's node. In this class, an empty name means the node in the caller's own container.
    Route route(const std::string& pod) const;
    /// The status of a node that has left includes its counters, which autoscale::is_attended needs.
    Result<thrift::StatusResponse> status(const std::string& pod) const;
    /// Whether the node confirms that no other program is connected to its admin port.
    bool is_unattended(const std::string& pod) const;
    /// Returns the status of the caller's own node, which is asked locally first and then by its host name.
    Result<thrift::StatusResponse> own_status(const std::string& pod) const;
    /// Returns the first of the first three pods, other than `except`, whose node responds and is a member. A node that
    /// cannot reach most of the members is chosen only if there is no other.
    std::optional<Peer> find_peer(const std::string& except = {}) const;
    /// Returns the replicator that the cluster uses, or an empty string if that is unknown.
    std::string replicator(const Peer& peer) const;
    /// Whether the node confirms that no rebalancing is in progress.
    bool is_ring_at_rest(const std::string& pod) const;
    /// Returns the ID of a plan, which must be committed at the same pod.
    Result<std::string> plan(const std::string& pod, const std::vector<std::string>& join,
                             const std::vector<std::string>& leave) const;
    Result<Done> commit(const std::string& pod, const std::string& plan) const;
    Result<thrift::ChangeRingResponse> change_ring(const std::string& pod, const char* action,
                                                   thrift::ChangeRingRequest request = {}) const;

private:
    Release release_;
    Route given_;
};

}  // namespace ashlar::cli::kubernetes
