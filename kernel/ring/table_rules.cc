#include "ring/table_rules.h"

#include <algorithm>

#include "kit/serial_entry.h"
#include "kit/text.h"
#include "ring/key_groups.h"

namespace ashlar::ring {

bool table_name_ok(View name) {
    auto fits = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_' || c == '-'; };
    return !name.empty() && name.size() <= table_name_max && std::all_of(name.begin(), name.end(), fits);
}

Result<void> check_table(const port::Table& table) {
    if (!table_name_ok(table.name)) {
        return fail(Code::invalid_request,
                    kit::text("a table name has 1 to ", table_name_max, " of a-z, 0-9, _ and -; this one has ",
                              table.name.size(), " bytes or other characters"));
    }
    if (table.ttl.us < 0) return fail(Code::invalid_request, "a time to live cannot be negative; 0 means never");
    if (table.replication.per_datacentre.empty() && table.replication.replicas == 0) {
        return fail(Code::invalid_request, "a table needs at least 1 replica");
    }
    if (table.resolver == kit::serial_name && (table.read.level != Level::quorum || table.write.level != Level::quorum))
        return fail(Code::invalid_request,
                    "every request to a serial table needs a majority of all owners: its levels can only be quorum");
    if (table.read.level == Level::any) {
        return fail(Code::invalid_request,
                    "level any is for writes: reads of the table need another default, such as one or quorum");
    }
    if (!table.group_by.empty() && !separator_of(table.group_by)) {
        return fail(Code::invalid_request,
                    kit::text("group-by is one byte, such as / or : or 0x00; this one has ", table.group_by.size()));
    }
    return {};
}

}  // namespace ashlar::ring
