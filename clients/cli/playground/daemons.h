// The processes of a playground: started from its layout, watched, and ended by their ids.
//
// They end with this object, and with this process however it ends. One thread.
#pragma once

#include <sys/types.h>

#include <set>
#include <string>
#include <vector>

#include "playground/layout.h"

namespace ashlar::cli::play {

class Daemons {
public:
    /// How the process of a node ended, as waitpid() says it.
    struct End {
        std::size_t node = 0;
        int status = 0;
    };

    /// The layout must outlive it.
    explicit Daemons(const Layout& layout)
        : layout_(layout), processes_(layout.nodes.size(), -1), killed_(layout.nodes.size()) {}
    ~Daemons() { stop(); }
    Daemons(const Daemons&) = delete;
    Daemons& operator=(const Daemons&) = delete;

    Result<Done> start();
    /// -1: has ended.
    pid_t process(std::size_t node) const { return processes_[node]; }
    /// Those of ours that ended since the last call.
    std::vector<End> ended();
    /// Its process has ended, and none runs on its directory that somebody else started.
    bool is_dead(std::size_t node) const;
    /// By SIGKILL, as a crash. False: it is dead, or was killed already.
    bool kill(std::size_t node);
    /// One that has ended, with its data. False: it runs.
    bool launch_again(std::size_t node);
    /// Stops it, and starts it with an empty data directory once it has ended, which ended() sees to.
    void renew(std::size_t node);
    /// Ends every process that runs on one of the nodes' directories, also one that somebody else started there. Gives
    /// those of ours that did not end cleanly.
    std::vector<End> stop();

private:
    /// Returns -1 and sets errno if no process could be created.
    pid_t launch(const NodePlace& node) const;
    /// Also one that somebody else started; 0: none.
    pid_t runner_of(std::size_t node) const;
    void launch_renewed();
    std::vector<pid_t> running() const;

    const Layout& layout_;
    std::vector<pid_t> processes_;
    std::vector<pid_t> killed_;      ///< by kill(), of each node
    std::set<std::size_t> renewed_;  ///< that end and are to begin anew
};

/// "by signal 9 (Killed)", "with exit code 1"
std::string how_it_ended(int status);
/// The end of a sentence about a node: the last lines of its log.
std::string last_words(const NodePlace& node, std::size_t lines);

}  // namespace ashlar::cli::play
