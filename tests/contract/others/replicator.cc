// A replicator in the style of a third-party plugin, for testing the contract suite itself. Every value of the setting
// `places` meets the contract in ashlar/replicator.h, and each value of `flaw` breaks one rule.
#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <utility>

#include "ashlar/plugin.h"
#include "ashlar/replicator.h"
#include "kit/hash.h"
#include "kit/text.h"

namespace {

using namespace ashlar;

class Other final : public Replicator {
public:
    Other(std::string places, std::string flaw) : places_(std::move(places)), flaw_(std::move(flaw)) {}

    void walk(const Ring& ring, Token token, const Replication& replication, Walk& walk) const noexcept override {
        const std::size_t partition = ring.claims.empty() ? 0 : ring.partition_of(token);
        const std::uint64_t seed = flaw_ == "differs_in_a_partition" ? token : partition;
        std::vector<std::pair<std::uint64_t, NodeId>> order;
        for (const Member& member : ring.members)
            if (member.capacity > 0 || flaw_ == "asks_standbys")
                order.emplace_back(kit::hash64(kit::text(member.node.value), seed), member.node);
        std::sort(order.begin(), order.end());
        walk.nodes.clear();
        for (const auto& [place, node] : order) walk.nodes.push_back(node);
        const auto able = static_cast<std::uint32_t>(walk.nodes.size());
        walk.owners = std::min(replication.replicas, able);
        if (places_ == "few_stand_ins") walk.nodes.resize(std::min(walk.owners + 1, able));
        if (flaw_ == "names_owners_only") walk.nodes.resize(walk.owners);
        if (flaw_ == "names_one_twice" && able > 1) walk.nodes[1] = walk.nodes[0];
        if (flaw_ == "places_too_few") walk.owners = std::max(walk.owners, 2u) - 1;
    }

    Result<std::vector<Need>> needs(const Consistency& consistency, const Ring& ring, const Replication& replication,
                                    View datacentre) const noexcept override {
        const auto in = [&](const Member& m) { return m.capacity > 0 && m.datacentre == datacentre; };
        const auto able =
            std::count_if(ring.members.begin(), ring.members.end(), [](auto& m) { return m.capacity > 0; });
        std::uint32_t owners = std::min(replication.replicas, static_cast<std::uint32_t>(able));
        if (flaw_ == "counts_who_is_not_there") owners = replication.replicas;
        std::uint32_t count = 0;
        if (consistency.level == Level::count) count = consistency.count;
        if (consistency.level == Level::one) count = 1;
        if (consistency.level == Level::quorum) count = owners / 2 + (flaw_ == "quorums_that_miss" ? 0 : 1);
        if (consistency.level == Level::all) count = owners;
        // Consistency levels such as local_quorum are supported only if all nodes are in the same data centre.
        if (places_ == "knows_one_site" && std::count_if(ring.members.begin(), ring.members.end(), in) == able) {
            if (consistency.level == Level::each_quorum || consistency.level == Level::local_quorum)
                count = owners / 2 + 1;
            if (consistency.level == Level::local_one) count = 1;
        }
        if (count == 0 || count > owners)
            return fail(Code::invalid_request, flaw_ == "says_nothing" ? "" : "that many do not hold it");
        return std::vector<Need>{Need{"", count, owners, false}};
    }

    Result<void> check(const Replication& replication) const noexcept override {
        if (replication.per_datacentre.empty() && (replication.replicas > 0 || flaw_ == "takes_no_replicas")) return {};
        return fail(Code::invalid_request, "one number, above 0");
    }

private:
    std::string places_, flaw_;
};

constexpr std::array settings{
    SettingSpec{"places", SettingType::text, "by_hash", 0, 0, nullptr, "How it places replicas."},
    SettingSpec{"flaw", SettingType::text, "none", 0, 0, nullptr, "What it shall do wrong."},
};

Result<std::unique_ptr<Replicator>> make(Host&, const Settings& given) {
    return std::unique_ptr<Replicator>(new Other(given.text("places"), given.text("flaw")));
}

}  // namespace

ASHLAR_PLUGIN(replicator, Replicator, "other", "1.0.0", "Tests the suite of replicators.",
              deterministic | cluster_affecting, settings, make)
