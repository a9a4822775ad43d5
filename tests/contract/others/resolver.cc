// A conflict resolver in the style of a third-party plugin, for testing the contract suite itself. Every value of the
// setting `shows` obeys the laws in ashlar/conflict_resolver.h, and each value of `flaw` breaks one law.
#include <algorithm>
#include <array>
#include <cstdlib>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "ashlar/conflict_resolver.h"
#include "ashlar/plugin.h"
#include "kit/resolve.h"

#ifdef OTHER_MERGES  // In this variant, a put without a context replaces the stored values.
#define OTHER_NAME "replacing"
#define OTHER_CAPABILITIES ashlar::merges_blind_writes
#else
#define OTHER_NAME "other"
#define OTHER_CAPABILITIES \
    std::uint64_t {        \
        0                  \
    }
#endif

namespace {

using namespace ashlar;

constexpr const char* name = OTHER_NAME;
constexpr bool merges = OTHER_CAPABILITIES != 0;

class Other final : public ConflictResolver {
public:
    Other(std::string shows, std::string flaw) : shows_(std::move(shows)), flaw_(std::move(flaw)) {}

    bool needs_held(const Change& change) const noexcept override { return merges || !change.context.empty(); }

    Result<Bytes> update(View held, const Change& given) const noexcept override {
        if (shows_ == "sum" && !given.remove && !is_number(given.value))
            return fail(Code::invalid_request, "only whole numbers can be added up");
        Change change = given;
        Bytes context;
        if (!held.empty() && (flaw_ == "replaces_unseen" || (merges && change.context.empty()))) {
            context = Bytes(kit::EntryWalk(held).context());
            change.context = context;
        }
        if (flaw_ == "replaces_nothing" && !change.remove) change.context = {};
        if (flaw_ == "stores_retries") change.request = {};
        if (flaw_ == "grows") change.complete_through = 0;
        Result<Bytes> made = kit::update_versions(held, change, head_, name);
        return made && flaw_ == "drops_hidden" ? drop_hidden(*made) : made;
    }

    Result<Bytes> join(View a, View b) const noexcept override {
        if (flaw_ == "prefers_first" && check(a) && check(b) && a != b) return Bytes(a.size() < b.size() ? b : a);
        if (flaw_ == "trusts_counters") return join_by_counters(a, b);
        Result<Bytes> made = kit::join_entries(a, b, head_, name);
        return made && flaw_ == "drops_hidden" ? drop_hidden(*made) : made;
    }

    Result<void> read(View entry, WallTime now, Reading& reading) const noexcept override {
        if (flaw_ == "shows_expired") now = WallTime{0};
        if (auto opened = kit::read_versions(entry, head_, name, now, reading); !opened) return opened;
        if (reading.values < 2 || shows_ == "all") return {};
        const auto first = reading.versions.begin(), end = first + reading.values;
        if (shows_ == "joined") {
            std::set<View> values;
            for (auto v = first; v != end; ++v) values.insert(v->value);
            joined_.clear();
            for (View value : values) joined_ += std::string(joined_.empty() ? "" : "+") + std::string(value);
            first->value = joined_;
        } else if (shows_ == "sum") {
            std::uint64_t sum = 0;
            for (auto v = first; v != end; ++v)
                sum += is_number(v->value) ? std::strtoull(std::string(v->value).c_str(), nullptr, 10) : 0;
            joined_ = std::to_string(sum);
            first->value = joined_;
        } else {
            std::iter_swap(first, std::max_element(first, end, [this](const Version& a, const Version& b) {
                               if (shows_ == "greatest") return a.value < b.value;
                               if (shows_ == "smallest") return b.value < a.value;
                               return shows_ == "earliest" ? b.wall < a.wall : a.wall < b.wall;
                           }));
        }
        reading.values = 1;
        if (flaw_ == "forgets_hidden") reading.versions.erase(first + 1, end);
        if (flaw_ == "forgets_hidden" || flaw_ == "tells_hidden") return {};
        for (auto v = first + 1; v != end; ++v) v->kind = VersionKind::removed, v->value = {}, v->request = {};
        return {};
    }

    Result<Bytes> settle(View entry, const Keep& given) const noexcept override {
        Keep keep = given;
        if (flaw_ == "forgets_early" && keep.forget_before.us != 0) keep.forget_before.us += 1000;
        if (flaw_ == "never_forgets") keep.forget_before = {};
        if (flaw_ == "forgets_late" && keep.forget_before.us != 0) --keep.forget_before.us;
        if (flaw_ == "expires_late" && keep.now.us != 0) --keep.now.us;
        return kit::settle_versions(entry, head_, name, keep);
    }

    Result<void> check(View entry) const noexcept override {
        if (flaw_ == "checks_nothing") return {};
        return kit::check_versions(entry, head_, name);
    }

private:
    static bool is_number(View value) { return !value.empty() && value.find_first_not_of("0123456789") == View::npos; }

    /// Keeps only the greatest value, although the entry's context still covers the others.
    Result<Bytes> drop_hidden(View entry) const {
        kit::EntryParts parts = *kit::open_entry(entry);
        const auto less = [](const auto& a, const auto& b) { return a.value < b.value; };
        const auto last = std::max_element(parts.versions.begin(), parts.versions.end(), less);
        if (last != parts.versions.end()) parts.versions = {*last};
        return kit::write_entry(parts.head, parts.context, parts.versions);
    }

    /// An injected flaw: merges as if a context that covers one write of a node also covered all its earlier writes.
    Result<Bytes> join_by_counters(View a, View b) const {
        if (!check(a) || !check(b) || a == b) return kit::join_entries(a, b, head_, name);
        kit::EntryParts one = *kit::open_entry(a), two = *kit::open_entry(b);
        for (kit::EntryParts* parts : {&one, &two}) {
            kit::CausalContext raised;
            for (const auto& seen : parts->context.seen()) raised.raise(seen.actor, seen.highest());
            parts->context = raised;
        }
        const auto versions = kit::join_versions(one, two);
        one.context.merge(two.context);
        return kit::write_entry(one.head, one.context, versions);
    }

    std::string shows_, flaw_;
    kit::EntryHead head_{kit::resolver_tag(flaw_ == "wrong_tag" ? "another" : name), 1};
    mutable std::string joined_;  // This needs no lock, because the suite is single-threaded.
};

constexpr std::array settings{
    SettingSpec{"shows", SettingType::text, "all", 0, 0, nullptr, "Of concurrent values: all, greatest, and so on."},
    SettingSpec{"flaw", SettingType::text, "none", 0, 0, nullptr, "Which law it shall break."},
};

Result<std::unique_ptr<ConflictResolver>> make(Host&, const Settings& given) {
    return std::unique_ptr<ConflictResolver>(
        new Other(std::string(given.text("shows")), std::string(given.text("flaw"))));
}

}  // namespace

ASHLAR_PLUGIN(conflict_resolver, ConflictResolver, name, "1.0.0", "Tests the suite of resolvers.",
              deterministic | cluster_affecting | OTHER_CAPABILITIES, settings, make)
