#include "mirror/link.h"

#include "kit/quantity.h"
#include "kit/text.h"
#include "output/byte_text.h"

namespace ashlar::cli::mirror {
namespace {

constexpr std::int64_t first_retry_ms = 50, slowest_retry_ms = 1000;

}  // namespace

bool may_pass(const Failure& failure) {
    const std::int32_t code = failure.error_code;
    return failure.exit == Exit::unreachable || is_transient(code) || client::is_disk_error(code);
}

Failure at_side(Side side, Failure why) {
    if (!std::exchange(why.names_cluster, true))
        why.sentence.insert(0, side == Side::source ? "at the source: " : "at the target: ");
    return why;
}

Failure needs_operator(std::string why) {
    Failure out = failed(std::move(why), "needs_operator");
    out.exit = Exit::conflict;
    return out;
}

Failure promoted_target(const std::string& table) {
    return at_side(
        Side::target,
        needs_operator("table " + escape(table) +
                       " was promoted in a failover, so no mirror may write to it. Disable this mirror. To make the "
                       "table a copy again, run `ashlar table demote " +
                       escape(table) + "` at the target"));
}

std::int64_t microseconds_between(Time earlier, Time later) {
    return std::chrono::ceil<std::chrono::microseconds>(later - earlier).count();
}

std::string lag_text(std::int64_t lag_us) {
    const std::int64_t tenths = (lag_us + 99'999) / 100'000;
    return kit::written_tenths(tenths, "s");
}

Result<Done> Link::retry(Side side, const Attempt& attempt) {
    for (std::int64_t pause_ms = first_retry_ms;; pause_ms = std::min(2 * pause_ms, slowest_retry_ms)) {
        const auto done = attempt();
        if (done || !may_pass(done.failure()) || host.is_interrupted()) {
            if (!std::exchange(status.retrying, {}).empty()) publish();
            return done ? done : at_side(side, done.failure());
        }
        const auto asked_ms = done.failure().retry_after_ms;
        if (side == Side::target) ++target_failures_;
        if (!asked_ms) table(side).try_another_node();
        status.retrying = at_side(side, done.failure()).sentence;
        publish();
        host.pause(std::min<std::int64_t>(asked_ms.value_or(pause_ms), slowest_retry_ms));
        if (auto alive = keep_alive(); !alive) return alive;
    }
}

Result<Done> Link::read_batch(Side side, std::span<const std::string> keys, std::vector<Entry>& out) {
    const auto place = static_cast<std::size_t>(side);
    const auto done = persist(side, [&]() -> Result<Done> {
        const Time began = host.now();
        auto reading = table(side).read(keys);
        if (!reading) return reading.failure();
        states_[place] = reading->state;
        // Update our estimate of the cluster's clock. A very slow call gives an imprecise reading, so use such a
        // reading only if it contradicts the current estimate.
        const Time ended = host.now();
        const std::int64_t clock_us = reading->state.clock_us;
        if (!offsets_us_[place] || microseconds_between(began, ended) < clock_tolerance_us / 4 ||
            clock_us < clock_at(side, began) || clock_us > latest_clock_at(side, ended)) {
            offsets_us_[place] = clock_us - microseconds_between({}, ended);
            call_us_[place] = microseconds_between(began, ended);
        }
        std::ranges::move(reading->entries, std::back_inserter(out));
        return Done{};
    });
    if (!done) return done;
    if (std::abs(skew_us()) > clock_tolerance_us) doubted_skew_us_ = skew_us();
    const TableState& now = states_[place];
    if (side == Side::source || !term) return Done{};
    if (now.is_promoted) return promoted_target(target.name);
    if (now.term == *term) return Done{};
    return at_side(side, needs_operator("table " + escape(target.name) +
                                        " was promoted, or its mirror settings were reset, after this mirror had "
                                        "started. Start the mirror again if the table should still be a copy"));
}

Result<std::vector<Entry>> Link::read(Side side, std::span<const std::string> keys) {
    std::vector<Entry> out;
    for (const auto batch : batches_of(keys, table(side)))
        if (auto done = read_batch(side, batch, out); !done) return done.failure();
    return out;
}

Result<Done> Link::refresh(Side side) {
    std::vector<Entry> none;
    return read_batch(side, {}, none);
}

Result<Done> Link::list(Side side, Page& page, bool with_hashes) {
    if (host.is_interrupted()) return failed("interrupted");
    auto listed = persist(side, [&] { return table(side).list(page.next, with_hashes); });
    if (!listed) return listed.failure();
    page = {{}, {}, std::move(listed->next)};
    for (std::size_t i = 0; i < listed->keys.size(); ++i) {
        if (!feed.is_in_share(listed->keys[i])) continue;
        page.keys.push_back(std::move(listed->keys[i]));
        if (with_hashes) page.hashes.push_back(listed->hashes[i]);
    }
    return keep_alive();
}

std::int64_t Link::clock_at(Side side, Time time) const {
    return offsets_us_[static_cast<std::size_t>(side)].value_or(0) + microseconds_between({}, time);
}

std::int64_t Link::latest_clock_at(Side side, Time time) const {
    return clock_at(side, time) + call_us_[static_cast<std::size_t>(side)];
}

std::int64_t Link::skew_us() const {
    return offsets_us_[0] && offsets_us_[1] ? *offsets_us_[1] - *offsets_us_[0] : 0;
}

Result<Done> Link::check_clocks() const {
    if (doubted_skew_us_ == 0) return Done{};
    Failure out =
        failed(kit::text("until the clocks agree: the target's clock is ", std::abs(doubted_skew_us_) / 1'000'000,
                         doubted_skew_us_ > 0 ? " s ahead of" : " s behind",
                         " the source's, so expiry times and removals cannot be trusted"));
    out.error_code = client::api.ERROR_UNAVAILABLE;
    return out;
}

void Link::trust_clocks() {
    if (std::abs(skew_us()) <= clock_tolerance_us) doubted_skew_us_ = 0;
}

void Link::set_phase(Status::Phase phase) {
    if (std::exchange(status.phase, phase) != phase) publish();
}

}  // namespace ashlar::cli::mirror
