#include "kubernetes/objects.h"

#include <algorithm>
#include <limits>

#include <boost/json.hpp>

namespace ashlar::cli::kubernetes {
namespace {

namespace json = boost::json;

constexpr std::size_t message_bytes_max = 500;

const json::value* find_at(const json::value& object, const char* pointer) {
    json::error_code missing;
    return object.find_pointer(pointer, missing);
}

std::string text_at(const json::value& object, const char* pointer) {
    const json::value* found = find_at(object, pointer);
    return found != nullptr && found->is_string() ? std::string(found->get_string()) : std::string();
}

/// The API server omits most counts that are zero.
int count_at(const json::value& object, const char* pointer, int usual = 0) {
    const json::value* found = find_at(object, pointer);
    if (found == nullptr || !found->is_int64()) return usual;
    return static_cast<int>(std::clamp<std::int64_t>(found->get_int64(), -1, std::numeric_limits<int>::max()));
}

}  // namespace

std::string Objects::path(const char* group, const std::string& object) const {
    return std::string(group) + "/namespaces/" + release_.space + "/" + object;
}

Result<json::value> Objects::call(const char* method, const std::string& path, const std::string& kind,
                                  const std::string& body) const {
    const auto response = send_request(server_, method, path, body);
    if (!response) return response.failure();
    json::error_code malformed;
    json::value object = json::parse(response->body, malformed);
    const std::string received = text_at(object, "/kind");
    const unsigned status = response->status;
    if (status / 100 == 2 && !received.empty() && (kind.empty() || received == kind)) return object;
    const std::string sentence = std::string(method) + " " + path + " returned status " + std::to_string(status) +
                                 ": " +
                                 (received == "Status" ? text_at(object, "/message").substr(0, message_bytes_max)
                                                       : "the response is not the expected object");
    // A proxy can send these codes too, but only the API server describes them in a Status object.
    if (received != "Status") return failed(sentence);
    if (status == 401 || status == 403) return failed(sentence, "refused");
    return failed(sentence, status == 404 ? "not_found" : status == 409 ? "conflict" : "");
}

Result<StatefulSet> Objects::stateful_set() const {
    const auto object = call("GET", path("/apis/apps/v1", "statefulsets/" + release_.name), "StatefulSet");
    if (!object) return object.failure();
    StatefulSet out;
    out.version = text_at(*object, "/metadata/resourceVersion");
    out.replicas = count_at(*object, "/spec/replicas", -1);
    out.existing = count_at(*object, "/status/replicas");
    out.ready = count_at(*object, "/status/readyReplicas");
    out.is_observed = count_at(*object, "/status/observedGeneration") >= count_at(*object, "/metadata/generation");
    out.is_deleted = !text_at(*object, "/metadata/deletionTimestamp").empty();
    out.revision = text_at(*object, "/status/updateRevision");
    // The controller does not count a terminating pod as updated.
    out.is_changing = !out.revision.empty() && count_at(*object, "/status/updatedReplicas") < out.existing;
    if (text_at(*object, "/spec/updateStrategy/type") == "RollingUpdate")
        out.rolls_from = count_at(*object, "/spec/updateStrategy/rollingUpdate/partition");
    if (out.replicas < 0 || out.version.empty())
        return failed("the API server describes the StatefulSet " + release_.name + " without its size or version");
    return out;
}

Result<Done> Objects::scale(const StatefulSet& read, int replicas) const {
    json::object patch;
    patch["metadata"].emplace_object()["resourceVersion"] = read.version;
    patch["spec"].emplace_object()["replicas"] = replicas;
    const auto done = call("PATCH", path("/apis/apps/v1", "statefulsets/" + release_.name + "/scale"), "Scale",
                           json::serialize(patch));
    if (!done) return done.failure();
    return Done{};
}

Result<Pod> Objects::pod(int ordinal) const {
    const auto object = call("GET", path("/api/v1", "pods/" + release_.pod(ordinal)), "Pod");
    if (!object && object.failure().reason != "not_found") return object.failure();
    if (!object) return Pod{Pod::Phase::missing};
    Pod out;
    out.revision = text_at(*object, "/metadata/labels/controller-revision-hash");
    if (text_at(*object, "/spec/nodeName").empty()) {
        out.phase = Pod::Phase::unscheduled;
        // Until a pod has a machine, its only condition is the scheduler's, whose first sentence has the reasons.
        const std::string message = text_at(*object, "/status/conditions/0/message");
        out.why = message.substr(0, std::min(message.find(". "), message_bytes_max));
    } else {
        if (!text_at(*object, "/metadata/deletionTimestamp").empty()) out.phase = Pod::Phase::terminating;
        out.why = text_at(*object, "/status/containerStatuses/0/state/waiting/reason").substr(0, message_bytes_max);
    }
    return out;
}

Result<Done> Objects::delete_pod(int ordinal) const {
    const auto done = call("DELETE", path("/api/v1", "pods/" + release_.pod(ordinal)), "");
    if (!done && done.failure().reason != "not_found") return done.failure();
    return Done{};
}

Result<bool> Objects::has_claim(int ordinal) const {
    const auto claim =
        call("GET", path("/api/v1", "persistentvolumeclaims/data-" + release_.pod(ordinal)), "PersistentVolumeClaim");
    if (!claim && claim.failure().reason != "not_found") return claim.failure();
    return static_cast<bool>(claim);
}

Result<Done> Objects::delete_claim(int ordinal) const {
    const auto done = call("DELETE", path("/api/v1", "persistentvolumeclaims/data-" + release_.pod(ordinal)), "");
    if (!done && done.failure().reason != "not_found") return done.failure();
    return Done{};
}

Result<bool> Objects::is_shrink_job_running() const {
    const auto job = call("GET", path("/apis/batch/v1", "jobs/" + release_.name + "-shrink"), "Job");
    if (!job && job.failure().reason != "not_found") return job.failure();
    // A job gets its first condition when it ends or is suspended.
    return job && find_at(*job, "/status/conditions/0") == nullptr;
}

Result<bool> Objects::is_namespace_deleted() const {
    const auto space = call("GET", "/api/v1/namespaces/" + release_.space, "Namespace");
    if (!space) return space.failure();
    return !text_at(*space, "/metadata/deletionTimestamp").empty();
}

Result<std::string> Objects::zone_of(const std::string& machine) const {
    if (!is_object_name(machine)) return failed("\"" + machine + "\" is not the name of a Kubernetes node");
    const auto node = call("GET", "/api/v1/nodes/" + machine, "Node");
    if (!node) return node.failure();
    return text_at(*node, "/metadata/labels/topology.kubernetes.io~1zone");
}

}  // namespace ashlar::cli::kubernetes
