#include "server/offline/setup_json.h"

#include "host/security/renewal.h"
#include "host/startup/data_check.h"
#include "host/startup/descriptor_shares.h"
#include "host/startup/memory_plan.h"
#include "kit/text.h"

namespace ashlar::server {
namespace {

/// Quotes a JSON string. Settings are UTF-8 without control characters, but file names may contain some, which become
/// spaces.
std::string json_text(std::string_view text) {
    std::string out = "\"";
    for (char c : text) {
        const bool is_control = static_cast<unsigned char>(c) < 0x20;
        if (c == '"' || c == '\\') out += '\\';
        out += is_control ? ' ' : c;
    }
    return out + "\"";
}

}  // namespace

std::string setup_json(const host::Setup& setup, const host::TlsKeys* keys, WallTime now) {
    const host::Config& config = setup.config;
    const host::MemoryLimit memory = host::memory_limit();
    const auto reserves = config.engine_resources(Resource::Kind::disk_reserve);
    std::string out =
        kit::text("{\"clustered\": ", setup.clustered,
                  ", \"needs\": {\"descriptors\": ", host::descriptors_needed(config, setup.clustered),
                  ", \"memory_bytes\": ", host::memory_needed(setup.memory),
                  ", \"memory_remedy\": ", json_text(setup.memory.remedy),
                  ", \"disk_reserve_bytes\": ", reserves.empty() ? 0 : config.number(reserves.front()->name),
                  "}, \"memory_limit\": {\"bytes\": ", memory.bytes, ", \"is_of_cgroup\": ", memory.is_of_cgroup, "}");
    if (keys != nullptr) {
        const host::CertificateNote note =
            host::note_of(keys->own(), keys->first_to_end(), host::RenewalAdvice(config), now);
        out += kit::text(", \"certificate\": {\"name\": ", json_text(keys->own().name),
                         ", \"ends\": ", keys->first_to_end().ends.us / 1'000'000,
                         ", \"remedy\": ", json_text(note.is_problem ? note.remedy : ""), "}");
    }
    if (const auto stored = host::stored_node(config))
        out += kit::text(", \"stored\": {\"cluster\": ", json_text(stored->cluster),
                         ", \"name\": ", json_text(stored->name), ", \"has_ring\": ", stored->has_ring, "}");
    out += ", \"settings\": {";
    bool is_first = true;
    for (const host::Config::Entry& entry : config.entries()) {
        const bool is_memory = entry.resource != nullptr && entry.resource->kind == Resource::Kind::memory;
        out += kit::text(is_first ? "" : ", ", json_text(entry.name), ": {\"value\": ", json_text(entry.text),
                         ", \"number\": ", config.number(entry.name), ", \"origin\": ", json_text(entry.origin),
                         is_memory ? ", \"is_engine_memory\": true}" : "}");
        is_first = false;
    }
    return out + "}}";
}

}  // namespace ashlar::server
