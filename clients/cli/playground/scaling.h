// Runs the autoscaler for a playground on a background thread, so that the main loop never waits for a node.
//
// The nodes of a playground share one machine, so the cluster is scaled by request rate, and within seconds. The
// methods must be called from the thread that created the object.
#pragma once

#include <atomic>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "autoscale/operator.h"
#include "playground/layout.h"
#include "playground/wave.h"

namespace ashlar::cli::play {

/// The capacity of one node, in replica requests per second.
inline constexpr int requests_each = 200;
/// How long a shortage must last before nodes are added, and a surplus before they are removed.
inline constexpr int short_for_s = 5, ample_for_s = 5;

class Scaling {
public:
    struct News {
        std::vector<std::pair<std::string, std::string>> said;  ///< Messages, each with its source.
        std::vector<std::string> left;                          ///< The names of the nodes that have left the ring.
        std::size_t nodes = 0;                                  ///< The number of members that are up.
        Wave::Size size;
    };

    /// Unless `acts` is set, the cluster is only observed.
    Scaling(const Layout& layout, bool acts, Output& out);
    ~Scaling();
    Scaling(const Scaling&) = delete;
    Scaling& operator=(const Scaling&) = delete;

    /// Returns the messages and departed nodes since the last call, and the cluster's current size.
    News take();
    void stop() { stops_ = true; }

private:
    /// The minimum cluster size, which is never below the number of replicas of the table `default`.
    std::size_t least() const;
    void run();
    void note(const autoscale::Seen& seen);

    const Layout& layout_;
    autoscale::Wanted rules_;
    Session session_;
    autoscale::Operator operator_;
    std::vector<std::string> steps_;  ///< The autoscaler's messages during the current poll.
    std::string advised_;             ///< The last advice without its measurements, to detect changes.
    std::atomic<bool> stops_{false};
    std::mutex lock_;
    News news_;  ///< Protected by lock_.
    std::thread thread_;
};

}  // namespace ashlar::cli::play
