#include "balance/load_survey.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "wire/codec.h"

namespace ashlar::balance {
namespace {

constexpr Duration patience = seconds(2);
/// Large partitions are reported in pieces, each of which holds about 1/pieces_most of the node's data.
constexpr std::uint64_t pieces_most = 256;
/// A partition counts as large if it holds at least this many such pieces.
constexpr std::uint64_t large_partition = 4;

}  // namespace

/// Returns this node's load per partition. A large partition is reported as several pieces. Requests are not counted
/// per piece, so all of them are attributed to the first piece.
std::vector<wire::PartitionLoad> LoadSurvey::loads() const {
    const std::vector<wire::PartitionLoad> loads = catalogue_.loads().loads();
    std::vector<Token> firsts;
    for (const wire::PartitionLoad& load : loads) firsts.push_back(load.first);
    std::vector<std::uint64_t> sizes = sizes_(firsts);
    const std::uint64_t piece = std::accumulate(sizes.begin(), sizes.end(), std::uint64_t{0}) / pieces_most + 1;
    std::vector<Token> cuts;
    for (std::size_t i = 0; i < firsts.size(); ++i) {
        if (sizes[i] < piece * large_partition) continue;
        const std::vector<Token> within = cuts_({firsts[i], i + 1 < firsts.size() ? firsts[i + 1] - 1 : ~Token{0}});
        cuts.insert(cuts.end(), within.begin(), within.end());
    }
    if (!cuts.empty()) {
        cuts.insert(cuts.end(), firsts.begin(), firsts.end());
        std::ranges::sort(cuts);
        cuts.erase(std::unique(cuts.begin(), cuts.end()), cuts.end());
        sizes = sizes_(cuts);
        firsts = std::move(cuts);
    }
    std::vector<wire::PartitionLoad> out;
    auto next = loads.begin();
    for (std::size_t i = 0; i < firsts.size(); ++i) {
        const bool is_partition = next != loads.end() && next->first == firsts[i];
        if (is_partition || out.back().held_bytes >= piece)
            out.push_back(is_partition ? *next++ : wire::PartitionLoad{firsts[i]});
        out.back().held_bytes += sizes[i];
    }
    std::erase_if(out, [](const wire::PartitionLoad& one) { return one.reads + one.writes + one.held_bytes == 0; });
    return out;
}

MeasuredNode LoadSurvey::own(Instant now) const {
    MeasuredNode out{catalogue_.self(), catalogue_.loads().counted(now), {}};
    out.replicators = catalogue_.replicators().described();
    const std::optional<TableSizes> tables = engine_.table_sizes();
    for (const port::Table& table : catalogue_.tables())
        if (tables) out.tables.push_back({table.id, tables->contains(table.id) ? tables->at(table.id).bytes : 0});
    out.partitions = loads();
    if (out.partitions.size() > wire::pieces_max) {
        const auto end = out.partitions.begin() + wire::pieces_max;
        std::ranges::nth_element(out.partitions, end, std::greater<>(),
                                 [](const wire::PartitionLoad& load) { return load.reads + load.writes; });
        out.partitions.erase(end, out.partitions.end());
    }
    return out;
}

void LoadSurvey::ask(const port::Turn& turn, Then then) {
    asking_.push_back(std::move(then));
    if (asking_.size() > 1) return;
    // The request ID is based on the time, so that it matches no response to a request from before a restart.
    ref_ = std::max(ref_ + 1, static_cast<std::uint64_t>(turn.now.wall.us));
    deadline_ = turn.now.steady + patience;
    awaited_.clear();
    found_.assign(1, own(turn.now.steady));
    const wire::Message request = wire::LoadRequest{wire::Ref{ref_}};
    for (const Member& member : catalogue_.ring()->members) {
        if (member.node == catalogue_.self() || members_.state(member.node) == PeerState::down) continue;
        if (turn.effects.send(members_.peer(member.node, port::Channel::link), port::Channel::link, request))
            awaited_.insert(member.node);
    }
    if (awaited_.empty()) end(turn);
}

void LoadSurvey::hear(const port::Turn& turn, NodeId from, const wire::LoadRequest& ask) {
    const MeasuredNode self = own(turn.now.steady);
    (void)turn.effects.send(members_.peer(from, port::Channel::link), port::Channel::link,
                            wire::LoadResponse{ask.ref, self.counted, self.partitions, self.tables, self.replicators});
}

void LoadSurvey::hear(const port::Turn& turn, NodeId from, const wire::LoadResponse& answer) {
    if (asking_.empty() || answer.ref.value != ref_ || awaited_.erase(from) == 0) return;
    found_.push_back(MeasuredNode{from, answer.counted, answer.partitions, answer.tables, answer.replicators});
    if (awaited_.empty()) end(turn);
}

void LoadSurvey::pump(const port::Turn& turn) {
    if (!asking_.empty() && turn.now.steady >= deadline_) end(turn);
}

void LoadSurvey::end(const port::Turn& turn) {
    const std::vector<MeasuredNode> found = std::exchange(found_, {});
    for (const Then& then : std::exchange(asking_, {})) then(turn, found);
}

}  // namespace ashlar::balance
