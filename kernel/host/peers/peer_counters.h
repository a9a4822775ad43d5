// The counters of a transport between nodes. All are created at startup, because monitoring misses the first burst of a
// counter that did not exist before.
#pragma once

#include <vector>

#include "host/net/port_counters.h"
#include "host/peers/peer_problem.h"

namespace ashlar::host {

class PeerCounters {
public:
    explicit PeerCounters(PortCounters of_port) : port(std::move(of_port)) {
        for (auto n = PeerProblem::refused_cluster; n <= PeerProblem::dropped; n = static_cast<PeerProblem>(int(n) + 1))
            problems_.push_back(&describe(n));
    }
    Meter::Counter& of(PeerProblem problem) const { return *problems_.at(static_cast<std::size_t>(problem) - 1); }

    const PortCounters port;
    Meter::Counter& open = port.open();
    Meter::Counter& accepted = port.accepted();
    Meter::Counter& accept_failed = port.accept_failed();
    Meter::Counter& dialled =
        port.counter("dialled", "ashlar_connections_opened_total", "Connections that this node opened to others.");
    Meter::Counter& bytes_out = port.sent("bytes_out");
    Meter::Counter& bytes_in = port.received("bytes_in");
    Meter::Counter& messages_out =
        port.counter("messages_out", "ashlar_peer_messages_sent_total", "Messages sent to other nodes.");
    Meter::Counter& messages_in =
        port.counter("messages_in", "ashlar_peer_messages_received_total", "Messages received from other nodes.");
    Meter::Counter& frames_out =
        port.counter("frames_out", "ashlar_peer_frames_sent_total",
                     "Frames sent to other nodes. A frame batches the messages of one event loop iteration.");
    Meter::Counter& frames_in =
        port.counter("frames_in", "ashlar_peer_frames_received_total",
                     "Frames received from other nodes. A frame batches the messages of one event loop iteration.");
    Meter::Counter& not_taken = not_sent("not_taken", "queue_full");
    Meter::Counter& unread_bytes =
        port.counter("unread_bytes", "ashlar_unread_bytes", "Memory used by incomplete messages from other nodes.");

private:
    Meter::Counter& not_sent(View name, View reason) const {
        return port.counter(name, "ashlar_peer_messages_dropped_total",
                            "Messages to other nodes that were dropped before sending.", reason);
    }
    Meter::Counter& describe(PeerProblem problem) const {
        const View name = name_of(problem);
        if (problem == PeerProblem::dropped) return not_sent(name, "too_late");
        if (problem == PeerProblem::dial_failed)
            return port.counter(name, "ashlar_connections_open_failed_total",
                                "Connections to other nodes that could not be opened.");
        const View formerly = port.prefix() != "peer_link"                        ? ""
                              : problem == PeerProblem::closed_send_timeout       ? "peer_link_closed_clogged"
                              : problem == PeerProblem::refused_stale_incarnation ? "peer_link_refused_old_life"
                                                                                  : "";
        const View reason = name.substr(name.find('_') + 1);
        return is_refusal(problem) ? port.refused(reason, formerly) : port.closed(reason, formerly);
    }

    std::vector<Meter::Counter*> problems_;  ///< In the order of PeerProblem, without `none`.
};

}  // namespace ashlar::host
