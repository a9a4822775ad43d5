#include "machine.h"

#include <cstdlib>
#include <utility>

#include "kit/text.h"

namespace ashlar::sim {

Machine::Machine(Agenda& agenda, Trace& trace, const Swarm& swarm, Recipe recipe, std::uint64_t seed, Reports reports,
                 Seat seat)
    : agenda_(agenda),
      trace_(trace),
      swarm_(swarm),
      recipe_(std::move(recipe)),
      random_(seed),
      reports_(std::move(reports)),
      disk_(std::make_shared<FaultyDisk>()),
      wall_offset_(seat.skew),
      seat_(std::move(seat)) {
    if (seat_.network != nullptr) place_ = seat_.network->attach(*this);
    if (!disk_->make_directory("node") || !disk_->make_directory("engine") || !disk_->sync_directory("")) std::abort();
}

Machine::~Machine() = default;

std::optional<Code> Machine::judge(const Call& call) {
    if (healed_ || node_ == nullptr || is_auditing_) return std::nullopt;
    if (call.syncs()) {
        if (random_.below(1'000'000) >= swarm_.sync_failure) return std::nullopt;
        trace_.note(agenda_.now(), seat_.name, " sync fails: ", call.path);
        disk_failed_at_ = agenda_.now();
        harm(call);
        return Code::io;
    }
    std::uint64_t rate = call.changes() ? swarm_.write_failure : call.kind == CallKind::read ? swarm_.read_failure : 0;
    if (random_.below(1'000'000) >= rate) return std::nullopt;
    trace_.note(agenda_.now(), name_of(call.kind), " fails: ", call.path);
    disk_failed_at_ = agenda_.now();
    // A table file that could not be written is written anew: nothing relied on it. So is what was not read.
    bool of_table = call.path.find("/table-") != std::string::npos;
    if (call.changes() && !of_table) harm(call);
    return Code::io;
}

/// The engine may stop writes now, and then nothing acknowledged without a sync gets one any more.
void Machine::harm(const Call& call) {
    if (!call.path.starts_with("engine")) return;
    harmed_ = true;
    reports_.sync_failed();
}

bool Machine::writes_stopped() const {
    if (engine_.get() == nullptr) return false;
    EngineHealth health;
    veil_->health(health);
    if (health.is_stopped || !is_outside(PluginKind::storage_engine, recipe_.engine)) return health.is_stopped;
    // An engine that was written before health() existed shows it only by how it rejects a write.
    if (engine_->stats().writable) return false;
    const Result<Sequence> applied = engine_->apply({});
    return !applied && applied.error().code == Code::closed;
}

node::Identity Machine::identity() const {
    node::Identity identity;
    identity.name = seat_.name;
    identity.partitioner = recipe_.partitioner;
    identity.replicator = recipe_.replicator;
    identity.replicators = plugin_names(PluginKind::replicator);
    identity.rack = seat_.rack;
    identity.machine = seat_.machine;
    identity.engine = recipe_.engine;
    identity.default_resolver = recipe_.resolver;
    identity.resolvers = {recipe_.resolver, "serial"};
    identity.replication = seat_.replication;
    identity.datacentre = seat_.datacentre;
    identity.expect = seat_.expect;
    identity.joins = seat_.joins;
    return identity;
}

/// The planted bug: an unclean start counts on where the last clean stop left off, under the same name.
void Machine::reuse_counters(const ledger::State& before) {
    ledger::State state = ledger_->state();
    if (before.clean) return;
    state.counter_used = before.counter_used;
    if (seat_.network != nullptr) {
        state.incarnation = before.incarnation;
        state.starts = before.starts + 1;
    }
    if (!ledger_->store_now(state)) std::abort();
}

void Machine::go_down(Loss loss) {
    lost_power_ = loss != Loss::nothing;
    if (up()) audit_reported_losses();
    if (up()) remember_trees();
    audit_.forget_requests();
    node_.reset();
    inquiry_.reset();
    held_back_.clear();
    node_begun_ = false;
    ledger_.reset();
    trees_.reset();
    feed_files_.reset();
    bent_tracking_.reset();
    veil_.reset();
    earlier_engine_.reset();
    engine_ = {};
    lanes_.clear();
    turn_pending_ = false;
    wakes_at_ = port::never;
    when_stopped_ = nullptr;
    gathered_.clear();
    paused_until_ = Instant{0};
    stalled_since_.reset();
    wall_least_ = WallTime{0};
    // The next life has another clock. Elsewhere the figure matters little, and recorded seeds keep their traces.
    if (reports_.busy) busy_told_ = Instant{0};
    ++life_;
    if (seat_.network != nullptr) seat_.network->went_down(place_);
    disk_ = std::shared_ptr<FaultyDisk>(disk_->crash(random_.next(), loss));
    auto open = std::move(open_);
    open_.clear();
    for (auto& [ticket, waiting] : open) {
        agenda_.in(milliseconds(1), [answered = std::move(waiting.answered)] {
            OwnedAnswer lost;
            lost.kind = OwnedAnswer::Kind::lost;
            answered(lost);
        });
    }
}

void Machine::crash(Loss loss) {
    if (!listening()) return;
    trace_.note(agenda_.now(), seat_.name, " crash, loss ", static_cast<int>(loss));
    go_down(loss);
    reports_.crashed(loss);
}

void Machine::crash_soon() {
    if (up()) disk_->cut_power_at(disk_->calls() + 1 + random_.below(20));
}

void Machine::stop(std::function<void()> then) {
    if (!up()) return;
    trace_.note(agenda_.now(), seat_.name, " stop asked");
    when_stopped_ = std::move(then);
    step(port::StopAsked{});
}

void Machine::stopped() {
    trace_.note(agenda_.now(), seat_.name, " stopped");
    // The node may not be let go from inside its own step.
    later(Duration{0}, [this] {
        auto then = std::move(when_stopped_);
        EngineStats stats = engine_->stats();
        go_down(Loss::nothing);
        // A log that failed, or found no room, is all that may keep a stop from being clean.
        if (stats.synced < stats.applied) reports_.crashed(Loss::nothing);
        if (then) then();
    });
}

Duration Machine::delay(Duration most) {
    return Duration{static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(most.us) + 1))};
}

void Machine::later(Duration wait, std::function<void()> act) {
    agenda_.in(wait, [this, life = life_, act = std::move(act)] { awake(life, act); });
}

void Machine::step(const port::Event& event) {
    Now now{steady(), wall_for_node()};
    if (stalled_since_) report_stall(now);
    node_->step(now, event, *this);
    audit_gossip(std::holds_alternative<port::TurnEnded>(event));
    if (node_->ring().epoch != epoch_) {
        epoch_ = node_->ring().epoch;
        trace_.note(agenda_.now(), seat_.name, " serves epoch ", epoch_.value, move_text());
        reports_.agreed();
        check_owners();
        drop_early();
    }
    if (!std::holds_alternative<port::TurnEnded>(event)) return end_turn_soon();
    if (seat_.network != nullptr) say_what_was_gathered();
}

/// Of each span the first byte of its first token, the ring that it lives by, its stage, and where it goes.
std::string Machine::move_text() const {
    if (!moves()) return {};
    std::string out = kit::text("; ", move().former.size(), " former rings, ", move().dead.size(), " dead;");
    for (const port::RingSpan& span : move().spans)
        out += kit::text(" ", span.first >> 56, ":", span.layout, "/", static_cast<int>(span.stage), ">",
                         move().next_of(span));
    return out;
}

/// As the daemon does every few seconds. Here a node is the busier the more happens to it.
void Machine::tell_busy() {
    ++turns_;
    if (steady() - busy_told_ < seconds(5)) return;
    busy_told_ = steady();
    auto busy = static_cast<std::uint32_t>(std::min<std::uint64_t>(std::exchange(turns_, 0), 1000));
    if (reports_.busy) busy = reports_.busy();
    node_->step(Now{steady(), wall()}, port::BusyMeasured{busy}, *this);
}

void Machine::end_turn_soon() {
    if (turn_pending_) return;
    turn_pending_ = true;
    later(delay(swarm_.turn_delay_max), [this] {
        turn_pending_ = false;
        tell_busy();
        step(port::TurnEnded{});
    });
}

/// As in the daemon, one moment is awaited: the earliest asked for.
void Machine::wake_at(Instant when) {
    if (when >= wakes_at_) return;
    wakes_at_ = when;
    Duration wait{std::max<std::int64_t>(0, when.us - steady().us)};
    later(wait + delay(microseconds(100)), [this, timer = ++timer_] {
        if (timer != timer_) return;  // moved to an earlier moment
        wakes_at_ = port::never;
        step(port::Woken{});
    });
}

void Machine::jump_clock(Duration by) {
    wall_offset_ = wall_offset_ + by;
    if (by.us < 0) has_clock_fallen_ = true;
    trace_.note(agenda_.now(), seat_.name, " clock jumps by ", by.us, " us");
}

void Machine::fill_disk(bool full) {
    full_ = full;
    disk_freed_at_ = agenda_.now();
    trace_.note(agenda_.now(), full ? "disk fills up" : "disk has room again");
    disk_->set_capacity(full ? std::optional<std::uint64_t>(disk_->used() + random_.below(200'000)) : std::nullopt);
}

void Machine::exhaust_disk() {
    full_ = true;
    trace_.note(agenda_.now(), seat_.name, " has no room on its disk");
    disk_->set_capacity(disk_->used());
}

void Machine::heal() {
    healed_ = true;
    if (std::exchange(full_, false)) disk_freed_at_ = agenda_.now();
    disk_->cut_power_at(0);
    disk_->set_capacity(std::nullopt);
    fail_all_reads(false);
}

}  // namespace ashlar::sim
