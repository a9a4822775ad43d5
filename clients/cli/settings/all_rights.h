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
/// Applies a document from rights_json() in one step, and warns about tables that do not exist. It never removes a
/// revocation, so an old file cannot readmit a stolen certificate. `force` allows a change that locks the user out.
Result<thrift::Confirmation> apply_rights(Session& session, const boost::json::object& document, bool force);

}  // namespace ashlar::cli
