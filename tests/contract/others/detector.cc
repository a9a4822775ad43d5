// A failure detector in the style of a third-party plugin, for testing the contract suite itself. It meets the contract
// in ashlar/failure_detector.h, although it never reports a node as slow or suspect. Each value of the setting `flaw`
// makes it break one rule.
#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "ashlar/failure_detector.h"
#include "ashlar/plugin.h"

namespace {

using namespace ashlar;

/// Marks a peer as down after a long silence, and as alive again after a number of heartbeats.
class Other final : public FailureDetector {
public:
    Other(Duration patience, std::int64_t heartbeats, std::string flaw)
        : patience_(patience), heartbeats_(heartbeats), flaw_(std::move(flaw)) {}

    void watch(NodeId peer, std::uint32_t incarnation, Instant now) noexcept override {
        const auto known = peers_.find(peer);
        if (known != peers_.end() && (incarnation <= known->second.incarnation || flaw_ == "keeps_convictions")) return;
        peers_.insert_or_assign(peer, Peer{incarnation, now, now});
    }
    void forget(NodeId peer) noexcept override { peers_.erase(peer); }

    void heard(NodeId id, const Evidence& evidence, Instant now) noexcept override {
        if (flaw_ == "keeps_all_witnesses") ++witnesses_[evidence.witness];
        const auto known = peers_.find(id);
        if (known == peers_.end()) return;
        Peer& peer = known->second;
        bool is_alive = evidence.alive && evidence.channel != Channel::word;
        if (evidence.channel == Channel::gossip) is_alive = evidence.heartbeat > peer.heartbeat;
        if (flaw_ == "believes_echoes" && evidence.channel == Channel::gossip) is_alive = true;
        if (flaw_ == "believes_hearsay" && evidence.channel == Channel::word) is_alive = evidence.alive;
        if (!is_alive) return;
        peer.heartbeat = std::max(peer.heartbeat, evidence.heartbeat);
        peer.heard = now;
        if (peer.down && ++peer.signs >= heartbeats_) peer = Peer{peer.incarnation, now, now, peer.heartbeat};
    }

    Opinion suspicion(NodeId id, Instant now) const noexcept override {
        const auto known = peers_.find(id);
        if (known == peers_.end()) return {};
        const Peer& peer = known->second;
        Opinion out;
        out.since = peer.since;
        if (!peer.down && now - peer.heard < patience_) return out;
        out.state = flaw_ == "convicts_nobody" ? PeerState::alive : PeerState::down;
        out.since = std::max(peer.since, std::min(now, peer.heard + patience_));
        out.against = {Channel::gossip, Channel::probe};
        if (flaw_ == "has_one_reason") out.against.pop_back();
        return out;
    }

    std::vector<Probe> due(Instant now) noexcept override {
        std::vector<Probe> out;
        for (auto& [id, peer] : peers_) {
            if (!peer.down && now - peer.heard >= patience_) {
                peer.down = true;
                peer.since = peer.heard + patience_;
                peer.signs = 0;
            }
            if (now - peer.probed < seconds(1) || now - peer.heard < seconds(3)) continue;
            peer.probed = now;
            out.push_back(Probe{id, {}, seconds(1)});
            if (flaw_ == "probes_twice") out.push_back(out.back());
        }
        return out;
    }

    void paused(Duration away, Instant now) noexcept override {
        if (flaw_ == "blames_others_for_its_sleep") return;
        for (auto& [id, peer] : peers_)
            if (!peer.down) peer.heard = flaw_ == "forgets_in_its_sleep" ? now : std::min(now, peer.heard + away);
    }

private:
    struct Peer {
        std::uint32_t incarnation = 0;
        Instant heard, since;
        std::uint64_t heartbeat = 0;
        bool down = false;
        std::int64_t signs = 0;  ///< The signs of life since the peer was marked as down.
        Instant probed = {};
    };
    Duration patience_;
    std::int64_t heartbeats_;
    std::string flaw_;
    std::map<NodeId, Peer> peers_;
    std::map<NodeId, std::uint64_t> witnesses_;
};

constexpr std::int64_t day = seconds(86'400).us;
constexpr std::array settings{
    SettingSpec{"patience", SettingType::duration, "30s", 0, day, nullptr, "A node silent for so long is down."},
    SettingSpec{"heartbeats", SettingType::integer, "1", 1, 100, nullptr,
                "After so many a node that was down is alive."},
    SettingSpec{"flaw", SettingType::text, "none", 0, 0, nullptr, "What it shall do wrong."},
};

Result<std::unique_ptr<FailureDetector>> make(Host&, const Settings& given) {
    return std::unique_ptr<FailureDetector>(
        new Other(given.duration("patience"), given.integer("heartbeats"), given.text("flaw")));
}

}  // namespace

ASHLAR_PLUGIN(failure_detector, FailureDetector, "other", "1.0.0", "Tests the suite of detectors.", deterministic,
              settings, make)
