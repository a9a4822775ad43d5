// Tests when a node asks for a new certificate, what it advises, and how it describes a renewed certificate.
#include "host/security/renewal.h"

#include <gtest/gtest.h>

#include "host/config/config_schema.h"
#include "host/config/config_text.h"
#include "tls_client.h"

namespace ashlar::host {
namespace {

using test::Identity;
using test::Role;

constexpr Duration day = seconds(24 * 3600);

void expect_part(const std::string& text, const std::string& part) {
    EXPECT_NE(text.find(part), std::string::npos) << text;
}

RenewalAdvice advice_with(const std::vector<std::pair<std::string, std::string>>& settings) {
    std::vector<WrittenSetting> written;
    for (const auto& [name, text] : settings) written.push_back({name, text, "command line"});
    return RenewalAdvice(*Config::make(kernel_schema(), written));
}

const RenewalAdvice of_ashlar = advice_with({{"security.bundle", "/etc/ashlar/node.pem"}});
const RenewalAdvice of_company = advice_with({{"security.certificate", "/keys/tls.crt"},
                                              {"security.key", "/keys/tls.key"},
                                              {"security.authority", "/keys/ca.crt"}});

/// Returns a certificate that is valid from time 0 for `days` days.
Certificate for_days(int days) {
    Certificate out;
    out.name = "n1";
    out.ends = WallTime{0} + microseconds(days * day.us);
    return out;
}
CertificateNote note_at(int days, int at, const RenewalAdvice& advice) {
    return note_of(for_days(days), for_days(days), advice, WallTime{0} + microseconds(at * day.us));
}

TEST(CertificateRenewal, IsDueInTheLastThirdOfTheValidityPeriodButAtMost30DaysBeforeExpiry) {
    EXPECT_FALSE(note_at(30, 0, of_company).is_problem);
    EXPECT_EQ(note_at(30, 19, of_company).text, "") << "its authority renews it by itself";
    EXPECT_TRUE(note_at(30, 20, of_company).is_problem);
    EXPECT_FALSE(note_at(365, 334, of_company).is_problem);
    EXPECT_TRUE(note_at(365, 335, of_company).is_problem);
    EXPECT_TRUE(note_at(3, 2, of_company).is_problem);
    EXPECT_FALSE(note_at(20, 0, of_ashlar).is_problem);
    EXPECT_NE(note_at(20, 0, of_ashlar).text, "") << "who copies files by hand hears of it in good time";
    EXPECT_EQ(note_at(30, 0, of_ashlar).text, "");
}

TEST(CertificateRenewal, TheAdviceGivesCompleteCommandsAndFileNames) {
    const std::string own = note_at(30, 29, of_ashlar).text;
    expect_part(own, "`ashlar cert node n1 --renew`");
    expect_part(own, "/etc/ashlar/node.pem");
    expect_part(note_at(30, 29, of_company).text, "/keys/tls.crt and /keys/tls.key");
    expect_part(advice_with({{"security.bundle", "node.pem"}}).for_own("n1"), "systemctl restart ashlard");
    expect_part(of_ashlar.for_client("web shop"), "`ashlar cert client 'web shop' --renew`");
    EXPECT_EQ(of_company.for_client("web").find("ashlar cert"), std::string::npos);
}

TEST(CertificateRenewal, TheAdviceNamesTheCaIfItExpiresFirst) {
    const Identity authority = test::make_identity(Role::authority, "ours", nullptr, 20);
    for (const bool is_own : {true, false}) {
        const Identity node = test::make_identity(Role::node, "n1", &authority, is_own ? 10 : 365);
        const auto keys = *TlsKeys::from_bundle(test::bundle_of(node, authority));
        EXPECT_EQ(keys->first_to_end().name, is_own ? "n1" : "ours");
        const WallTime day_before = keys->first_to_end().ends + microseconds(-day.us);
        const std::string text = note_of(keys->own(), keys->first_to_end(), of_ashlar, day_before).text;
        expect_part(text,
                    is_own ? "the certificate of this node expires on " : "the CA 'ours' of this node expires on ");
        expect_part(text, is_own ? "`ashlar cert node n1 --renew`" : "`ashlar cert renew --authority`");
    }
}

class RenewedCertificate : public ::testing::Test {
protected:
    std::shared_ptr<const TlsKeys> keys(std::vector<std::string> addresses, const Identity& of) const {
        const Identity own = *Identity::issue({Role::node, "ashlar", "n1", std::move(addresses), 30}, &of);
        return *TlsKeys::from_bundle(own.key_text() + own.certificate_text() + of.certificate_text());
    }
    Identity authority_ = test::make_identity(Role::authority, "ours", nullptr);
};

TEST_F(RenewedCertificate, AddressesThatARenewalDroppedAreLoggedWithTheCommandThatRestoresThem) {
    const auto before = keys({"n1", "10.0.0.1", "fd00::1"}, authority_);
    const KeyChange change = change_of(*before, *keys({"n1", "10.0.0.2"}, authority_), of_ashlar);
    expect_part(change.told, "this node has a new certificate issued by 'ours', valid until ");
    expect_part(change.lost, "does not cover 10.0.0.1, fd00::1, which the old one did");
    expect_part(change.lost, "`ashlar cert node n1 --renew --address 10.0.0.1 --address fd00::1`");
    EXPECT_EQ(change_of(*before, *keys({"fd00::1", "n1", "10.0.0.1", "10.0.0.2"}, authority_), of_ashlar).lost, "");
    EXPECT_EQ(change_of(*before, *before, of_ashlar).told, "");
}

TEST_F(RenewedCertificate, TheLogOfARenewalNamesTheAddedAndRemovedCas) {
    const Identity next = test::make_identity(Role::authority, "next", nullptr);
    const KeyChange change = change_of(*keys({}, authority_), *keys({}, next), of_ashlar);
    expect_part(change.told, "certificates from the CA 'next' (valid until ");
    expect_part(change.told, "certificates from the CA 'ours' (valid until ");
    expect_part(change.told, "are no longer accepted");
}

}  // namespace
}  // namespace ashlar::host
