#include "host/plugins/plugin_module.h"

#include <dlfcn.h>
#include <elf.h>
#include <link.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <deque>
#include <filesystem>
#include <span>

#define BOOST_DLL_USE_STD_FS
#include <boost/dll/shared_library.hpp>

#include "host/config/setting_value.h"
#include "host/plugins/earlier_descriptor.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

constexpr const char* symbol_name = "ashlar_plugin";
constexpr std::uint32_t settings_max = 1000;

/// Collects all mismatches, each with both values.
class Comparison {
public:
    void field(std::string_view name, std::string_view module_has, std::string_view needed) {
        if (module_has != needed)
            add(kit::text(name, ": the module has ", module_has, ", but this ashlard requires ", needed));
    }
    void field(std::string_view name, const char* module_has, std::string_view needed) {
        field(name, module_has == nullptr ? std::string_view("nothing") : std::string_view(module_has), needed);
    }
    void present(std::string_view name, bool is_present) {
        if (!is_present) add(kit::text(name, ": missing"));
    }
    void add(std::string_view complaint) {
        if (!words_.empty()) words_ += "; ";
        words_ += complaint;
    }
    Result<void> verdict() const {
        if (words_.empty()) return {};
        return fail(Code::unsupported, words_);
    }

private:
    std::string words_;
};

bool is_setting_name(const char* name) {
    constexpr std::string_view letters = "abcdefghijklmnopqrstuvwxyz0123456789_.";
    return name != nullptr && *name != '\0' &&
           std::string_view(name).find_first_not_of(letters) == std::string_view::npos;
}

void check_settings(const Descriptor& descriptor, Comparison& compare) {
    if (descriptor.settings_count > settings_max) {
        compare.add(kit::text("settings_count: ", descriptor.settings_count, ", but the maximum is ", settings_max));
        return;
    }
    compare.present("settings", descriptor.settings_count == 0 || descriptor.settings != nullptr);
    for (std::uint32_t i = 0; descriptor.settings != nullptr && i < descriptor.settings_count; ++i) {
        const SettingSpec& spec = descriptor.settings[i];
        if (!is_setting_name(spec.name) || spec.default_value == nullptr || spec.sentence == nullptr) {
            compare.add(kit::text("setting ", i, ": needs a name made of [a-z0-9_.], a default and a description"));
            continue;
        }
        if (spec.formerly != nullptr && !is_setting_name(spec.formerly))
            compare.add(kit::text("former name of setting ", spec.name, ": may contain only [a-z0-9_.]"));
        if (auto value = parse_setting(spec, spec.default_value); !value)
            compare.add(kit::text("default of setting ", spec.name, ": ", value.error().detail));
    }
}

void check_resources(const Descriptor& descriptor, Comparison& compare) {
    const Resources& resources = descriptor.resources;
    if (resources.count > settings_max || (resources.count != 0 && resources.first == nullptr))
        return compare.add("resources: not an array of settings");
    const std::span settings(descriptor.settings, descriptor.settings_count);
    for (const Resource& resource : resources) {
        const View name = resource.setting == nullptr ? "" : resource.setting;
        const auto is_it = [&](const SettingSpec& spec) {
            return spec.name == name && spec.type == SettingType::bytes;
        };
        if (std::ranges::none_of(settings, is_it) || resource.copies == 0 || resource.percent > 100)
            compare.add(
                kit::text("resource '", name,
                          "': must name a setting of type bytes, with at least 1 copy and at most 100 percent"));
    }
}

void check_revision(const Descriptor& descriptor, Comparison& compare) {
    const std::uint32_t latest = revision_of(descriptor.kind);
    if (descriptor.revision > latest)
        compare.add(kit::text("revision: the module has ", descriptor.revision, ", but this ashlard supports 1 to ",
                              latest, ", so upgrade ashlard or build the module with its headers"));
    else if (descriptor.revision == 0)
        compare.add(kit::text("contract: the module has ",
                              descriptor.contract == nullptr ? "none" : descriptor.contract,
                              ", which is not a supported revision, so build it with the headers of this ashlard"));
}

/// Returns the names of the symbols that a loaded module imports and exports, each followed by a zero byte.
View symbol_names_of(void* handle) {
    link_map* map = nullptr;
    if (::dlinfo(handle, RTLD_DI_LINKMAP, &map) != 0) return {};
    ElfW(Addr) address = 0;
    std::size_t size = 0;
    for (const ElfW(Dyn)* entry = map->l_ld; entry->d_tag != DT_NULL; ++entry) {
        if (entry->d_tag == DT_STRTAB) address = entry->d_un.d_ptr;
        if (entry->d_tag == DT_STRSZ) size = entry->d_un.d_val;
    }
    // Whether the dynamic linker relocates this entry depends on the architecture.
    if (address < map->l_addr) address += map->l_addr;
    return {reinterpret_cast<const char*>(address), size};
}

/// Checks the first three fields, which never change, and copies as much of the rest as this build knows.
Result<Descriptor> copy_descriptor(const Descriptor* symbol, std::size_t symbol_bytes, View symbol_names) {
    Comparison compare;
    constexpr std::size_t head_bytes = offsetof(Descriptor, size) + sizeof(Descriptor::size);
    if (symbol_bytes < head_bytes) {
        compare.field("size of the symbol", kit::text(symbol_bytes, " bytes"), kit::text(sizeof(Descriptor), " bytes"));
        return compare.verdict().error();
    }
    compare.field("magic", kit::hex16(symbol->magic), kit::hex16(descriptor_magic));
    if (!compare.verdict()) return compare.verdict().error();
    compare.field("layout", kit::text(symbol->layout), kit::text(descriptor_layout));
    const bool is_earlier = symbol->size == earlier_descriptor_bytes;
    if (!is_earlier && symbol->size < sizeof(Descriptor))
        compare.field("size", kit::text(symbol->size), kit::text(sizeof(Descriptor)));
    if (symbol_bytes < symbol->size)
        compare.field("size of the symbol", kit::text(symbol_bytes, " bytes"), kit::text(symbol->size, " bytes"));
    if (!compare.verdict()) return compare.verdict().error();
    return is_earlier ? widen_descriptor(symbol, symbol_names) : *symbol;
}

Result<void> check_descriptor(const Descriptor& descriptor, PluginKind kind, const std::string& name) {
    Comparison compare;
    std::string_view its_kind = kind_name(descriptor.kind);
    if (!its_kind.empty()) check_revision(descriptor, compare);
    compare.field("C++ ABI", descriptor.abi, ASHLAR_CXX_ABI);
    compare.field(
        "kind",
        its_kind.empty() ? kit::text("number ", static_cast<std::uint32_t>(descriptor.kind)) : std::string(its_kind),
        kind_name(kind));
    compare.field("name", descriptor.name, name);
    compare.present("version", descriptor.version != nullptr);
    compare.present("summary", descriptor.summary != nullptr);
    compare.present("create", descriptor.create != nullptr);
    compare.present("destroy", descriptor.destroy != nullptr);
    // The contract defines the layout of settings: read them only if it matches.
    if (!compare.verdict()) return compare.verdict();
    check_settings(descriptor, compare);
    if (compare.verdict()) check_resources(descriptor, compare);
    return compare.verdict();
}

Error refused(const std::string& path, std::string_view why) {
    return fail(Code::unsupported, kit::text("plugin ", path, " was rejected: ", why));
}

Result<void> check_owner(const std::string& path, uid_t owner) {
    if (owner == 0 || owner == ::geteuid()) return {};
    return fail(Code::not_authorized,
                kit::text(path, " belongs to user ", owner, ", but it must belong to root or to user ", ::geteuid()));
}

/// Whoever can replace a link, or the file that it leads to, can replace the code.
Result<void> check_link(const std::string& path, uid_t owner, bool is_directory) {
    if (auto fine = check_owner(path, owner); !fine) return fine;
    std::error_code unknown;
    const std::filesystem::path target = std::filesystem::canonical(path, unknown);
    if (unknown) return fail(Code::not_found, kit::text(path, " is a dangling symbolic link: ", unknown.message()));
    if (!is_directory)
        if (auto fine = check_ownership(target.parent_path().string(), true); !fine) return fine;
    return check_ownership(target.string(), is_directory);
}

}  // namespace

std::string_view kind_name(PluginKind kind) {
    switch (kind) {
        case PluginKind::partitioner:
            return "partitioner";
        case PluginKind::replicator:
            return "replicator";
        case PluginKind::failure_detector:
            return "failure_detector";
        case PluginKind::conflict_resolver:
            return "conflict_resolver";
        case PluginKind::storage_engine:
            return "storage_engine";
    }
    return "";
}

PluginKind kind_of(std::string_view name) {
    for (PluginKind kind : all_kinds)
        if (kind_name(kind) == name) return kind;
    return PluginKind{0};
}

Result<void> check_ownership(const std::string& path, bool is_directory) {
    struct stat facts {};
    if (::lstat(path.c_str(), &facts) != 0)
        return fail(errno == ENOENT ? Code::not_found : Code::io, kit::text(path, ": ", std::strerror(errno)));
    if (S_ISLNK(facts.st_mode)) return check_link(path, facts.st_uid, is_directory);
    if (is_directory ? !S_ISDIR(facts.st_mode) : !S_ISREG(facts.st_mode))
        return fail(Code::unsupported, kit::text(path, " is not a ", is_directory ? "directory" : "regular file"));
    if ((facts.st_mode & (S_IWGRP | S_IWOTH)) != 0)
        return fail(Code::not_authorized,
                    kit::text(path, " is writable by ", (facts.st_mode & S_IWOTH) != 0 ? "everybody" : "its group",
                              ", so its code cannot be trusted: run chmod go-w ", path));
    return check_owner(path, facts.st_uid);
}

Result<const Descriptor*> load_module(const std::string& path, PluginKind kind, const std::string& name) {
    if (auto fine = check_ownership(path, false); !fine) return refused(path, fine.error().detail);
    try {
        // These functions of Boost.DLL keep the loader's message in the exception; the non-throwing ones lose it.
        boost::dll::shared_library module(path, boost::dll::load_mode::rtld_now | boost::dll::load_mode::rtld_local);
        ::dlopen(path.c_str(), RTLD_NOW | RTLD_NOLOAD | RTLD_NODELETE);
        if (!module.has(symbol_name)) return refused(path, kit::text("it does not export ", symbol_name));
        const auto* descriptor = &module.get<const Descriptor>(symbol_name);
        Dl_info place{};
        void* found = nullptr;
        int known = ::dladdr1(descriptor, &place, &found, RTLD_DL_SYMENT);
        const auto* symbol = static_cast<const ElfW(Sym)*>(found);
        std::size_t bytes = known != 0 && symbol != nullptr ? static_cast<std::size_t>(symbol->st_size) : 0;
        auto copy = copy_descriptor(descriptor, bytes, symbol_names_of(module.native()));
        if (!copy) return refused(path, copy.error().detail);
        if (auto fine = check_descriptor(*copy, kind, name); !fine) return refused(path, fine.error().detail);
        copy->capabilities = completed_capabilities(*copy);
        static auto& loaded = *new std::deque<Descriptor>;  // Like the modules, it lives as long as the process.
        return &loaded.emplace_back(*copy);
    } catch (const std::exception& error) {
        return refused(path, error.what());
    }
}

}  // namespace ashlar::host
