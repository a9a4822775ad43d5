// Changes a table's replica counts safely through a node of any release.
#pragma once

#include "connection/session.h"
#include "settings/calls.h"

namespace ashlar::cli {

/// Like set_table(), but keeps a node before 1.0.0 from deleting the copies in a data centre that the list of replica
/// counts omits by mistake. Later nodes check the list themselves.
Result<thrift::CreateTableResponse> set_table_checking_replicas(Session& session, TableChange change);

}  // namespace ashlar::cli
