// A partitioner in the style of a third-party plugin, for testing the contract suite itself. Every value of the setting
// `deals` meets the contract in ashlar/partitioner.h, and each value of `flaw` breaks one rule.
#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <utility>

#include "ashlar/plugin.h"
#include "equal_partitions.h"

namespace {

using namespace ashlar;

class Other final : public Partitioner {
public:
    Other(std::string deals, std::string flaw) : deals_(std::move(deals)), flaw_(std::move(flaw)) {}

    Token token(View key) const noexcept override { return flaw_ == "hashes_nothing" ? key.size() : even_.token(key); }

    Result<Ring> plan(const PlanRequest& given) const noexcept override {
        PlanRequest request = given;
        request.loads = {};
        if (flaw_ == "forgets_the_ring") request.current = nullptr;
        Result<Ring> ring = deals_ == "in_turn" ? in_turn(request) : even_.plan(request);
        if (!ring) return flaw_ == "says_nothing" ? Error{Code::invalid_request, ""} : ring.error();
        if (flaw_ == "leaves_a_gap") ring->claims.front().first = 1;
        if (flaw_ == "stays_at_its_epoch") ring->epoch.value = 1;
        if (flaw_ == "gives_all_to_one")
            for (Claim& claim : ring->claims) claim.owner = ring->claims.front().owner;
        if (flaw_ == "lets_standbys_own")
            for (std::size_t i = 0; i < ring->members.size(); ++i) ring->claims[i].owner = ring->members[i].node;
        static std::ptrdiff_t calls = 0;
        if (flaw_ == "differs_each_time") std::swap(ring->members.front(), ring->members[++calls % 2]);
        return ring;
    }

private:
    /// Assigns the partitions round-robin, so any join or leave moves nearly all data.
    static Result<Ring> in_turn(const PlanRequest& request) {
        Ring ring;
        ring.epoch.value = request.current != nullptr ? request.current->epoch.value + 1 : 1;
        ring.members.assign(request.members.begin(), request.members.end());
        std::vector<NodeId> takers;
        for (const Member& member : request.members) takers.insert(takers.end(), member.capacity, member.node);
        if (takers.empty()) return fail(Code::invalid_request, "no node has capacity");
        for (std::uint64_t i = 0; i < 1024; ++i) ring.claims.push_back(Claim{i << 54, takers[i % takers.size()]});
        return ring;
    }

    std::string deals_, flaw_;
    equal_partitions::EqualPartitions even_{1024};
};

constexpr std::array settings{
    SettingSpec{"deals", SettingType::text, "evenly", 0, 0, nullptr, "How it makes rings."},
    SettingSpec{"flaw", SettingType::text, "none", 0, 0, nullptr, "What it shall do wrong."},
};

Result<std::unique_ptr<Partitioner>> make(Host&, const Settings& given) {
    return std::unique_ptr<Partitioner>(new Other(given.text("deals"), given.text("flaw")));
}

}  // namespace

ASHLAR_PLUGIN(partitioner, Partitioner, "other", "1.0.0", "Tests the suite of partitioners.",
              deterministic | cluster_affecting, settings, make)
