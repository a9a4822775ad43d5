#include "keys/key_folder.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "keys/folder_files.h"
#include "output/byte_text.h"

namespace ashlar::cli::keys {
namespace {

namespace files = std::filesystem;

constexpr int usual_days = 365;

/// A directory that is filled under a temporary name and then renamed.
class NewFolder {
public:
    explicit NewFolder(std::string path) : path_(std::move(path)), beside_(path_ + ".XXXXXX") {}
    ~NewFolder() {
        std::error_code ignored;
        if (!beside_.empty()) files::remove_all(beside_, ignored);
    }
    NewFolder(const NewFolder&) = delete;
    NewFolder& operator=(const NewFolder&) = delete;

    Result<Done> make() {
        if (::mkdtemp(beside_.data()) != nullptr) return Done{};
        beside_.clear();
        return cannot("create", path_);
    }
    const std::string& path() const { return beside_; }
    Result<Done> finish() {
        // The rename must not replace an existing directory, even an empty one, because somebody else created it.
        int done = ::renameat2(AT_FDCWD, beside_.c_str(), AT_FDCWD, path_.c_str(), RENAME_NOREPLACE);
        // Many network and USB file systems support only a plain rename().
        const bool is_unknown = done != 0 && (errno == EINVAL || errno == ENOSYS || errno == ENOTSUP);
        if (is_unknown && ::access(path_.c_str(), F_OK) != 0) done = ::rename(beside_.c_str(), path_.c_str());
        if (done != 0) return cannot("create", path_);
        beside_.clear();
        return Done{};
    }

private:
    std::string path_, beside_;
};

bool is_file_name(const std::string& name) {
    return name.find('/') == std::string::npos && name.find('\0') == std::string::npos;
}

}  // namespace

std::string command_for(const std::string& directory, const std::string& words) {
    return "`ashlar cert " + words + (directory == "ashlar-keys" ? "" : " --dir " + quoted_word(directory)) + "`";
}

Result<KeyFolder> KeyFolder::create(const std::string& directory, const std::string& cluster) {
    const OwnFilesOnly own;
    if (::access(directory.c_str(), F_OK) == 0) {
        const auto there = open(directory);
        return failed(directory + " already exists" +
                      (there ? " and contains the CA of cluster " + there->cluster() : "") +
                      ": choose another directory with --dir, or continue with " + command_for(directory, "node NAME"));
    }
    auto authority =
        Identity::issue({Role::authority, cluster, authority_name(cluster, 1), {}, authority_days}, nullptr);
    if (!authority) return authority.failure();
    NewFolder folder(directory);
    if (auto done = folder.make(); !done) return done.failure();
    if (auto done = write_all(folder.path(), {{"authority.key", authority->key_text()},
                                              {"authority.crt", authority->certificate_text(), true}});
        !done)
        return done.failure();
    if (auto done = folder.finish(); !done) return done.failure();
    return KeyFolder(directory, *authority, {*authority});
}

Result<KeyFolder> KeyFolder::open(const std::string& directory) {
    const std::string key_path = directory + "/authority.key", certificate_path = directory + "/authority.crt";
    if (::access(key_path.c_str(), F_OK) != 0) {
        return failed(key_path +
                      " does not exist: give the CA directory with --dir, or create a CA with `ashlar cert init`");
    }
    auto key = text_of(key_path);
    if (!key) return key.failure();
    auto certificates = text_of(certificate_path);
    if (!certificates) return certificates.failure();
    auto all = Identity::read_certificates(*certificates);
    if (!all) return failed(certificate_path + ": " + all.failure().sentence);
    auto holder = Identity::read_key(*key);
    if (!holder) return failed(key_path + ": " + holder.failure().sentence);
    const auto signing = std::ranges::find_if(*all, [&](const Identity& one) { return one.is_of(*holder); });
    if (signing == all->end())
        return failed(key_path + " and " + certificate_path + ": the certificate does not match the private key");
    std::rotate(all->begin(), signing, signing + 1);
    return KeyFolder(directory, all->front().with_key_of(*holder), *all);
}

bool KeyFolder::is_open_to_others() const {
    struct stat facts {};
    return ::stat((directory_ + "/authority.key").c_str(), &facts) == 0 && (facts.st_mode & (S_IRWXG | S_IRWXO)) != 0;
}

std::string KeyFolder::path_of(Role role, const std::string& name) const {
    return directory_ + "/" + word_of(role) + "-" + name + (role == Role::node ? ".pem" : "");
}

Result<Issued> KeyFolder::issue(Subject subject) const {
    if (subject.cluster.empty()) subject.cluster = cluster_;
    return issue(subject, Files::are_new);
}

Result<Issued> KeyFolder::renew(Subject subject) const {
    const auto lines = issued();
    if (!lines) return lines.failure();
    const std::string role = word_of(subject.role);
    const auto last = last_of(*lines, subject.role, subject.name);
    if (!last) {
        return failed(directory_ + " has no record of a certificate for " + role + " " + quoted_word(subject.name) +
                      ": issue the first one with " +
                      command_for(directory_, role + " " + quoted_word(subject.name) +
                                                  (subject.role == Role::node ? " --address ADDRESS" : "")));
    }
    subject.cluster = cluster_;
    std::vector<std::string> addresses = last->addresses;
    for (const std::string& one : subject.addresses)
        if (std::ranges::find(addresses, one) == addresses.end()) addresses.push_back(one);
    subject.addresses = std::move(addresses);
    if (subject.days == 0) subject.days = last->days;
    return issue(subject, Files::may_be_there);
}

Result<Issued> KeyFolder::issue(const Subject& subject, Files files) const {
    const OwnFilesOnly own;
    if (!is_file_name(subject.name))
        return misused("\"" + subject.name + "\" is not a valid name: it contains a slash or a zero byte");
    if (authority_.ends_in_days() < 0)
        return failed("the CA of " + cluster_ + " expired on " + authority_.end_day() + ": " +
                      command_for(directory_, "renew --authority") + " creates a new one");
    Subject whole = subject;
    if (whole.days == 0) whole.days = usual_days;
    const std::string path = path_of(whole.role, whole.name);
    const bool is_there = ::access(path.c_str(), F_OK) == 0;
    if (is_there && files == Files::are_new) {
        return failed(
            path + " already exists: " +
            command_for(directory_, std::string(word_of(whole.role)) + " " + quoted_word(whole.name) + " --renew") +
            " replaces it; the old certificate stays valid until it expires");
    }
    auto issued = Identity::issue(whole, &authority_);
    if (!issued) return issued.failure();
    // The record is written before the files, so that no certificate can be in use without being recorded.
    if (auto done = note(whole, *issued); !done) return done.failure();
    const auto done = whole.role == Role::node ? write_node(path, *issued) : write_client(path, *issued);
    if (!done) return done.failure();
    Issued out{path, issued->end_day(), whole.addresses, {}};
    if (whole.role == Role::client && ::access((path + "/client.p12").c_str(), F_OK) != 0)
        out.warning = path +
                      " has no client.p12, because OpenSSL cannot create PKCS #12 files here, as in FIPS mode. Use "
                      "client.key, client.crt and authority.crt instead";
    return out;
}

Result<Done> KeyFolder::note(const Subject& subject, const Identity& issued) const {
    IssuedLine line{issued.serial(),   subject.role, subject.name,        issued.end_day(),
                    subject.addresses, subject.days, authority_.serial(), {}};
    for (const Identity& one : trusted_) line.trusted.push_back(one.serial());
    return IssuedList(directory_).add(line);
}

std::string KeyFolder::trusted_text() const {
    std::string out;
    for (const Identity& one : trusted_) out += one.certificate_text();
    return out;
}

Result<Done> KeyFolder::write_node(const std::string& path, const Identity& issued) const {
    const std::string name = path.substr(directory_.size() + 1);
    return write_all(directory_, {{name, issued.key_text() + issued.certificate_text() + trusted_text()}});
}

Result<Done> KeyFolder::write_client(const std::string& path, const Identity& issued) const {
    std::vector<NewFile> files{{"client.key", issued.key_text()},
                               {"client.crt", issued.certificate_text(), true},
                               {"authority.crt", trusted_text(), true}};
    const std::string store = issued.java_store(trusted_);
    if (!store.empty()) files.push_back({"client.p12", store});
    if (::access(path.c_str(), F_OK) == 0) {
        if (auto done = write_all(path, files); !done || !store.empty()) return done;
        // A key store that could not be renewed must not pass for the new certificate.
        const std::string outdated = path + "/client.p12";
        if (::unlink(outdated.c_str()) != 0 && errno != ENOENT) return cannot("remove", outdated);
        return Done{};
    }
    NewFolder folder(path);
    if (auto done = folder.make(); !done) return done;
    if (auto done = write_all(folder.path(), files); !done) return done;
    return folder.finish();
}

}  // namespace ashlar::cli::keys
