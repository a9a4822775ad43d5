// Tests which certificates are used from the files of an external CA, which may contain more than the chain needs.
#include "host/security/credentials.h"

#include <gtest/gtest.h>

#include "tls_client.h"

namespace ashlar::host {
namespace {

using test::Identity;
using test::Role;

std::vector<std::string> names_of(const std::vector<CertificateHandle>& all) {
    std::vector<std::string> out;
    for (const CertificateHandle& one : all) out.push_back(read_certificate(*one).name);
    return out;
}

class CredentialsTest : public ::testing::Test {
protected:
    Credentials read(const std::string& certificates, const std::string& authority) {
        auto out = Credentials::read({node_.key_text(), certificates, authority});
        EXPECT_TRUE(out) << out.error().detail;
        return std::move(*out);
    }

    Identity root_ = test::make_identity(Role::authority, "root", nullptr);
    Identity middle_ = test::make_identity(Role::authority, "middle", &root_);
    Identity issuing_ = test::make_identity(Role::authority, "issuing", &middle_);
    Identity node_ = test::make_identity(Role::node, "n1", &issuing_);
};

TEST_F(CredentialsTest, TheChainIsBuiltInOrderAndOmitsUnrelatedCertificates) {
    std::string all;
    for (int i = 0; i < 30; ++i)
        all += test::make_identity(Role::authority, "other " + std::to_string(i), &root_).certificate_text();
    all += middle_.certificate_text() + node_.certificate_text() + issuing_.certificate_text();
    const Credentials found = read(all, root_.certificate_text());
    EXPECT_EQ(read_certificate(*found.own).name, "n1") << "wherever it stands";
    EXPECT_EQ(names_of(found.path), (std::vector<std::string>{"issuing", "middle"}));
    EXPECT_EQ(names_of(found.trusted), std::vector<std::string>{"root"});
}

TEST_F(CredentialsTest, IntermediateCasMayBeInTheCaFile) {
    const std::string authority = root_.certificate_text() + middle_.certificate_text() + issuing_.certificate_text();
    EXPECT_EQ(names_of(read(node_.certificate_text(), authority).path),
              (std::vector<std::string>{"issuing", "middle"}));
}

TEST_F(CredentialsTest, OfTwoCasWithTheSameNameTheOneThatSignedTheCertificateIsUsed) {
    const Identity renewed = test::make_identity(Role::authority, "issuing", &root_);
    const std::string all = node_.certificate_text() + renewed.certificate_text() + issuing_.certificate_text();
    const Credentials found = read(all, root_.certificate_text());
    ASSERT_EQ(found.path.size(), 1u);
    EXPECT_EQ(read_certificate(*found.path.front()).issuer, "middle");
}

}  // namespace
}  // namespace ashlar::host
