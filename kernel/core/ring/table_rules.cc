#include "ring/table_rules.h"

#include <algorithm>

#include "kit/text.h"
#include "ring/key_groups.h"

namespace ashlar::ring {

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

}  // namespace ashlar::ring
