#include "request/admin/mirror_role.h"

#include "kit/text.h"

namespace ashlar::request {

Result<void> update_mirror_role(const kit::TableSettings& before, Epoch epoch, port::Table& table) {
    table.mirror_term = before.mirror_term;
    table.mirror_lost_nodes = before.mirror_lost_nodes;
    if (table.name == kit::mirror_records_table && (table.mirror_target || table.promoted))
        return fail(Code::invalid_request,
                    kit::text("table '", table.name, "' holds the records of mirrors, and cannot be mirrored itself"));
    if (table.promoted && table.mirror_target && !before.mirror_target)
        return fail(Code::conflict, kit::text("table '", table.name,
                                              "' cannot be both promoted and a mirror target. To let a mirror replace "
                                              "its contents: ashlar table demote ",
                                              table.name));
    if (table.promoted && !before.promoted) {
        table.mirror_target = false;
        table.mirror_term = static_cast<std::uint32_t>(epoch.value % INT32_MAX) + 1;
    }
    // Clears the unused mirror fields, so that the metadata fits the older format and the cluster can be downgraded.
    if (!table.promoted && !table.mirror_target) table.mirror_term = 0;
    if (!table.mirror_target) table.mirror_lost_nodes = 0;
    return {};
}

}  // namespace ashlar::request
