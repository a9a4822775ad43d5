// A scripted simulation of one key of a serial table (see key_stage.h). A leader's messages arrive only where the
// script allows it.
#pragma once

#include <map>
#include <optional>

#include "key_stage.h"
#include "serial_history.h"

namespace ashlar::sim {

class SerialStage final : public KeyStage {
public:
    /// The machine that leads a request, and the other machines that its reads and its writes reach.
    struct Via {
        Via(std::size_t at, const Places& both) : Via(at, both, both) {}
        Via(std::size_t at, Places read, Places written) : leader(at), reads(read), writes(written) {}
        std::size_t leader;
        Places reads, writes;
    };
    /// Each write has a unique value, and 0 means that the key is absent.
    struct Write {
        std::uint64_t value = 0;
        std::optional<std::uint64_t> expected{};
        Duration ttl{0};
    };

    /// After construction, the table exists and machine 0 leads.
    SerialStage(Cast cast, Sabotage sabotage, bool verbose);

    // Reads the key. The calls from here on act as clients, and a write without an answer may take effect at any later
    // time.
    void get(const Via& via);
    /// Reads a key in another partition.
    void get_another(const Via& via);
    /// Starts a follower with a snapshot. The delivered value of the key counts as a read.
    void take_snapshot(const Via& via);
    void write(const Via& via, const Write& write);
    /// Sends the write as a retry, and returns its first attempt, which is still in flight.
    OwnedOrder repeat(const Via& via, const Write& write);
    /// Delivers a late first attempt, whose answer is ignored.
    void arrive(const Via& via, const OwnedOrder& first_try);

    // Messages
    /// Lets anti-entropy run until no owner stores anything for the key.
    void purge();
    /// These machines still vote, but do not learn what was decided.
    void keep_ignorant(Places places) { ignorant_ = std::move(places); }

    /// Lets all messages pass, reads the key once more, and checks its history.
    Outcome end();

private:
    static constexpr const char* table = "seats";

    bool holds_back(std::size_t from, std::size_t to, const wire::Message& message) override;
    OwnedAnswer ask(const Via& via, OwnedOrder order);
    OwnedOrder order_of(const Write& write);
    bool read(const Via& via);
    void send(const Via& via, const Write& write, const OwnedOrder& order);
    void note_value(std::uint64_t value, const OwnedAnswer& answer);

    SerialHistory history_;
    std::map<std::uint64_t, Bytes> contexts_;  ///< By value.
    std::uint8_t requests_ = 0;
    std::optional<Via> via_;
    Places ignorant_;
};

}  // namespace ashlar::sim
