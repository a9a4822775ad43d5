// The stages of an operation, and the order in which they may follow each other.
//
//   get                admitted -> reading -> deciding
//   write              admitted -> [reading -> deciding] -> [looking_up] -> writing -> [completing]
//   remembered retry   admitted -> resending -> writing -> [completing]
//   forwarded write    admitted -> forwarded, and at its coordinator admitted -> awaiting_start -> admitted -> ...
//
// An operation can end in any stage, and Supervisor ends it at its deadline at the latest.
#pragma once

#include <cstdint>

namespace ashlar::request {

enum class Stage : std::uint8_t {
    admitted,         ///< The request is valid, and nothing has been done for it yet.
    queued,           ///< The request waits for its key's lock, for the first gossip, or for scan memory.
    reading,          ///< ReadPhase waits for a quorum of replicas.
    deciding,         ///< ReadPhase has its quorum. The operation leaves this stage within the same step.
    looking_up,       ///< PlanPhase waits for this node's entry, on which the new version builds.
    resending,        ///< PlanPhase waits for this node's entry, which already contains the write.
    writing,          ///< WritePhase waits for a quorum of replicas.
    completing,       ///< The client has its reply, and WritePhase waits for the remaining replicas.
    filling_page,     ///< ScanCoordinator waits for the segments of this page.
    reading_segment,  ///< ScanCoordinator waits for a quorum of replicas for this segment.
    forwarded,        ///< Forwarder waits for the node that coordinates the write.
    awaiting_start,   ///< This node waits for the forwarding node to confirm it as the write's coordinator.
    with_leader,      ///< The TableProtocol waits for the key's leader, or pauses before it asks again.
};

/// Whether an operation may go from one stage to another. A stage can repeat when the ring changes.
[[gnu::always_inline]] constexpr bool may_follow(Stage from, Stage to) {
    using enum Stage;
    const bool starts = from == admitted || from == queued;
    // A request is routed again after a read has confirmed its context, after the ring changed during forwarding, or
    // after its lookup has shown that the other replicas must be read.
    const bool is_routed = starts || from == deciding || from == forwarded || from == looking_up;
    const bool makes_version = is_routed || from == resending || from == writing;
    switch (to) {
        case admitted:
            return from == awaiting_start;
        case queued:
            return is_routed || from == reading || from == filling_page || from == with_leader;
        case reading:
            return is_routed || from == reading;
        case deciding:
            return from == reading;
        case looking_up:
            return is_routed;
        case resending:
            return is_routed || from == writing;
        case writing:
        case forwarded:
            return makes_version;
        case completing:
            return from == writing;
        case filling_page:
        case with_leader:
            return starts || from == to;
        case reading_segment:
        case awaiting_start:
            return from == admitted;
    }
    return false;
}

}  // namespace ashlar::request
