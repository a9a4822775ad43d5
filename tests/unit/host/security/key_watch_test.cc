// Tests that renewed certificate files are loaded without a signal, and that unusable ones are ignored.
#include "host/security/key_watch.h"

#include <gtest/gtest.h>

#include <deque>

#include "peers/peer_node.h"
#include "tls_client.h"

namespace ashlar::host {
namespace {

using test::Identity;
using test::Role;
using Keys = std::shared_ptr<const TlsKeys>;

class KeyWatchTest : public ::testing::Test {
protected:
    Keys make_keys() const {
        return *TlsKeys::from_bundle(test::bundle_of(test::make_identity(Role::node, "n1", &authority_), authority_));
    }
    /// Runs a KeyWatch whose successive polls find `files`, and returns the credentials that it applied.
    std::vector<Keys> watch(std::deque<Result<Keys>> files) {
        std::vector<Keys> taken;
        Reactor reactor;
        KeyWatch watch(reactor, log_,
                       {[&]() -> std::function<Result<Keys>()> {
                            if (files.size() == 1) reactor.stop();
                            Result<Keys> next = files.front();
                            if (files.size() > 1) files.pop_front();
                            return [next] { return next; };
                        },
                        [&] { return in_use_; },
                        [&](Keys keys) {
                            taken.push_back(keys);
                            in_use_ = std::move(keys);
                        }},
                       milliseconds(1));
        watch.begin();
        reactor.run();
        return taken;
    }

    Identity authority_ = test::make_identity(Role::authority, "ours", nullptr);
    test::KeptLog log_;
    Keys in_use_ = make_keys();
};

TEST_F(KeyWatchTest, RenewedCertificateFilesAreAppliedOnlyOnce) {
    const Keys first = in_use_, next = make_keys();
    EXPECT_EQ(watch({first, first, next, next, next, next}), std::vector<Keys>{next});
    EXPECT_EQ(log_.lines_with(""), 0u);
}

TEST_F(KeyWatchTest, ATransientErrorIsIgnoredAndALastingOneIsLoggedOnce) {
    const Keys first = in_use_, next = make_keys();
    const Result<Keys> half = fail(Code::invalid_request, "half"), wrong = fail(Code::invalid_request, "wrong");
    EXPECT_EQ(watch({half, next, next, next}), std::vector<Keys>{next});
    EXPECT_EQ(log_.lines_with(""), 0u);
    EXPECT_EQ(watch({wrong, wrong, wrong, wrong, next, next}), std::vector<Keys>());
    EXPECT_EQ(log_.lines_with("keeps using the old ones: wrong"), 1u);
}

}  // namespace
}  // namespace ashlar::host
