// The one symbol a plugin exports: a descriptor of plain C data, read and checked field by field before
// anything of the plugin is called.
//
// A module is built with hidden visibility and a version script, so `ashlar_plugin` is its only dynamic
// symbol; it has no static constructors. It is loaded before the first socket opens and never unloaded.
#pragma once

#include <cstdint>
#include <iterator>
#include <memory>

#include "ashlar/fingerprint.h"
#include "ashlar/host.h"
#include "ashlar/revision.h"
#include "ashlar/settings.h"

namespace ashlar {

enum class PluginKind : std::uint32_t {
    partitioner = 1,
    replicator = 2,
    failure_detector = 3,
    conflict_resolver = 4,
    storage_engine = 5,
};

/// The revision of a kind's contract in these headers, or 0 for an unknown kind.
constexpr std::uint32_t revision_of(PluginKind kind) {
    switch (kind) {
        case PluginKind::partitioner:
            return revision::partitioner;
        case PluginKind::replicator:
            return revision::replicator;
        case PluginKind::failure_detector:
            return revision::failure_detector;
        case PluginKind::conflict_resolver:
            return revision::conflict_resolver;
        case PluginKind::storage_engine:
            return revision::storage_engine;
    }
    return 0;
}

inline constexpr std::uint64_t descriptor_magic = 0x31474c505248'5341;  // "ASHRPLG1", little-endian
inline constexpr std::uint32_t descriptor_layout = 1;

/// Bits of Descriptor::capabilities. A bit the host does not know is ignored.
enum Capability : std::uint64_t {
    deterministic = 1u << 0,      ///< same calls, same answers: may run in the simulator
    cluster_affecting = 1u << 1,  ///< nodes that differ in it must refuse each other
    persistent = 1u << 2,         ///< storage engine: what was synced survives the process
    own_threads = 1u << 3,        ///< wraps a foreign library that starts threads; the simulator refuses it
    per_key_counters = 1u << 4,   ///< resolver: counts per key, so every unclean start needs a new actor
    merges_blind_writes = 1u << 5,///< resolver: a put without context replaces instead of adding a sibling
    applies_operations = 1u << 6, ///< resolver: some puts are operations on what is held, and do not show as they were put
    exact_checkpoints = 1u << 7   ///< storage engine: a checkpoint has no write that was applied after checkpoint() returned
};

/// Tells the server that one of a storage engine's settings, of type `bytes`, is an amount of memory or disk space.
struct Resource {
    enum class Kind : std::uint32_t {
        /// The server adds it to the memory that the node needs, and lowers its default on a small machine.
        memory = 1,
        /// The engine rejects writes when the free disk space falls below it. The server's own files leave it free.
        disk_reserve = 2,
    };
    const char* setting;
    Kind kind;
    /// How many times the engine may use this amount of memory at once, as with several memtables.
    std::uint32_t copies = 1;
    /// The share of a small machine's memory that all copies together may have by default, or 0 to keep the default.
    /// The shares of an engine should add up to about 55.
    std::uint32_t percent = 0;
};

/// An array of Resource as plain data.
struct Resources {
    const Resource* first = nullptr;
    std::uint32_t count = 0;

    constexpr const Resource* begin() const { return first; }
    constexpr const Resource* end() const { return first + count; }
};

template <class Array>
constexpr Resources resources_in(const Array& array) {
    return {std::data(array), static_cast<std::uint32_t>(std::size(array))};
}

struct Descriptor {
    std::uint64_t magic;             ///< descriptor_magic
    std::uint32_t layout;            ///< descriptor_layout: how the rest is laid out
    std::uint32_t size;              ///< sizeof(Descriptor)
    PluginKind kind;
    std::uint32_t settings_count;
    const char* contract;            ///< see fingerprint.h
    const char* compiler;            ///< see fingerprint.h
    const char* name;                ///< as in the config: "lsm"
    const char* version;             ///< of the plugin: "1.0.0"
    const char* summary;             ///< one sentence
    std::uint64_t capabilities;      ///< Capability bits
    const SettingSpec* settings;     ///< settings_count of them
    /// A new instance (a pointer to the contract class of the kind), or nullptr with *error filled.
    /// Called on the main thread, before the event loop starts; may take long. Only an engine is created just once.
    void* (*create)(Host* host, const Settings* settings, Error* error) noexcept;
    void (*destroy)(void* instance) noexcept;

    // The descriptors of revisions 1 to 4 end above. Add fields only at the end, and with a default value.

    Resources resources = {};
    std::uint32_t revision = revision_of(kind);
    const char* abi = ASHLAR_CXX_ABI;
};

/// The name the loader looks for. A static build for the simulator renames it per plugin.
#ifndef ASHLAR_PLUGIN_SYMBOL
#define ASHLAR_PLUGIN_SYMBOL ashlar_plugin
#endif

template <class Contract, auto make>
void* create_plugin(Host* host, const Settings* settings, Error* error) noexcept {
    auto made = make(*host, *settings);
    if (made) return static_cast<Contract*>(made->release());
    *error = made.error();
    return nullptr;
}

template <class Contract>
void destroy_plugin(void* instance) noexcept {
    delete static_cast<Contract*>(instance);
}

/// Defines the descriptor in one line of a plugin's plugin.cc. Contract is the class of the kind; settings_ is
/// an array (std::array for an empty one); make_(Host&, const Settings&) returns
/// Result<std::unique_ptr<Contract>> and must not throw. A storage engine may add an array of Resource as the last
/// argument.
#define ASHLAR_PLUGIN(kind_, Contract, name_, version_, summary_, capabilities_, settings_, make_, ...)  \
    extern "C" {                                                                                         \
    __attribute__((visibility("default"))) extern const ::ashlar::Descriptor ASHLAR_PLUGIN_SYMBOL;       \
    constinit const ::ashlar::Descriptor ASHLAR_PLUGIN_SYMBOL{                                           \
        ::ashlar::descriptor_magic,                                                                      \
        ::ashlar::descriptor_layout,                                                                     \
        sizeof(::ashlar::Descriptor),                                                                    \
        ::ashlar::PluginKind::kind_,                                                                     \
        static_cast<std::uint32_t>(std::size(settings_)),                                                \
        ::ashlar::fingerprint::kind_,                                                                    \
        ::ashlar::fingerprint::compiler,                                                                 \
        name_,                                                                                           \
        version_,                                                                                        \
        summary_,                                                                                        \
        capabilities_,                                                                                   \
        std::data(settings_),                                                                            \
        &::ashlar::create_plugin<Contract, make_>,                                                       \
        &::ashlar::destroy_plugin<Contract>,                                                             \
        __VA_OPT__(::ashlar::resources_in(__VA_ARGS__))                                                  \
    };                                                                                                   \
    }

}  // namespace ashlar
