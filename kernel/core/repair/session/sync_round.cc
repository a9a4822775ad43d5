#include "repair/session/sync_round.h"

#include <utility>

#include "kit/invariant.h"
#include "kit/text.h"

namespace ashlar::repair {
namespace {

/// A comparison begins with the hashes of this many subranges. They cost few bytes if nothing differs, and save a round
/// trip if something does.
constexpr std::size_t first_pieces = 64;

}  // namespace

SyncRound::SyncRound(RoundTools& tools, const RoundRequest& request, Then then)
    : tools_(tools), request_(request), then_(std::move(then)), task_(std::make_shared<Task>()) {
    task_->table = request.table;
    task_->epoch = request.epoch;
    task_->keep = request.keep;
    task_->dry_run = request.dry_run;
    task_->spares_filling = request.spares_filling;
    visited_.resize(request.others.size());
}

void SyncRound::stop() {
    task_->stopped = true;
    if (!task_->committing) return;
    // This node may no longer be a replica, and may be about to report that it holds nothing in the range. No entries
    // must appear afterwards. Any retirement cancels a load, and this one allows nothing to be purged.
    (void)tools_.engine.retire(Retirement{*task_->committing, task_->table, false, WallTime{1}});
}

bool SyncRound::is_other(NodeId node) const {
    return std::find(request_.others.begin(), request_.others.end(), node) != request_.others.end();
}

void SyncRound::begin(const port::Turn& turn) {
    const std::vector<TokenRange>& partitions = request_.partitions;
    task_->pieces =
        partitions.size() == 1 ? tools_.forest.tree(request_.table).cut(partitions.front(), first_pieces) : partitions;
    task_->learned.resize(task_->pieces.size());
    tools_.sums.ask(turn, HashRequest{request_.table, request_.keep, false, task_->pieces},
                    [self = shared_from_this()](const port::Turn& later, const Result<HashReport>& mine) {
                        if (mine) return self->summed(later, *mine);
                        self->failed(self->tools_.members.self().node, mine.error());
                        self->end(later);
                    });
}

void SyncRound::summed(const port::Turn& turn, const HashReport& mine) {
    mine_ = mine;
    clear_ = tools_.missed.all_delivered();
    if (clear_) ++outcome_.members_without_hints;
    wall_ = turn.now.wall;
    tools_.reported_wall = std::max(tools_.reported_wall, wall_);
    for (const Content& piece : mine.pieces) {
        outcome_.tombstones += piece.tombstones;
        if (request_.partitions.size() > 1) outcome_.tombstones_in.push_back(piece.tombstones);
    }
    // Contact the members that are not replicas only if tombstones, or old writer IDs in vector clocks, can be purged.
    if (outcome_.tombstones == 0 && !request_.asks_all) request_.non_owners.clear();
    waiting_ = request_.others.size() + request_.non_owners.size() + 1;
    for (const NodeId node : request_.others) ask(turn, node);
    for (const NodeId node : request_.non_owners) ask(turn, node);
    tools_.commits.after_all([self = shared_from_this()](const port::Turn& later) {
        if (--self->waiting_ == 0) self->all_responded(later);
    });
}

void SyncRound::ask(const port::Turn& turn, NodeId node) {
    wire::HashRequest ask = hash_request(*task_, task_->pieces);
    ask.proof = true;
    tools_.requests.ask(turn, node, port::Channel::background, ask,
                        [self = shared_from_this(), node](const port::Turn& later, const wire::Message* message) {
                            self->heard(later, node, message);
                            if (--self->waiting_ == 0) self->all_responded(later);
                        });
}

void SyncRound::heard(const port::Turn& turn, NodeId node, const wire::Message* message) {
    const auto response = response_in<wire::HashResponse>(message, tools_.members.state(node) == PeerState::down);
    if (!response) return failed(node, response.error());
    const wire::HashResponse* answer = *response;
    if (is_other(node)) tools_.transfers.answered(turn.now.steady, node, 0, answer->load_milli);
    if (answer->forget_before > request_.keep.forget_before) {
        task_->newer_permit = std::max(task_->newer_permit, answer->forget_before);
        return failed(node, fail(Code::conflict, "a replica has a newer tombstone purge cutoff"));
    }
    if (answer->pieces.size() != task_->pieces.size())
        return failed(node, fail(Code::corrupt, "a replica sent hashes that do not match the request"));
    if (answer->clear) ++outcome_.members_without_hints;
    reported_[node] = Reported{true, answer->clear, answer->wall, answer->pieces};
}

/// Records a node's failure, which blocks tombstone purges. If the node is a replica, the whole comparison fails.
void SyncRound::failed(NodeId node, const Error& error) {
    outcome_.withheld_by.insert(node);
    if (node != tools_.members.self().node && !is_other(node)) return;
    task_->tally.silent.insert(node);
    outcome_.lasting = outcome_.lasting || (error.code != Code::conflict && error.code != Code::closed);
    task_->tally.problem = kit::text(tools_.name(node), ": ", error.detail);
}

void SyncRound::all_responded(const port::Turn& turn) {
    if (task_->stopped || task_->newer_permit.us != 0) return end(turn);
    task_->tally.ranges_compared += task_->pieces.size() * request_.others.size();
    prove();
    std::vector<bool> differs(request_.partitions.size());
    for (const NodeId node : request_.others) {
        const Reported& reported = reported_[node];
        for (std::size_t i = 0; i < task_->pieces.size(); ++i)
            if (!reported.answered || mine_.pieces[i].sum != SetHash{reported.pieces[i].low, reported.pieces[i].high})
                differs[differs.size() == 1 ? 0 : i] = true;
    }
    outcome_.equal = static_cast<std::size_t>(std::ranges::count(differs, false));
    find_copies();
    next_visit(turn);
}

/// Finds the ranges that are empty on this node and identical on all other replicas. Fetching such a range from one
/// replica completes it, and comparing it with the rest would only read and hash the same entries again.
void SyncRound::find_copies() {
    copy_.assign(task_->pieces.size(), false);
    const auto& others = request_.others;
    if (others.empty() || !std::ranges::all_of(others, [this](NodeId node) { return reported_[node].answered; }))
        return;
    for (std::size_t i = 0; i < task_->pieces.size(); ++i) {
        const wire::PieceSum& one = reported_[others.front()].pieces[i];
        copy_[i] = mine_.pieces[i].keys == 0 && one.keys != 0 && std::ranges::all_of(others, [&](NodeId node) {
                       const wire::PieceSum& sum = reported_[node].pieces[i];
                       return sum.low == one.low && sum.high == one.high;
                   });
    }
}

void SyncRound::prove() {
    if (!clear_) outcome_.withheld_by.insert(tools_.members.self().node);
    WallTime least = wall_;
    for (const auto& [node, reported] : reported_) {
        if (!reported.clear) outcome_.withheld_by.insert(node);
        least = std::min(least, reported.wall);
    }
    for (std::size_t i = 0; i < task_->pieces.size(); ++i) {
        bool same = true;
        for (const auto& [node, reported] : reported_) {
            const wire::PieceSum& sum = reported.pieces[i];
            // A member that is not a replica must hold nothing in the range.
            const bool fits = is_other(node) ? mine_.pieces[i].sum == SetHash{sum.low, sum.high} : sum.keys == 0;
            if (!fits && !is_other(node)) outcome_.withheld_by.insert(node);
            same = same && fits;
        }
        if (same) outcome_.proven.emplace_back(task_->pieces[i], least);
    }
    // A single member that is silent or has hints to deliver blocks the purge of every range.
    if (outcome_.tombstones == 0 || reported_.size() != request_.others.size() + request_.non_owners.size() || !clear_)
        outcome_.proven.clear();
    for (const auto& [node, reported] : reported_)
        if (!reported.clear) outcome_.proven.clear();
}

/// Returns the ranges in which this node has fetched entries since its last exchange with this replica.
std::vector<TokenRange> SyncRound::unshared(std::size_t other) const {
    std::vector<TokenRange> out;
    for (std::size_t i = 0; i < task_->pieces.size(); ++i)
        if (task_->learned[i] > visited_[other] && !copy_[i]) out.push_back(task_->pieces[i]);
    return out;
}

void SyncRound::next_visit(const port::Turn& turn) {
    // The replicas are handled in two passes. After the first pass, the earlier replicas lack the entries that were
    // fetched from later ones, and the second pass sends those entries.
    while (!task_->stopped && next_ < request_.others.size() * 2) {
        if (next_ == request_.others.size() && !passed_) return second_pass(turn);
        const std::size_t other = next_++ % request_.others.size();
        if (!reported_[request_.others[other]].answered) continue;
        std::vector<TokenRange> pieces = unshared(other);
        const bool first = visited_[other] == 0;
        std::vector<DifferingPiece> known;
        if (first) {
            const Reported& reported = reported_[request_.others[other]];
            for (std::size_t i = 0; i < task_->pieces.size(); ++i) {
                const wire::PieceSum& sum = reported.pieces[i];
                if (task_->learned[i] == 0 && mine_.pieces[i].sum != SetHash{sum.low, sum.high})
                    known.push_back(DifferingPiece{task_->pieces[i], mine_.pieces[i].keys, sum.keys});
            }
        }
        visited_[other] = ++task_->visit;
        if (pieces.empty() && known.empty()) continue;
        return visit(turn, other, std::move(known), std::move(pieces));
    }
    end(turn);
}

/// Begins the second pass by rehashing the ranges in which a replica differed. Suppose that only replica B had an
/// entry, and that a hint delivered it to this node before the exchange with B. That exchange then found no difference.
/// Rehashing reveals the new entry, so that it is still passed on to the other replicas.
void SyncRound::second_pass(const port::Turn& turn) {
    passed_ = true;
    std::vector<std::size_t> places;
    std::vector<TokenRange> pieces;
    for (std::size_t i = 0; i < task_->pieces.size() && request_.others.size() > 1 && !task_->dry_run; ++i) {
        auto holds_other = [&](NodeId node) {
            const Reported& reported = reported_[node];
            return reported.answered && mine_.pieces[i].sum != SetHash{reported.pieces[i].low, reported.pieces[i].high};
        };
        // If the last exchange fetched entries in this range, the range is compared with all replicas again anyway.
        const bool shared = mine_.pieces[i].keys != 0 && task_->learned[i] == task_->visit;
        if (copy_[i] || shared || std::none_of(request_.others.begin(), request_.others.end(), holds_other)) continue;
        places.push_back(i);
        pieces.push_back(task_->pieces[i]);
    }
    if (pieces.empty()) return next_visit(turn);
    tools_.sums.ask(turn, HashRequest{request_.table, request_.keep, false, std::move(pieces)},
                    [self = shared_from_this(), places = std::move(places)](const port::Turn& later,
                                                                            const Result<HashReport>& now) {
                        if (now) return self->look_again(later, places, *now);
                        self->failed(self->tools_.members.self().node, now.error());
                        self->end(later);
                    });
}

void SyncRound::look_again(const port::Turn& turn, const std::vector<std::size_t>& places, const HashReport& now) {
    for (std::size_t n = 0; n < places.size(); ++n)
        if (now.pieces[n].sum != mine_.pieces[places[n]].sum) task_->learned[places[n]] = task_->visit + 1;
    next_visit(turn);
}

void SyncRound::visit(const port::Turn& turn, std::size_t other, std::vector<DifferingPiece> known,
                      std::vector<TokenRange> pieces) {
    const NodeId peer = request_.others[other];
    auto done = [self = shared_from_this(), peer](const port::Turn& later, const Result<void>& outcome) {
        if (!outcome) {
            self->failed(peer, outcome.error());
            self->reported_[peer].answered = false;
            self->copy_.assign(self->copy_.size(), false);  // Compare with the next replica in full.
        }
        if (self->task_->newer_permit.us != 0) return self->end(later);
        self->next_visit(later);
    };
    auto exchange = std::make_shared<PeerExchange>(tools_, task_, peer, std::move(done));
    exchange->begin(turn, std::move(known), std::move(pieces));
}

void SyncRound::end(const port::Turn& turn) {
    outcome_.tally = task_->tally;
    RepairReport& tally = outcome_.tally;
    if (tally.entries_too_large != 0 && tally.problem.empty())
        tally.problem =
            kit::text(tally.entries_too_large, " entries are too large to send between nodes; resolve their siblings");
    outcome_.newer_permit = task_->newer_permit;
    outcome_.has_all =
        !task_->stopped && tally.silent.empty() && tally.entries_too_large == 0 && outcome_.newer_permit.us == 0;
    outcome_.answered = outcome_.has_all && !task_->spared;
    if (outcome_.has_all && task_->spared)
        tally.problem = kit::text(tools_.name(*task_->spared), " is still receiving its data");
    const auto report = [self = shared_from_this(), then = std::move(then_)](const port::Turn& later) {
        kit::invariant(self->task_->last_fetched <= self->tools_.engine.synced(),
                       "a round ends only after the entries that it has fetched are synced");
        then(later, self->outcome_);
    };
    // Report the result only after the fetched entries are synced, because a crash could otherwise lose them.
    if (tally.entries_fetched == 0) return report(turn);
    tools_.commits.after_all(report);
}

}  // namespace ashlar::repair
