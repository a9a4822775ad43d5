// A stage for one key of a serial table (key_stage.h). What leaders say arrives only where the script lets it.
#pragma once

#include <map>
#include <optional>

#include "key_stage.h"
#include "serial_history.h"

namespace ashlar::sim {

class SerialStage final : public KeyStage {
public:
    /// Who leads a request, and which other machines its reads and its writes reach.
    struct Via {
        Via(std::size_t at, const Places& both) : Via(at, both, both) {}
        Via(std::size_t at, Places read, Places written) : leader(at), reads(read), writes(written) {}
        std::size_t leader;
        Places reads, writes;
    };
    /// Each has a value of its own. 0 stands for nothing.
    struct Write {
        std::uint64_t value = 0;
        std::optional<std::uint64_t> expected{};
        Duration ttl{0};
    };

    /// The table is there, and machine 0 leads.
    SerialStage(Cast cast, Sabotage sabotage, bool verbose);

    // Clients. What has no answer may have been made, or may yet.
    void get(const Via& via);
    /// Of a key in another partition.
    void get_another(const Via& via);
    /// A follower begins with a snapshot, and what it is given of the key counts as a read.
    void take_snapshot(const Via& via);
    void write(const Via& via, const Write& write);
    /// Sends it as a repeat, and returns its first try, which is still on its way.
    OwnedOrder repeat(const Via& via, const Write& write);
    /// Nobody waits for the answer any more.
    void arrive(const Via& via, const OwnedOrder& first_try);

    // Messages.
    /// Anti-entropy runs until no owner holds anything of the key.
    void purge();
    /// These vote, but are not told what was decided.
    void keep_ignorant(Places places) { ignorant_ = std::move(places); }

    /// Lets all messages pass, reads the key a last time, and judges its history.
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
    std::map<std::uint64_t, Bytes> contexts_;  ///< by value
    std::uint8_t requests_ = 0;
    std::optional<Via> via_;
    Places ignorant_;
};

}  // namespace ashlar::sim
