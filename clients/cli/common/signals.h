// How the command reacts to Ctrl-C, SIGTERM and SIGHUP.
//
// By default Ctrl-C ends the program. A command that has work to finish first calls either watch_interrupts() or
// defer_interrupts(), and then checks interrupted(). All of this state belongs to the whole process.
#pragma once

#include "common/result.h"

namespace ashlar::cli {

/// Makes SIGINT end the program with exit code 130.
void end_at_interrupt();
/// Makes the first signal set interrupted() instead of ending the program. A second signal ends the program at once. If
/// opening a file may block, as with a named pipe, open it before this call.
void watch_interrupts();
/// Blocks the signals, so that only wait_for_interrupt() receives them and even repeated signals do not end the
/// program. Call this before starting any thread.
void defer_interrupts();

/// Whether watch_interrupts() was called. If so, Ctrl-C does not end the program, so callers must avoid blocking.
bool are_interrupts_watched();
/// The signal that has arrived, or 0.
int interrupted();
/// The number of deferred signals that have arrived.
int interrupt_count();
/// Whether to abandon the work in progress. After a signal, that work gets two seconds to finish.
bool out_of_time();
/// Waits until a deferred signal arrives, a child process exits or the time is up. Returns true once interrupted.
bool wait_for_interrupt(int ms);
/// Sleeps, unless a watched signal arrives first.
void pause_unless_interrupted(std::int64_t ms);
/// Waits for input or the end of the file. Returns false if a watched signal arrives first.
bool wait_readable(int descriptor);

/// The exit code that a shell reports for the signal that has arrived, such as 130 for Ctrl-C.
Exit interrupted_exit();
/// Call this last, to get the program's exit code. After Ctrl-C at a terminal, it kills the program with SIGINT instead
/// of returning, because a shell aborts a surrounding loop only if the program dies of that signal.
int end_interrupted(int exit_code);
/// Records whether the terminal shows an unfinished line, which must be ended if Ctrl-C ends the program.
void note_line(bool begun);

}  // namespace ashlar::cli
