// The folder with the authority of a cluster and all that it has issued:
//
//   authority.key                  signs certificates; whoever has it can let in anybody
//   authority.crt                  its certificate, and that of another while one takes the other's place
//   authority.next.key             of the one that will sign next (authority_change.h)
//   issued.jsonl                   one line for each certificate
//   node-NAME.pem                  key, certificate and authorities of a node, one file to copy
//   client-NAME/                   client.key, client.crt, authority.crt; client.p12 for Java
//
// A file or folder appears whole or not at all, and none is written over but by renew().
#pragma once

#include <string>
#include <vector>

#include "keys/certificate.h"
#include "keys/issued_list.h"

namespace ashlar::cli::keys {

struct Issued {
    std::string path;
    std::string until;  ///< the day on which it ends
    std::vector<std::string> addresses;
};

/// What an operator types, in backticks: `ashlar keys WORDS`, with the folder where it is not the usual one.
std::string command_for(const std::string& directory, const std::string& words);

class KeyFolder {
public:
    static Result<KeyFolder> create(const std::string& directory, const std::string& cluster);
    static Result<KeyFolder> open(const std::string& directory);

    const std::string& directory() const { return directory_; }
    const std::string& cluster() const { return cluster_; }
    /// The one that signs.
    const Identity& authority() const { return authority_; }
    /// Whose certificates the files trust that are issued now; the one that signs comes first.
    const std::vector<Identity>& trusted() const { return trusted_; }
    Result<std::vector<IssuedLine>> issued() const { return IssuedList(directory_).read(); }
    /// The file of a node, or the directory of a client.
    std::string path_of(Role role, const std::string& name) const;
    /// The file system knows no rights, as many USB disks: whoever reaches it can read the keys.
    bool is_open_to_others() const;

    /// Empty subject.cluster: that of the authority.
    Result<Issued> issue(Subject subject) const;
    /// Over the files of the last one of this name, which may be gone, with the addresses that it had and those of
    /// `subject`. Without subject.days it holds for as long as that did.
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
