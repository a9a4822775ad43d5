// One node for tests: takes requests, keeps the answers as values, and runs work when the test says so.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "crdt.h"
#include "datacentre_aware.h"
#include "dotted_version_vector.h"
#include "faulty_disk.h"
#include "features/attach.h"
#include "last_write_wins.h"
#include "memory.h"
#include "node/entry_joiner.h"
#include "node/first_start.h"
#include "node/node.h"
#include "plain_host.h"
#include "port/turn.h"
#include "scripted_engine.h"
#include "serial.h"
#include "server/backup/calls.h"
#include "server/inspect/refused_requests.h"
#include "server/modules/operator_modules.h"
#include "test_parts.h"

namespace ashlar::test {

/// An answer that owns its bytes.
struct Answer {
    struct One {
        Bytes key;
        std::vector<Bytes> values;
        std::vector<port::ReplyVersion> versions;  ///< their values are not valid: use `values`
        Bytes context;
        port::Achieved achieved;
        std::optional<Error> error;
        bool retry_safe = true;
        Duration retry_after{0};
    };
    One item;
    std::vector<One> items;
    bool found = false;
    bool stored = false;
    std::optional<std::int64_t> sum;
    wire::IncrementResult increment;
    Bytes page;
    bool has_page = false;
    port::Followed followed;  ///< Its position is in `position`.
    Bytes position;
    std::optional<port::Failure> failure;
    std::optional<port::Confirmation> confirmation;
    std::optional<port::UnnamedUses> unnamed;
    std::optional<server::StopReport> stop_report;
    std::optional<port::Table> table;
    std::optional<server::Explanation> explanation;
    std::optional<server::RingReport> ring;
    std::optional<server::Checkpoint> checkpoint;  ///< its files are in `files`
    std::vector<server::CheckpointFile> files;
    std::optional<Bytes> piece;
    std::uint64_t job = 0;

    bool ok() const { return !failure.has_value(); }
    /// The only value, or "(none)", "(2 siblings)", or the error.
    std::string value() const {
        if (failure) return "refused: " + failure->error.detail;
        if (item.values.empty()) return "(none)";
        if (item.values.size() > 1) return "(" + std::to_string(item.values.size()) + " siblings)";
        return item.values.front();
    }
};

/// A node of a ring that is already agreed. With several data centres, or with by_claims, datacentre_aware places the
/// data. Otherwise the first members own everything.
struct Casting {
    NodeId self;
    ledger::Agreed agreed;
    std::string resolver = "dotted_version_vector";  ///< or last_write_wins, crdt, serial
    std::string name = {};  ///< empty: named after its id. Before there is a ring, the node is in dc1, rack1
    bool by_claims = false;
    std::uint8_t protocol = wire::protocol_max;  ///< the newest it speaks
    wire::JoinMode join = wire::JoinMode::unset;
};

/// A new table of this name, as kit::TableSettings has it: three replicas, and quorums.
inline port::CreateTable new_table(std::string name) {
    return {{{}, {}, std::move(name)}};
}

class TestNode final : public port::Effects {
public:
    explicit TestNode(port::Limits limits = {}, std::optional<Casting> casting = {});
    /// Makes the node again on the same disk and engine, as after a crash or a clean stop.
    void restart();

    // These run all work until the answer is there.
    Answer get(View key);
    Answer exists(View key);
    Answer put(View key, View value, View context = {}, bool overwrite = false);
    Answer remove(View key, View context = {});
    Answer put_if(View key, View value, View expected);
    /// Runs any request until it is answered. Fills in ticket, table and deadline if they are missing.
    Answer call(port::Request request);
    Answer administer(port::AdminRequest request);

    // The same in single steps. put_request() makes a request to change or send.
    static port::Request put_request(View key, View value);
    static port::Request order_of(port::Call call, View key, View value = {}, View context = {});
    port::Ticket send(port::Request request);
    port::Ticket ask(port::AdminRequest request);
    void step(const port::Event& event);
    /// Runs the oldest work in a queue; false if there is none.
    bool run_one(port::WorkQueue lane);
    /// Runs the oldest work in any queue, unless its time is over. Returns the event for its owner.
    port::WorkDone run_oldest();
    /// Runs all work until nothing is left to do.
    void settle();
    std::optional<Answer> take(port::Ticket ticket);
    server::RefusedRequests refused() { return server::refused_now(node->metadata().catalogue, node->peers().health); }
    /// As its roster entry says.
    std::string name() const {
        if (!casting_) return {};
        return casting_->name.empty() ? "node " + std::to_string(casting_->self.value) : casting_->name;
    }
    void pass(Duration time) {
        now.steady = now.steady + time;
        now.wall = now.wall + time;
    }

    Now now{Instant{1'000'000}, WallTime{1'700'000'000'000'000}};
    WallTime data_written{0};  ///< Applies from the next restart on.
    bool is_stopped = false;
    bool keeps_checkpoints = false;  ///< from the next restart on
    Instant woken_at = port::never;
    sim::FaultyDisk disk;
    EightClaims partitioner;
    std::unique_ptr<Replicator> replicator;
    Trusting detector;
    std::unique_ptr<ConflictResolver> resolver;
    std::unique_ptr<node::EntryJoiner> joiner;
    std::unique_ptr<sim::PlainHost> host;
    std::unique_ptr<ScriptedEngine> engine;
    std::unique_ptr<ledger::Ledger> ledger;
    feed::LogFiles feed_files{disk};
    std::unique_ptr<node::Node> node;
    std::optional<server::OperatorModules> modules;
    node::RememberedIdentity past;  ///< for the next start
    struct Waiting {
        port::WorkQueue lane;
        port::WorkId id;
        Work* work;
        Instant until;
    };
    std::deque<Waiting> works;

    // Effects.
    void reply(port::Ticket ticket, const port::Reply& reply) override;
    void refuse(port::Ticket ticket, const port::Failure& failure) override { answers_[ticket].failure = failure; }
    void answer(port::Ticket ticket, const port::AdminAnswer& answer) override;
    bool send(const port::Peer& to, port::Channel channel, const wire::Message& message) override;
    struct Said {
        std::string to;
        port::Channel channel;
        std::uint8_t protocol;
        Bytes message;
    };
    std::deque<Said> said;  ///< messages of this node that were not delivered yet
    /// Larger messages are refused, as by a send queue that has only its reserve left.
    std::size_t largest_message = SIZE_MAX;
    std::optional<NodeId> unreachable;  ///< All messages to this node are refused, as by a link that is down.
    void run(port::WorkQueue lane, port::WorkId id, Work& work, Instant until) override {
        works.push_back(Waiting{lane, id, &work, until});
    }
    void wake_at(Instant when) override { woken_at = std::min(woken_at, when); }
    void stopped() override { is_stopped = true; }

private:
    port::WorkDone carry_out(std::deque<Waiting>::iterator at);
    std::string resolver_name() const { return casting_ ? casting_->resolver : "dotted_version_vector"; }
    port::Limits limits_;
    std::optional<Casting> casting_;
    std::map<port::Ticket, Answer> answers_;
    std::uint64_t tickets_ = 0;
};

}  // namespace ashlar::test
