#include "ring/table_rules.h"

#include <algorithm>
#include <optional>
#include <set>

#include "kit/joined.h"
#include "kit/text.h"
#include "ring/key_groups.h"

namespace ashlar::ring {
namespace {

/// The data centres that have a member which can store data.
std::set<View> storing_datacentres(const Ring& ring) {
    std::set<View> out;
    for (const Member& member : ring.members)
        if (member.capacity > 0) out.insert(member.datacentre);
    return out;
}

bool lists_datacentre(const Replication& replication, View datacentre) {
    return std::ranges::any_of(replication.per_datacentre, [&](const auto& one) { return one.first == datacentre; });
}

/// Returns how many replicas a level draws on, or 0 if the level is impossible.
std::uint32_t replicas_at(const Replicator& replicator, const Ring& ring, const Replication& replication, Level level,
                          View datacentre) {
    const auto needs = replicator.needs({level, 0}, ring, replication, datacentre);
    std::uint32_t out = 0;
    if (needs)
        for (const Need& need : *needs) out += need.of;
    return out;
}

/// Returns "5 (east=3, west=2)", or only the total if the replicator does not place replicas by data centre.
std::string copies_text(const Replicator& replicator, const Ring& ring, const Replication& replication) {
    const std::set<View> datacentres = storing_datacentres(ring);
    const std::uint32_t total = replicas_at(replicator, ring, replication, Level::all, {});
    std::vector<std::string> counts;
    std::uint32_t sum = 0;
    for (const View datacentre : datacentres) {
        const std::uint32_t count = replicas_at(replicator, ring, replication, Level::local_one, datacentre);
        counts.push_back(kit::text(datacentre, "=", count));
        sum += count;
    }
    return counts.size() > 1 && sum == total ? kit::text(total, " (", kit::joined(counts), ")") : kit::text(total);
}

}  // namespace

bool table_name_ok(View name) {
    auto fits = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_' || c == '-'; };
    return !name.empty() && name.size() <= table_name_max && std::all_of(name.begin(), name.end(), fits);
}

Result<void> check_table(const port::Table& table, bool is_serial) {
    if (!table_name_ok(table.name)) {
        return fail(Code::invalid_request, kit::text("invalid table name (", table.name.size(), " bytes): use 1 to ",
                                                     table_name_max, " characters from a-z, 0-9, _ and -"));
    }
    if (table.ttl.us < 0)
        return fail(Code::invalid_request, "a TTL cannot be negative; 0 means that values never expire");
    if (table.replication.per_datacentre.empty() && table.replication.replicas == 0) {
        return fail(Code::invalid_request, "a table needs at least 1 replica");
    }
    if (is_serial && (table.read.level != Level::quorum || table.write.level != Level::quorum))
        return fail(Code::invalid_request,
                    "a serial table supports only consistency level quorum, because every request needs a majority of "
                    "the replicas");
    if (table.read.level == Level::any) {
        return fail(Code::invalid_request,
                    "consistency level any applies only to writes: choose a different default for reads, such as one "
                    "or quorum");
    }
    if (!table.group_by.empty() && !separator_of(table.group_by)) {
        return fail(Code::invalid_request,
                    kit::text("group-by must be a single byte, such as / or : or 0x00, but the given value has ",
                              table.group_by.size(), " bytes"));
    }
    return {};
}

Result<void> check_none_omitted(const Ring& ring, const port::Table& now, const Replication& asked) {
    if (asked.per_datacentre.empty()) return {};  // A plain count excludes no data centre.
    const std::set<View> datacentres = storing_datacentres(ring);
    std::vector<std::string> omitted, zeros, unknown;
    for (const View datacentre : datacentres) {
        const bool has_copies = now.replication.per_datacentre.empty() || lists_datacentre(now.replication, datacentre);
        if (!has_copies || lists_datacentre(asked, datacentre)) continue;
        omitted.push_back(kit::text("'", datacentre, "'"));
        zeros.push_back(kit::text(datacentre, "=0"));
    }
    if (omitted.empty()) return {};
    for (const auto& [datacentre, replicas] : asked.per_datacentre)
        if (!datacentres.contains(datacentre)) unknown.push_back(kit::text("'", datacentre, "'"));
    return fail(Code::invalid_request,
                kit::text("table '", now.name, "' was not changed, because it would lose all its copies in data centre",
                          omitted.size() == 1 ? " " : "s ", kit::joined(omitted),
                          unknown.empty() ? "" : kit::text(" (and there is no node in ", kit::joined(unknown), ")"),
                          ". Give a replica count for every data centre that has copies, or add ", kit::joined(zeros),
                          " to delete them"));
}

Result<void> check_levels(const Replicator& replicator, const Ring& ring, const port::Table& now,
                          const port::Table& then, bool force) {
    std::set<View> datacentres;
    for (const Member& member : ring.members) datacentres.insert(member.datacentre);
    std::optional<Error> newly_refused;
    for (const auto level : {&port::Table::read, &port::Table::write}) {
        std::optional<Error> refusal;
        bool is_possible = false;
        for (const View datacentre : datacentres) {
            const auto needs = replicator.needs(then.*level, ring, then.replication, datacentre);
            is_possible = is_possible || needs.has_value();
            if (needs) continue;
            refusal = needs.error();
            if (force || newly_refused || !replicator.needs(now.*level, ring, now.replication, datacentre)) continue;
            newly_refused =
                fail(Code::invalid_request,
                     kit::text("table '", now.name, "' was not changed, because the nodes in data centre '", datacentre,
                               "' would reject its ", level == &port::Table::read ? "reads" : "writes", " (",
                               refusal->detail, "). If no client uses the table through those nodes, add --force"));
        }
        if (refusal && !is_possible) return fail(Code::invalid_request, refusal->detail);
    }
    if (newly_refused) return *newly_refused;
    return {};
}

std::vector<std::string> replication_notes(const Replicator& replicator, const Ring& ring, const Replication& now,
                                           const Replication& then) {
    std::vector<std::string> out{kit::text("copies of each key: ", copies_text(replicator, ring, now), " before, ",
                                           copies_text(replicator, ring, then), " after")};
    const std::set<View> datacentres = storing_datacentres(ring);
    for (const auto& [datacentre, replicas] : then.per_datacentre)
        if (!datacentres.contains(datacentre))
            out.push_back(kit::text("data centre '", datacentre,
                                    "' has no nodes, so it gets its copies only when nodes join there"));
    return out;
}

}  // namespace ashlar::ring
