// A program that this command runs, with a pipe to its standard input, from its standard output, or both.
//
// Its standard error is ours. It leads a process group of its own. When this object goes before finish(), the whole
// group is ended, and only then the pipe: a program behind the shell must not take a broken copy for a complete one.
// Objects belong to one thread each.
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

    /// False: it does not read any more, or a signal came.
    bool write(std::string_view bytes) const;
    void close_in();
    /// Up to so many bytes; none at the end.
    std::string read(std::size_t most) const;
    /// Waits for something to read, or the end; false when a signal came first.
    bool readable() const;
    /// Closes both pipes and waits for its end: true after exit code 0. A signal ends it.
    bool finish();
    /// Whether it has ended by itself; then finish() returns at once.
    bool has_ended();
    /// "with exit code 3", after finish().
    const std::string& how() const { return how_; }

private:
    /// Since it was started: one that runs after a signal is to end as it likes.
    bool must_stop() const;
    bool wait_for(int descriptor, short event) const;
    void end();
    void end_group();

    pid_t process_ = -1;
    int in_ = -1, out_ = -1;
    int signal_ = 0;  ///< that had come before it was started
    std::string how_;
    bool went_well_ = false;  ///< it ended with exit code 0
};

}  // namespace ashlar::cli
