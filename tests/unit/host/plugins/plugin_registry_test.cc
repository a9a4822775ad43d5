#include "host/plugins/plugin_registry.h"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "ashlar/conflict_resolver.h"
#include "host/config/manual.h"
#include "host/plugins/earlier_descriptor.h"
#include "host/plugins/plugin_module.h"
#include "scratch.h"

namespace ashlar::host {
namespace {

using test::Scratch;

class Shelf : public ::testing::Test {
protected:
    void put(const std::string& oddity, const std::string& as = "replicator_odd.so") {
        std::string target = scratch_ / as;
        std::filesystem::copy_file(std::string(ODD_PLUGIN_DIRECTORY) + "/odd_" + oddity + ".so", target);
        ::chmod(target.c_str(), 0644);
    }
    /// Returns why the only module was refused, or an empty string if it was accepted.
    std::string failure() {
        auto registry = PluginRegistry::open(scratch_.path());
        if (!registry || registry->items().size() != 1) return "not one item";
        EXPECT_EQ(registry->items()[0].descriptor == nullptr, !registry->items()[0].failure.empty());
        auto found = registry->find(registry->items()[0].kind, registry->items()[0].name);
        EXPECT_EQ(found.has_value(), registry->items()[0].failure.empty());
        return registry->items()[0].failure;
    }
    Scratch scratch_;
};

TEST(EarlierDescriptor, AnOlderPluginGetsTheCapabilitiesOfRevision6OnlyIfItIsBundled) {
    Descriptor plugin{};
    plugin.kind = PluginKind::conflict_resolver;
    plugin.name = "serial";
    plugin.revision = 5;
    EXPECT_EQ(completed_capabilities(plugin), ordered_by_leader);
    plugin.name = "custom";
    plugin.capabilities = ordered_by_leader | prefers_later_expiry;
    EXPECT_EQ(completed_capabilities(plugin), prefers_later_expiry) << "the bit had no meaning in revision 5";
    plugin.revision = 6;
    EXPECT_EQ(completed_capabilities(plugin), plugin.capabilities);
}

bool says(const std::string& text, const std::string& words) {
    return text.find(words) != std::string::npos;
}

TEST_F(Shelf, LoadsAValidModule) {
    put("nothing");
    EXPECT_EQ(failure(), "");
    auto registry = PluginRegistry::open(scratch_.path());
    EXPECT_EQ(registry->names(PluginKind::replicator), std::vector<std::string>{"odd"});
    ConfigSchema schema = registry->with_plugins(kernel_schema());
    EXPECT_TRUE(says(manual(schema), "replicator.odd.spread"));
    EXPECT_TRUE(says(default_config(schema), "\n  odd:\n"));
}

TEST_F(Shelf, TheErrorForAnIncompatiblePluginListsEveryMismatch) {
    put("contract", "replicator_even.so");
    const std::string why = failure();
    EXPECT_TRUE(says(why, scratch_ / "replicator_even.so")) << why;
    EXPECT_TRUE(says(why, "contract: the module has 0123456789abcdef, which is not a supported revision")) << why;
    EXPECT_TRUE(says(why, "name: the module has odd")) << why;
}

TEST_F(Shelf, RefusesAPluginBuiltForANewerInterfaceRevision) {
    put("revision");
    EXPECT_TRUE(says(failure(), "revision: the module has " + std::to_string(revision::replicator + 1))) << failure();
}

TEST_F(Shelf, RefusesAPluginBuiltWithADifferentCppAbi) {
    put("abi");
    EXPECT_TRUE(says(failure(), "C++ ABI: the module has libstdc++ with _GLIBCXX_USE_CXX11_ABI=0")) << failure();
}

TEST_F(Shelf, RefusesAPluginThatDeclaresANonByteSettingAsAResource) {
    put("resource");
    EXPECT_TRUE(says(failure(), "resource 'spread': must name a setting of type bytes")) << failure();
}

TEST_F(Shelf, RefusesAPluginWithAnUnknownDescriptorLayout) {
    put("layout");
    EXPECT_TRUE(says(failure(), "layout: the module has 2, but this ashlard requires 1"));
}

TEST_F(Shelf, RefusesAPluginWithTheWrongMagicNumber) {
    put("magic");
    EXPECT_TRUE(says(failure(), "magic: the module has 1122334455667788, but this ashlard requires "));
}

TEST_F(Shelf, RefusesAPluginWhoseDescriptorSymbolIsTooSmall) {
    put("small");
    EXPECT_TRUE(says(failure(), "size of the symbol: the module has 4 bytes")) << failure();
}

TEST_F(Shelf, RefusesALibraryThatExportsNoPluginDescriptor) {
    put("symbol");
    EXPECT_TRUE(says(failure(), "does not export ashlar_plugin"));
}

TEST_F(Shelf, RefusesAPluginWhoseKindDiffersFromItsFileName) {
    put("kind");
    EXPECT_TRUE(says(failure(), "kind: the module has storage_engine, but this ashlard requires replicator"));
}

TEST_F(Shelf, RefusesAPluginWhoseNameDiffersFromItsFileName) {
    put("nothing", "replicator_even.so");
    EXPECT_TRUE(says(failure(), "name: the module has odd, but this ashlard requires even"));
}

TEST_F(Shelf, RefusesAPluginWithASettingWhoseDefaultIsOutOfRange) {
    put("setting");
    EXPECT_TRUE(says(failure(), "default of setting bad: '30' is out of range: 1 to 7"));
}

TEST_F(Shelf, RefusesAPluginWithoutACreateFunction) {
    put("create");
    EXPECT_TRUE(says(failure(), "create: missing"));
}

TEST_F(Shelf, ReportsTheLoadersErrorForAnInvalidFile) {
    std::ofstream(scratch_ / "replicator_odd.so")
        << "this is no shared library, whatever its name says, and it is long enough";
    EXPECT_TRUE(says(failure(), "invalid ELF header")) << failure();
}

TEST_F(Shelf, RefusesFilesThatOtherUsersCanWrite) {
    put("nothing");
    ::chmod((scratch_ / "replicator_odd.so").c_str(), 0664);
    EXPECT_TRUE(says(failure(), "is writable by its group"));
    ::chmod((scratch_ / "replicator_odd.so").c_str(), 0644);
    ::chmod(scratch_.path().c_str(), 0777);
    auto registry = PluginRegistry::open(scratch_.path());
    ASSERT_FALSE(registry.has_value());
    EXPECT_EQ(registry.error().code, Code::not_authorized);
    EXPECT_TRUE(says(registry.error().detail, "is writable by everybody"));
}

TEST_F(Shelf, FollowsASymbolicLinkOnlyIfNoOtherUserCanChangeItsTarget) {
    const Scratch elsewhere;
    put("nothing", "real.so");
    std::filesystem::rename(scratch_ / "real.so", elsewhere / "real.so");
    std::filesystem::create_symlink(elsewhere / "real.so", scratch_ / "replicator_odd.so");
    EXPECT_EQ(failure(), "");
    std::filesystem::create_symlink(scratch_.path(), elsewhere / "plugins");
    auto registry = PluginRegistry::open(elsewhere / "plugins");
    ASSERT_TRUE(registry.has_value()) << registry.error().detail;
    EXPECT_EQ(registry->names(PluginKind::replicator), std::vector<std::string>{"odd"});

    // Anyone who can write to the link's target directory could replace the file.
    ::chmod(elsewhere.path().c_str(), 0777);
    EXPECT_TRUE(says(failure(), elsewhere.path() + " is writable by everybody")) << failure();
    ::chmod(elsewhere.path().c_str(), 0755);
    std::filesystem::remove(elsewhere / "real.so");
    EXPECT_TRUE(says(failure(), "replicator_odd.so is a dangling symbolic link")) << failure();
    if (::geteuid() != 0) return;
    ASSERT_EQ(::lchown((elsewhere / "plugins").c_str(), 1, 1), 0);
    EXPECT_TRUE(says(PluginRegistry::open(elsewhere / "plugins").error().detail, "belongs to user 1,"));
}

TEST_F(Shelf, TheErrorForAMissingPluginListsTheAvailableOnes) {
    put("nothing");
    std::ofstream(scratch_ / "README") << "not a module";
    auto registry = PluginRegistry::open(scratch_.path());
    auto none = registry->find(PluginKind::replicator, "even");
    ASSERT_FALSE(none.has_value());
    EXPECT_EQ(none.error().code, Code::not_found);
    EXPECT_TRUE(says(none.error().detail, "no replicator 'even' in " + scratch_.path() + "; available: odd"))
        << none.error().detail;
    EXPECT_TRUE(says(registry->find(PluginKind::partitioner, "x").error().detail, "available: none"));
}

TEST_F(Shelf, TheDirectoryMustBeAbsoluteAndExist) {
    EXPECT_EQ(PluginRegistry::open("plugins").error().code, Code::invalid_request);
    EXPECT_EQ(PluginRegistry::open("").error().code, Code::invalid_request);
    EXPECT_EQ(PluginRegistry::open(scratch_ / "none").error().code, Code::not_found);
}

}  // namespace
}  // namespace ashlar::host
