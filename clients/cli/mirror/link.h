// The two tables of a mirror. It retries their requests, and keeps track of their states and clocks.
#pragma once

#include <array>
#include <functional>

#include "mirror/ports.h"

namespace ashlar::cli::mirror {

enum class Side : std::uint8_t { source, target };

/// The largest tolerated skew between the two clusters' clocks. Beyond it, a table with TTLs is not mirrored.
inline constexpr std::int64_t clock_tolerance_us = 60'000'000;

template <class T>
Result<Done> without_value(const Result<T>& result) {
    return result ? Result<Done>(Done{}) : result.failure();
}
/// Whether the failure is transient, so that the same request may succeed later.
bool may_pass(const Failure& failure);
/// Prefixes the failure's message with the side that it came from.
Failure at_side(Side side, Failure why);
/// A failure that running the same command again will not resolve.
Failure needs_operator(std::string why);
Failure promoted_target(const std::string& table);
std::int64_t microseconds_between(Time earlier, Time later);
/// Returns a text such as "42.7 s". It rounds up, so that a lag is never understated.
std::string lag_text(std::int64_t lag_us);

class Link : public Ports {
public:
    using Attempt = std::function<Result<Done>()>;

    explicit Link(const Ports& ports) : Ports(ports) {}

    Table& table(Side side) const { return side == Side::source ? source : target; }
    /// Repeats `attempt` for as long as its failure is transient, and reports that failure meanwhile.
    template <class Try, class Answer = std::invoke_result_t<Try>>
    Answer persist(Side side, Try attempt) {
        std::optional<Answer> answer;
        const auto done = retry(side, [&] { return without_value(answer.emplace(attempt())); });
        return done ? std::move(*answer) : Answer(done.failure());
    }
    /// Returns one entry for each key, in the same order.
    Result<std::vector<Entry>> read(Side side, std::span<const std::string> keys);
    /// Replaces `page` with the next page of the keys in this mirror's token range (its share).
    Result<Done> list(Side side, Page& page, bool with_hashes);
    Result<Done> refresh(Side side);

    /// The table's state as of the last read or refresh.
    const TableState& state(Side side) const { return states_[static_cast<std::size_t>(side)]; }
    /// Returns the earliest time that a cluster's clock may show at the local time `time`, and latest_clock_at()
    /// returns the latest. The two differ by the duration of the call that read the clock, because the node may have
    /// read it at any moment during that call.
    std::int64_t clock_at(Side side, Time time) const;
    std::int64_t latest_clock_at(Side side, Time time) const;
    /// How far the target's clock is ahead of the source's.
    std::int64_t skew_us() const;
    /// Fails with a transient error if the clocks have differed too much at any time since trust_clocks().
    Result<Done> check_clocks() const;
    /// Forgets an earlier clock skew if the clocks now agree.
    void trust_clocks();
    /// A counter that rises whenever a request to the target fails or needs a new connection.
    std::int64_t target_failures() const { return target_failures_ + target.connections(); }

    void publish() { host.report(status); }
    void set_phase(Status::Phase phase);

    Status status;
    /// Called regularly during long operations, to renew the mirror's lock.
    Attempt keep_alive = [] { return Done{}; };
    /// The target's term, a number that changes whenever the table is promoted. If this is set, reads of the target
    /// fail once the table has a different term.
    std::optional<std::int32_t> term;

private:
    Result<Done> retry(Side side, const Attempt& attempt);
    Result<Done> read_batch(Side side, std::span<const std::string> keys, std::vector<Entry>& out);

    std::array<TableState, 2> states_;
    /// The offset of each side's clock from the steady clock.
    std::array<std::optional<std::int64_t>, 2> offsets_us_;
    std::array<std::int64_t, 2> call_us_ = {};  ///< The duration of the call that measured each offset.
    std::int64_t doubted_skew_us_ = 0;
    std::int64_t target_failures_ = 0;
};

}  // namespace ashlar::cli::mirror
