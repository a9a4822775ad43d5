#include "autoscale/memory.h"

#include <algorithm>
#include <iomanip>
#include <sstream>

#include "kit/given_name.h"

namespace ashlar::cli::autoscale {

/// Each record is one line: its kind, data centre, rack and time, followed by the fields of that kind.
std::string memory_text(const Memory& memory, std::int64_t now, std::int64_t time_of_day) {
    std::ostringstream out;
    const auto begin = [&](const char* kind, const Place& where, std::int64_t time) -> std::ostream& {
        return out << kind << ' ' << std::quoted(where.first) << ' ' << std::quoted(where.second) << ' '
                   << time - now + time_of_day << ' ';
    };
    // The time of a request is stored as the number of seconds by which it precedes the record's time.
    const auto end = [](const auto& machine) {
        return (machine.requested ? ' ' + std::to_string(machine.since - *machine.requested) : "") + '\n';
    };
    for (const auto& [name, order] : memory.ordered.orders)
        if (!order.runs) begin("order", order.where, order.since) << std::quoted(name) << end(order);
    for (const auto& [where, rack] : memory.ordered.racks)
        begin("rack", where, rack.failed)
            << std::quoted(rack.why) << ' ' << rack.tries << ' ' << rack.is_hopeless << '\n';
    for (const auto& [name, broken] : memory.ordered.broken)
        begin("broken", broken.where, broken.since)
            << std::quoted(name) << ' ' << static_cast<int>(broken.state) << end(broken);
    for (const std::string& name : memory.removed.removals) begin("removal", {}, now) << std::quoted(name) << '\n';
    for (const auto& [name, where] : memory.removed.unreleased)
        begin("unreleased", where, now) << std::quoted(name) << '\n';
    for (const auto& [name, kept] : memory.removed.kept)
        begin("kept", kept.where, kept.since) << std::quoted(name) << ' ' << kept.is_reported << '\n';
    return out.str();
}

Memory memory_of(const std::string& text, std::int64_t now, std::int64_t time_of_day) {
    Memory out;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
        std::istringstream in(line);
        std::string kind, word;
        Place where;
        std::int64_t time = 0;
        if (!(in >> kind >> std::quoted(where.first) >> std::quoted(where.second) >> time >> std::quoted(word)))
            continue;
        // Convert the stored wall-clock time to our monotonic clock. A time in the future is treated as the present,
        // because the clock of the machine that wrote it may have been ahead.
        time = std::clamp<std::int64_t>(time, 0, time_of_day) - time_of_day + now;
        // The autoscaler releases only machines whose names it has generated itself.
        const bool is_own = kit::is_given_name(word, where.first);
        int number = 0;
        bool is_hopeless = false;
        const auto read_requested = [&in, time] {
            std::int32_t earlier = 0;
            return in >> earlier ? std::optional(time - earlier) : std::nullopt;
        };
        using State = Orders::Broken::State;
        if (kind == "order" && is_own) out.ordered.orders[word] = {where, time, false, read_requested()};
        if (kind == "removal") out.removed.removals.insert(word);
        if (kind == "unreleased" && is_own) out.removed.unreleased[word] = where;
        if (kind == "kept" && in >> number) out.removed.kept[word] = {where, time, number != 0};
        if (kind == "rack" && in >> number >> is_hopeless) out.ordered.racks[where] = {number, time, is_hopeless, word};
        if (kind == "broken" && is_own && in >> number && number >= 0 &&
            number <= static_cast<int>(State::was_returned))
            out.ordered.broken[word] = {where, static_cast<State>(number), time, read_requested()};
    }
    return out;
}

}  // namespace ashlar::cli::autoscale
