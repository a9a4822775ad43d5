#include "crdt.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "apply.h"
#include "kit/resolve.h"
#include "past_counters.h"

namespace ashlar::crdt {
namespace {

/// Steps that only take away are the way out of a value that is too large, so they may leave a tombstone in it.
bool removes(const Step& step) {
    return step.verb == Verb::remove || step.verb == Verb::clear;
}

/// A plain value or a removal: replaces exactly what was seen, of any kind.
void put_plain(const Change& change, const kit::CausalContext& seen, State& state) {
    std::erase_if(state.items, [&seen](const Item& item) { return seen.contains(item.version.dot); });
    Item made{kit::version_of(change, change.dot), {}};
    auto where = std::upper_bound(state.items.begin(), state.items.end(), made,
                                  [](const Item& a, const Item& b) { return a.version.dot < b.version.dot; });
    state.items.insert(where, std::move(made));
}

/// Which of an entry's versions show a value to readers: plain ones, and the newest of each kind.
class Shown {
public:
    explicit Shown(View entry) {
        kit::EntryWalk walk(entry);
        for (kit::StoredVersion version; walk.next(version);)
            if (const auto facet = of(version); facet != 0) newest_[facet] = version.dot;
    }
    bool operator()(const kit::StoredVersion& version) const {
        const auto facet = of(version);
        return facet == 0 || newest_[facet] == version.dot;
    }

    static std::size_t of(const kit::StoredVersion& version) {
        if (version.extra.empty()) return 0;
        return std::min<std::size_t>(static_cast<unsigned char>(version.extra[0]), facets - 1);
    }

private:
    std::array<Dot, facets> newest_;
};

}  // namespace

/// What a question is answered with: each value that readers get, by its kind and its dot.
Error Crdt::kinds_told(View held, const State& state, WallTime now) const {
    Reading reading;
    if (auto opened = held.empty() ? Result<void>() : read(held, now, reading); !opened) return opened.error();
    std::string there;
    for (std::uint32_t i = 0; i < reading.values; ++i) {
        const Dot& dot = reading.versions[i].dot;
        const auto item = std::lower_bound(state.items.begin(), state.items.end(), dot,
                                           [](const Item& one, const Dot& wanted) { return one.version.dot < wanted; });
        there += kit::text(i == 0 ? "" : ", ", word_of(item->extra.facet), " ", kit::hex16(dot.actor.node.value), ":",
                           dot.actor.incarnation, ":", dot.counter);
    }
    return fail(Code::invalid_request, "the key holds " + (there.empty() ? "nothing" : there));
}

bool Crdt::needs_held(const Change& change) const noexcept {
    return !change.context.empty() || (!change.remove && is_operation(change.value));
}

Result<Bytes> Crdt::update(View held, const Change& change) const noexcept {
    Result<kit::CausalContext> seen = kit::context_before(change);
    if (!seen) return seen.error();
    State state;
    if (!held.empty()) {
        Result<State> opened = State::open(held);
        if (!opened) return opened.error();
        state = std::move(*opened);
    }
    if (state.context.contains(change.dot))
        return fail(Code::invalid_request,
                    kit::text("counter ", change.dot.counter, " of this actor has already been used"));
    if (known(state, change)) return Bytes(held);
    bool may_grow = true;
    if (!change.remove && is_operation(change.value)) {
        Result<Operation> operation = parse_operation(change.value);
        if (!operation) return operation.error();
        if (is_question(*operation)) return kinds_told(held, state, change.wall);
        // What the client saw and this node does not hold yet stays to be joined: only what is held is taken away.
        if (auto applied = apply(*operation, change, *seen, state); !applied) return applied.error();
        may_grow = !std::ranges::all_of(operation->steps, removes);
    } else {
        put_plain(change, *seen, state);
        state.context.merge(*seen);
    }
    if (change.past != 0 && sum_past(state, change.past)) state.context.see_past(change.past);
    state.context.raise(change.dot.actor, std::min(change.complete_through, change.dot.counter - 1));
    state.context.add(change.dot);
    Bytes made = state.encoded();
    if (may_grow && made.size() > entry_bytes_max_ && made.size() > held.size())
        return fail(Code::invalid_request,
                    kit::text("the value would take ", made.size(), " bytes, which exceeds the limit of ",
                              entry_bytes_max_, " (crdt.entry_bytes_max)"));
    return made;
}

Result<Bytes> Crdt::join(View a, View b) const noexcept {
    if (kit::covers(b, a, head)) return Bytes(b);
    if (kit::covers(a, b, head)) return Bytes(a);
    Result<State> left = State::open(a);
    if (!left) return left.error();
    if (a == b) return Bytes(a);
    Result<State> right = State::open(b);
    if (!right) return right.error();
    return State::join(*left, *right).encoded();
}

Result<void> Crdt::read(View entry, WallTime now, Reading& reading) const noexcept {
    reading.versions.clear();
    reading.values = 0;
    reading.truncated = false;
    reading.context.clear();
    const Shown shown(entry);
    for (const bool want_values : {true, false}) {
        kit::EntryWalk walk(entry);
        if (!walk.ok() || walk.head() != head) return kit::refuse_head(walk.head(), head, name);
        reading.context.assign(walk.context());
        for (kit::StoredVersion v; walk.next(v);) {
            const bool lives = v.kind == VersionKind::value && !kit::has_expired(v.expires, now);
            // What adds to another's text is there too: who has not seen it has not seen the value.
            const bool value = lives && shown(v);
            if (value != want_values) continue;
            const bool retried =
                value && v.request.given() && reading.versions.size() < 128 &&
                std::any_of(reading.versions.begin(), reading.versions.end(),
                            [&v](const Version& seen) { return seen.request == v.request && seen.value == v.value; });
            if (retried) continue;
            VersionKind kind = !lives && v.kind == VersionKind::value ? VersionKind::expired : v.kind;
            if (lives && !value) kind = VersionKind::removed;
            reading.versions.push_back(Version{kind, value ? v.value : View(), v.dot, v.wall, v.expires, v.request,
                                               value ? word_of(static_cast<Facet>(Shown::of(v))) : View()});
        }
        if (!walk.ok()) return kit::refuse_head(kit::EntryHead{}, head, name);
        if (want_values) reading.values = static_cast<std::uint32_t>(reading.versions.size());
    }
    return {};
}

Result<Bytes> Crdt::settle(View entry, const Keep& keep) const noexcept {
    return kit::settle_versions(entry, head, name, keep);
}

Result<void> Crdt::check(View entry) const noexcept {
    Result<State> state = State::open(entry);
    if (!state) return state.error();
    return {};
}

bool Crdt::removes_observed(View operation) const noexcept {
    const Result<Operation> parsed = parse_operation(operation);
    return parsed && std::ranges::any_of(parsed->steps, removes);
}

bool Crdt::only_accumulates(const Version& value) const noexcept {
    return value.value_kind == word_of(Facet::counter);
}

}  // namespace ashlar::crdt
