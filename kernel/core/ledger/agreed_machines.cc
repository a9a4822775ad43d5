#include "ledger/agreed_machines.h"

#include <algorithm>
#include <functional>
#include <set>
#include <vector>

#include "ledger/fields.h"
#include "port/machine.h"

namespace ashlar::ledger {
namespace {

/// Returns pointers to all members in encoding order: the target ring, the earlier rings, then the leaving members.
template <class State>
auto all_places(State& agreed) {
    std::vector<decltype(agreed.ring.members.data())> out;
    for (auto& member : agreed.ring.members) out.push_back(&member);
    for (auto& former : agreed.move.former)
        for (auto& member : former.ring.members) out.push_back(&member);
    for (auto& member : agreed.move.leaving) out.push_back(&member);
    return out;
}

}  // namespace

void name_machines(Agreed& agreed, std::span<const std::string> names) {
    for (const std::string& name : names) {
        const auto at = std::ranges::lower_bound(agreed.machines, name);
        if (!name.empty() && (at == agreed.machines.end() || *at != name)) agreed.machines.insert(at, name);
    }
}

std::string machine_name(const Agreed& agreed, NodeId node) {
    const Member* member = agreed.member(node);
    if (member == nullptr || member->machine == 0) return {};
    for (const std::string& name : agreed.machines)
        if (port::machine_number(name) == member->machine) return name;
    return {};
}

bool has_machines(const Agreed& agreed) {
    const auto has_some = [](const port::FormerRing& former) { return port::has_machines(former.ring.members); };
    return !agreed.machines.empty() || port::has_machines(agreed.ring.members) ||
           port::has_machines(agreed.move.leaving) || std::ranges::any_of(agreed.move.former, has_some);
}

void forget_unused_machines(Agreed& agreed) {
    if (agreed.machines.empty()) return;
    std::set<std::uint32_t> used;
    for (const Member* member : all_places(agreed)) used.insert(member->machine);
    std::erase_if(agreed.machines, [&](const std::string& name) { return !used.contains(port::machine_number(name)); });
}

void put_machines(kit::Writer& out, const Agreed& agreed) {
    out.varint(agreed.machines.size());
    for (const std::string& name : agreed.machines) out.blob(name);
    const bool has_any = has_machines(agreed);
    out.u8(has_any ? 1 : 0);
    if (!has_any) return;
    for (const Member* member : all_places(agreed)) out.varint(member->machine);
}

void read_machines(kit::Reader& in, Agreed& agreed) {
    agreed.machines = take_list(in, 2, take_text);
    if (!rising(agreed.machines, std::less<>())) in.spoil();
    if (in.u8() == 0) return;
    for (Member* member : all_places(agreed)) member->machine = take_u32(in);
}

}  // namespace ashlar::ledger
