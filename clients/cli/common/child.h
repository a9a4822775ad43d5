// A child process with a pipe to its standard input, from its standard output, or both.
//
// The child shares our standard error and leads its own process group. If this object is destroyed before finish(), the
// whole group is killed before the pipes are closed, so that no program in a shell pipeline mistakes truncated input
// for a complete file. An object may be used by only one thread.
#pragma once

#include <sys/types.h>

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/process.h"
#include "common/result.h"

namespace ashlar::cli {

class Child {
public:
    enum class Pipes { in, out, both };

    Child() = default;
    ~Child() { end(); }
    Child(Child&& other) noexcept { *this = std::move(other); }
    Child& operator=(Child&& other) noexcept;

    static Result<Child> start(const std::vector<std::string>& words, const Environment& more, Pipes pipes);

    /// Returns false if the child has stopped reading or the command was interrupted.
    bool write(std::string_view bytes) const;
    void close_in();
    /// Reads up to `most` bytes. Returns an empty string at the end of the output.
    std::string read(std::size_t most) const;
    /// Waits for output or its end. Returns false if the command is interrupted first.
    bool readable() const;
    /// Closes both pipes and waits for the child to exit, or kills it if the command is interrupted. Returns true if
    /// its exit code is 0.
    bool finish();
    /// Whether the child has exited, in which case finish() returns at once.
    bool has_ended();
    /// After finish(), describes how the child ended, for example "with exit code 3".
    const std::string& how() const { return how_; }

private:
    /// Whether to stop waiting for the child, because an interrupt signal has arrived and the grace period is over. A
    /// signal that arrived before the child started is ignored.
    bool must_stop() const;
    bool wait_for(int descriptor, short event) const;
    void end();
    void end_group();

    pid_t process_ = -1;
    int in_ = -1, out_ = -1;
    int signal_ = 0;  ///< The signal that had arrived before the child started, or 0.
    std::string how_;
    bool went_well_ = false;  ///< The child exited with code 0.
};

}  // namespace ashlar::cli
