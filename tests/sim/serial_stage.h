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
    /// A put of a unique value, or a remove if `value` is 0. If `expected` is set, the write is conditional on it.
    struct Write {
        std::uint64_t value = 0;
        std::optional<std::uint64_t> expected{};
        Duration ttl{0};
        Duration clock_lead{0};  ///< How far the client's clock is ahead.
        bool is_timed = false;   ///< Whether the request ID is marked as containing a timestamp.
    };

    /// After construction, the table exists and machine 0 leads.
    SerialStage(Cast cast, Sabotage sabotage, bool verbose);

    /// Reads the key. This method and the following ones act as clients, and record their results in the history. A
    /// write without a response may take effect at any later time.
    void get(const Via& via);
    /// Does the same, and returns whether the read succeeded.
    bool read(const Via& via);
    /// Reads a key in another partition.
    void get_another(const Via& via);
    /// Reads a snapshot from the change feed, and records the delivered value of the key as a read.
    void read_snapshot(const Via& via);
    void write(const Via& via, const Write& write);
    /// Sends a retry of the write. Returns the write's first attempt, unsent, so that arrive() can deliver it later.
    OwnedOrder repeat(const Via& via, const Write& write);
    /// Delivers a late first attempt, whose answer is ignored.
    void arrive(const Via& via, const OwnedOrder& first_try);
    /// Writes `value`, and settles a request that was never sent. It is an anomaly if either call fails.
    void expect_service(const Via& via, std::uint64_t value);

    /// Withholds this many of the next votes.
    void lose_votes(std::size_t count) { votes_to_lose_ = count; }
    /// Makes machines 0 and 1 lead at the same time, while both write to another key of the partition every 20 ms.
    /// Returns how many writes failed at machine 0. Those at machine 1 may fail, because their forwarding is withheld.
    std::size_t compete(Duration length);

    /// Lets anti-entropy and compaction run until every replica has purged the key's tombstone.
    void purge();
    /// From now on, these machines still vote on changes of the cluster metadata, but do not learn the outcomes.
    void keep_ignorant(Places places) { ignorant_ = std::move(places); }

    /// Ends the script: delivers all messages, reads the key once more, and checks that its history is linearizable.
    Outcome end();

private:
    static constexpr const char* table = "seats";

    bool holds_back(std::size_t from, std::size_t to, const wire::Message& message) override;
    OwnedAnswer ask(const Via& via, OwnedOrder order);
    OwnedOrder order_of(const Write& write);
    bool send(const Via& via, const Write& write, const OwnedOrder& order);
    void note_value(std::uint64_t value, const OwnedAnswer& answer);

    SerialHistory history_;
    std::map<std::uint64_t, Bytes> contexts_;  ///< The causal context that was returned with each value.
    std::uint8_t requests_ = 0;
    std::optional<Via> via_;
    Places ignorant_;
    std::size_t votes_to_lose_ = 0;
    bool competes_ = false;
};

}  // namespace ashlar::sim
