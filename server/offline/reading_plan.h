// The plan that `ashlar backup` passes to `ashlard --read-backup` on standard input. It lists the tables to read and
// the files of each node.
//
// The command (clients/cli/backup) generates the plan from the backup's own file list. Each line consists of words
// separated by single spaces. File and object names may contain only letters, digits, '.', '_' and '-', and must not
// begin with '.', so they cannot escape from the directory.
//
//   ashlar-reading-plan 1
//   after TOKEN TABLE KEY           hex, number, hex: read only the entries after this key
//   key KEY                         hex: read only this key
//   table ID RESOLVER
//   group-by ID SEPARATOR           the table's setting in hex; only with `key`
//   node ID FORM ENGINE             FORM: engine or entries
//   file NAME OBJECT                a file of the preceding node
//   end
//   count                           report the entries of each node; after `end`, where older readers do not look
#pragma once

#include <istream>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "ashlar/storage_engine.h"

namespace ashlar::server {

struct ReadingPlan {
    struct Node {
        std::string id;
        bool entries = false;
        std::string engine;
        std::map<std::string, std::string> objects;  ///< Maps file names to object names.
    };
    std::map<TableId, std::string> resolvers;  ///< The tables to read, with their resolvers.
    std::map<TableId, char> separators;        ///< The separators of the tables that have key groups.
    std::vector<Node> nodes;
    ScanRange range;
    std::optional<Bytes> key;
    bool counts = false;
    /// If set, each entry count in the output is followed by a flag. The flag says whether the count must exactly equal
    /// the count in the backup's manifest. Versions of `ashlar backup` before 0.10.0 do not expect the flag.
    bool tells_exactness = false;
};

Result<ReadingPlan> read_plan(std::istream& from);

}  // namespace ashlar::server
