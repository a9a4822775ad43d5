// Tests that `ashlar cert` issues certificates that OpenSSL accepts for their purpose, in files with the right
// permissions.
#include "keys/key_folder.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>

#include <sys/stat.h>

#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "host/security/certificate.h"
#include "keys/authority_change.h"
#include "keys/folder_files.h"
#include "test_folder.h"

namespace ashlar::cli::keys {
namespace {

std::string text_in(const std::string& path) {
    std::ifstream file(path, std::ios::binary);
    return {std::istreambuf_iterator<char>(file), {}};
}

unsigned mode_of(const std::string& path) {
    struct stat facts {};
    EXPECT_EQ(::stat(path.c_str(), &facts), 0) << path;
    return facts.st_mode & 0777;
}

/// The first certificate in a file.
std::shared_ptr<X509> certificate_in(const std::string& path) {
    const std::string text = text_in(path);
    BIO* bytes = BIO_new_mem_buf(text.data(), static_cast<int>(text.size()));
    std::shared_ptr<X509> out(PEM_read_bio_X509(bytes, nullptr, nullptr, nullptr), X509_free);
    BIO_free(bytes);
    return out;
}

host::Certificate certificate_of(const std::string& path) {
    return host::read_certificate(*certificate_in(path));
}

/// Returns X509_V_OK, or the reason why the CA does not validate the certificate for this purpose.
int verdict(const std::string& authority, const std::string& certificate, int purpose) {
    X509_STORE* trusted = X509_STORE_new();
    X509_STORE_CTX* check = X509_STORE_CTX_new();
    X509_STORE_add_cert(trusted, certificate_in(authority).get());
    const auto judged = certificate_in(certificate);
    X509_STORE_CTX_init(check, trusted, judged.get(), nullptr);
    X509_STORE_CTX_set_purpose(check, purpose);
    X509_verify_cert(check);
    const int out = X509_STORE_CTX_get_error(check);
    X509_STORE_CTX_free(check);
    X509_STORE_free(trusted);
    return out;
}

class CertCommand : public ::testing::Test {
protected:
    Result<Issued> issue(Role role, const std::string& name, std::vector<std::string> addresses = {}) {
        auto opened = KeyFolder::open(path_);
        if (!opened) return opened.failure();
        return opened->issue({role, {}, name, std::move(addresses), 30});
    }

    TestFolder folder_;
    std::string path_ = folder_ / "keys";
};

/// Returns the first certificate in `certificate_text`, or fails if it does not match the private key.
Result<Identity> identity_in(const std::string& key_text, const std::string& certificate_text) {
    const auto key = Identity::read_key(key_text);
    const auto all = Identity::read_certificates(certificate_text);
    if (!key || !all || !all->front().is_of(*key)) return failed("no matching key and certificate");
    return all->front();
}

TEST_F(CertCommand, ANodeCertificateIsValidAsServerAndClientAndForItsAddresses) {
    ASSERT_TRUE(KeyFolder::create(path_, "shop"));
    auto issued = issue(Role::node, "n1", {"10.0.0.1", "db.example", "::1"});
    ASSERT_TRUE(issued) << issued.failure().sentence;
    EXPECT_EQ(issued->path, path_ + "/node-n1.pem");
    EXPECT_EQ(verdict(path_ + "/authority.crt", issued->path, X509_PURPOSE_SSL_SERVER), X509_V_OK);
    EXPECT_EQ(verdict(path_ + "/authority.crt", issued->path, X509_PURPOSE_SSL_CLIENT), X509_V_OK);
    const auto certificate = certificate_in(issued->path);
    EXPECT_EQ(X509_check_ip_asc(certificate.get(), "10.0.0.1", 0), 1);
    EXPECT_EQ(X509_check_ip_asc(certificate.get(), "::1", 0), 1);
    EXPECT_EQ(X509_check_ip_asc(certificate.get(), "10.0.0.2", 0), 0);
    EXPECT_EQ(X509_check_host(certificate.get(), "db.example", 0, 0, nullptr), 1);
    EXPECT_EQ(X509_check_host(certificate.get(), "other.example", 0, 0, nullptr), 0);
    auto read = identity_in(text_in(issued->path), text_in(issued->path));
    ASSERT_TRUE(read) << read.failure().sentence;
    EXPECT_EQ(read->name(), "n1");
    EXPECT_EQ(read->cluster(), "shop");
    EXPECT_GE(read->ends_in_days(), 29) << "a little less than thirty, unless the second is the same";
    EXPECT_LE(read->ends_in_days(), 30);
}

TEST_F(CertCommand, AClientCertificateIsNotValidForAServer) {
    ASSERT_TRUE(KeyFolder::create(path_, "shop"));
    auto issued = issue(Role::client, "web");
    ASSERT_TRUE(issued) << issued.failure().sentence;
    EXPECT_EQ(verdict(path_ + "/authority.crt", issued->path + "/client.crt", X509_PURPOSE_SSL_CLIENT), X509_V_OK);
    EXPECT_EQ(verdict(path_ + "/authority.crt", issued->path + "/client.crt", X509_PURPOSE_SSL_SERVER),
              X509_V_ERR_INVALID_PURPOSE);
}

TEST_F(CertCommand, ACertificateIsNotValidUnderAnotherClustersCa) {
    ASSERT_TRUE(KeyFolder::create(path_, "shop"));
    ASSERT_TRUE(KeyFolder::create(folder_ / "other", "shop"));
    auto issued = issue(Role::client, "web");
    ASSERT_TRUE(issued);
    EXPECT_NE(verdict((folder_ / "other") + "/authority.crt", issued->path + "/client.crt", X509_PURPOSE_SSL_CLIENT),
              X509_V_OK);
}

TEST_F(CertCommand, OnlyCertificateFilesAreReadableByOtherUsers) {
    ASSERT_TRUE(KeyFolder::create(path_, "shop"));
    ASSERT_TRUE(issue(Role::client, "web"));
    ASSERT_TRUE(issue(Role::node, "n1"));
    EXPECT_EQ(mode_of(path_), 0700u);
    EXPECT_EQ(mode_of(path_ + "/client-web"), 0700u);
    for (const char* secret :
         {"/authority.key", "/issued.jsonl", "/node-n1.pem", "/client-web/client.key", "/client-web/client.p12"})
        EXPECT_EQ(mode_of(path_ + secret), 0600u) << secret;
    for (const char* open : {"/authority.crt", "/client-web/client.crt", "/client-web/authority.crt"})
        EXPECT_EQ(mode_of(path_ + open), 0644u) << open;
}

TEST_F(CertCommand, ExistingFilesAreNotOverwritten) {
    ASSERT_TRUE(KeyFolder::create(path_, "shop"));
    EXPECT_FALSE(KeyFolder::create(path_, "shop"));
    ASSERT_TRUE(issue(Role::node, "n1"));
    const std::string before = text_in(path_ + "/node-n1.pem");
    auto again = issue(Role::node, "n1");
    ASSERT_FALSE(again);
    EXPECT_EQ(again.failure().sentence.find(path_ + "/node-n1.pem already exists"), 0u) << again.failure().sentence;
    EXPECT_EQ(text_in(path_ + "/node-n1.pem"), before);
}

TEST_F(CertCommand, ARenewalReplacesTheFileAndKeepsItsAddressesAndValidity) {
    ASSERT_TRUE(KeyFolder::create(path_, "shop"));
    ASSERT_TRUE(issue(Role::node, "n1", {"10.0.0.1", "db.example"}));
    ASSERT_TRUE(issue(Role::client, "web"));
    const auto folder = KeyFolder::open(path_);
    for (const bool is_there : {true, false}) {
        const std::string old = certificate_of(path_ + "/node-n1.pem").serial;
        if (!is_there) std::filesystem::remove(path_ + "/node-n1.pem");
        const auto renewed = folder->renew({Role::node, {}, "n1", {"10.0.0.2"}, 0});
        ASSERT_TRUE(renewed) << renewed.failure().sentence;
        EXPECT_EQ(renewed->addresses, (std::vector<std::string>{"10.0.0.1", "db.example", "10.0.0.2"}));
        EXPECT_EQ(host::addresses_of(*certificate_in(renewed->path)), renewed->addresses);
        EXPECT_NE(certificate_of(renewed->path).serial, old);
        EXPECT_EQ(last_of(*folder->issued(), Role::node, "n1")->days, 30) << "as long as before";
    }
    ASSERT_TRUE(folder->renew({Role::client, {}, "web", {}, 0}));
    const std::string web = path_ + "/client-web";
    EXPECT_TRUE(identity_in(text_in(web + "/client.key"), text_in(web + "/client.crt")));
    EXPECT_EQ(mode_of(web + "/client.key"), 0600u);
    EXPECT_EQ(mode_of(web + "/client.crt"), 0644u);
    const auto never = folder->renew({Role::node, {}, "n2", {}, 0});
    ASSERT_FALSE(never);
    EXPECT_NE(never.failure().sentence.find("`ashlar cert node n2 --address"), std::string::npos);
}

TEST_F(CertCommand, RenewalReadsAnOlderReleasesListOfIssuedCertificatesAndSkipsATruncatedLine) {
    ASSERT_TRUE(KeyFolder::create(path_, "shop"));
    std::ofstream(path_ + "/issued.jsonl")
        << R"({"serial":"4A","role":"node","name":"n1","until":"2027-01-01","addresses":["10.0.0.1"]})"
        << "\n"
        << R"({"serial":"4B","role":"no)";
    const auto folder = KeyFolder::open(path_);
    const auto renewed = folder->renew({Role::node, {}, "n1", {}, 0});
    ASSERT_TRUE(renewed) << renewed.failure().sentence;
    EXPECT_EQ(renewed->addresses, std::vector<std::string>{"10.0.0.1"});
    const auto lines = folder->issued();
    ASSERT_EQ(lines->size(), 2u) << "the new one has a line of its own";
    EXPECT_EQ(lines->back().days, 365);
}

TEST_F(CertCommand, RotatesTheCaInThreeSteps) {
    ASSERT_TRUE(KeyFolder::create(path_, "shop"));
    ASSERT_TRUE(issue(Role::node, "n1"));
    auto folder = KeyFolder::open(path_);
    const std::string old = folder->authority().serial();
    const auto renewed = [&] {
        EXPECT_FALSE(is_ready(*folder, *last_of(*folder->issued(), Role::node, "n1"))) << "it has the file of before";
        EXPECT_TRUE(folder->renew({Role::node, {}, "n1", {}, 0}));
        const IssuedLine line = *last_of(*folder->issued(), Role::node, "n1");
        EXPECT_TRUE(is_ready(*folder, line));
        return line;
    };
    EXPECT_EQ(step_of(*folder), ChangeStep::none);
    folder = begin_next_step(*folder);
    ASSERT_TRUE(folder) << folder.failure().sentence;
    EXPECT_EQ(step_of(*folder), ChangeStep::both_trusted);
    IssuedLine line = renewed();
    EXPECT_EQ(line.authority, old);
    ASSERT_EQ(line.trusted.size(), 2u);
    const std::string next = line.trusted.back();
    folder = begin_next_step(*folder);
    ASSERT_TRUE(folder) << folder.failure().sentence;
    EXPECT_EQ(step_of(*folder), ChangeStep::new_signs);
    line = renewed();
    EXPECT_EQ(line.authority, next);
    EXPECT_EQ(line.trusted, (std::vector<std::string>{next, old}));
    folder = begin_next_step(*folder);
    ASSERT_TRUE(folder) << folder.failure().sentence;
    EXPECT_EQ(step_of(*folder), ChangeStep::none);
    line = renewed();
    EXPECT_EQ(line.trusted, std::vector<std::string>{next});
    EXPECT_EQ(folder->authority().name(), "authority 2 of shop");
    EXPECT_EQ(verdict(path_ + "/authority.crt", path_ + "/node-n1.pem", X509_PURPOSE_SSL_SERVER), X509_V_OK);
}

TEST_F(CertCommand, WarnsOfAnExpiringCaUntilItsRotationBegins) {
    ASSERT_TRUE(KeyFolder::create(path_, "shop"));
    EXPECT_EQ(end_note(*KeyFolder::open(path_)), "");
    const auto old = Identity::issue({Role::authority, "shop", authority_name("shop", 1), {}, 100}, nullptr);
    std::ofstream(path_ + "/authority.key") << old->key_text();
    std::ofstream(path_ + "/authority.crt") << old->certificate_text();
    const auto folder = KeyFolder::open(path_);
    EXPECT_NE(end_note(*folder).find("expires on " + old->end_day()), std::string::npos) << end_note(*folder);
    EXPECT_EQ(end_note(*begin_next_step(*folder)), "");
}

TEST_F(CertCommand, CertificatesAcceptLongClusterAndNodeNames) {
    const std::string longest(255, 'c');
    ASSERT_TRUE(KeyFolder::create(path_, longest));
    const std::string name = std::string(100, 'n') + ".example";
    const auto issued = issue(Role::node, name);
    ASSERT_TRUE(issued) << issued.failure().sentence;
    EXPECT_EQ(certificate_of(issued->path).name, name);
    EXPECT_EQ(certificate_of(issued->path).cluster, longest);
    EXPECT_EQ(verdict(path_ + "/authority.crt", issued->path, X509_PURPOSE_SSL_SERVER), X509_V_OK);
}

TEST_F(CertCommand, AnInvalidNameIsRejected) {
    ASSERT_TRUE(KeyFolder::create(path_, "shop"));
    EXPECT_FALSE(issue(Role::node, std::string(256, 'n')));
    EXPECT_FALSE(issue(Role::node, "a/b"));
    EXPECT_FALSE(issue(Role::client, ""));
    EXPECT_FALSE(issue(Role::client, "\xff"));
    EXPECT_FALSE(KeyFolder::create(folder_ / "long", std::string(256, 'c')));
    EXPECT_TRUE(issue(Role::client, "Zo\xc3\xab"));
}

TEST_F(CertCommand, AMissingCaSuggestsTheCommandThatCreatesOne) {
    auto issued = issue(Role::node, "n1");
    ASSERT_FALSE(issued);
    EXPECT_NE(issued.failure().sentence.find("ashlar cert init"), std::string::npos);
}

TEST(CertificateFiles, AFullDiskDoesNotLeaveANewKeyBesideAnOldCertificate) {
    TestFolder folder;
    ASSERT_TRUE(write_all(folder / ".", {{"node.key", "old key"}}));
    std::filesystem::create_symlink("/dev/full", folder / "node.crt");
    EXPECT_FALSE(write_all(folder / ".", {{"node.key", "new key"}, {"node.crt", "new certificate"}}));
    EXPECT_EQ(text_in(folder / "node.key"), "old key");
    EXPECT_EQ(folder.names().size(), 2u) << "no temporary file is left";
}

}  // namespace
}  // namespace ashlar::cli::keys
