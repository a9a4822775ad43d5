// How a table becomes a mirror target, and how it is promoted (docs/disaster_recovery.md). Pure.
#pragma once

#include "port/request.h"

namespace ashlar::request {

/// Completes a change of a table's settings that is made in the state of `epoch`. A promotion ends the role of a target
/// and begins a new term, in which the records and the writes of all earlier mirrors are void.
Result<void> settle_mirror_role(const kit::TableSettings& before, Epoch epoch, port::Table& table);

}  // namespace ashlar::request
