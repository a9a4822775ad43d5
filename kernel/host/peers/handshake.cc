#include "host/peers/handshake.h"

#include <algorithm>

#include "kit/bytes.h"
#include "kit/text.h"
#include "member/compatibility.h"

namespace ashlar::host {

Bytes greeting_frame(const PeerSelf& self) {
    wire::FrameWriter writer(self.sender, wire::cluster_mark(self.greeting.cluster), self.greeting.protocol_min);
    writer.add(self.greeting);
    Bytes out;
    writer.take(out);
    return out;
}

Result<HeardGreeting> read_greeting(View frame) {
    constexpr std::size_t mark_at = wire::head_bytes + 1;
    if (frame.size() < wire::head_bytes + wire::stamp_bytes) return fail(Code::corrupt, "incomplete frame header");
    auto mark = kit::load<std::uint64_t>(frame.data() + mark_at);
    auto reader = wire::FrameReader::open_any(frame, mark);
    if (!reader) return reader.error();
    wire::Message message;
    if (!reader->next(message) || !std::holds_alternative<wire::Greeting>(message))
        return fail(Code::corrupt, "the first frame is not a greeting");
    HeardGreeting out{reader->sender(), std::get<wire::Greeting>(message)};
    if (reader->next(message) || reader->bad()) return fail(Code::corrupt, "extra data after the greeting");
    if (wire::cluster_mark(out.greeting.cluster) != mark)
        return fail(Code::corrupt, "the greeting and its frame name different clusters");
    return out;
}

Difference difference(const PeerSelf& ours, const HeardGreeting& theirs) {
    const wire::Greeting& a = ours.greeting;
    const wire::Greeting& b = theirs.greeting;
    std::string who = kit::text("node '", b.name, "' (", kit::hex16(theirs.sender.node.value), ") ");
    if (a.cluster != b.cluster)
        return {PeerProblem::refused_cluster,
                kit::text(who, "belongs to cluster '", b.cluster, "', but this node belongs to '", a.cluster, "'")};
    if (std::max(a.protocol_min, b.protocol_min) > std::min(a.protocol_max, b.protocol_max))
        return {PeerProblem::refused_protocol,
                kit::text(who, "supports protocol versions ", unsigned{b.protocol_min}, " to ",
                          unsigned{b.protocol_max}, ", but this node supports ", unsigned{a.protocol_min}, " to ",
                          unsigned{a.protocol_max}, ". ", wire::upgrade_advice(a.protocol_max, b.protocol_max))};
    // Gossip compares the rest: it knows who is a member, and what tables use.
    const std::string differing =
        member::differing_parts(member::without_replicator(a.parts), member::without_replicator(b.parts));
    if (!differing.empty()) return {PeerProblem::refused_parts, kit::text(who, "uses different plugins: ", differing)};
    if (ours.sender.node == theirs.sender.node)
        return {PeerProblem::refused_self, kit::text(who, "is this node itself")};
    return {};
}

std::string other_cluster(const PeerSelf& ours, View frame) {
    if (frame.size() <= wire::head_bytes + greeting_bytes_max)
        if (auto theirs = read_greeting(frame); theirs && theirs->greeting.cluster != ours.greeting.cluster)
            return difference(ours, *theirs).sentence;
    return kit::text("received a frame from a cluster other than '", ours.greeting.cluster,
                     "': check cluster.name on both nodes");
}

std::uint8_t common_protocol(const wire::Greeting& ours, const wire::Greeting& theirs) {
    return std::min(ours.protocol_max, theirs.protocol_max);
}

}  // namespace ashlar::host
