// The CA directory holds a cluster's CA and everything that it has issued:
//
//   authority.key                  the CA's private key, whose holder can admit anybody
//   authority.crt                  the CA's certificate, and during a rotation that of the other CA too
//   authority.next.key             the private key of the CA that will sign next (authority_change.h)
//   issued.jsonl                   one line for each certificate
//   node-NAME.pem                  a node's key and certificate and the CA certificates, in one file
//   client-NAME/                   client.key, client.crt, authority.crt, and client.p12 for Java
//
// Files and directories are created atomically, and only renew() overwrites those of a node or client.
#pragma once

#include <string>
#include <vector>

#include "keys/certificate.h"
#include "keys/issued_list.h"

namespace ashlar::cli::keys {

struct Issued {
    std::string path;
    std::string until;  ///< The expiry date.
    std::vector<std::string> addresses;
    std::string warning;  ///< Empty unless client.p12 had to be left out.
};

/// Returns `ashlar cert WORDS` in backticks for a message, with --dir unless the directory is the default.
std::string command_for(const std::string& directory, const std::string& words);

class KeyFolder {
public:
    static Result<KeyFolder> create(const std::string& directory, const std::string& cluster);
    static Result<KeyFolder> open(const std::string& directory);

    const std::string& directory() const { return directory_; }
    const std::string& cluster() const { return cluster_; }
    /// The CA that signs new certificates.
    const Identity& authority() const { return authority_; }
    /// The CAs that newly issued files trust, beginning with the signing CA.
    const std::vector<Identity>& trusted() const { return trusted_; }
    Result<std::vector<IssuedLine>> issued() const { return IssuedList(directory_).read(); }
    /// The file of a node, or the directory of a client.
    std::string path_of(Role role, const std::string& name) const;
    /// Whether other users can read the CA's key, as happens on USB disks that do not support permissions.
    bool is_open_to_others() const;

    /// Issues a first certificate. An empty subject.cluster stands for the CA's cluster.
    Result<Issued> issue(Subject subject) const;
    /// Reissues the latest certificate of this name, and replaces its files if they still exist. The new certificate
    /// has the old addresses and those of `subject`. Unless subject.days is set, it has the old validity period.
    Result<Issued> renew(Subject subject) const;

private:
    enum class Files { are_new, may_be_there };
    KeyFolder(std::string directory, Identity authority, std::vector<Identity> trusted)
        : directory_(std::move(directory)),
          authority_(std::move(authority)),
          trusted_(std::move(trusted)),
          cluster_(authority_.cluster()) {}
    Result<Issued> issue(const Subject& subject, Files files) const;
    Result<Done> note(const Subject& subject, const Identity& issued) const;
    std::string trusted_text() const;
    Result<Done> write_node(const std::string& path, const Identity& issued) const;
    Result<Done> write_client(const std::string& path, const Identity& issued) const;

    std::string directory_;
    Identity authority_;
    std::vector<Identity> trusted_;
    std::string cluster_;
};

}  // namespace ashlar::cli::keys
