#include "host/security/key_files.h"

#include <fcntl.h>
#include <openssl/crypto.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>

#include "host/files/descriptor.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

/// The size limit of a PEM file, which is enough for several hundred certificates.
constexpr off_t file_most = 1 << 20;

/// A string that is wiped from memory when it is destroyed.
class Secret {
public:
    Secret() = default;
    Secret(const Secret&) = delete;
    Secret& operator=(const Secret&) = delete;
    ~Secret() { OPENSSL_cleanse(text.data(), text.size()); }
    std::string text;
};

/// A credential file, identified by the setting that names it.
struct KeyFile {
    const Config& config;
    const char* setting;  ///< The setting's name within the section `security`.
    bool has_key;
    KeyUse use = KeyUse::serve;

    bool is_set() const { return !name().empty(); }
    const std::string& name() const { return config.section("security").text(setting); }
    Error refusal(std::string_view path, std::string_view why, Code code = Code::invalid_request) const {
        return fail(code, config.complaint(kit::text("security.", setting), kit::text(path, ": ", why)));
    }
    Error unseen(std::string_view path) const {
        return refusal(path, "not checked, because it is a systemd credential that only the service can read",
                       Code::not_found);
    }
};

/// Whether the path lies in a systemd credentials directory.
bool is_below_credentials(const std::string& path) {
    const char* directory = std::getenv("CREDENTIALS_DIRECTORY");
    return path.starts_with("/run/credentials/") ||
           (directory != nullptr && path.starts_with(kit::text(directory, "/")));
}

Result<void> check_mode(const KeyFile& file, const std::string& path, const struct stat& found) {
    const uid_t self = ::geteuid();
    const bool is_roots = found.st_uid == 0;
    // Root may validate a key file that belongs to another user, because the node will run as that user.
    const bool is_only_checked = self == 0 && file.use == KeyUse::check;
    if (!is_roots && found.st_uid != self && !is_only_checked)
        return file.refusal(path,
                            kit::text("the file contains a private key and belongs to user ", found.st_uid,
                                      ", but this node runs as user ", self, ": run `chown ", self, " ", path, "`"));
    const bool may_group_read = is_roots && (self != 0 || is_only_checked);
    const mode_t too_much = may_group_read ? S_IWGRP | S_IXGRP | S_IRWXO : S_IRWXG | S_IRWXO;
    if ((found.st_mode & too_much) == 0) return {};
    return file.refusal(path,
                        kit::text("the file contains a private key, but other users can read or modify it: run `chmod ",
                                  may_group_read ? "0640 " : "0600 ", path, "`"));
}

Result<void> read_file(const KeyFile& file, std::string& into) {
    std::string path = file.name();
    const bool is_credential = path.find('/') == std::string::npos;
    if (is_credential) {
        const char* directory = std::getenv("CREDENTIALS_DIRECTORY");
        if (directory == nullptr && file.use == KeyUse::check) return file.unseen(path);
        if (directory == nullptr)
            return file.refusal(path,
                                "a name without a slash refers to a systemd credential, but this process has no "
                                "credentials: give the full path, or set LoadCredential= (systemctl edit ashlard)");
        path = kit::text(directory, "/", path);
    }
    const FileDescriptor opened(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
    if (!opened.is_open()) {
        const int why = errno;
        if (file.use == KeyUse::check && is_below_credentials(path)) return file.unseen(path);
        return file.refusal(
            path, kit::text("cannot open the file (", std::strerror(why), "): ",
                            is_credential ? "check LoadCredential= (systemctl cat ashlard)"
                            : why == EACCES
                                ? kit::text("user ", ::geteuid(),
                                            " has no access. If the node runs as this user, run `sudo chown ",
                                            ::geteuid(), " ", path, "` and restart the node")
                                : "create the node's bundle with `ashlar cert node NAME` and copy it to this path"));
    }
    struct stat found {};
    if (::fstat(opened.get(), &found) != 0 || !S_ISREG(found.st_mode)) return file.refusal(path, "not a regular file");
    if (found.st_size > file_most) return file.refusal(path, "the file is too large to be a certificate or key file");
    if (file.has_key && !is_credential)
        if (auto good = check_mode(file, path, found); !good) return good;
    into.resize(static_cast<std::size_t>(found.st_size));
    for (std::size_t got = 0; got < into.size();) {
        const ssize_t n = ::read(opened.get(), into.data() + got, into.size() - got);
        if (n < 0) return file.refusal(path, kit::text("cannot read the file: ", std::strerror(errno)));
        if (n == 0) into.resize(got);
        got += static_cast<std::size_t>(n);
    }
    return {};
}

/// Describes what the certificate lacks for other nodes to accept it as a node's (see proven_node). Returns an empty
/// string if it lacks nothing.
std::string shortcoming(const TlsKeys& keys, const std::string& node) {
    std::string lacks;
    const auto need = [&](bool is_there, const std::string& what) {
        if (!is_there) lacks += kit::text(lacks.empty() ? "" : ", ", what);
    };
    need(keys.own().kind == "node", "the organisational unit 'node' (OU)");
    need(node.empty() || keys.own().name == node, kit::text("the node.name '", node, "' as common name (CN)"));
    need(keys.can_connect(), "the extended key usage clientAuth");
    if (lacks.empty()) return {};
    return kit::text("other nodes will reject this certificate because it lacks ", lacks,
                     ": have your CA issue a corrected certificate");
}

/// Whether the node is configured to form a one-node cluster. Such a node may never have had a peer, so a certificate
/// that other nodes would reject must not prevent it from starting.
bool began_alone(const Config& config) {
    const Settings& cluster = config.section("cluster");
    return cluster.integer("initial_size") == 1 && cluster.text("join") == "no";
}

}  // namespace

std::string owner_note(const Config& config, const TlsKeys& keys) {
    const std::string& cluster = config.section("cluster").text("name");
    const KeyFile certificate{config, "certificate", false};
    if (const std::string why = shortcoming(keys, config.section("node").text("name")); !why.empty())
        return certificate.refusal(certificate.name(), why).detail;
    if (keys.own().cluster == cluster) return {};
    return config.complaint(
        "security.certificate",
        kit::text("its organisation (O) is '", keys.own().cluster, "', not the cluster name '", cluster,
                  "', so nodes of other clusters with the same organisation will be accepted"));
}

Result<std::shared_ptr<const TlsKeys>> read_keys(const Config& config, KeyUse use) {
    const std::string& mode = config.section("security").text("mode");
    if (mode == "off") return std::shared_ptr<const TlsKeys>();
    const KeyFile bundle{config, "bundle", true, use};
    const KeyFile key{config, "key", true, use};
    const KeyFile certificate{config, "certificate", false, use};
    const KeyFile authority{config, "authority", false, use};
    const bool is_company = key.is_set() || certificate.is_set() || authority.is_set();
    if (bundle.is_set() == is_company)
        return fail(Code::invalid_request,
                    config.complaint("security.mode",
                                     kit::text("is ", mode,
                                               ", which requires a certificate for this node: either set "
                                               "security.bundle to the file created by `ashlar cert node NAME`, or set "
                                               "security.certificate, .key and .authority to files from your own CA",
                                               is_company ? ", but not both" : "")));
    if (is_company) {
        for (const KeyFile* one : {&key, &certificate, &authority})
            if (!one->is_set())
                return fail(
                    Code::invalid_request,
                    config.complaint(kit::text("security.", one->setting),
                                     "is missing: security.certificate, .key and .authority must be set together"));
        Secret secret;
        std::string certificates;
        std::string trusted;
        if (auto read = read_file(key, secret.text); !read) return read.error();
        if (auto read = read_file(certificate, certificates); !read) return read.error();
        if (auto read = read_file(authority, trusted); !read) return read.error();
        auto keys = TlsKeys::make({secret.text, certificates, trusted});
        if (!keys)
            return certificate.refusal(kit::text(certificate.name(), ", ", key.name(), ", ", authority.name()),
                                       keys.error().detail);
        return keys;
    }
    Secret secret;
    if (auto read = read_file(bundle, secret.text); !read) return read.error();
    auto keys = TlsKeys::from_bundle(secret.text);
    if (!keys)
        return bundle.refusal(bundle.name(),
                              kit::text(keys.error().detail,
                                        ". A bundle contains the node's private key, its certificate and the CA "
                                        "certificate, in that order: create one with `ashlar cert node NAME`"));
    return keys;
}

Result<void> check_owner(const Config& config, const TlsKeys& keys, const std::string& node) {
    const KeyFile bundle{config, "bundle", true};
    if (!bundle.is_set()) {
        const std::string why = began_alone(config) ? "" : shortcoming(keys, node);
        const KeyFile certificate{config, "certificate", false};
        return why.empty() ? Result<void>() : certificate.refusal(certificate.name(), why);
    }
    const Certificate& own = keys.own();
    const std::string& cluster = config.section("cluster").text("name");
    const auto refused = [&](const auto&... why) {
        return bundle.refusal(bundle.name(), kit::text(why..., ": use the bundle that `ashlar cert node ",
                                                       node.empty() ? "NAME" : node, "` creates for this node"));
    };
    if (own.cluster != cluster)
        return refused("the certificate is for cluster '", own.cluster, "', but this node is in cluster '", cluster,
                       "'");
    if (own.kind != "node")
        return refused("the certificate is for a ", own.kind.empty() ? "different purpose" : own.kind,
                       ", not for a node");
    if (!node.empty() && own.name != node)
        return refused("the certificate is for node '", own.name, "', but this is node '", node, "'");
    return {};
}

}  // namespace ashlar::host
