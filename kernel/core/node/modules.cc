// Attaches modules to a node, and provides the interfaces that they use.
#include "node/components.h"
#include "node/internals.h"

namespace ashlar::node {

void Node::attach(std::unique_ptr<Module> module, Pumped pumped) {
    Components& c = *components_;
    for (const wire::MessageType* type : module->messages()) {
        kit::invariant(c.receivers[type->number] == nullptr, "only one module receives a message");
        c.receivers[type->number] = module.get();
    }
    if (c.parts.past.is_older()) module->disk_is_outdated();
    c.by_pump[static_cast<std::size_t>(pumped)].push_back(module.get());
    c.modules.push_back(std::move(module));
}

void Node::Components::seal_modules(const port::Turn& turn, std::size_t first, Module::Then then) {
    if (first == modules.size()) return then(turn);
    modules[first]->seal(turn, [this, first, then](const port::Turn& later) { seal_modules(later, first + 1, then); });
}

std::string Node::Components::problem_of_modules() const {
    std::string out;
    for (const auto& module : modules)
        if (const std::string more = module->problem(); !more.empty()) out += (out.empty() ? "" : "; ") + more;
    return out;
}

Environment Node::environment() {
    Components& c = *components_;
    return {c.parts.limits, *c.parts.log, *c.parts.meter, c.works, c.wall, c.run_id, c.coordinator.background_pace()};
}

Metadata Node::metadata() {
    Components& c = *components_;
    return {c.changes, c.catalogue, c.guard, *c.parts.partitioner, c.replicators};
}

Peers Node::peers() {
    return {components_->members, components_->health};
}

Storage Node::storage() {
    Components& c = *components_;
    return {c.engine,
            c.parts.engine_name,
            c.parts.engine_is_persistent,
            c.parts.engine_disk,
            c.missing,
            c.engine.observers(),
            [&c] { return c.anti_entropy.in_sync_at(); }};
}

request::InternalReads& Node::reads() {
    return components_->coordinator;
}

request::ClientCalls& Node::calls() {
    return components_->coordinator;
}

Controls Node::controls() {
    Components& c = *components_;
    return {c.changes, c.setting_changes, c.maintenance, c.anti_entropy, c.block_repair,
            c.forest,  c.range_hashes,    c.hints,       c.ring_mover,   c.load_survey};
}

ProtocolParts Node::protocol_parts() {
    Components& c = *components_;
    const auto has_turn = [&c](Instant now, Instant since) { return c.consensus.has_turn(now, since); };
    return {c.coordinator.operations(),
            c.coordinator.lifecycle(),
            c.fence,
            c.commits,
            c.hints,
            *c.memory,
            c.missing,
            c.changes,
            c.propose(),
            has_turn};
}

}  // namespace ashlar::node
