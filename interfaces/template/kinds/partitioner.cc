// A partitioner that keeps keys with one prefix together. The part before the first ':' decides where a key is stored.
//
// "shop-7:cart" and "shop-7:address" therefore have the same replicas, and are adjacent in a scan. A key without a ':'
// is hashed as a whole. Each node has 128 virtual nodes on the ring for each unit of its capacity, and owns the tokens
// from each of them up to the next. A node that joins or leaves moves only its own share of the data.
//
// The contract is ashlar/partitioner.h.
#include <algorithm>
#include <array>
#include <memory>
#include <tuple>

#include "ashlar/partitioner.h"
#include "ashlar/plugin.h"
#include "kit/hash.h"
#include "kit/text.h"

namespace {

using namespace ashlar;

constexpr const char* name = "by_prefix";
constexpr std::uint64_t places_each = 128;

class ByPrefix final : public Partitioner {
public:
    explicit ByPrefix(Bytes separator) : separator_(std::move(separator)) {}

    Token token(View key) const noexcept override {
        const std::size_t end = key.find(separator_);
        return kit::hash64(end == 0 ? key : key.substr(0, end));
    }

    Result<Ring> plan(const PlanRequest& request) const noexcept override {
        Ring ring;
        ring.epoch.value = request.current != nullptr ? request.current->epoch.value + 1 : 1;
        ring.members.assign(request.members.begin(), request.members.end());
        for (const Member& member : request.members)
            for (std::uint64_t i = 0; i < member.capacity * places_each; ++i)
                ring.claims.push_back(Claim{kit::hash64(kit::text(member.node.value, " ", i)), member.node});
        if (ring.claims.empty()) return fail(Code::invalid_request, "no node has a capacity above 0");

        std::sort(ring.claims.begin(), ring.claims.end(), [](const Claim& a, const Claim& b) {
            return std::tie(a.first, a.owner) < std::tie(b.first, b.owner);
        });
        const auto same_place = [](const Claim& a, const Claim& b) { return a.first == b.first; };
        ring.claims.erase(std::unique(ring.claims.begin(), ring.claims.end(), same_place), ring.claims.end());
        // The token ranges must start at 0, so the tokens before the first virtual node go to the last one.
        if (ring.claims.front().first != 0) ring.claims.insert(ring.claims.begin(), {0, ring.claims.back().owner});
        return ring;
    }

private:
    Bytes separator_;
};

constexpr std::array settings{
    SettingSpec{"separator", SettingType::text, ":", 0, 0, nullptr,
                "Separator that ends the key prefix. Only the prefix determines the token."},
};

Result<std::unique_ptr<Partitioner>> make(Host&, const Settings& given) {
    const Bytes& separator = given.text("separator");
    if (separator.empty()) return fail(Code::invalid_request, "separator must not be empty");
    return std::unique_ptr<Partitioner>(new ByPrefix(separator));
}

}  // namespace

ASHLAR_PLUGIN(partitioner, Partitioner, name, "1.0.0", "Stores keys with the same prefix in the same partition.",
              deterministic | cluster_affecting, settings, make)
