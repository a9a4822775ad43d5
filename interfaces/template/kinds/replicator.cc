// A replicator that puts the replicas of a key on different racks, however the partitioner has divided the ring.
//
// It walks clockwise from the key's token, and chooses one node of each rack before any others. The loss of a rack
// therefore takes two replicas of a key only if there are fewer racks than replicas. It accepts a single replica count,
// for all data centres together.
//
// The contract is ashlar/replicator.h.
#include <algorithm>
#include <array>
#include <memory>
#include <set>
#include <utility>

#include "ashlar/plugin.h"
#include "ashlar/replicator.h"
#include "kit/clockwise.h"
#include "kit/text.h"

namespace {

using namespace ashlar;

constexpr const char* name = "rack_aware";

class RackAware final : public Replicator {
public:
    void walk(const Ring& ring, Token token, const Replication& replication,
              PreferenceList& walk) const noexcept override {
        walk.nodes.clear();
        std::vector<NodeId> others;
        std::set<std::pair<View, View>> racks;
        for (const std::size_t at : kit::clockwise(ring, token)) {
            const Member& member = ring.members[at];
            const bool is_new = racks.emplace(member.datacentre, member.rack).second;
            (is_new ? walk.nodes : others).push_back(member.node);
        }
        walk.nodes.insert(walk.nodes.end(), others.begin(), others.end());
        walk.owners = std::min(replication.replicas, static_cast<std::uint32_t>(walk.nodes.size()));
    }

    Result<std::vector<Need>> needs(const Consistency& consistency, const Ring& ring, const Replication& replication,
                                    View) const noexcept override {
        const auto able = std::count_if(ring.members.begin(), ring.members.end(),
                                        [](const Member& member) { return member.capacity > 0; });
        const std::uint32_t owners = std::min(replication.replicas, static_cast<std::uint32_t>(able));
        if (owners == 0) return fail(Code::unavailable, "no node in the ring has a capacity above 0");
        std::uint32_t count = 1;
        switch (consistency.level) {
            case Level::count:
                count = consistency.count;
                break;
            case Level::any:
            case Level::one:
                break;
            case Level::two:
                count = 2;
                break;
            case Level::three:
                count = 3;
                break;
            case Level::quorum:
                count = owners / 2 + 1;
                break;
            case Level::all:
                count = owners;
                break;
            default:
                return fail(
                    Code::invalid_request,
                    kit::text(
                        "the replicator ", name,
                        " does not support per-data-centre consistency levels: use one, two, three, quorum or all"));
        }
        if (count == 0 || count > owners)
            return fail(Code::invalid_request, kit::text(count, " replicas were requested, but the key has ", owners,
                                                         ": request 1 to ", owners));
        return std::vector<Need>{Need{"", count, owners, consistency.level == Level::any}};
    }

    Result<void> check(const Replication& replication) const noexcept override {
        if (replication.replicas > 0 && replication.per_datacentre.empty()) return {};
        return fail(Code::invalid_request,
                    kit::text("the replicator ", name,
                              " requires a single replica count of at least 1, not a count per data centre"));
    }
};

constexpr std::array<SettingSpec, 0> settings{};

Result<std::unique_ptr<Replicator>> make(Host&, const Settings&) {
    return std::unique_ptr<Replicator>(new RackAware);
}

}  // namespace

ASHLAR_PLUGIN(replicator, Replicator, name, "1.0.0", "Places the replicas of a key in different racks.",
              deterministic | cluster_affecting, settings, make)
