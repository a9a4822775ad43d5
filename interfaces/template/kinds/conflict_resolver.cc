// A conflict resolver that shows the greatest of concurrent values. It suits bids, scores and latest dates.
//
// Concurrent writes are all kept, and a reader sees the one whose bytes compare greatest. A put with the context of a
// read replaces all of them, including the hidden ones. Values are compared as bytes, so numbers must have the same
// length, as in "0980" and "1250".
//
// The contract is ashlar/conflict_resolver.h. kit/resolve.h implements its rules, and this file only chooses what is
// shown.
#include <algorithm>
#include <array>
#include <memory>

#include "ashlar/conflict_resolver.h"
#include "ashlar/plugin.h"
#include "kit/resolve.h"

namespace {

using namespace ashlar;

constexpr const char* name = "greatest";

class Greatest final : public ConflictResolver {
public:
    bool needs_held(const Change& change) const noexcept override { return !change.context.empty(); }

    Result<Bytes> update(View held, const Change& change) const noexcept override {
        return kit::update_versions(held, change, head_, name);
    }

    Result<Bytes> join(View a, View b) const noexcept override { return kit::join_entries(a, b, head_, name); }

    Result<void> read(View entry, WallTime now, Reading& reading) const noexcept override {
        if (auto opened = kit::read_versions(entry, head_, name, now, reading); !opened) return opened;
        if (reading.values > 1) show_greatest(reading);
        return {};
    }

    Result<Bytes> settle(View entry, const Keep& keep) const noexcept override {
        return kit::settle_versions(entry, head_, name, keep);
    }

    Result<void> check(View entry) const noexcept override { return kit::check_versions(entry, head_, name); }

private:
    static void show_greatest(Reading& reading) {
        const auto values = reading.versions.begin();
        const auto less = [](const Version& a, const Version& b) { return a.value < b.value; };
        std::iter_swap(values, std::max_element(values, values + reading.values, less));
        for (std::uint32_t i = 1; i < reading.values; ++i) {
            Version& hidden = reading.versions[i];
            hidden.kind = VersionKind::removed;
            hidden.value = {};
            hidden.request = {};
        }
        reading.values = 1;
    }

    /// The header of every entry. Raise the format number when you change what is stored.
    kit::EntryHead head_{kit::resolver_tag(name), 1};
};

constexpr std::array<SettingSpec, 0> settings{};

Result<std::unique_ptr<ConflictResolver>> make(Host&, const Settings&) {
    return std::unique_ptr<ConflictResolver>(new Greatest);
}

}  // namespace

ASHLAR_PLUGIN(conflict_resolver, ConflictResolver, name, "1.0.0", "Returns the greatest of concurrent values.",
              deterministic | cluster_affecting, settings, make)
