// Messages and frames decode to what was encoded, and any other bytes are rejected.
#include <gtest/gtest.h>

#include "base/seeded_random.h"
#include "features/feed/messages.h"
#include "features/serial/messages.h"
#include "kit/hash.h"
#include "server/inspect/messages.h"
#include "server/planning/messages.h"
#include "server/quota/messages.h"
#include "server/slow_log/messages.h"
#include "tables/hint_record.h"
#include "wire/frame.h"

namespace ashlar::wire {
namespace {

constexpr std::size_t message_count = 62;

/// Returns the messages of the core and of all modules, in the order of their numbers.
std::vector<Message> one_of_each() {
    RosterEntry entry;
    entry.node.value = 7;
    entry.incarnation = 3;
    entry.heartbeat = 99;
    entry.name = "n1";
    entry.datacentre = "east";
    entry.rack = "r2";
    entry.clients_at = "127.0.0.1:7311";
    entry.link_at = "127.0.0.1:7313";
    entry.background_at = "127.0.0.1:7314";
    entry.parts = "partitioner equal_partitions 1";
    entry.epoch.value = 4;
    entry.accuses = {NodeId{5}, NodeId{6}};
    entry.expect = 3;
    entry.hot_key = HotKey{TableId{1}, "hot", true, 830, 400};
    entry.settings = "partitioner.mine.cuts 128";
    entry.large_groups = {LargeGroup{TableId{1}, "ann/", true, 120'000, 1 << 30}};
    EntryKey key{0x123456789abcdef0, TableId{9}, "a key"};
    Fault fault{static_cast<std::uint8_t>(Code::no_space), "the disk is full"};
    Ballot ballot{17, NodeId{7}};
    SlowEntry slow;
    slow.client = {"web", "::1", "library"};
    slow.wait = {WaitCause::network, NodeId{1}, NodeId{2}, milliseconds(30)};
    slow.key = "key";
    slow.trace = {3, 4};
    return {
        Greeting{"ashlar", "n1", 1, 1, "parts"},
        ReadRequest{Ref{1}, Epoch{2}, key, true, milliseconds(5)},
        ReadResponse{Ref{1}, fault, "an entry", 42, false, true},
        WriteRequest{Ref{2}, Epoch{2}, key, "an entry", Sync::interval, NodeId{8}, seconds(1)},
        WriteResponse{Ref{2}, Fault{}, true},
        ScanRequest{Ref{3}, Epoch{2}, TableId{1}, TokenRange{5, 9}, true, true, 6, "after", 100, 4096, seconds(2)},
        ScanResponse{Ref{3}, Fault{}, {ScanLine{5, "k", "e"}, ScanLine{6, "l", "f"}}, true, false},
        ForwardRequest{Ref{4},
                       Epoch{2},
                       1,
                       key,
                       "value",
                       "seen",
                       WallTime{-7},
                       true,
                       true,
                       false,
                       true,
                       seconds(9),
                       Sync::never,
                       RequestId{},
                       true,
                       Consistency{Level::quorum, 0},
                       Consistency{Level::count, 2},
                       seconds(1),
                       WallTime{9},
                       true,
                       WallTime{11}},
        ForwardResponse{Ref{4},
                        fault,
                        false,
                        true,
                        false,
                        {OrderValue{"v", WallTime{5}, WallTime{6}, Dot{{NodeId{7}, 1, 0}, 3}}},
                        "context",
                        1,
                        2,
                        3,
                        4,
                        5,
                        6,
                        Epoch{7},
                        true,
                        Landed::maybe},
        GossipDigest{{RosterMark{NodeId{1}, 2, 3}, RosterMark{NodeId{4}, 5, 6}}, {{NodeId{1}, 300, 2, 3, 4}}},
        GossipDelta{{entry}, {RosterMark{NodeId{4}, 5, 6}}, {{NodeId{1}, 300, 2, 3, 4}, {NodeId{4}, 6, 5}}},
        Probe{Ref{5}, NodeId{3}},
        ProbeResponse{Ref{5}, NodeId{3}, false},
        Prepare{Epoch{5}, ballot, 77, ballot, {NodeId{3}, NodeId{4}}},
        Promise{Epoch{5}, ballot, true, ballot, Ballot{}, "value"},
        Accept{Epoch{5}, ballot, 77, "value"},
        Accepted{Epoch{5}, ballot, false, ballot},
        StateRequest{Epoch{4}},
        PushState{Epoch{5}, "state"},
        PushHint{Ref{6}, key, "an entry"},
        HintAck{Ref{6}, fault, 250},
        server::ExplainRequest{Ref{7}, key, {NodeId{1}, NodeId{2}}, milliseconds(9)},
        server::ExplainResponse{Ref{7}, fault, Epoch{4}, "an entry", {NodeId{2}}},
        RelayRequest{WriteRequest{Ref{2}, Epoch{2}, key, "an entry", Sync::always, NodeId{8}, seconds(1)},
                     NodeId{9},
                     {Onward{NodeId{5}, {}}, Onward{NodeId{6}, NodeId{7}}}},
        HashRequest{
            Ref{8}, Epoch{2}, TableId{3}, WallTime{4}, WallTime{5}, false, true, {TokenRange{6, 7}, TokenRange{9, 9}}},
        HashResponse{Ref{8}, fault, {PieceSum{1, 2, 3}}, {TokenSum{4, 5, 6}}, 7, WallTime{8}, true, WallTime{9}, 10},
        FetchRequest{Ref{9}, Epoch{2}, TableId{3}, WallTime{4}, WallTime{5}, {TokenRange{6, 7}}, true, 6, "key", 8},
        FetchResponse{Ref{9}, fault, {ScanLine{1, "key", "an entry"}}, true, 7, "key", 1, 250},
        PushEntries{Ref{10}, Epoch{2}, TableId{3}, {ScanLine{1, "key", "an entry"}}},
        EntriesAck{Ref{10}, fault, 250},
        SyncResult{Epoch{2}, TableId{3}, TokenRange{4, 5}, seconds(6), WallTime{7}, false},
        ForwardReady{Ref{4}, Ref{11}},
        ForwardStart{Ref{4}, Ref{11}},
        LoadRequest{Ref{12}},
        LoadResponse{Ref{12},
                     seconds(60),
                     {PartitionLoad{1, 2, 3, 4000}, PartitionLoad{5, 6, 0, 0}},
                     {TableBytes{TableId{1}, 7}},
                     {"simple 1.0.0", "mine 2"}},
        GroupRequest{Ref{13}, Epoch{2}, TableId{3}, 4, WallTime{5}, true, 6, 7, {GroupCells{TableId{3}, 8, 9}}},
        GroupResponse{Ref{13}, fault, true, {GroupSum{3, false, 4, 5, 6}}, 250},
        GroupResult{Epoch{2}, TableId{3}, 4, seconds(5), false, {GroupCells{TableId{3}, 8, 9}}},
        HintsRequest{Ref{13}},
        HintsResponse{Ref{13}, true},
        RightsRequest{Ref{14}, Epoch{2}, true},
        RightsResponse{
            Ref{14}, Epoch{2}, true, "n1", "0A", "authority", {{"web", TableId{3}, 1, 4, seconds(5), "::1"}}, {"web"}},
        serial::SerialRequest{Ref{15}, Epoch{2}, serial::SerialRequest::Kind::put, EntryKey{4, TableId{3}, "key"},
                              "value", serial::SerialRequest::Expects::version, 5, WallTime{6}, RequestId{{7}}, true,
                              true, seconds(8), WallTime{9}, WallTime{10}, seconds(11)},
        serial::SerialResponse{Ref{15}, serial::SerialResponse::Outcome::working, Fault{2, "why"}, true, true, "value",
                               5, WallTime{6}, WallTime{7}, 2, 1, 3},
        serial::SerialRead{Ref{16}, Epoch{2}, 3, EntryKey{4, TableId{3}, "key"},
                           serial::SerialRead::Wants::synced_entry, 5, seconds(6)},
        serial::SerialWrite{Ref{17}, Epoch{2}, 3, EntryKey{4, TableId{3}, "key"}, "entry"},
        serial::SerialVote{Ref{17}, Fault{2, "why"}, 3, true, "entry", true, true},
        Decided{Epoch{5}, ballot},
        server::UsageReport{{server::MeasuredTable{TableId{3}, 4, 5}}, true},
        server::UsageTotals{{TableBytes{TableId{3}, 4}}},
        server::ConditionRequest{Ref{18}},
        server::ConditionResponse{
            Ref{18}, Epoch{2}, 3, true, false, true, false, true, false, {NodeId{4}}, {NodeId{5}, NodeId{6}}},
        ClearRequest{Ref{5}, Epoch{2}, WallTime{9}, true},
        ClearResponse{Ref{5}, fault, WallTime{8}, {NodeId{3}, NodeId{4}}},
        server::SlowLogRequest{Ref{18}, seconds(600), TableId{3}, TraceId{4, 5}},
        server::SlowLogResponse{Ref{18}, seconds(1), 2, 3, {slow, SlowEntry{}}, {SlowEntry{}}},
        feed::LogRequest{Ref{19}, TableId{3}, {4, 5}, feed::LogRequest::From::beginning, 6, Epoch{7}, 8, 9, true},
        feed::LogResponse{Ref{19}, fault, Epoch{7}, true, false, true, 8, seconds(1), 9, {{7, seconds(2), "key"}}},
        feed::WatchRequest{Ref{20}, TableId{3}, 4},
        feed::WatchResponse{Ref{20}, TableId{3}, 4, true},
        feed::WriteNotice{TableId{3}, {4, 5}, true},
        server::ForceRemovedMachines{{"east-4", "west-12"}},
    };
}

TEST(WireCodec, EveryMessageSurvivesARoundTrip) {
    ASSERT_EQ(one_of_each().size(), message_count);
    for (const Message& message : one_of_each()) {
        Bytes bytes;
        encode(message, bytes);
        EXPECT_EQ(encoded_bytes(message), bytes.size()) << name_of(message);
        Message back;
        ASSERT_TRUE(decode(bytes, back)) << name_of(message);
        ASSERT_EQ(number_of(back), number_of(message));
        Bytes again;
        encode(back, again);
        EXPECT_EQ(again, bytes) << name_of(message);
    }
}

TEST(WireCodec, ATruncatedMessageOrOneWithTrailingBytesIsRejected) {
    for (const Message& message : one_of_each()) {
        Bytes bytes;
        encode(message, bytes);
        Message back;
        for (std::size_t cut = 0; cut < bytes.size(); ++cut)
            EXPECT_FALSE(decode(View(bytes).substr(0, cut), back)) << name_of(message) << " cut at " << cut;
        const bool may_grow = std::holds_alternative<Greeting>(message);
        EXPECT_EQ(decode(bytes + "x", back), may_grow) << name_of(message);
    }
}

TEST(WireCodec, AGreetingMayEndWithUnknownFields) {
    Greeting said;
    said.cluster = "c";
    said.name = "n";
    Bytes bytes;
    encode(said, bytes);
    const std::size_t whole = bytes.size();
    Message heard;
    for (std::size_t size = 0; size < whole; ++size) EXPECT_FALSE(decode(View(bytes).substr(0, size), heard)) << size;
    bytes += "what a later build says too";
    ASSERT_TRUE(decode(bytes, heard));
    EXPECT_EQ(std::get<Greeting>(heard).name, "n");
    EXPECT_EQ(std::get<Greeting>(heard).protocol_max, protocol_max);
}

TEST(WireCodec, AnUnknownMessageTypeIsRejected) {
    Message back;
    EXPECT_FALSE(decode(Bytes(1, static_cast<char>(message_count)), back));
    EXPECT_FALSE(decode(Bytes(1, '\xff'), back));
}

TEST(WireCodec, EncodingForAnOlderProtocolOmitsNewerFields) {
    RosterEntry entry;
    entry.node.value = 7;
    entry.disk = DiskRoom::little;
    entry.disk_free_bytes = 1 << 30;
    const Message said = GossipDelta{{entry}, {}};
    Bytes bytes;
    encode(said, bytes, 1);
    EXPECT_EQ(encoded_bytes(said, 1), bytes.size());
    // Decodes into a message that has the newer fields set, to check that decoding resets them.
    Message heard = said;
    ASSERT_TRUE(decode(bytes, heard, 1));
    EXPECT_EQ(std::get<GossipDelta>(heard).entries[0].node.value, 7u);
    EXPECT_EQ(std::get<GossipDelta>(heard).entries[0].disk, DiskRoom::unsaid);
    EXPECT_EQ(std::get<GossipDelta>(heard).entries[0].disk_free_bytes, 0u);
    EXPECT_FALSE(decode(bytes, heard, 2)) << "within a protocol the bytes are exact";
}

TEST(Wire, AnIncrementAndItsResultAreDecodedAsTheyWereSent) {
    serial::SerialRequest request;
    request.kind = serial::SerialRequest::Kind::increment;
    request.key = EntryKey{4, TableId{3}, "key"};
    request.increment = {-5, -9, 7, true};
    request.increment.adds_ttl = true;
    serial::SerialResponse response;
    response.result = {IncrementResult::Outcome::out_of_bounds, -6};
    Bytes asked, answered;
    Message heard;
    encode(request, asked);
    ASSERT_TRUE(decode(asked, heard));
    const Increment got = wire::get_if<serial::SerialRequest>(heard)->increment;
    EXPECT_EQ(std::tuple(got.amount, got.min, got.max, got.only_existing), std::tuple(-5, -9, 7, true));
    EXPECT_TRUE(got.adds_ttl);
    encode(response, answered);
    ASSERT_TRUE(decode(answered, heard));
    EXPECT_EQ(wire::get_if<serial::SerialResponse>(heard)->result, response.result);
}

TEST(WireCodec, ReasonsAndQuestionsAboutRetriesAreSentOnlyFromProtocol18On) {
    const Error full = fail(Code::no_space, "full");
    ReadRequest question{Ref{1}, Epoch{2}, EntryKey{4, TableId{3}, "key"}, false, seconds(1), true, {{7}}, seconds(9)};
    ReadResponse answer;
    answer.fault = Fault::of(full, Reason::quota_exceeded);
    answer.may_have_seen = true;
    for (const std::uint8_t protocol : {17, 18}) {
        Bytes asked, answered;
        Message heard;
        encode(question, asked, protocol);
        ASSERT_TRUE(decode(asked, heard, protocol));
        EXPECT_EQ(std::get<ReadRequest>(heard).request.given(), protocol == 18);
        EXPECT_EQ(std::get<ReadRequest>(heard).request_age, seconds(protocol == 18 ? 9 : 0));
        encode(answer, answered, protocol);
        ASSERT_TRUE(decode(answered, heard, protocol));
        EXPECT_EQ(std::get<ReadResponse>(heard).fault.reason,
                  protocol == 18 ? Reason::quota_exceeded : Reason::unknown);
        EXPECT_EQ(std::get<ReadResponse>(heard).may_have_seen, protocol == 18);
    }
}

TEST(WireCodec, TheFieldsOfProtocol19DoNotSurviveInAMessageThatIsReusedForAnOlderOne) {
    WriteRequest copy;
    copy.is_early_copy = true;
    FetchRequest fetch;
    fetch.may_compress = true;
    FetchResponse page;
    page.compressed = {"block", 9};
    RosterEntry entry;
    entry.received_bytes_per_second = 7;
    for (const std::uint8_t protocol : {18, 19}) {
        Bytes bytes;
        const auto resent = [&](Message message) {
            bytes.clear();
            encode(message, bytes, protocol);
            EXPECT_TRUE(decode(bytes, message, protocol)) << name_of(message);
            return message;
        };
        const bool is_new = protocol == 19;
        EXPECT_EQ(std::get<WriteRequest>(resent(copy)).is_early_copy, is_new);
        EXPECT_EQ(std::get<RelayRequest>(resent(RelayRequest{copy, {}, {}})).write.is_early_copy, is_new);
        EXPECT_EQ(std::get<FetchRequest>(resent(fetch)).may_compress, is_new);
        EXPECT_EQ(std::get<FetchResponse>(resent(page)).compressed.block, is_new ? "block" : "");
        EXPECT_EQ(std::get<GossipDelta>(resent(GossipDelta{{entry}, {}})).entries[0].received_bytes_per_second,
                  is_new ? 7u : 0u);
    }
}

TEST(WireCodec, AResponseCarriesItsLongestWait) {
    const WriteResponse said{Ref{2}, {}, true, {{WaitCause::disk, NodeId{3}, {}, milliseconds(40)}, milliseconds(41)}};
    Bytes bytes;
    encode(said, bytes, protocol_min);
    Message heard;
    ASSERT_TRUE(decode(bytes, heard, protocol_min));
    const Waited& waited = std::get<WriteResponse>(heard).waited;
    EXPECT_EQ(waited.longest.cause, WaitCause::disk);
    EXPECT_EQ(waited.total.us, 41'000);
}

TEST(WireFrame, AnUnsupportedOldProtocolIsReadOnlyForGreetingsAndGossip) {
    for (const Message& message : one_of_each()) {
        const bool is_gossip = std::holds_alternative<Greeting>(message) ||
                               std::holds_alternative<GossipDigest>(message) ||
                               std::holds_alternative<GossipDelta>(message);
        for (const std::uint8_t protocol : {1, 6, 16}) {
            Bytes frame, said;
            FrameWriter(Sender{NodeId{7}, 3}, 9, protocol).take(frame);
            encode(message, said, protocol);
            kit::Writer(frame).blob(said);
            const auto length = static_cast<std::uint32_t>(frame.size() - head_bytes);
            std::memcpy(frame.data() + 4, &length, sizeof length);
            const std::uint64_t sum =
                kit::Hasher().add(View(frame).substr(4, 4)).add(View(frame).substr(head_bytes)).value();
            std::memcpy(frame.data() + 8, &sum, sizeof sum);
            auto reader = FrameReader::open(frame, 9);
            ASSERT_EQ(reader.has_value(), is_gossip) << name_of(message);
            Message heard;
            if (is_gossip)
                EXPECT_TRUE(reader->next(heard) && number_of(heard) == number_of(message));
            else
                EXPECT_TRUE(reader.error().detail.find("to 0.16.0") != std::string::npos);
        }
    }
}

TEST(WireCodec, AListLengthThatExceedsTheMessageSizeIsRejected) {
    Bytes bytes;
    encode(GossipDigest{}, bytes);
    for (int list = 0; list < 2; ++list) {
        bytes.pop_back();
        Bytes claiming = bytes;
        kit::Writer(claiming).varint(std::uint64_t{1} << 60);
        Message back;
        EXPECT_FALSE(decode(claiming, back));
    }
}

TEST(WireCodec, HeartbeatListsThatAreUnsortedTooLongOrHaveImpossibleValuesAreRejected) {
    const auto is_read = [](std::vector<HeartbeatMark> marks) {
        const Message message = GossipDigest{{}, std::move(marks)};
        Bytes bytes, again;
        encode(message, bytes);
        EXPECT_EQ(bytes.size(), encoded_bytes(message));
        Message back;
        if (!decode(bytes, back)) return false;
        encode(back, again);
        return again == bytes;
    };
    std::vector<HeartbeatMark> many;
    for (std::uint64_t node = 1; node <= members_max; ++node)
        many.push_back({NodeId{node}, (std::uint64_t{1} << (node % 63)) + 131'070, UINT32_MAX, UINT16_MAX, UINT16_MAX});
    EXPECT_TRUE(is_read(many));
    many.push_back({NodeId{members_max + 1}});
    EXPECT_FALSE(is_read(many));
    EXPECT_FALSE(is_read({{NodeId{2}}, {NodeId{1}}}));
    EXPECT_FALSE(is_read({{NodeId{2}}, {NodeId{2}}}));
    EXPECT_FALSE(is_read({{NodeId{0}}}));
    EXPECT_FALSE(is_read({{NodeId{1}, 4, 1, 3, 2}}));
    EXPECT_FALSE(is_read({{NodeId{1}, UINT64_MAX}}));
}

TEST(WireCodec, MoreMembersThanAClusterMayHaveAreRefused) {
    GossipDigest digest;
    digest.marks.resize(members_max);
    Bytes bytes;
    encode(digest, bytes);
    Message back;
    EXPECT_TRUE(decode(bytes, back));
    digest.marks.resize(members_max + 1);
    bytes.clear();
    encode(digest, bytes);
    EXPECT_FALSE(decode(bytes, back));
}

Bytes frame_of_all(std::uint64_t cluster) {
    FrameWriter writer(Sender{NodeId{7}, 3}, cluster);
    for (const Message& message : one_of_each()) writer.add(message);
    Bytes frame;
    writer.take(frame);
    return frame;
}

TEST(WireFrame, CarriesManyMessagesAndTheirSender) {
    std::uint64_t cluster = cluster_mark("ashlar");
    Bytes frame = frame_of_all(cluster);
    ASSERT_EQ(body_length(frame).value(), frame.size() - head_bytes);
    auto reader = FrameReader::open(frame, cluster);
    ASSERT_TRUE(reader) << reader.error().detail;
    EXPECT_EQ(reader->sender(), (Sender{NodeId{7}, 3}));
    Message message;
    std::uint8_t n = 0;
    while (reader->next(message)) EXPECT_EQ(number_of(message), n++);
    EXPECT_FALSE(reader->bad());
    EXPECT_EQ(n, one_of_each().size());
}

TEST(WireFrame, AChangeOfProtocolAppliesOnlyFromTheNextFrame) {
    FrameWriter writer(Sender{NodeId{7}, 3}, 9, 1);
    RosterEntry entry;
    entry.node.value = 7;
    entry.disk = DiskRoom::none;
    ASSERT_TRUE(writer.add(GossipDelta{{entry}, {}}));
    writer.speak(2);
    ASSERT_TRUE(writer.add(GossipDelta{{entry}, {}}));
    EXPECT_EQ(writer.protocol(), 1);
    Bytes older, newer;
    writer.take(older);
    EXPECT_EQ(writer.protocol(), 2);
    ASSERT_TRUE(writer.add(GossipDelta{{entry}, {}}));
    writer.take(newer);
    Message heard;
    auto reader = FrameReader::open(older, 9);
    ASSERT_TRUE(reader);
    for (int n = 0; n < 2; ++n) {
        ASSERT_TRUE(reader->next(heard));
        EXPECT_EQ(std::get<GossipDelta>(heard).entries[0].disk, DiskRoom::unsaid);
    }
    reader = FrameReader::open(newer, 9);
    ASSERT_TRUE(reader && reader->next(heard));
    EXPECT_EQ(std::get<GossipDelta>(heard).entries[0].disk, DiskRoom::none);
}

TEST(WireFrame, AFrameFromAnotherClusterIsRejectedBeforeItsMessagesAreRead) {
    auto reader = FrameReader::open(frame_of_all(cluster_mark("theirs")), cluster_mark("ours"));
    ASSERT_FALSE(reader);
    EXPECT_EQ(reader.error().code, Code::not_authorized);
}

TEST(WireFrame, AnyFlippedBitIsRefused) {
    std::uint64_t cluster = cluster_mark("ashlar");
    Bytes frame = frame_of_all(cluster);
    for (std::size_t at = 0; at < frame.size(); ++at) {
        Bytes bent = frame;
        bent[at] = static_cast<char>(bent[at] ^ (1 << (at % 8)));
        EXPECT_FALSE(FrameReader::open(bent, cluster)) << "byte " << at;
    }
}

TEST(WireFrame, SmallAndLargeFramesUseTheSameChecksum) {
    for (const std::size_t size : {0u, 100u, 1990u, 2000u, 2010u, 2020u, 2030u, 9000u}) {
        const Bytes entry(size, 'e');
        FrameWriter writer(Sender{NodeId{7}, 3}, 9);
        ASSERT_TRUE(writer.add(ReadResponse{Ref{1}, Fault{}, entry, 0, true}));
        Bytes frame;
        writer.take(frame);
        const View length = View(frame).substr(4, 4), rest = View(frame).substr(head_bytes);
        EXPECT_EQ(kit::load<std::uint64_t>(frame.data() + 8), kit::Hasher().add(length).add(rest).value()) << size;
    }
}

TEST(WireFrame, AnOversizedLengthIsRefusedFromTheHeaderAlone) {
    Bytes head = frame_of_all(1).substr(0, head_bytes);
    std::uint32_t giant = frame_bytes_max + 1;
    std::memcpy(head.data() + 4, &giant, sizeof giant);
    EXPECT_FALSE(body_length(head));
}

TEST(HintRecord, KeysSurviveARoundTripAndSortByReplica) {
    tables::HintKey hint{NodeId{0x0102030405060708}, EntryKey{0xfffefdfcfbfaf9f8, TableId{3}, "a key"}};
    Bytes bytes = tables::encode_hint_key(hint);
    auto back = tables::decode_hint_key(bytes);
    ASSERT_TRUE(back);
    EXPECT_EQ(back->owner, hint.owner);
    EXPECT_EQ(back->key, hint.key);
    hint.owner.value += 1;
    EXPECT_LT(bytes, tables::encode_hint_key(hint));
    EXPECT_FALSE(tables::decode_hint_key("short"));
}

TEST(HintRecord, MergingKeepsTheHighestPendingAndDeliveredSequenceNumbers) {
    auto joined = tables::join_hints(tables::encode_hint({7, 3, 100}), tables::encode_hint({5, 5, 900}));
    ASSERT_TRUE(joined);
    auto record = tables::decode_hint(*joined);
    ASSERT_TRUE(record);
    EXPECT_EQ(record->pending, 7u);
    EXPECT_EQ(record->delivered, 5u);
    EXPECT_EQ(record->bytes, 100u) << "of what is owed now";
    EXPECT_TRUE(record->open());
    EXPECT_FALSE(tables::join_hints("x", *joined));
}

}  // namespace
}  // namespace ashlar::wire
