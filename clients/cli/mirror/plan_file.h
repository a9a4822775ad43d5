// A reconciliation plan is a file of JSON Lines: one for each key that differs, and a last one that names the table
// (docs/internals/disk.md). It contains the copy's values, so applying it needs no connection to the copy.
#pragma once

#include "mirror/repair.h"

namespace ashlar::cli::mirror {

struct PlanEnd {
    std::string table, table_id;
    std::int64_t steps = 0;
};

std::string plan_line(const Step& step);
std::string plan_line(const PlanEnd& end);
/// Passes each step to `on_step`. Fails if the file is damaged or incomplete, so read it once before acting on it.
Result<PlanEnd> read_plan(const std::string& path, const std::function<Result<Done>(Step)>& on_step);

}  // namespace ashlar::cli::mirror
