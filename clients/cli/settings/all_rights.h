// All permissions of a cluster as one JSON document, which can be reviewed, kept with a backup and applied again.
#pragma once

#include <map>

#include <boost/json.hpp>

#include "settings/calls.h"

namespace ashlar::cli {

struct AllRights {
    kit::ClusterSettings cluster;
    std::map<std::string, kit::TableSettings> tables;
};

/// Requires the `status` permission.
Result<AllRights> ask_rights(Session& session);
/// Returns a document of the form {"cluster": {...}, "tables": {"carts": {...}}}.
boost::json::object rights_json(const AllRights& rights);
/// Applies the document in one step, skipping tables that do not exist with a remark. Revocations are only added, so
/// that an old file cannot readmit a stolen certificate. `force` skips the lock-out check.
Result<thrift::Confirmation> apply_rights(Session& session, const boost::json::object& document, bool force);

}  // namespace ashlar::cli
