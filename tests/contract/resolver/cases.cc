#include "cases.h"

#include <cstdlib>
#include <utility>

#include "kit/entry.h"
#include "outside_plugin.h"
#include "side_by_side.h"
#include "values.h"

extern "C" {
extern const ashlar::Descriptor ashlar_plugin_conflict_resolver_crdt;
extern const ashlar::Descriptor ashlar_plugin_conflict_resolver_dotted_version_vector;
extern const ashlar::Descriptor ashlar_plugin_conflict_resolver_last_write_wins;
extern const ashlar::Descriptor ashlar_plugin_conflict_resolver_vector_clock;
}

namespace ashlar::contract {

namespace {

template <class T>
T value_or_fail(Result<T> result) {
    if (result) return std::move(*result);
    ADD_FAILURE() << result.error().detail;
    return {};
}

}  // namespace

std::uint64_t rounds(std::uint64_t quick, std::uint64_t thorough) {
    const char* asked = std::getenv("ASHLAR_DEEP");
    return asked != nullptr && View(asked) == "1" ? thorough : quick;
}

void PrintTo(const ResolverCase& c, std::ostream* out) {
    *out << c.descriptor->name;
}

std::vector<ResolverCase> all_resolvers() {
    if (const Descriptor* outside = outside_plugin(); outside != nullptr) return {{outside, History::Rule::its_own}};
    return {{&ashlar_plugin_conflict_resolver_crdt, History::Rule::exact},
            {&ashlar_plugin_conflict_resolver_dotted_version_vector, History::Rule::exact},
            {&ashlar_plugin_conflict_resolver_last_write_wins, History::Rule::latest},
            {&ashlar_plugin_conflict_resolver_vector_clock, History::Rule::exact}};
}

std::string resolver_name(const testing::TestParamInfo<ResolverCase>& made) {
    return made.param.descriptor->name;
}

Change ResolverContract::put(View value, const Dot& dot, View context) const {
    Change change;
    change.value = kept_.emplace_back(Values::written(std::string(value)));
    change.dot = dot;
    change.context = kept_.emplace_back(context);
    change.wall = WallTime{++wall_};
    puts_[Bytes(value)] = change;
    return change;
}

Change ResolverContract::removal(const Dot& dot, View context) const {
    Change change = put({}, dot, context);
    change.value = {};
    change.remove = true;
    return change;
}

Bytes ResolverContract::update(View held, const Change& change) const {
    return value_or_fail(resolver_->update(held, change));
}
Bytes ResolverContract::join(View a, View b) const {
    return value_or_fail(resolver_->join(a, b));
}
Bytes ResolverContract::settle(View entry, const Keep& keep) const {
    return value_or_fail(resolver_->settle(entry, keep));
}

Reading ResolverContract::read(View entry, WallTime now) const {
    Reading reading;
    Result<void> done = resolver_->read(entry, now, reading);
    EXPECT_TRUE(done) << done.error().detail;
    return reading;
}

std::vector<std::string> ResolverContract::values(View entry, WallTime now) const {
    const Reading reading = read(entry, now);
    std::vector<std::string> out;
    for (std::size_t i = 0; i < reading.values; ++i) out.push_back(Values::name_of(reading.versions[i].value));
    std::sort(out.begin(), out.end());
    return out;
}

std::vector<std::string> ResolverContract::shown(std::vector<std::string> live) const {
    if (GetParam().shows == History::Rule::latest) return {live.back()};
    if (GetParam().ours()) {
        std::sort(live.begin(), live.end());
        return live;
    }
    std::vector<Change> writes;
    for (const std::string& value : live) writes.push_back(puts_.at(value));
    return values(value_or_fail(side_by_side(*resolver_, GetParam().descriptor->capabilities, writes)));
}

void ResolverContract::expect_sound(View entry) const {
    const Result<void> checked = resolver_->check(entry);
    EXPECT_TRUE(checked) << checked.error().detail;
    EXPECT_TRUE(kit::is_entry(entry)) << "entries must have the format defined in kit/entry.h";
}

}  // namespace ashlar::contract
