// Tests which certificate and key files a node accepts, and its errors for the others.
#include "host/security/key_files.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <cstdlib>
#include <fstream>

#include "host/config/config_schema.h"
#include "host/config/config_text.h"
#include "scratch.h"
#include "tls_client.h"

namespace ashlar::host {
namespace {

using test::Identity;
using test::Role;
using Written = std::vector<std::pair<std::string, std::string>>;

class KeyFilesTest : public ::testing::Test {
protected:
    std::string write(const std::string& name, const std::string& text, mode_t mode = 0600) {
        std::ofstream(folder_ / name) << text;
        ::chmod((folder_ / name).c_str(), mode);
        return folder_ / name;
    }
    /// Returns the name in the certificate that the settings load, or the error.
    static std::string read(const Written& settings, KeyUse use = KeyUse::serve) {
        const auto keys = read_keys(config_of(settings), use);
        return keys ? (*keys)->own().name : keys.error().detail;
    }
    static Config config_of(const Written& settings) {
        std::vector<WrittenSetting> written{{"security.mode", "required", "command line"}};
        for (const auto& [name, text] : settings) written.push_back({name, text, "command line"});
        return *Config::make(kernel_schema(), written);
    }
    std::string read_bundle(const std::string& text) { return read({{"security.bundle", write("node.pem", text)}}); }

    test::Scratch folder_;
    Identity authority_ = test::make_identity(Role::authority, "ours", nullptr);
    Identity node_ = test::make_identity(Role::node, "node1", &authority_);
    std::string bundle_ = test::bundle_of(node_, authority_);
};

void expect_says(const std::string& text, const std::string& part) {
    EXPECT_NE(text.find(part), std::string::npos) << text;
}

TEST_F(KeyFilesTest, ABundleFromAshlarCertIsAccepted) {
    EXPECT_EQ(read_bundle(bundle_), "node1");
    EXPECT_EQ(read({{"security.mode", "both"}, {"security.bundle", folder_ / "node.pem"}}), "node1");
}

TEST_F(KeyFilesTest, AnExpiredCertificateIsAccepted) {
    EXPECT_EQ(read_bundle(test::bundle_of(test::make_identity(Role::node, "node1", &authority_, -1), authority_)),
              "node1");
}

TEST_F(KeyFilesTest, TheErrorForAnInvalidBundleSaysWhatIsWrong) {
    const Identity other = test::make_identity(Role::authority, "theirs", nullptr);
    const Identity client = test::make_identity(Role::client, "node1", &authority_);
    expect_says(read_bundle(""), "no private key");
    expect_says(read_bundle(node_.key_text()), "no certificate");
    expect_says(read_bundle(node_.key_text() + node_.certificate_text()), "the CA certificate is missing");
    expect_says(read_bundle(client.key_text() + node_.certificate_text() + authority_.certificate_text()),
                "does not match the certificate of 'node1'");
    expect_says(read_bundle(test::bundle_of(node_, other)), "cannot be verified with the configured CA");
    expect_says(read_bundle(test::bundle_of(client, authority_)), "cannot be used by a node");
    std::string damaged = bundle_;
    damaged.replace(damaged.rfind("-----END") - 20, 4, "????");
    expect_says(read_bundle(damaged), "is corrupt");
    for (const char* said : {"security.bundle", "node.pem", "ashlar cert node"}) expect_says(read_bundle(""), said);
}

TEST_F(KeyFilesTest, AKeyFileThatOthersCanReadIsRejected) {
    for (const mode_t mode : {0644, 0640, 0604, 0620}) {
        const std::string said = read({{"security.bundle", write("node.pem", bundle_, mode)}});
        // Check only as root, because under another user the message may recommend different permissions.
        if (::geteuid() == 0) expect_says(said, "chmod 0600");
    }
    EXPECT_EQ(read({{"security.bundle", write("node.pem", bundle_, 0400)}}), "node1");
}

TEST_F(KeyFilesTest, AConfigCheckByRootAcceptsAKeyFileOwnedByAnotherUser) {
    if (::geteuid() != 0) GTEST_SKIP() << "only root can give files away";
    constexpr uid_t somebody = 4711;
    const Written settings{{"security.bundle", write("node.pem", bundle_)}};
    ASSERT_EQ(::chown((folder_ / "node.pem").c_str(), somebody, somebody), 0);
    expect_says(read(settings), "belongs to user 4711");
    EXPECT_EQ(read(settings, KeyUse::check), "node1");
    ::chmod((folder_ / "node.pem").c_str(), 0640);
    expect_says(read(settings, KeyUse::check), "chmod 0600");
    ASSERT_EQ(::chown((folder_ / "node.pem").c_str(), 0, somebody), 0);
    EXPECT_EQ(read(settings, KeyUse::check), "node1");
}

TEST_F(KeyFilesTest, AConfigCheckReportsAnUnreadableSystemdCredentialAsNotFound) {
    for (const char* bundle : {"node.pem", "/run/credentials/no-such.service/node.pem"}) {
        const Config config = config_of({{"security.bundle", bundle}});
        EXPECT_EQ(read_keys(config).error().code, Code::invalid_request);
        const auto checked = read_keys(config, KeyUse::check);
        EXPECT_EQ(checked.error().code, Code::not_found);
        expect_says(checked.error().detail, "only the service can read");
    }
    EXPECT_EQ(read_keys(config_of({{"security.bundle", "/nowhere/node.pem"}}), KeyUse::check).error().code,
              Code::invalid_request);
}

TEST_F(KeyFilesTest, ACertificateWithoutTheNodesNameIsRejectedInAClusterButNotOnASingleNode) {
    const Config alone = config_of({{"security.certificate", "company.pem"}, {"node.name", "n1"}});
    const Config config =
        config_of({{"security.certificate", "company.pem"}, {"node.name", "n1"}, {"cluster.initial_size", "3"}});
    const auto judge = [&](const Identity& own, const Config& with) {
        const auto fits = check_owner(with, **TlsKeys::from_bundle(test::bundle_of(own, authority_)), "n1");
        return fits ? "" : fits.error().detail;
    };
    const Identity good = test::make_identity(Role::node, "n1", &authority_);
    const Identity other = test::make_identity(Role::node, "db1.example", &authority_);
    const std::string lacks = "lacks the node.name 'n1' as common name (CN)";
    EXPECT_EQ(judge(good, config), "");
    expect_says(judge(other, config), lacks);
    EXPECT_EQ(judge(other, alone), "") << "it may have served clients for long";
    expect_says(owner_note(alone, **TlsKeys::from_bundle(test::bundle_of(other, authority_))), lacks);
    const Identity foreign = *Identity::issue({Role::node, "Example plc", "n1", {}, 30}, &authority_);
    EXPECT_EQ(owner_note(config, **TlsKeys::from_bundle(test::bundle_of(good, authority_))), "");
    expect_says(owner_note(config, **TlsKeys::from_bundle(test::bundle_of(foreign, authority_))),
                "(O) is 'Example plc'");
}

TEST_F(KeyFilesTest, TheKeyCertificateAndCaFilesMustBeSetTogetherAndWithoutABundle) {
    const Identity other = *Identity::issue({Role::node, "Example plc", "db1.example", {}, 30}, &authority_);
    const std::string key = write("key.pem", other.key_text());
    const std::string certificate = write("certificate.pem", other.certificate_text(), 0644);
    const std::string authority = write("authority.pem", authority_.certificate_text(), 0644);
    const Written all{{"security.key", key}, {"security.certificate", certificate}, {"security.authority", authority}};
    EXPECT_EQ(read(all), "db1.example");
    for (std::size_t i = 0; i < all.size(); ++i) {
        Written some = all;
        some.erase(some.begin() + static_cast<std::ptrdiff_t>(i));
        expect_says(read(some), all[i].first + ": is missing");
    }
    Written both = all;
    both.emplace_back("security.bundle", write("node.pem", bundle_));
    expect_says(read(both), "not both");
}

TEST_F(KeyFilesTest, NoFileIsReadWhileTlsIsOff) {
    const auto keys =
        read_keys(*Config::make(kernel_schema(), {{"security.bundle", "/nowhere/node.pem", "command line"}}));
    ASSERT_TRUE(keys.has_value());
    EXPECT_EQ(*keys, nullptr);
}

}  // namespace
}  // namespace ashlar::host
