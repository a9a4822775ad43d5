// The rules by which a table becomes a mirror target and is promoted (docs/disaster_recovery.md).
#pragma once

#include "port/request.h"

namespace ashlar::request {

/// Validates and completes the mirror settings of a table that is changed in `epoch`. A promotion ends the table's role
/// as a target and sets a new `mirror_term`, which invalidates the saved state and the writes of all earlier mirrors.
Result<void> update_mirror_role(const kit::TableSettings& before, Epoch epoch, port::Table& table);

}  // namespace ashlar::request
