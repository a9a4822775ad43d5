// Host names whose resolver hangs, changes its answer or knows nothing, and the transport that uses them.
#include <gtest/gtest.h>

#include <algorithm>
#include <condition_variable>
#include <map>

#include "peer_node.h"
#include "stranger.h"

namespace ashlar::host::test {
namespace {

using Addresses = std::vector<std::string>;

/// A fake resolver; any thread.
class Register {
public:
    void set(const std::string& name, Addresses addresses) {
        std::lock_guard lock(mutex_);
        names_[name] = std::move(addresses);
    }
    void hang_on(const std::string& name) {
        std::lock_guard lock(mutex_);
        hangs_ = name;
    }
    void release() {
        hang_on("");
        changed_.notify_all();
    }
    int asked(const std::string& name) const {
        std::lock_guard lock(mutex_);
        auto found = asked_.find(name);
        return found == asked_.end() ? 0 : found->second;
    }
    static DnsResolver::LookUp of(std::shared_ptr<Register> all) {
        return [all = std::move(all)](const std::string& name) { return all->look_up(name); };
    }

private:
    Result<Addresses> look_up(const std::string& name) {
        std::unique_lock lock(mutex_);
        ++asked_[name];
        changed_.wait(lock, [&] { return hangs_ != name; });
        auto found = names_.find(name);
        if (found == names_.end()) return fail(Code::unavailable, "no such host here");
        return found->second;
    }

    mutable std::mutex mutex_;
    std::condition_variable changed_;
    std::string hangs_;
    std::map<std::string, Addresses> names_;
    std::map<std::string, int> asked_;
};

std::string with_port_of(const std::string& name, const PeerNode& station) {
    const std::string& at = station.background_at();
    return name + at.substr(at.rfind(':'));
}

bool hears(PeerNode& to, PeerNode& from, const std::string& at, std::uint64_t ref) {
    return wait_for([&] {
        from.whisper(at, ref);
        std::vector<std::uint64_t> refs = to.refs(from.id(), port::Channel::background);
        return std::find(refs.begin(), refs.end(), ref) != refs.end();
    });
}

TEST(DnsResolver, ANameLeadsToItsAddress) {
    auto names = std::make_shared<Register>();
    names->set("second.example", {"127.0.0.1"});
    PeerNode first({.node = 1, .look_up = Register::of(names)});
    PeerNode second({.node = 2});
    EXPECT_TRUE(first.whisper(with_port_of("second.example", second), 1));
    EXPECT_TRUE(wait_for([&] { return second.heard_count() == 1; })) << "the first words wait for the answer";
    EXPECT_EQ(names->asked("second.example"), 1);
}

TEST(DnsResolver, TheSystemKnowsLocalhost) {
    auto found = look_up("localhost");
    ASSERT_TRUE(found);
    EXPECT_TRUE(std::find(found->begin(), found->end(), "127.0.0.1") != found->end() ||
                std::find(found->begin(), found->end(), "::1") != found->end());
    EXPECT_FALSE(look_up("no-such-name.invalid"));
}

TEST(DnsResolver, WhileOneNameHangsOthersAreSpokenTo) {
    auto names = std::make_shared<Register>();
    names->hang_on("slow.example");
    names->set("slow.example", {"127.0.0.1"});
    PeerNode first({.node = 1, .limits = impatient(), .look_up = Register::of(names)});
    PeerNode second({.node = 2});
    ASSERT_TRUE(first.whisper("slow.example:7314", 1));
    ASSERT_TRUE(wait_for([&] { return names->asked("slow.example") == 1; }));
    EXPECT_TRUE(hears(second, first, second.background_at(), 2));
    // A message that waits for the address is dropped like any other that cannot be sent in time.
    EXPECT_TRUE(wait_for([&] { return first.figure("background_dropped") == 1; }));
    EXPECT_TRUE(wait_for([&] { return first.log().says("its host name is being resolved"); }));
    const std::string late = with_port_of("slow.example", second);
    names->release();
    EXPECT_TRUE(hears(second, first, late, 3));
}

TEST(DnsResolver, ANodeEndsWhileItsResolverHangs) {
    auto names = std::make_shared<Register>();
    names->hang_on("slow.example");
    {
        PeerNode first({.node = 1, .limits = impatient(), .look_up = Register::of(names)});
        ASSERT_TRUE(first.whisper("slow.example:7314", 1));
        ASSERT_TRUE(wait_for([&] { return names->asked("slow.example") == 1; }));
    }
    names->release();
}

TEST(DnsResolver, ANameWithoutAnAddressIsToldOfAndAskedForAgain) {
    auto names = std::make_shared<Register>();
    PeerNode first({.node = 1, .limits = impatient(), .look_up = Register::of(names)});
    PeerNode second({.node = 2});
    const std::string at = with_port_of("late.example", second);
    ASSERT_TRUE(first.whisper(at, 1));
    ASSERT_TRUE(wait_for([&] { return first.log().says("cannot be resolved: no such host here"); }));
    names->set("late.example", {"127.0.0.1"});
    EXPECT_TRUE(hears(second, first, at, 2));
}

TEST(DnsResolver, ANodeThatHasMovedIsFoundAtTheNamesNewAddress) {
    auto names = std::make_shared<Register>();
    names->set("second.example", {"127.0.0.1"});
    PeerNode first({.node = 1, .limits = impatient(), .look_up = Register::of(names)});
    auto second = std::make_unique<PeerNode>(StationWish{.node = 2});
    const std::string at = with_port_of("second.example", *second);
    ASSERT_TRUE(hears(*second, first, at, 1));
    const std::string port = at.substr(at.rfind(':'));
    second.reset();
    names->set("second.example", {"127.0.0.2"});
    second = std::make_unique<PeerNode>(StationWish{.node = 2, .incarnation = 2, .background = "127.0.0.2" + port});
    EXPECT_TRUE(hears(*second, first, at, 2));
}

TEST(DnsResolver, OfSeveralAddressesTheOneThatAnswersIsFound) {
    auto names = std::make_shared<Register>();
    names->set("second.example", {"127.0.0.3", "127.0.0.4", "127.0.0.1"});
    PeerNode first({.node = 1, .limits = impatient(), .look_up = Register::of(names)});
    PeerNode second({.node = 2});
    EXPECT_TRUE(hears(second, first, with_port_of("second.example", second), 1));
}

TEST(DnsResolver, MoreNamesThanMayWaitAreNotAskedFor) {
    auto names = std::make_shared<Register>();
    names->hang_on("n0.example");
    PeerNode first({.node = 1, .limits = impatient(), .look_up = Register::of(names)});
    for (int n = 0; n < 200; ++n) first.whisper("n" + std::to_string(n) + ".example:7314", 1);
    ASSERT_TRUE(wait_for([&] { return names->asked("n0.example") == 1; }));
    PeerNode second({.node = 2});
    EXPECT_TRUE(hears(second, first, second.background_at(), 2));
    names->release();
    EXPECT_TRUE(wait_for([&] { return names->asked("n63.example") == 1; }));
}

}  // namespace
}  // namespace ashlar::host::test
