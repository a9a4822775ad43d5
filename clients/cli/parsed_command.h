// What the verbs `ring`, `table` and `keys` ask for, as values: made by Grammar, carried out in commands/.
#pragma once

#include <string>
#include <variant>
#include <vector>

#include "ashlar_admin_types.h"
#include "connection/connection.h"

namespace ashlar::cli {

struct RingShow {
    std::string table;
};
struct TableCreate {
    thrift::CreateTableRequest request;
};
struct TableList {};
struct TableShow {
    std::string name;
};
struct TableDrop {
    thrift::DropTableRequest request;
    bool sure = false;
};
/// What is not set stays.
struct TableAlter {
    thrift::CreateTableRequest request;
};

/// ashlar keys ...
struct KeysInit {
    std::string directory = "ashlar-keys", cluster = "ashlar";
    int days = 365;  ///< of the first client; the authority has ten years
};
struct KeysNode {
    std::string directory = "ashlar-keys", name;
    std::vector<std::string> addresses;  ///< those that were typed, its name, and this machine
    bool names_addresses = false;        ///< some were typed
    int days = 0;                        ///< 0: a year, or as before
    bool renew = false;                  ///< over the files of the last one, with what that had
};
struct KeysClient {
    std::string directory = "ashlar-keys", name;
    int days = 0;
    bool renew = false;
};
struct KeysRenew {
    std::string directory = "ashlar-keys";
    std::vector<std::string> names;  ///< of nodes and clients; empty: what ends soon
    int days = 0;
    bool all = false;
    bool authority = false;      ///< the next step on the way to another one
    bool allow_missing = false;  ///< although not every node and client has been seen with the last files
};
struct KeysStatus {
    std::string directory = "ashlar-keys";
};

using Command = std::variant<RingShow, TableCreate, TableList, TableShow, TableDrop, TableAlter, KeysInit, KeysNode,
                             KeysClient, KeysRenew, KeysStatus>;

}  // namespace ashlar::cli
