// Finds out which certificates the nodes and clients of a running cluster use.
//
// A node presents its certificate in the TLS handshake. Nodes report the certificates of the clients that have
// connected.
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
    std::string serial;   ///< The certificate's serial number. Empty if unknown.
    std::string issuer;   ///< The name of the certificate's CA.
    std::string until;    ///< The certificate's expiry date.
    std::string trouble;  ///< Why the certificate could not be determined.
    /// How long ago a client disconnected, or 0 if it is connected.
    std::int64_t seen_s_ago = 0;
};
/// Returns a text such as "connected" or "3 min ago".
std::string seen_text(const FileUser& client);

struct FilesInUse {
    std::vector<FileUser> users;       ///< Nodes come first. A client appears once for each of its certificates.
    std::vector<std::string> silent;   ///< The admin ports that did not answer, each with the reason.
    std::vector<std::string> unasked;  ///< The nodes whose clients are unknown, each with the reason.
    bool is_asked = false;             ///< At least one node has answered.
};

/// Returns the route to the admin ports. Without --tls-dir, it uses the CA directory's admin certificate.
Route operator_route(const Session& session, const std::string& directory);
/// Asks the nodes that operator_route() reaches.
FilesInUse files_in_use(const Session& session, const std::string& directory);

/// Lists the nodes and clients that do not yet use the files of the latest CA rotation step, each with the reason. It
/// leaves out revoked certificates, clients that have since reconnected with new files, and clients that have not been
/// seen for a day.
std::vector<std::string> without_last_files(const KeyFolder& folder, const std::vector<IssuedLine>& issued,
                                            const FilesInUse& used);

/// Warns that clients of the HTTP API need the new CA too, if a rotation is in progress and the cluster has tokens.
/// These clients present no certificate, so the nodes cannot tell which CA they trust.
void warn_about_http_clients(const KeyFolder& folder, Session& session);

}  // namespace ashlar::cli::keys
