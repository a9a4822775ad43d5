#include "host/security/node_proof.h"

#include "kit/text.h"

namespace ashlar::host {

Result<std::string> proven_node(const ProvenPeer& peer, const Certificate& ours, WallTime now) {
    const Certificate& theirs = peer.certificate;
    const bool is_late = peer.ended.us != 0 && now < peer.ended + accepted_late;
    if (!peer.is_proven() && !is_late)
        return fail(Code::not_authorized, kit::text("did not present a valid node certificate: ", peer.why_not));
    if (theirs.cluster != ours.cluster) {
        return fail(Code::not_authorized,
                    kit::text("the certificate of '", theirs.name, "' is for cluster '", theirs.cluster,
                              "', but this node's certificate is for '", ours.cluster, "'"));
    }
    if (theirs.kind != "node") {
        return fail(Code::not_authorized,
                    kit::text("the certificate of '", theirs.name, "' is for a ", theirs.kind,
                              ", not for a node: create a node certificate with `ashlar cert node`"));
    }
    return theirs.name;
}

}  // namespace ashlar::host
