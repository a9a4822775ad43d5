// What `ashlar backup` tells `ashlard --read-backup` on standard input: which tables, and the files of each node.
//
// Lines of words with one blank between them, made by the command from the backup's own list (clients/cli/backup). All
// names are plain: letters, digits, '.', '_' and '-', not beginning with '.'. So none leads out of the directory.
//
//   ashlar-reading-plan 1
//   after TOKEN TABLE KEY           hex, number, hex: only entries behind this key
//   key KEY                         hex: only this one
//   table ID RESOLVER
//   group-by ID SEPARATOR           the table's setting in hex; only with `key`
//   node ID FORM ENGINE             FORM: engine or entries
//   file NAME OBJECT                of the node before it
//   end
//   count                           report the entries of each node; after `end`, where older readers do not look
#pragma once

#include <istream>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "ashlar/storage_engine.h"

namespace ashlar::host {

struct ReadingPlan {
    struct Node {
        std::string id;
        bool entries = false;
        std::string engine;
        std::map<std::string, std::string> objects;  ///< by file name
    };
    std::map<TableId, std::string> resolvers;  ///< of the tables that are wanted
    std::map<TableId, char> separators;        ///< of those with groups
    std::vector<Node> nodes;
    ScanRange range;
    std::optional<Bytes> key;
    bool counts = false;
    /// Each count ends with a byte that says whether it must equal the node's own. Commands before 0.10.0 do not expect
    /// it.
    bool tells_exactness = false;
};

Result<ReadingPlan> read_plan(std::istream& from);

}  // namespace ashlar::host
