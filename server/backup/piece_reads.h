// Reads the pieces of checkpoint files that backups ask for, at a rate that spares the node's clients.
//
// A backup asks for the next piece of a file when it has received the previous one, so delaying a read slows the whole
// transfer, including the backup's own writes. Without clients, nothing is delayed. Use the class only on the event
// loop.
#pragma once

#include <cstdint>
#include <deque>
#include <string>

#include "ashlar/disk.h"
#include "base/background_pace.h"
#include "port/turn.h"
#include "port/works.h"

namespace ashlar::server {

class PieceReads {
public:
    static constexpr std::size_t running_max = 16, waiting_max = 256;
    /// Each transfer keeps about this rate under any pressure.
    static constexpr std::uint64_t bytes_per_second_min = 8 << 20;

    struct Piece {
        std::string path;
        std::uint64_t offset = 0;
        std::uint32_t bytes = 0;
    };

    PieceReads(Disk* disk, port::Works& works, base::BackgroundPace& pace) : disk_(disk), works_(works), pace_(pace) {}

    /// Answers or refuses the request, now or later.
    void add(const port::Turn& turn, const port::AdminRequest& request, Piece piece);
    void pump(const port::Turn& turn);
    Instant due() const;
    /// Refuses the reads that have not begun.
    void close(const port::Turn& turn);

private:
    struct Waiting {
        Piece piece;
        port::Ticket ticket;
        Instant deadline, due;
    };
    Duration pause_before(std::uint32_t bytes) const;
    void start(const port::Turn& turn, const Waiting& read);

    Disk* disk_;
    port::Works& works_;
    base::BackgroundPace& pace_;
    std::deque<Waiting> waiting_;  ///< In the order in which they are due.
    std::size_t running_ = 0;
};

}  // namespace ashlar::server
