// Reads and changes the Kubernetes objects of one release.
//
// A failure has the reason "not_found" if the API server says that the object does not exist, "refused" if it rejects
// the account, and "conflict" if the object has changed. Any other failure says nothing about the object.
#pragma once

#include <string>
#include <utility>

#include "kubernetes/api_client.h"
#include "kubernetes/release.h"

namespace boost::json {
class value;
}

namespace ashlar::cli::kubernetes {

class Objects {
public:
    Objects(ApiServer server, Release release) : server_(std::move(server)), release_(std::move(release)) {}

    Result<StatefulSet> stateful_set() const;
    /// Sets the number of pods, unless the StatefulSet has changed since it was read as `read`.
    Result<Done> scale(const StatefulSet& read, int replicas) const;
    Result<Pod> pod(int ordinal) const;
    /// A missing pod is no error.
    Result<Done> delete_pod(int ordinal) const;
    Result<bool> has_claim(int ordinal) const;
    /// Deletes the pod's volume claim, which Kubernetes keeps until the pod is gone. A missing claim is no error.
    Result<Done> delete_claim(int ordinal) const;
    /// Whether the chart's job that precedes an upgrade or a rollback exists and has not ended.
    Result<bool> is_shrink_job_running() const;
    Result<bool> is_namespace_deleted() const;
    /// Returns the zone label of a Kubernetes node, or an empty string if it has none.
    Result<std::string> zone_of(const std::string& machine) const;

private:
    /// Returns the response if it is an object of this kind. An empty `kind` accepts any.
    Result<boost::json::value> call(const char* method, const std::string& path, const std::string& kind,
                                    const std::string& body = {}) const;
    std::string path(const char* group, const std::string& object) const;

    ApiServer server_;
    Release release_;
};

}  // namespace ashlar::cli::kubernetes
