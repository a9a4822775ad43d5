#include "host/plugins/earlier_descriptor.h"

#include <cstring>

#include "kit/released_plugins.h"

namespace ashlar::host {
namespace {

/// The hashes of interfaces/revisions.txt, by revision and then in the order of PluginKind.
constexpr View contract_hashes[4][5]{
    {"99fe70eef503ebd1", "d839ac147de12b84", "cdfec23af612b535", "203f646eda9e9692", "45ff7c5f84953b1a"},
    {"49e370dc8749f38b", "d839ac147de12b84", "cdfec23af612b535", "203f646eda9e9692", "bc12fdeca3f35eb3"},
    {"b29f92f45a4aa7a9", "170616fd8a9d06cb", "5ed3dd5067f1b977", "ff0f329b3ecd8208", "3377ecbeb0da6228"},
    {"ce36b2a7ff1fdba8", "4ea78bd08bb7ab34", "a68226b87e479308", "d601913e2fb29d01", "a5f00a5c4734df37"},
};

std::uint32_t revision_with_hash(PluginKind kind, const char* hash) {
    if (hash == nullptr || revision_of(kind) == 0) return 0;
    for (std::uint32_t revision = 1; revision <= std::size(contract_hashes); ++revision)
        if (contract_hashes[revision - 1][static_cast<std::size_t>(kind) - 1] == hash) return revision;
    return 0;
}

/// Deduces the C++ ABI from symbol names. Every plugin uses std::string, whose mangled name differs between the ABIs.
const char* abi_of(View symbol_names) {
    const auto has = [&](View part) { return symbol_names.find(part) != View::npos; };
    if (has("_ZNSt3__1")) return "libc++";
    if (has("_ZNSs") || has("_ZNKSs")) return "libstdc++ with _GLIBCXX_USE_CXX11_ABI=0";
    if (has("__gnu_debug")) return "libstdc++ with _GLIBCXX_DEBUG";
    return "libstdc++ with the C++11 ABI";
}

}  // namespace

Descriptor widen_descriptor(const Descriptor* earlier, View symbol_names) {
    Descriptor out{};
    std::memcpy(static_cast<void*>(&out), earlier, earlier_descriptor_bytes);
    out.revision = revision_with_hash(out.kind, out.contract);
    out.abi = abi_of(symbol_names);
    return out;
}

std::uint64_t completed_capabilities(const Descriptor& plugin) {
    if (plugin.revision >= 6) return plugin.capabilities;
    constexpr std::uint64_t added = ordered_by_leader | xxh3_tokens | key_prefix_tokens | replicas_per_datacentre;
    return (plugin.capabilities & ~added) | (kit::released_capabilities(plugin.kind, plugin.name).value_or(0) & added);
}

Resources resources_of(const Descriptor& plugin) {
    static constexpr Resource conventional[]{{"memtable_bytes", Resource::Kind::memory, 3},
                                             {"block_cache_bytes", Resource::Kind::memory},
                                             {"capacity_bytes", Resource::Kind::memory},
                                             {"disk_reserve_bytes", Resource::Kind::disk_reserve}};
    const bool is_undeclared = plugin.kind == PluginKind::storage_engine && plugin.resources.count == 0;
    return is_undeclared ? resources_in(conventional) : plugin.resources;
}

}  // namespace ashlar::host
