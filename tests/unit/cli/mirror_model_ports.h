// The simulated environment of one mirror process: the calls that it can make, and their effects on the two clusters.
#pragma once

#include <cstring>
#include <sstream>

#include "kit/text.h"
#include "mirror_model.h"

namespace ashlar::cli::mirror::model {

inline Failure refusal_with(std::int32_t error_code, std::string reason = {}) {
    Failure out = failed("error " + std::to_string(error_code), std::move(reason));
    out.error_code = error_code;
    return out;
}

/// Returns a causal context in the format of a last-write-wins table.
inline std::string context_with(std::int64_t stamp) {
    std::string out(34, '\0');
    out.front() = '\4';
    std::memcpy(out.data() + 17, &stamp, sizeof stamp);
    return out;
}

/// The context of a key that was never written.
inline std::string context_of_nothing() {
    return '\3' + std::string(25, '\0');
}

class World::Process final : public Host, public Feed, public RecordStore {
public:
    explicit Process(World& world) : world(world), calls_left(world.has_faults_ ? 20 + world.below(400) : 20'000) {}

    /// Simulates sending a call to the cluster. Fails if the cluster is down or this process was killed.
    Result<Done> reach(Cluster& cluster) {
        if (--calls_left == 0) is_killed = world.chance(2);
        if (!is_killed) world.tick(*this);
        if (is_killed || world.now_us_ < cluster.down_until_us || std::exchange(cluster.must_fail, false))
            return refusal_with(client::api.ERROR_UNAVAILABLE);
        return Done{};
    }
    bool loses_response() { return world.has_faults_ && world.chance(30); }

    Entry entry_of(const Cluster& cluster, const std::string& key, std::int64_t clock_us) const {
        Entry out;
        out.key = key;
        out.context = context_of_nothing();
        const auto found = cluster.cells.find(key);
        if (found == cluster.cells.end()) {
            if (world.bug_ == Bug::invents_tombstones && &cluster == &world.source_)
                out.context = context_with(out.removed_us = world.now_us_);
            return out;
        }
        const Cell& cell = found->second;
        if (world.bug_ == Bug::hides_removals && &cluster == &world.target_ && !cell.value) return out;
        const bool is_removal_at_source = &cluster == &world.source_ && !cell.value;
        if (world.bug_ == Bug::hides_source_tombstones && is_removal_at_source) return out;
        out.context = context_with(cell.version);
        if (!cell.value || (cell.expires_us != 0 && cell.expires_us <= clock_us)) {
            out.removed_us = world.bug_ == Bug::backdates_removals && is_removal_at_source ? 1 : cell.written_us;
            return out;
        }
        thrift::VersionValue& version = out.values.emplace_back();
        version.value = *cell.value;
        version.written_us = cell.written_us;
        if (cell.expires_us != 0) version.__set_expires_us(cell.expires_us);
        return out;
    }

    bool refuses(std::int32_t term) const {
        const TableState& target = world.target_.state;
        return world.bug_ != Bug::ignores_promotions && (target.is_promoted || term != target.term);
    }

    Time now() override { return Time(std::chrono::microseconds(world.now_us_)); }
    void pause(std::int64_t ms) override { world.now_us_ += ms * 1000; }
    bool is_interrupted() override { return calls_left <= 0; }
    std::string new_request_id() override { return std::to_string(1'000'000'000'000'000 + ++world.versions_); }
    void remark(const std::string&) override {}
    Result<Done> save(std::span<const Entry> entries) override {
        for (const Entry& entry : entries)
            if (world.bug_ != Bug::saves_nothing && !entry.values.empty() && !is_killed)
                world.saved_.emplace(entry.key, entry.values.front().value);
        return Done{};
    }
    void report(const Status& status) override {
        if (status.synced && !is_killed) world.check_recovery_point(*status.synced);
    }

    bool is_in_share(const std::string&) const override { return true; }
    Result<std::vector<Entry>> source_records() override {
        if (auto reached = reach(world.source_); !reached) return reached.failure();
        if (!world.upstream_record_ || world.bug_ == Bug::hides_upstream) return std::vector<Entry>();
        return std::vector{*world.upstream_record_};
    }
    Result<thrift::ChangesResponse> next(const std::optional<std::string>& position, std::int32_t wait_ms) override {
        if (auto reached = reach(world.source_); !reached) return reached.failure();
        thrift::ChangesResponse page;
        std::int64_t generation = -1;
        std::size_t read = 0;
        std::string after;  // The last key of the snapshot so far, or "~" if no snapshot is in progress.
        std::istringstream(position.value_or("")) >> generation >> read >> after;
        if (position && world.now_us_ < world.cut_off_until_us_) {
            // A call that waits for changes does not notice the network partition, and wrongly reports "caught up". A
            // call that does not wait notices it.
            page.caught_up = after == "~" && (wait_ms > 0 || world.bug_ == Bug::is_always_caught_up);
            page.unreachable = page.caught_up ? 0 : 2;
            page.lag_us = page.caught_up ? 0 : 1;
            page.position = *position;
            if (after != "~") page.__set_snapshot_milli(500);
            pause(50);
            return page;
        }
        if (generation != world.log_generation_) {
            page.snapshot_begins = true;
            read = world.log_.size();
            after = "!";
        }
        std::set<std::string> keys;
        for (; read < world.log_.size() && keys.size() < 4; ++read) keys.insert(world.log_[read].first);
        if (after != "~") {
            auto at = world.source_.cells.upper_bound(after);
            for (; at != world.source_.cells.end() && keys.size() < 12; ++at) keys.insert(after = at->first);
            page.snapshot_ends = at == world.source_.cells.end();
            page.__set_snapshot_milli(500);
            if (page.snapshot_ends) after = "~";
        }
        for (const std::string& key : keys) page.changes.push_back(entry_of(world.source_, key, world.now_us_));
        for (const auto& change : page.changes)
            if (!change.values.empty()) delivered.insert(change.values.front().value);
        page.caught_up = after == "~" && read == world.log_.size();
        if (read < world.log_.size()) page.lag_us = world.now_us_ - world.log_[read].second + 1;
        page.position = kit::text(world.log_generation_, " ", read, " ", after);
        if (page.caught_up && keys.empty()) pause(wait_ms);
        return page;
    }

    Result<std::vector<Entry>> read() override {
        if (auto reached = reach(world.target_); !reached) return reached.failure();
        return world.record_ ? std::vector{*world.record_} : std::vector<Entry>();
    }
    Result<std::optional<std::string>> store(const std::string& key, const std::string& value,
                                             const std::string& expected, std::int32_t term, bool protects) override {
        const std::int64_t restarts = world.target_.restarts;
        if (auto reached = reach(world.target_); !reached) return reached.failure();
        if (restarts != world.target_.restarts) return std::optional<std::string>();
        if (refuses(term)) return refusal_with(client::api.ERROR_CONFLICT);
        if (protects) world.target_.state.is_target = true;
        if (expected != (world.record_ ? world.record_->context : "")) return std::optional<std::string>();
        world.target_copy_ = world.target_.cells;
        Entry& record = world.record_.emplace();
        record.key = key;
        record.values.emplace_back().value = value;
        record.context = std::to_string(++world.versions_);
        // The mirror has recorded that the loss is accepted, so it may now overwrite the keys that the source lost.
        if (accepts && world.stored_record()->stop.id != world.accepting_) {
            accepts = false;
            world.last_copies_.clear();
        }
        if (loses_response()) return refusal_with(client::api.ERROR_TIMED_OUT);
        return std::optional(record.context);
    }

    World& world;
    std::int64_t calls_left;  ///< The number of calls until the process is interrupted or killed.
    bool is_killed = false;
    bool accepts = false;
    std::optional<Task> task;         ///< Not set if the process makes or applies a plan.
    std::set<std::string> delivered;  ///< The values that the feed has passed to this process.
};

/// The records of a cluster in which a table was promoted.
class World::ModelRecords final : public RecordStore {
public:
    Result<std::vector<Entry>> read() override { return entries; }
    Result<std::optional<std::string>> store(const std::string&, const std::string&, const std::string&, std::int32_t,
                                             bool) override {
        return refusal_with(client::api.ERROR_NOT_AUTHORIZED);
    }
    void add(const Record& record) {
        Entry& entry = entries->emplace_back();
        entry.key = record.key();
        entry.values.emplace_back().value = record.text();
    }

    Result<std::vector<Entry>> entries = std::vector<Entry>();
};

class World::ModelTable final : public Table {
public:
    ModelTable(Process& process, Cluster& cluster) : process_(process), world_(process.world), cluster_(cluster) {
        name = "t";
        kind = world_.kind_;
        batch_max = 5;
    }

    void try_another_node() override {}
    std::int64_t connections() const override { return world_.bug_ == Bug::hides_connections ? 0 : cluster_.restarts; }

    Result<Reading> read(std::span<const std::string> keys) override {
        if (auto reached = process_.reach(cluster_); !reached) return reached.failure();
        Reading out{{}, cluster_.state};
        out.state.clock_us = world_.bug_ == Bug::hides_clocks ? world_.now_us_ : clock_us();
        cluster_.was_skew_seen = true;
        if (world_.bug_ == Bug::hides_recoveries) out.state.recoveries = 0;
        if (world_.bug_ == Bug::hides_lost_nodes) out.state.lost_nodes = 0;
        for (const std::string& key : keys) out.entries.push_back(process_.entry_of(cluster_, key, clock_us()));
        return out;
    }

    Result<Page> list(const std::optional<std::string>& page, bool with_hashes) override {
        if (auto reached = process_.reach(cluster_); !reached) return reached.failure();
        Page out;
        auto at = cluster_.cells.upper_bound(page.value_or(""));
        for (; at != cluster_.cells.end() && out.keys.size() < 10; ++at) {
            if (!at->second.value) continue;
            out.keys.push_back(at->first);
            if (with_hashes) out.hashes.push_back(hash_of(process_.entry_of(cluster_, at->first, 0).values));
        }
        if (at != cluster_.cells.end()) out.next = out.keys.back();
        return out;
    }

    Result<Done> write(Writes writes, const std::optional<Fence>& fence, const std::string&) override {
        if (auto reached = process_.reach(cluster_); !reached) return reached;
        for (Write* one : writes) one->outcome = one->only_marks ? check_fence(fence) : write_one(*one, fence);
        if (process_.loses_response()) return refusal_with(client::api.ERROR_TIMED_OUT);
        return Done{};
    }

private:
    std::int64_t clock_us() const { return world_.now_us_ + cluster_.skew_us; }

    Result<Done> check_fence(const std::optional<Fence>& fence) const {
        const bool is_late = fence && fence->until_us && *fence->until_us < clock_us();
        if ((fence && process_.refuses(fence->term)) || (is_late && world_.bug_ != Bug::ignores_leases))
            return refusal_with(client::api.ERROR_CONFLICT);
        return Done{};
    }

    Result<Done> write_one(const Entry& entry, const std::optional<Fence>& fence) {
        if (auto admitted = check_fence(fence); !admitted) return admitted;
        const Entry found = process_.entry_of(cluster_, entry.key, clock_us());
        const bool is_as_read = entry.context.empty() ? found.values.empty() : entry.context == found.context;
        // A mirror's write to a last-write-wins table is unconditional. Only the fencing check above can reject it.
        if (!is_as_read && (kind == client::TableKind::serial || !fence))
            return refusal_with(client::api.ERROR_CONFLICT);
        Cell cell{{}, clock_us(), 0, ++world_.versions_};
        for (const thrift::VersionValue& version : entry.values) {
            cell.value = version.value;
            cell.expires_us = version.expires_us;
        }
        if (cell.expires_us != 0 && cell.expires_us <= clock_us())
            return refusal_with(client::api.ERROR_INVALID_REQUEST, client::api.REASON_ALREADY_EXPIRED);
        if (world_.is_planning_) world_.violate("making a plan has changed a table");
        if (&cluster_ == &world_.target_ && process_.task.value_or(Task::copy_back) == Task::copy_back)
            world_.violate("a rescue has written to the table that it rescues from");
        // --accept-loss need not save a value that it has seen at the source, where the application has replaced it.
        const bool needs_copy = !found.values.empty() && !process_.delivered.contains(found.values.front().value);
        if (!fence || (process_.task == Task::accept_loss && needs_copy))
            world_.check_repair(cluster_, entry.key, cell);
        if (!fence) {
            ++world_.events["copied back"];
            world_.write_at_source(entry.key, cell.value, cell.expires_us);
            return Done{};
        }
        if (cluster_.state.is_promoted) world_.violate("a mirror wrote to the promoted table");
        if (world_.last_copies_.contains(entry.key) && cell.value != cluster_.cells[entry.key].value)
            world_.violate("the last copy of " + entry.key + " was destroyed");
        cluster_.cells[entry.key] = cell;
        return Done{};
    }

    Process& process_;
    World& world_;
    Cluster& cluster_;
};

}  // namespace ashlar::cli::mirror::model
