// Which certificates the nodes and clients of a running cluster use.
//
// Nodes show theirs in a handshake. Those of clients are known to the nodes that they have connected to.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "connection/session.h"
#include "keys/key_folder.h"

namespace ashlar::cli::keys {

struct FileUser {
    Role role = Role::node;
    std::string name;
    std::string serial;   ///< of the certificate; empty: not known
    std::string issuer;   ///< name of its authority
    std::string until;    ///< the day on which it ends
    std::string trouble;  ///< why nothing is known of it
    /// Of a client: when it left; 0: it is connected.
    std::int64_t seen_s_ago = 0;
};
/// "connected", "3 min ago".
std::string seen_text(const FileUser& client);

struct FilesInUse {
    std::vector<FileUser> users;       ///< nodes first; a client has one for each certificate
    std::vector<std::string> silent;   ///< admin ports that did not answer, each with the reason
    std::vector<std::string> unasked;  ///< nodes whose clients are not known, each with the reason
    bool is_asked = false;             ///< at least one node has answered
};

/// To the admin ports of the session, with the certificate of --keys or that of the first operator in `directory`.
Route operator_route(const Session& session, const std::string& directory);
/// Asks the nodes of that route.
FilesInUse files_in_use(const Session& session, const std::string& directory);

/// Who lacks the files of the last step to another authority, each with the reason. A client that has come back with
/// its new file has it, and one that has not been there for a day does not count,
/// nor does a revoked certificate.
std::vector<std::string> without_last_files(const KeyFolder& folder, const std::vector<IssuedLine>& issued,
                                            const FilesInUse& used);

}  // namespace ashlar::cli::keys
