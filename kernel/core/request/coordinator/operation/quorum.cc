#include "request/coordinator/operation/quorum.h"

#include <utility>

#include "kit/invariant.h"

namespace ashlar::request {
namespace {

bool concerns(const Need& need, View datacentre) {
    return need.datacentre.empty() || need.datacentre == datacentre;
}

}  // namespace

void Quorum::init(std::shared_ptr<const ring::Needs> needs, std::uint32_t replicas, Epoch epoch, bool sloppy) {
    needs_ = std::move(needs);
    tallies_.assign(needs_->groups.size(), Tally{});
    achieved_ = port::Achieved{};
    achieved_.needed = needs_->needed;
    achieved_.replicas = replicas;
    achieved_.epoch = epoch;
    sloppy_ = sloppy;
    pending_ = unheeded_ = 0;
}

/// A fallback node counts only in a sloppy quorum, or at a consistency level for which a hint is enough.
bool Quorum::counts(std::size_t group, View datacentre, bool hint, ring::Sides sides) const {
    const Need& need = needs_->groups[group];
    return (sides & needs_->side(group)) != 0 && concerns(need, datacentre) && (!hint || sloppy_ || need.hints_count);
}

void Quorum::ask(View datacentre, bool hint, ring::Sides sides) {
    ++pending_;
    for (std::size_t i = 0; i < tallies_.size(); ++i)
        if (counts(i, datacentre, hint, sides)) ++tallies_[i].out;
}

void Quorum::add(const Answer& answer) {
    kit::invariant(pending_ != 0, "a quorum gets no more responses than it has sent requests");
    --pending_;
    ++unheeded_;
    // A new ring may have moved the replica to another group since it was asked, so a group's count can be zero.
    for (std::size_t i = 0; i < tallies_.size(); ++i)
        if (counts(i, answer.datacentre, answer.hint, answer.sides) && tallies_[i].out != 0) --tallies_[i].out;
    if (answer.ok) admit(answer);
}

void Quorum::admit(const Answer& answer) {
    kit::invariant(unheeded_ != 0, "a quorum counts each response at most once");
    --unheeded_;
    for (std::size_t i = 0; i < tallies_.size(); ++i)
        if (counts(i, answer.datacentre, answer.hint, answer.sides)) ++tallies_[i].yes;
    if (answer.hint) ++achieved_.hints;
    ++achieved_.answered;
    if (answer.owner) ++achieved_.owners;
    if (answer.synced) ++achieved_.synced;
}

bool Quorum::enough() const {
    for (std::size_t i = 0; i < tallies_.size(); ++i) {
        if (tallies_[i].yes < needs_->groups[i].count) return false;
    }
    return true;
}

bool Quorum::wants(View datacentre) const {
    for (std::size_t i = 0; i < tallies_.size(); ++i) {
        const Need& need = needs_->groups[i];
        if (concerns(need, datacentre) && tallies_[i].yes + tallies_[i].out < need.count) return true;
    }
    return false;
}

bool Quorum::awaits(View datacentre) const {
    for (std::size_t i = 0; i < tallies_.size(); ++i) {
        const Need& need = needs_->groups[i];
        if (concerns(need, datacentre) && tallies_[i].yes < need.count) return true;
    }
    return false;
}

bool Quorum::impossible(std::span<const View> askable) const {
    for (std::size_t i = 0; i < tallies_.size(); ++i) {
        const Need& need = needs_->groups[i];
        std::uint32_t best = tallies_[i].yes + tallies_[i].out;
        for (View datacentre : askable) best += concerns(need, datacentre) ? 1 : 0;
        if (best < need.count) return true;
    }
    return false;
}

std::optional<Quorum::Lack> Quorum::lack() const {
    std::optional<Lack> found;
    for (std::size_t i = 0; i < tallies_.size(); ++i) {
        const Need& need = needs_->groups[i];
        const Tally& tally = tallies_[i];
        if (tally.yes >= need.count) continue;
        const Lack lack{need.datacentre, need.count, tally.yes, tally.yes + tally.out, need.of};
        if (lack.can < lack.must) return lack;
        if (!found) found = lack;
    }
    return found;
}

}  // namespace ashlar::request
