// The part of Cluster whose operator changes the quotas of the clients' tables, and tries to drop a protected table.
//
// The usual checkers ensure that a rejected write never appears and that no acknowledged one is lost. The quotas stay
// in force until the replicas have converged, so they must not hold back hints, repair or rebalancing. After that, the
// usage that every node reports must equal what the replicas store.
#include "cluster.h"
#include "kit/text.h"

namespace ashlar::sim {
namespace {

constexpr const char* protected_table = "protected";
/// How long the nodes get to report the right usage. They measure it again at least every 30 s.
constexpr Duration measured_within = seconds(90);

bool has_failed_with(const OwnedAnswer& answer, Code code, View words = {}) {
    return answer.kind == OwnedAnswer::Kind::failure && answer.failure.error.code == code &&
           answer.failure.error.detail.find(words) != std::string::npos;
}

port::AdminRequest quota_change(const std::string& table, std::uint64_t bytes) {
    return {port::AlterTable{table, {{"quota-bytes", kit::text(bytes)}}}};
}

}  // namespace

/// Sets a random quota, from one byte (full with the first key) to more than the clients ever write, or no quota.
void Cluster::change_quota() {
    Machine* machine = anybody_listening();
    if (machine == nullptr || isolation_.changes_quota) return;
    isolation_.changes_quota = true;
    const std::string table = serial_ ? SerialClients::table : "default";
    const std::uint64_t bytes = random_.one_in(6) ? 0 : std::uint64_t{1} << random_.below(17);
    machine->administer(quota_change(table, bytes), [this](const OwnedAnswer&) { isolation_.changes_quota = false; });
}

void Cluster::try_protection() {
    Machine* machine = anybody_listening();
    if (machine == nullptr || isolation_.changes_protection) return;
    isolation_.changes_protection = true;
    std::optional<bool>& is_protected = isolation_.is_protected;
    if (is_protected && random_.one_in(2))
        return machine->administer({port::DropTable{protected_table}},
                                   [this, &is_protected](const OwnedAnswer& answer) {
                                       isolation_.changes_protection = false;
                                       if (*is_protected && answer.kind == OwnedAnswer::Kind::reply)
                                           complain("a table with deletion protection was dropped");
                                       if (!*is_protected) is_protected.reset();
                                   });
    const bool protects = !random_.one_in(3), creates = !is_protected && random_.one_in(2);
    port::AdminRequest order{port::AlterTable{protected_table, {{"deletion-protection", kit::text(protects)}}}};
    if (creates) {
        port::CreateTable create{{kit::unsaid_table(), {}, protected_table}};
        create.table.deletion_protection = protects;
        order.call = std::move(create);
    }
    is_protected.reset();
    machine->administer(std::move(order), [this, &is_protected, protects](const OwnedAnswer& answer) {
        isolation_.changes_protection = false;
        if (answer.kind == OwnedAnswer::Kind::reply) is_protected = protects;
    });
}

/// Sets the table's quota, and runs the simulation until every node knows it.
void Cluster::set_quota(const std::string& table, std::uint64_t bytes) {
    const auto is_known = [&] {
        return std::ranges::all_of(serving(), [&](const Post* post) {
            const port::Table* known = access::table_named(post->machine->agreed(), table);
            return known == nullptr || known->quota_bytes == bytes;
        });
    };
    for (int tries = 0; tries < 20 && !is_known(); ++tries) {
        serving().front()->machine->administer(quota_change(table, bytes), [](const OwnedAnswer&) {});
        agenda_.run(agenda_.now() + seconds(5), is_known);
    }
    if (!is_known()) complain("a quota cannot be changed after the faults have ended");
}

/// Describes a node whose usage of the table `default` differs from what the replicas store, or returns an empty
/// string.
std::string Cluster::wrong_usage() const {
    std::uint64_t least = 0, most = 0;
    const WallTime earliest = town_->wall_low(Instant{0}, agenda_.now());
    const WallTime latest = town_->wall_high(Instant{0}, agenda_.now());
    for (std::uint32_t i = 0; i < swarm_.all_keys(); ++i) {
        const std::string key = swarm_.key(i);
        for (const Post* post : serving()) {
            const auto held = post->machine->held("default", key, latest);
            if (!held || !held->owner) continue;
            // Compute a lower and an upper bound, because the measuring node's clock decides which values have expired.
            for (auto [sum, wall] : {std::pair{&least, latest}, {&most, earliest}})
                if (const std::uint64_t bytes = tables::counted_bytes_in(held->entry, wall)) *sum += key.size() + bytes;
            break;
        }
    }
    for (const Post* post : serving()) {
        const Machine& machine = *post->machine;
        const auto usage = machine.node()->table_usage().of(access::table_named(machine.agreed(), "default")->id);
        if (!usage || *usage < least || *usage > most)
            return kit::text("n", machine.place(), " reports a usage of ", usage ? kit::text(*usage) : "no",
                             " bytes, but the replicas store ", least, " to ", most);
    }
    return {};
}

void Cluster::check_quotas() {
    if (isolation_.is_protected == true) {
        const port::Table* table = access::table_named(serving().front()->machine->agreed(), protected_table);
        if (table == nullptr || !table->deletion_protection)
            return complain("a table has lost its deletion protection");
    }
    if (serial_) return set_quota(SerialClients::table, 0);
    set_quota("default", 1);
    for (const Instant until = agenda_.now() + measured_within; !wrong() && agenda_.now() < until;) {
        agenda_.run(agenda_.now() + seconds(2));
        if (wrong_usage().empty()) break;
    }
    if (wrong()) return;
    if (const std::string what = wrong_usage(); !what.empty()) return complain(what);
    OwnedOrder order;
    order.call = port::Call::put;
    order.item.key = "beyond the quota";
    for (const Post* post : serving()) {
        const Machine& machine = *post->machine;
        // Skip runs with TTLs, in which all values may expire and leave the table below its quota.
        if (ttls() || !machine.node()->table_usage().is_full(*access::table_named(machine.agreed(), "default")))
            continue;
        if (!has_failed_with(ask(*post->machine, order), Code::no_space, "has reached its quota"))
            complain(kit::text("n", machine.place(), " did not reject a new key in a full table"));
    }
    set_quota("default", 0);
}

}  // namespace ashlar::sim
