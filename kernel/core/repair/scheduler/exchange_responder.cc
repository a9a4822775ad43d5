#include "repair/scheduler/exchange_responder.h"

#include <algorithm>
#include <utility>

#include "kit/invariant.h"
#include "kit/text.h"
#include "repair/foreign_ranges.h"
#include "repair/hash_tree/key_slices.h"

namespace ashlar::repair {
namespace {

constexpr std::size_t under_way_most = 64;
constexpr Duration address_pause = milliseconds(100);
constexpr unsigned address_tries_most = 50;

/// Converts a report to a response. It always fits into a message, because RangeHashes::tokens_max bounds it.
wire::HashResponse answer_of(const HashReport& report) {
    wire::HashResponse answer;
    for (const Content& piece : report.pieces)
        answer.pieces.push_back(wire::PieceSum{piece.sum.low, piece.sum.high, piece.keys});
    for (const TokenContent& token : report.tokens)
        answer.tokens.push_back(wire::TokenSum{token.token, token.content.sum.low, token.content.sum.high});
    answer.through = report.through;
    return answer;
}

/// Fills in the hash of each partition if those were requested. Otherwise it reports whether the hash of the whole
/// group matches the requester's, and adds the hash of each table if it does not.
void fill_group_response(wire::GroupResponse& answer, const wire::GroupRequest& ask,
                         const std::vector<TableHashes>& mine) {
    if (ask.by_partition) {
        if (mine.empty()) return;
        for (const PartitionHash& one : mine.front().partitions)
            answer.sums.push_back(wire::GroupSum{one.number, one.known, one.sum.low, one.sum.high, one.keys});
        return;
    }
    answer.equal = std::ranges::all_of(mine, &TableHashes::known) && hash_of(mine) == SetHash{ask.low, ask.high};
    if (answer.equal) return;
    for (const TableHashes& table : mine)
        answer.sums.push_back(wire::GroupSum{table.table.value, table.known, table.sum.low, table.sum.high});
}

}  // namespace

void ExchangeResponder::respond(const port::Turn& turn, NodeId to, port::Channel channel, const wire::Message& message,
                                unsigned tries) {
    const port::Peer peer = tools_.members.peer(to, channel);
    // Wait for the recipient's address if it is unknown. A node that has just joined may send a request before gossip
    // has brought its address, and its request would otherwise time out.
    if (peer.address.empty() && tries < address_tries_most && !closed_ && under_way_ < under_way_most) {
        ++under_way_;
        // The message points into memory that its caller is about to free, so only an encoded copy can wait.
        Bytes bytes;
        wire::encode(message, bytes);
        return tools_.requests.later(turn, address_pause,
                                     [this, to, channel, bytes = std::move(bytes), tries](const port::Turn& later) {
                                         --under_way_;
                                         if (wire::Message kept; wire::decode(bytes, kept))
                                             respond(later, to, channel, kept, tries + 1);
                                     });
    }
    // A response that cannot be sent counts as lost: the request will be repeated.
    (void)turn.effects.send(peer, channel, message);
}

template <class Response>
void ExchangeResponder::refuse(const port::Turn& turn, NodeId to, wire::Ref ref, const Error& why) {
    Response failure;
    failure.ref = ref;
    failure.fault = wire::Fault::of(why);
    failure.load_milli = tools_.transfers.own_pressure();
    respond(turn, to, port::Channel::background, failure);
}

Result<void> ExchangeResponder::admit_more() const {
    if (closed_) return fail(Code::closed, "this node is stopping");
    if (under_way_ >= under_way_most)
        return fail(Code::overloaded, kit::text(under_way_, " anti-entropy requests are already running"));
    return {};
}

Result<GroupToHash> ExchangeResponder::admit(const port::Turn& turn, NodeId from, const wire::GroupRequest& ask) const {
    if (auto room = admit_more(); !room) return room.error();
    if (auto same = tools_.fence.admit_epoch(turn, from, ask.epoch); !same) return same.error();
    const std::uint32_t at = partitions_.group_of(ask.table, ask.token);
    if (at == PartitionGroups::none) return fail(Code::not_found, "this node does not hold that partition");
    const GroupState& group = partitions_.groups()[at];
    if (std::ranges::find(group.owners, from) == group.owners.end())
        return fail(Code::invalid_request, "the requesting node is not a replica of these partitions");
    GroupToHash out;
    out.tables =
        ask.by_partition ? std::vector{ask.table} : partitions_.map().replications[group.of.replication].tables;
    out.partitions = partitions_.tokens_of(group.of);
    out.as_of = ask.as_of;
    if (!out.left_out.assign(ask.left_out, out.partitions.size()))
        return fail(Code::invalid_request, "the excluded partitions must be sorted and belong to the partition group");
    return out;
}

/// Checks that the sender's epoch is valid for each range, because their replicas can change independently.
Result<void> ExchangeResponder::admit(const port::Turn& turn, NodeId from, TableId table, Epoch epoch,
                                      const std::vector<TokenRange>& pieces) const {
    if (auto room = admit_more(); !room) return room;
    for (const TokenRange& piece : pieces)
        if (auto same = tools_.fence.admit(turn, from, epoch, table, TokenRange{piece.first, piece.first}); !same)
            return same.error();
    return {};
}

Result<void> ExchangeResponder::check_pieces(const std::vector<TokenRange>& pieces) {
    bool sorted = !pieces.empty();
    for (std::size_t i = 0; i < pieces.size() && sorted; ++i)
        sorted = pieces[i].first <= pieces[i].last && (i == 0 || pieces[i - 1].last < pieces[i].first);
    return sorted ? Result<void>() : fail(Code::invalid_request, "the ranges must be sorted and not empty");
}

void ExchangeResponder::hear(const port::Turn& turn, NodeId from, const wire::HashRequest& ask) {
    auto admitted = check_pieces(ask.pieces);
    if (admitted && ask.slice_bits != 0) admitted = check_slices(ask.within, ask.slice_bits);
    if (admitted) admitted = admit(turn, from, ask.table, ask.epoch, ask.pieces);
    if (!admitted) return refuse<wire::HashResponse>(turn, from, ask.ref, admitted.error());
    wire::HashResponse answer;
    answer.ref = ask.ref;
    answer.load_milli = tools_.transfers.own_pressure();
    if (ask.proof) note_round(turn.now.steady, from, ask);
    for (const TokenRange& piece : ask.pieces)
        answer.forget_before = std::max(answer.forget_before, permits_.known(ask.table, piece));
    if (answer.forget_before > ask.forget_before) return respond(turn, from, port::Channel::background, answer);
    ++under_way_;
    if (ask.slice_bits != 0) return sum_slices(turn, from, ask);
    HashRequest request{ask.table, Keep{ask.as_of, ask.forget_before}, ask.by_token, ask.pieces};
    tools_.sums.ask(turn, std::move(request),
                    [this, from, ask](const port::Turn& later, const Result<HashReport>& report) {
                        if (report) return summed(later, from, ask, *report);
                        --under_way_;
                        refuse<wire::HashResponse>(later, from, ask.ref, report.error());
                    });
}

void ExchangeResponder::sum_slices(const port::Turn& turn, NodeId from, const wire::HashRequest& ask) {
    const Keep keep{ask.as_of, ask.forget_before};
    auto work =
        std::make_unique<SliceScan>(tools_.engine.snapshot(), tools_.joiner,
                                    SliceRequest{ask.table, ask.pieces[0].first, keep, ask.within, ask.slice_bits});
    auto summed = [this, from, keep, ref = ask.ref, bits = ask.slice_bits, scan = work.get()](
                      const port::Turn& later, const Result<void>& outcome) {
        --under_way_;
        HashReport report;
        report.tokens = std::move(scan->sums);
        wire::HashResponse answer = answer_of(report);
        answer.ref = ref;
        if (!outcome) answer.fault = wire::Fault::of(outcome.error());
        answer.forget_before = keep.forget_before;
        answer.load_milli = tools_.transfers.own_pressure();
        answer.slice_bits = bits;
        respond(later, from, port::Channel::background, answer);
    };
    tools_.works.start(turn, port::WorkQueue::background_read, std::move(work), std::move(summed));
}

void ExchangeResponder::summed(const port::Turn& turn, NodeId from, const wire::HashRequest& ask,
                               const HashReport& report) {
    wire::HashResponse answer = answer_of(report);
    answer.ref = ask.ref;
    answer.forget_before = ask.forget_before;
    answer.clear = tools_.missed.all_delivered();
    answer.wall = turn.now.wall;
    answer.load_milli = tools_.transfers.own_pressure();
    if (!ask.proof) {
        --under_way_;
        return respond(turn, from, port::Channel::background, answer);
    }
    tools_.reported_wall = std::max(tools_.reported_wall, answer.wall);
    tools_.catalogue.note_purge_proof(WallTime{std::min(answer.wall, ask.as_of).us - permits_.grace().us});
    const std::vector<NodeId> owners = tools_.catalogue.owners(ask.table, ask.pieces.front().first);
    const bool owner = std::find(owners.begin(), owners.end(), tools_.members.self().node) != owners.end();
    std::uint64_t keys = 0;
    for (const Content& piece : report.pieces) keys += piece.keys;
    if (owner && !ask.by_token) note_waiting(ask.table, ask.pieces, report);
    if (!owner && !owners.empty() && answer.clear && keys != 0) drop_unowned(ask.table, ask.pieces);
    tools_.commits.after_all([this, from, answer = std::move(answer)](const port::Turn& later) {
        --under_way_;
        respond(later, from, port::Channel::background, answer);
    });
}

void ExchangeResponder::hear(const port::Turn& turn, NodeId from, const wire::GroupRequest& ask) {
    auto admitted = admit(turn, from, ask);
    if (!admitted) return refuse<wire::GroupResponse>(turn, from, ask.ref, admitted.error());
    wire::GroupResponse answer;
    answer.ref = ask.ref;
    answer.load_milli = tools_.transfers.own_pressure();
    ++under_way_;
    std::make_shared<GroupHashes>(
        tools_, permits_, std::move(*admitted),
        [this, from, ask, answer](const port::Turn& later, const Result<std::vector<TableHashes>>& mine) {
            wire::GroupResponse full = answer;
            if (!mine) full.fault = wire::Fault::of(mine.error());
            if (mine) fill_group_response(full, ask, *mine);
            tools_.commits.after_all([this, from, full = std::move(full),
                                      error = mine ? Error{} : mine.error()](const port::Turn& synced) mutable {
                --under_way_;
                if (!full.fault.none()) full.fault = wire::Fault::of(error);
                respond(synced, from, port::Channel::background, full);
            });
        })
        ->go_on(turn);
}

/// Records when the first request of a peer's comparison arrived. Retries of that request do not change the time.
void ExchangeResponder::note_round(Instant now, NodeId from, const wire::HashRequest& ask) {
    for (const TokenRange& piece : ask.pieces) {
        PartitionState* state = partitions_.find(ask.table, piece);
        if (state == nullptr) continue;
        Asked& asked = state->asked[from];
        if (asked.round < ask.as_of) asked = Asked{ask.as_of, now};
    }
}

/// Updates the count of tombstones that await purging, which each replica keeps itself. It also clears the list of
/// members that delay the purge, because only the node that runs the comparison has a current list.
void ExchangeResponder::note_waiting(TableId table, const std::vector<TokenRange>& pieces, const HashReport& report) {
    const PartitionState* last = nullptr;
    for (std::size_t i = 0; i < pieces.size(); ++i) {
        PartitionState* state = partitions_.find(table, pieces[i]);
        if (state == nullptr) continue;
        if (std::exchange(last, state) != state) {
            state->waiting_tombstones = 0;
            state->waiting_for.clear();
        }
        state->waiting_tombstones += report.pieces[i].tombstones;
    }
}

/// Drops the data in those ranges of which this node is not a replica. A peer sent the ranges, so each is checked.
void ExchangeResponder::drop_unowned(TableId table, const std::vector<TokenRange>& pieces) {
    base::TokenRanges all;
    for (const TokenRange& piece : pieces) base::add(all, piece);
    for (const TokenRange& tokens : all)
        if (const ForeignRange range{table, tokens}; !owns_any(tools_.catalogue, range))
            (void)drop_range(tools_.engine, tools_.forest, tools_.catalogue, tools_.missed, range);
}

void ExchangeResponder::hear(const port::Turn& turn, NodeId from, const wire::FetchRequest& ask) {
    auto admitted = check_pieces(ask.pieces);
    if (admitted) admitted = check_slices(ask.only);
    if (admitted) admitted = admit(turn, from, ask.table, ask.epoch, ask.pieces);
    if (!admitted) return refuse<wire::FetchResponse>(turn, from, ask.ref, admitted.error());
    ++under_way_;
    PageRequest request{ask.table,       Keep{ask.as_of, ask.forget_before},
                        ask.pieces,      PageEnd{ask.resume, ask.after_token, Bytes(ask.after_key)},
                        ask.entries_max, ask.only,
                        ask.may_compress};
    auto work = std::make_unique<EntryScan>(tools_.engine.snapshot(), tools_.joiner, std::move(request));
    EntryScan* scan = work.get();
    tools_.works.start(turn, port::WorkQueue::background_read, std::move(work),
                       [this, from, ref = ask.ref, scan](const port::Turn& later, const Result<void>& outcome) {
                           --under_way_;
                           if (!outcome) return refuse<wire::FetchResponse>(later, from, ref, outcome.error());
                           send_page(later, from, ref, *scan);
                       });
}

void ExchangeResponder::send_page(const port::Turn& turn, NodeId to, wire::Ref ref, const EntryScan& scan) {
    const std::size_t bytes = bytes_of(scan.lines);
    const port::Channel channel = bytes > background_most ? port::Channel::link : port::Channel::background;
    wire::FetchResponse answer;
    answer.ref = ref;
    // An older protocol has no field for compressed entries, and the page would arrive empty. This node may know less
    // of the peer than the peer knows of it, so the request alone does not tell which protocol the response will use.
    if (!scan.compressed.block.empty() && channel == port::Channel::background &&
        tools_.members.peer(to, channel).protocol >= wire::protocol_of_early_writes)
        answer.compressed = scan.compressed;
    else
        answer.lines = views_of(scan.lines);
    answer.more = scan.more;
    answer.through = scan.end.token;
    answer.through_key = scan.end.key;
    answer.too_large = scan.too_large;
    answer.load_milli = tools_.transfers.own_pressure();
    tools_.transfers.served(scan.lines.size(), bytes);
    respond(turn, to, channel, answer);
}

void ExchangeResponder::hear(const port::Turn& turn, NodeId from, const wire::PushEntries& give) {
    std::vector<TokenRange> tokens;
    for (const wire::ScanLine& line : give.lines)
        if (tokens.empty() || line.token != tokens.back().first) tokens.push_back({line.token, line.token});
    Result<void> joined;
    if (!tokens.empty()) joined = admit(turn, from, give.table, give.epoch, tokens);
    std::vector<Write> writes;
    for (const wire::ScanLine& line : give.lines) {
        tools_.transfers.served(1, line.key.size() + line.entry.size());
        if (joined) joined = tools_.entries.check(turn, give.table, line.entry);
        writes.push_back(Write{EntryKey{line.token, give.table, line.key}, line.entry});
    }
    Sequence stored = 0;
    if (joined && !writes.empty()) {
        if (const auto applied = tools_.engine.apply(writes))
            stored = *applied;
        else
            joined = applied.error();
    }
    if (!joined) return refuse<wire::EntriesAck>(turn, from, give.ref, joined.error());
    ++under_way_;
    tools_.commits.after_all([this, from, stored, ref = give.ref](const port::Turn& later) {
        kit::invariant(stored <= tools_.engine.synced(),
                       "repaired entries are acknowledged only after they are synced");
        --under_way_;
        respond(later, from, port::Channel::background, wire::EntriesAck{ref, {}, tools_.transfers.own_pressure()});
    });
}

}  // namespace ashlar::repair
