// Who may do what in a whole cluster, as one JSON document: to review, to keep with a backup, and to put back.
#pragma once

#include <map>

#include <boost/json.hpp>

#include "settings/calls.h"

namespace ashlar::cli {

struct AllRights {
    kit::ClusterSettings cluster;
    std::map<std::string, kit::TableSettings> tables;
};

/// Needs the right `status`.
Result<AllRights> ask_rights(Session& session);
/// {"cluster": {...}, "tables": {"carts": {...}}}
boost::json::object rights_json(const AllRights& rights);
/// Sets what the document says in one step. Tables that the cluster lacks are passed over with a remark. Revocations
/// are only added: an older file must not let a thief in again.
Result<thrift::Confirmation> apply_rights(Session& session, const boost::json::object& document, bool anyway);

}  // namespace ashlar::cli
