// A failure detector with fixed time-outs. A node that stays silent becomes suspect, and later down.
//
// The contract is ashlar/failure_detector.h, and kit/watched.h tracks what is known about each node.
#include <algorithm>
#include <array>
#include <map>
#include <memory>

#include "ashlar/failure_detector.h"
#include "ashlar/plugin.h"
#include "kit/watched.h"

namespace {

using namespace ashlar;

constexpr const char* name = "fixed_timeout";

class FixedTimeout final : public FailureDetector {
public:
    FixedTimeout(Duration suspect_after, Duration down_after)
        : suspect_after_(suspect_after), down_after_(down_after) {}

    void watch(NodeId peer, std::uint32_t incarnation, Instant now) noexcept override {
        const auto known = peers_.find(peer);
        if (known != peers_.end() && incarnation <= known->second.incarnation) return;
        peers_.insert_or_assign(peer, kit::Watched(incarnation, now));
    }

    void forget(NodeId peer) noexcept override { peers_.erase(peer); }

    void heard(NodeId id, const Evidence& evidence, Instant now) noexcept override {
        const auto known = peers_.find(id);
        if (known == peers_.end()) return;
        kit::Watched& peer = known->second;
        const bool was_suspect = suspect_from(peer, now) <= now;
        if (!peer.take(evidence, now)) return;
        if (was_suspect && suspect_from(peer, now) > now) peer.alive = now;
        if (evidence.channel == Channel::probe || evidence.channel == Channel::data_path)
            peer.pace.take(evidence.round_trip, slow_after, now);
    }

    Opinion suspicion(NodeId id, Instant now) const noexcept override {
        const auto known = peers_.find(id);
        if (known == peers_.end()) return {};
        const kit::Watched& peer = known->second;
        Opinion out = peer.opinion(suspect_from(peer, now), peer.said.heard() + down_after_, now);
        out.level_milli = static_cast<std::uint32_t>(
            std::min<std::int64_t>(peer.silence(now).us * 1000 / suspect_after_.us, 1'000'000'000));
        out.against = peer.said.against(suspect_after_, down_after_, now);
        return out;
    }

    std::vector<Probe> due(Instant now) noexcept override {
        if (now < next_probes_) return {};
        next_probes_ = now + probe_every;
        return kit::probe_unwell(peers_, probe_every, now,
                                 [this](const auto& peer, Instant at) { return suspect_from(peer, at); });
    }

    void paused(Duration away, Instant now) noexcept override {
        if (away.us > 0)
            kit::wake(peers_, away, suspect_after_, now,
                      [this](const auto& peer, Instant at) { return suspect_from(peer, at); });
    }

private:
    static constexpr Duration slow_after = seconds(1);
    static constexpr Duration probe_every = seconds(1);

    /// Returns the time at which silence, or a connection that keeps failing, makes this peer suspect.
    Instant suspect_from(const kit::Watched& peer, Instant now) const {
        const Instant silent = peer.said.heard() + suspect_after_;
        return std::min(silent, peer.said.shut(suspect_after_, now).value_or(silent));
    }

    Duration suspect_after_, down_after_;
    std::map<NodeId, kit::Watched> peers_;
    Instant next_probes_;
};

constexpr std::int64_t hour = seconds(3600).us;
constexpr std::array settings{
    SettingSpec{"suspect_after", SettingType::duration, "5s", 100'000, hour, nullptr,
                "Time without a heartbeat after which a node is suspect. Requests avoid suspect nodes."},
    SettingSpec{"down_after", SettingType::duration, "10s", 200'000, hour, nullptr,
                "Time without a heartbeat after which a node is marked down, if a second source confirms it. Must be "
                "longer than suspect_after."},
};

Result<std::unique_ptr<FailureDetector>> make(Host& host, const Settings& given) {
    const Duration suspect_after = given.duration("suspect_after"), down_after = given.duration("down_after");
    if (down_after <= suspect_after) return fail(Code::invalid_request, "down_after must be longer than suspect_after");
    host.log().write(LogLevel::info, "using fixed timeouts");
    return std::unique_ptr<FailureDetector>(new FixedTimeout(suspect_after, down_after));
}

}  // namespace

ASHLAR_PLUGIN(failure_detector, FailureDetector, name, "1.0.0",
              "Marks a node suspect, and then down, after fixed timeouts.", deterministic, settings, make)
