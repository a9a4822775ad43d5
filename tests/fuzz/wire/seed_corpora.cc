// Writes inputs that the real encoders make, for the fuzzers to begin with: seed_corpora DIRECTORY makes
// DIRECTORY/fuzz_gossip, fuzz_hint, fuzz_agreed, fuzz_position and fuzz_wire_frame.
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "consensus/acceptor.h"
#include "features/feed/position.h"
#include "ledger/ledger.h"
#include "tables/hint_record.h"
#include "wire/compressed_lines.h"
#include "wire/frame.h"

using namespace ashlar;
using namespace ashlar::wire;

namespace {

std::filesystem::path root;

void put(const std::string& target, const std::string& name, View bytes) {
    std::filesystem::create_directories(root / target);
    std::ofstream(root / target / name, std::ios::binary)
        .write(bytes.data(), static_cast<std::streamsize>(bytes.size()));
}

Bytes bytes_of(const Message& message) {
    Bytes out;
    encode(message, out);
    return out;
}

RosterEntry entry(std::uint64_t node, std::uint32_t life, std::uint64_t heartbeat) {
    RosterEntry out;
    out.node = NodeId{node};
    out.incarnation = life;
    out.heartbeat = heartbeat;
    out.name = "n" + std::to_string(node);
    out.datacentre = "dc1";
    out.rack = "rack1";
    out.clients_at = out.link_at = out.background_at = out.name + ":7";
    out.parts = "partitioner equal_partitions 1.0.0; replicator simple 1.0.0";
    out.accuses = {NodeId{1}, NodeId{3}};
    return out;
}

ledger::State state(std::uint64_t epoch) {
    ledger::State out;
    out.cluster = "ashlar";
    out.name = "n1";
    out.node = NodeId{1};
    out.partitioner = "equal_partitions";
    out.engine = "lsm";
    out.agreed.ring.epoch = Epoch{epoch};
    for (std::uint64_t node = 1; node <= 3; ++node)
        out.agreed.ring.members.push_back(Member{NodeId{node}, "dc1", "r", 1});
    out.agreed.ring.claims = {Claim{0, NodeId{1}}, Claim{std::uint64_t{1} << 63, NodeId{2}}};
    port::Table table;
    table.id = TableId{1};
    table.name = "default";
    table.replication.replicas = 3;
    out.agreed.tables = {table};
    out.agreed.last_table = 1;
    out.agreed.origin = 99;
    return out;
}

void compressed_page() {
    const Bytes value(200, 'x');
    Bytes block;
    FetchResponse page;
    page.compressed = compress_lines({{1, "first", value}, {2, "second", value}}, block);
    put("fuzz_wire_frame", "compressed-page", bytes_of(page));
}

void gossip() {
    std::vector<Message> said;
    for (std::uint64_t node = 1; node <= 3; ++node) {
        said.push_back(GossipDelta{{entry(node, 1, 5), entry(node, 2, 1)}, {RosterMark{NodeId{1}, 0, 0}}});
        said.push_back(GossipDigest{{RosterMark{NodeId{node}, 1, 6}, RosterMark{NodeId{1}, 1, 900}}});
        said.push_back(wire::Probe{Ref{node}, NodeId{node}, milliseconds(900)});
        said.push_back(ProbeResponse{Ref{node}, NodeId{node}, true});
    }
    Bytes all;
    kit::Writer out(all);
    std::uint8_t who = 66;
    for (const Message& message : said) {
        Bytes one;
        kit::Writer single(one);
        for (kit::Writer* to : {&single, &out}) {
            to->u8(who);
            to->blob(bytes_of(message));
        }
        put("fuzz_gossip", "said-" + std::to_string(who++), one);
    }
    put("fuzz_gossip", "all", all);
}

void agreed() {
    ledger::State held = state(1);
    put("fuzz_agreed", "agreed", ledger::encode_agreed(held.agreed));
    put("fuzz_agreed", "ledger", ledger::encode(held));
    const std::uint64_t voters = consensus::voters_hash(99, held.agreed.voters());
    Bytes next = ledger::encode_agreed(state(2).agreed);
    Bytes votes;
    kit::Writer out(votes);
    for (std::uint64_t round : {1u, 2u, 70'000u}) {
        out.blob(bytes_of(Prepare{Epoch{2}, {round, NodeId{2}}, voters}));
        out.blob(bytes_of(Accept{Epoch{2}, {round, NodeId{3}}, voters, next}));
    }
    put("fuzz_agreed", "votes", votes);
}

void hints() {
    const EntryKey key{77, TableId{1}, "key"};
    put("fuzz_hint", "key", tables::encode_hint_key(tables::HintKey{NodeId{7}, key}));
    Bytes records;
    kit::Writer out(records);
    out.blob(tables::encode_hint(tables::HintRecord{5, 3}));
    out.blob(tables::encode_hint(tables::HintRecord{9, 1}));
    put("fuzz_hint", "records", records);
    put("fuzz_hint", "give", bytes_of(PushHint{Ref{1}, key, "entry"}));
    put("fuzz_hint", "taken", bytes_of(HintAck{Ref{1}, {}, 500}));
}

void positions() {
    feed::Position position;
    position.logs = {{NodeId{1}, feed::LogCursor::State::complete, 7}, {NodeId{2}, feed::LogCursor::State::gap, 9}};
    position.snapshot = feed::Snapshot{{5, "key"}, Epoch{2}};
    const Bytes bytes = feed::encode_position(position);
    put("fuzz_position", "position", bytes.substr(0, bytes.size() - sizeof(std::uint64_t)));
}

void frames() {
    FrameWriter writer(Sender{NodeId{2}, 1}, 7);
    writer.add(Greeting{"ashlar", "n2", 1, 1, "partitioner equal_partitions 1.0.0"});
    writer.add(GossipDelta{{entry(2, 1, 5)}, {}});
    writer.add(StateRequest{Epoch{1}});
    Bytes frame;
    writer.take(frame);
    put("fuzz_wire_frame", "frame", frame);
}

/// The first byte of each input is the number of the call.
void http_bodies() {
    char call = 0;
    for (const View body : {R"({"key":"a\n\u00e9\ud83d\ude00","touch_s":5,"consistency":"one"})",
                            R"({"key_base64":"/w==","value":"v","if_absent":true,"ttl_s":1})",
                            R"({"key":"k","context":"AQI=","timeout_ms":100})",
                            R"({"key":"k","amount":-12,"min":0,"max":9,"only_existing":false})",
                            R"({"key":"k","request_id":"019b6a2e-5c00-7a31-9c4e-2f0d8b7a6c15"})", R"({"keys":["a","b"]})",
                            R"({"items":[{"key":"a","value":"1"},{"key":"b","value_base64":"AA==","ttl_ms":9}]})",
                            R"({"prefix":"a","from_key":"a","to_key":"b","reverse":true,"page":"AQ==","limit":1})",
                            R"({"position":"AQ==","wait_ms":1,"share":1,"shares":2,"from_now":true})"}) {
        put("fuzz_http_api", "call" + std::to_string(call), call + Bytes(body));
        ++call;
    }
}

}  // namespace

int main(int count, char** arguments) {
    if (count != 2) {
        std::fprintf(stderr, "seed_corpora DIRECTORY\n");
        return 2;
    }
    root = arguments[1];
    gossip();
    compressed_page();
    agreed();
    hints();
    positions();
    frames();
    http_bodies();
    return 0;
}
