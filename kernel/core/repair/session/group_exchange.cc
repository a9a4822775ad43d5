#include "repair/session/group_exchange.h"

#include <algorithm>
#include <utility>

#include "kit/text.h"

namespace ashlar::repair {

void GroupExchange::begin(const port::Turn& turn) {
    std::make_shared<GroupHashes>(
        tools_, permits_, request_.group,
        [self = shared_from_this()](const port::Turn& later, const auto& mine) { self->hashed(later, mine); })
        ->go_on(turn);
}

void GroupExchange::hashed(const port::Turn& turn, const Result<std::vector<TableHashes>>& mine) {
    waiting_ = 1;
    if (!mine) {
        failed(tools_.members.self().node, mine.error());
        return done(turn);
    }
    mine_ = *mine;
    sum_ = hash_of(mine_);
    for (const TableHashes& table : mine_) {
        const bool forgets = request_.forgets.contains(table.table);
        for (const PartitionHash& partition : table.partitions) {
            if (!partition.known) request_.group.left_out.add(table.table, partition.number);
            if (forgets && partition.has_tombstones) outcome_.left_out.add(table.table, partition.number);
        }
    }
    request_.group.left_out.normalise();
    outcome_.left_out.add(request_.group.left_out);
    waiting_ += request_.others.size();
    for (const NodeId node : request_.others) ask(turn, node);
    // The comparison succeeds only once the hashed data is synced to disk here, as it is on the other replicas.
    tools_.commits.after_all([self = shared_from_this()](const port::Turn& later) { self->done(later); });
}

wire::GroupRequest GroupExchange::question(TableId table) const {
    wire::GroupRequest ask;
    ask.epoch = request_.epoch;
    ask.table = table;
    ask.token = request_.token;
    ask.as_of = request_.group.as_of;
    ask.left_out = request_.group.left_out.runs();
    return ask;
}

void GroupExchange::ask(const port::Turn& turn, NodeId node) {
    wire::GroupRequest ask = question(request_.table);
    ask.low = sum_.low;
    ask.high = sum_.high;
    tools_.requests.ask(turn, node, port::Channel::background, ask,
                        [self = shared_from_this(), node](const port::Turn& later, const wire::Message* message) {
                            self->heard(later, node, message);
                        });
}

const wire::GroupResponse* GroupExchange::usable(NodeId node, const wire::Message* message) {
    const auto response = response_in<wire::GroupResponse>(message, tools_.members.state(node) == PeerState::down);
    if (!response) failed(node, response.error());
    return response ? *response : nullptr;
}

void GroupExchange::heard(const port::Turn& turn, NodeId node, const wire::Message* message) {
    const wire::GroupResponse* response = usable(node, message);
    if (response == nullptr) return done(turn);
    if (!response->equal) compare_tables(node, *response);
    next_table(turn, node);
}

const TableHashes& GroupExchange::held(TableId table) const {
    static const TableHashes nothing;
    const auto at = std::ranges::lower_bound(mine_, table, {}, &TableHashes::table);
    return at != mine_.end() && at->table == table ? *at : nothing;
}

void GroupExchange::compare_tables(NodeId node, const wire::GroupResponse& response) {
    std::set<TableId> theirs;
    for (const wire::GroupSum& sum : response.sums) {
        const TableId table{sum.of};
        if (!std::ranges::binary_search(request_.group.tables, table)) continue;
        theirs.insert(table);
        if (!sum.known || held(table).sum != SetHash{sum.low, sum.high}) tables_[node].push_back(table);
    }
    // A table that the response omits is empty on that replica.
    for (const TableHashes& table : mine_)
        if (!theirs.contains(table.table) && table.sum != SetHash{}) compare_partitions(table, {});
}

/// Compares the differing tables one at a time, because a node that missed writes may differ in all of them.
void GroupExchange::next_table(const port::Turn& turn, NodeId node) {
    std::deque<TableId>& tables = tables_[node];
    if (tables.empty() || then_ == nullptr) return done(turn);
    const TableId table = tables.front();
    tables.pop_front();
    wire::GroupRequest ask = question(table);
    ask.by_partition = true;
    tools_.requests.ask(
        turn, node, port::Channel::background, ask,
        [self = shared_from_this(), node, table](const port::Turn& later, const wire::Message* message) {
            const wire::GroupResponse* response = self->usable(node, message);
            if (response == nullptr) return self->done(later);
            TableHashes mine = self->held(table);
            mine.table = table;
            self->compare_partitions(mine, *response);
            self->next_table(later, node);
        });
}

void GroupExchange::compare_partitions(const TableHashes& mine, const wire::GroupResponse& response) {
    auto theirs = response.sums.begin();
    const auto differs = [&](std::uint32_t number, std::uint32_t keys) {
        if (number >= request_.group.partitions.size() || request_.group.left_out.contains(mine.table, number)) return;
        outcome_.differing.add(mine.table, number);
        std::uint32_t& most = outcome_.keys[{mine.table, number}];
        most = std::max(most, keys);
    };
    for (const PartitionHash& partition : mine.partitions) {
        for (; theirs != response.sums.end() && theirs->of < partition.number; ++theirs)
            differs(theirs->of, theirs->keys);
        const bool has = theirs != response.sums.end() && theirs->of == partition.number;
        const SetHash sum = has ? SetHash{theirs->low, theirs->high} : SetHash{};
        if (!partition.known || (has && !theirs->known) || sum != partition.sum)
            differs(partition.number, std::max(partition.keys, has ? theirs->keys : 0));
        if (has) ++theirs;
    }
    for (; theirs != response.sums.end(); ++theirs) differs(theirs->of, theirs->keys);
}

void GroupExchange::failed(NodeId node, const Error& error) {
    outcome_.silent.insert(node);
    outcome_.lasting = outcome_.lasting || (error.code != Code::conflict && error.code != Code::closed);
    outcome_.problem = kit::text(tools_.name(node), ": ", error.detail);
}

void GroupExchange::done(const port::Turn& turn) {
    if (--waiting_ != 0 || then_ == nullptr) return;
    outcome_.answered = outcome_.silent.empty();
    outcome_.differing.normalise();
    outcome_.left_out.add(outcome_.differing);
    outcome_.left_out.normalise();
    std::exchange(then_, nullptr)(turn, outcome_);
}

}  // namespace ashlar::repair
