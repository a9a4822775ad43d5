// A third-party partitioner for cases_placement.py. Its settings select what it does, including its faults.
#include <array>
#include <memory>
#include <stdexcept>

#include "ashlar/partitioner.h"
#include "ashlar/plugin.h"
#include "kit/hash.h"

namespace {

using namespace ashlar;

class Tenant final : public Partitioner {
public:
    explicit Tenant(const Settings& given)
        : separator_(given.text("separator")),
          spreads_archive_(given.boolean("spread_archive")),
          partitions_(static_cast<Token>(given.integer("partitions"))),
          fault_(given.text("fault")) {}

    Token token(View key) const noexcept override {
        if (key == "throw") (void)std::stoi(std::string(key));
        if (key == "crash") __builtin_trap();
        const View tenant = key.substr(0, key.find(separator_));
        return kit::hash64(spreads_archive_ && tenant == "archive" ? key : tenant) + SALT;
    }
    Result<Ring> plan(const PlanRequest& request) const noexcept override {
        Ring ring{{request.current != nullptr ? request.current->epoch.value + 1 : 1},
                  {request.members.begin(), request.members.end()},
                  {}};
        for (Token i = 0; i < partitions_; ++i)
            ring.claims.push_back({~Token{0} / partitions_ * i, request.members[i % request.members.size()].node});
        if (fault_ == "gap") ring.claims.erase(ring.claims.begin());
        if (fault_ == "order") std::swap(ring.claims[1], ring.claims[2]);
        if (fault_ == "stranger") ring.claims[1].owner = NodeId{7};
        return ring;
    }

private:
    std::string separator_;
    bool spreads_archive_;
    Token partitions_;
    std::string fault_;
};

constexpr std::array settings{
    SettingSpec{"separator", SettingType::text, ":", 0, 0, nullptr, "Ends the name of the tenant."},
    SettingSpec{"spread_archive", SettingType::boolean, "false", 0, 0, nullptr,
                "Hashes the archive's keys as a whole."},
    SettingSpec{"partitions", SettingType::integer, "32", 4, 1024, nullptr, "The number of partitions of a plan."},
    SettingSpec{"note", SettingType::text, "", 0, 0, nullptr, "Has no effect."},
    SettingSpec{"fault", SettingType::text, "", 0, 0, nullptr, "What the plugin does wrong."},
};

Result<std::unique_ptr<Partitioner>> make(Host&, const Settings& given) {
    if (given.text("fault") == "throw") throw std::runtime_error("the licence is missing");
    if (given.text("fault") == "misspelt") (void)given.text("seperator");
    if (given.text("fault") == "nothing") return std::unique_ptr<Partitioner>();
    return std::unique_ptr<Partitioner>(new Tenant(given));
}

}  // namespace

ASHLAR_PLUGIN(partitioner, Partitioner, "tenant", VERSION, "Keeps the keys of a tenant together.",
              deterministic | cluster_affecting, settings, make)
