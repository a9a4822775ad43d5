// The cluster of a playground as `ashlar cluster autoscale` sees it, and what that does to it: in a thread of its own,
// so that nothing waits for the nodes' answers.
//
// Nodes of a playground share one machine, so they are judged by requests, and within seconds. All but the thread is
// for the one that made this.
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

/// A second, of one node as a replica.
inline constexpr int requests_each = 200;
/// For so long more nodes must be needed, and fewer must do.
inline constexpr int short_for_s = 5, ample_for_s = 5;

class Scaling {
public:
    struct News {
        std::vector<std::pair<std::string, std::string>> said;  ///< by whom, and the sentence
        std::vector<std::string> left;                          ///< nodes that are no members any more, by name
        std::size_t nodes = 0;                                  ///< members that are up
        Wave::Size size;
    };

    /// `acts`: else it only looks.
    Scaling(const Layout& layout, bool acts, Output& out);
    ~Scaling();
    Scaling(const Scaling&) = delete;
    Scaling& operator=(const Scaling&) = delete;

    /// Sentences and names since the last call; the rest as of now.
    News take();
    void stop() { stops_ = true; }

private:
    /// There are never fewer nodes than replicas of the table `default`.
    std::size_t least() const;
    void run();
    void note(const autoscale::Seen& seen);

    const Layout& layout_;
    autoscale::Wanted rules_;
    Session session_;
    autoscale::Operator operator_;
    std::vector<std::string> steps_;  ///< that were taken by the look that is under way
    std::string advised_;             ///< the last advice but its figures
    std::atomic<bool> stops_{false};
    std::mutex lock_;
    News news_;  ///< under lock_
    std::thread thread_;
};

}  // namespace ashlar::cli::play
