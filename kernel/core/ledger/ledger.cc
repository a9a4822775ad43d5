#include "ledger/ledger.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "base/whole_file.h"
#include "base/work_of.h"
#include "kit/hash.h"
#include "kit/invariant.h"
#include "kit/text.h"

namespace ashlar::ledger {
namespace {

const std::string file_name(Ledger::name);
const std::string aside_name = "ledger.new";
/// Room on the disk that is given up for the next ledger when others have filled it: a node that cannot write one does
/// not start, and then nobody can read what it holds.
const std::string spare_name = "ledger.spare";
/// Far above any true ledger (a member is about 50 bytes, a claim 16): a bound on what a start may read.
constexpr std::uint64_t bytes_max = 64u << 20;
/// An older copy will not do: the node would give out numbers of writes a second time.
constexpr View damage_advice =
    " (the file `ledger` in node.data_directory). Nothing was changed. Restore a copy of the whole data directory that "
    "was taken after this node last ran, or start with an empty directory as a new node without data";

/// Twice a ledger, so that there is one again after the old ledger has made room. Without it all goes on.
void keep_spare(Disk& disk, std::size_t ledger_bytes) {
    const auto spare = disk.open(spare_name);
    if (spare && (*spare)->size() >= ledger_bytes) return;
    if (!base::write_whole_file(disk, spare_name, Bytes(2 * ledger_bytes, '\0'))) (void)disk.remove(spare_name);
}

/// `renamed` tells whether the new file may be found from now on, whatever the answer.
Result<void> write_file(Disk& disk, View bytes, bool& renamed) {
    auto written = base::write_whole_file(disk, aside_name, bytes);
    if (!written && written.error().code == Code::no_space && disk.remove(spare_name))
        written = base::write_whole_file(disk, aside_name, bytes);
    if (!written) return written;
    if (auto done = disk.rename(aside_name, file_name); !done) return done;
    renamed = true;
    auto done = disk.sync_directory("");
    if (done) keep_spare(disk, bytes.size());
    return done;
}

Error about_ledger(const Error& error) {
    return fail(error.code, "node metadata file `ledger`: " + error.detail);
}

/// not_found: there is no file.
Result<Bytes> read_bytes(Disk& disk) {
    auto file = disk.open(file_name);
    if (!file) return about_ledger(file.error());
    if ((*file)->size() > bytes_max) return fail(Code::corrupt, "the node metadata file is corrupt: it is too large");
    Bytes bytes;
    auto read = (*file)->read(0, static_cast<std::size_t>((*file)->size()), bytes);
    if (!read) return about_ledger(read.error());
    return bytes;
}

Error with_advice(const Error& error) {
    return error.code == Code::corrupt ? fail(error.code, kit::text(error.detail, damage_advice)) : error;
}

/// A node relies on what it has stored when it votes and numbers versions, so no update may take any of it back. The
/// file that was found at startup is the baseline, however old it is.
void check_progress(const State& before, const State& next) {
    kit::invariant(before.agreed.epoch() < next.agreed.epoch() || before.agreed == next.agreed,
                   "the cluster metadata changes only with a higher epoch");
    kit::invariant(before.vote.epoch != next.vote.epoch || before.vote.promised <= next.vote.promised,
                   "the ballot promised for an epoch never falls");
    kit::invariant(before.round_lease <= next.round_lease, "the lease on serial ballots never falls");
    kit::invariant(before.incarnation <= next.incarnation && before.counter_used <= next.counter_used,
                   "a node's incarnation and version counter never fall");
    for (const Address& now : next.addresses) {
        if (now.protocol != 0) continue;
        const auto was = std::ranges::lower_bound(before.addresses, now.node, {}, &Address::node);
        kit::invariant(was == before.addresses.end() || was->node != now.node || was->protocol == 0,
                       "a member's recorded protocol is never forgotten");
    }
}

}  // namespace

class Ledger::Store final : public Work {
public:
    Store(Ledger& ledger, State state) : ledger_(ledger), state_(std::move(state)) {
        if (ledger.has_state_ && ledger.state_.node == state_.node) check_progress(ledger.state_, state_);
    }
    void run() noexcept override {
        const Bytes bytes = encode(state_);
        hash_ = kit::hash64(bytes);
        outcome_ = write_file(ledger_.disk_, bytes, renamed_);
    }
    Result<void> finish() noexcept override {
        // A failure before the rename leaves what is on the disk as it was, in doubt or not.
        if (renamed_) ledger_.doubtful_ = !outcome_.has_value();
        if (!outcome_) return about_ledger(outcome_.error());
        ledger_.state_ = std::move(state_);
        ledger_.has_state_ = true;
        ledger_.stored_hash_ = hash_;
        return {};
    }

private:
    Ledger& ledger_;
    State state_;
    std::uint64_t hash_ = 0;
    bool renamed_ = false;
    Result<void> outcome_;
};

void learn(State& state, Agreed decided) {
    for (port::Table& table : gone(state.agreed, decided)) state.dropped.push_back(std::move(table));
    state.agreed = std::move(decided);
    state.vote = Vote{};
    if (!state.is_member()) return;
    const bool is_leaving = state.agreed.ring.member(state.node) == nullptr;
    state.has_handed_over = is_leaving && (state.has_handed_over || state.agreed.move.finished_in());
}

namespace {

/// Too many become half as many, with what lies between them.
void bound(base::TokenRanges& gaps) {
    if (gaps.size() <= gaps_max) return;
    base::TokenRanges fewer;
    for (std::size_t i = 0; i < gaps.size(); i += 2) {
        const std::size_t last = std::min(i + 1, gaps.size() - 1);
        base::add(fewer, TokenRange{gaps[i].first, gaps[last].last});
    }
    gaps = std::move(fewer);
}

}  // namespace

void open_gap(State& state, const TokenRange& tokens) {
    base::add(state.gaps, tokens);
    ++state.times_marked;
    bound(state.gaps);
}

void open_gap(State& state, const Gap& gap) {
    if (gap.tables.empty()) {
        for (const TokenRange& range : gap.tokens) open_gap(state, range);
        return;
    }
    ++state.times_marked;
    auto same = std::ranges::find(state.table_gaps, gap.tables, &Gap::tables);
    if (same == state.table_gaps.end()) same = state.table_gaps.insert(same, Gap{gap.tables, {}});
    same->tokens = base::united(same->tokens, gap.tokens);
    bound(same->tokens);
    if (state.table_gaps.size() <= table_gaps_max) return;
    Gap all;
    for (const Gap& one : state.table_gaps) {
        std::vector<TableId> tables;
        std::ranges::set_union(all.tables, one.tables, std::back_inserter(tables));
        all.tables = std::move(tables);
        all.tokens = base::united(all.tokens, one.tokens);
    }
    bound(all.tokens);
    state.table_gaps = {std::move(all)};
}

void close_gap(State& state, const Gap& gap) {
    if (gap.tables.empty()) {
        state.gaps = base::without(state.gaps, gap.tokens);
        return;
    }
    const auto same = std::ranges::find(state.table_gaps, gap.tables, &Gap::tables);
    if (same == state.table_gaps.end()) return;
    same->tokens = base::without(same->tokens, gap.tokens);
    if (same->tokens.empty()) state.table_gaps.erase(same);
}

std::vector<Gap> gaps_of(const State& state) {
    std::vector<Gap> out = state.table_gaps;
    if (!state.gaps.empty()) out.push_back(Gap{{}, state.gaps});
    return out;
}

Result<void> begin_actor(State& state, std::uint32_t used_up) {
    used_up = std::max(used_up, state.incarnation);
    if (used_up >= incarnation_max)
        return fail(Code::unsupported,
                    "this node has run out of incarnation numbers: start it with an empty data directory, which gives "
                    "it a new node ID");
    state.incarnation = used_up + 1;
    state.keyed_since = 0;
    return {};
}

Result<void> forget_held(State& state, const std::vector<Gap>& gaps, std::uint32_t used_up) {
    if (auto begun = begin_actor(state, used_up); !begun) return begun;
    for (const Gap& gap : gaps) open_gap(state, gap);
    return {};
}

Result<std::unique_ptr<Ledger>> Ledger::open(Disk& disk) {
    std::unique_ptr<Ledger> ledger(new Ledger(disk));
    const auto bytes = read_bytes(disk);
    if (!bytes && bytes.error().code == Code::not_found) return ledger;
    if (!bytes) return with_advice(bytes.error());
    auto state = decode(*bytes);
    if (!state) return with_advice(state.error());
    ledger->state_ = std::move(*state);
    ledger->has_state_ = true;
    return ledger;
}

Result<void> Ledger::store_now(const State& state) {
    Store store(*this, state);
    store.run();
    return store.finish();
}

std::unique_ptr<Work> Ledger::store(State state) {
    return std::make_unique<Store>(*this, std::move(state));
}

std::unique_ptr<Work> Ledger::check() {
    return base::work_of([&disk = disk_, stored = stored_hash_]() -> Result<void> {
        const auto bytes = read_bytes(disk);
        if (!bytes) return bytes.error();
        if (kit::hash64(*bytes) == stored) return {};
        const auto found = decode(*bytes);
        return found ? Result<void>() : found.error();
    });
}

}  // namespace ashlar::ledger
