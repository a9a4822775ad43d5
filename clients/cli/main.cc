// The command `ashlar`: an ordinary Thrift client, one verb per run.
#include <csignal>
#include <exception>
#include <string_view>

#include "arguments/arguments.h"
#include "arguments/completion.h"
#include "common/signals.h"
#include "connection/local_node.h"
#include "connection/session.h"

int main(int count, char** arguments) {
    using namespace ashlar::cli;
    hold_standard_descriptors();
    std::signal(SIGPIPE, SIG_IGN);
    end_at_interrupt();
    Output out;
    try {
        if (count > 1 && std::string_view(arguments[1]) == "--complete") return complete(count - 2, arguments + 2, out);
        Reading reading = read_arguments(count, arguments);
        if (reading.failure) return static_cast<int>(tell(*reading.failure, reading.json, out));
        if (!reading.order) return static_cast<int>(reading.exit);
        find_local_node(reading.order->common);
        Session session(reading.order->common, out);
        const Exit exit = reading.order->run(session);
        out.flush();
        if (out.trouble().empty()) return end_interrupted(static_cast<int>(exit));
        out.complain(out.trouble());
        if (out.was_abandoned()) return end_interrupted(static_cast<int>(interrupted_exit()));
    } catch (const std::exception& problem) {
        // Out of memory, or a flaw of ours: say so and fail, with what was printed before it flushed.
        out.complain(std::string("unexpected error: ") + problem.what());
    }
    return static_cast<int>(Exit::failed);
}
