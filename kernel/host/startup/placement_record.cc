#include "host/startup/placement_record.h"

#include <span>

#include "base/whole_file.h"
#include "host/plugins/plugin_module.h"
#include "kit/bytes.h"
#include "kit/checksum.h"

namespace ashlar::host {
namespace {

constexpr const char* placement_name = "placement";
constexpr std::uint64_t placement_magic = 0x31434c5052485341;  // "ASHRPLC1", little-endian
constexpr std::uint32_t placement_format = 10'000;
constexpr std::uint64_t placement_bytes_max = 16 << 20;

Bytes encode_placement(NodeId node, const Setup& setup) {
    Bytes bytes;
    kit::Writer out(bytes);
    out.u64(placement_magic);
    out.u32(placement_format);
    out.u64(node.value);
    for (const Descriptor* plugin : placing_plugins(setup)) {
        const Settings& settings = settings_of(setup, *plugin);
        out.u32(static_cast<std::uint32_t>(plugin->kind));
        out.blob(plugin->name);
        out.blob(plugin->version);
        out.varint(plugin->settings_count);
        for (const SettingSpec& spec : std::span(plugin->settings, plugin->settings_count)) {
            out.blob(spec.name);
            out.blob(settings.text(spec.name));
        }
    }
    out.u64(kit::checksum(bytes));
    return bytes;
}

Result<std::vector<RecordedPlugin>> decode_placement(View bytes, NodeId node) {
    if (bytes.size() < sizeof(std::uint64_t)) return fail(Code::corrupt, "it is truncated");
    const View body = bytes.substr(0, bytes.size() - sizeof(std::uint64_t));
    if (kit::load<std::uint64_t>(body.data() + body.size()) != kit::checksum(body))
        return fail(Code::corrupt, "its checksum is wrong");
    kit::Reader in(body);
    std::vector<RecordedPlugin> plugins;
    if (in.u64() != placement_magic || in.u32() != placement_format || in.u64() != node.value) return plugins;
    while (in.ok() && !in.done()) {
        plugins.push_back({PluginKind{in.u32()}, std::string(in.blob()), std::string(in.blob())});
        for (std::uint64_t left = in.count(2); left > 0; --left) {
            const std::string name(in.blob());
            plugins.back().settings[name] = in.blob();
        }
    }
    if (!in.done()) return fail(Code::corrupt, "it is malformed");
    return plugins;
}

}  // namespace

Result<std::vector<RecordedPlugin>> read_placement(Disk& files, NodeId node) {
    const auto bytes = base::read_whole_file(files, placement_name, placement_bytes_max);
    if (bytes) return decode_placement(*bytes, node);
    if (bytes.error().code == Code::not_found) return std::vector<RecordedPlugin>();
    return bytes.error();
}

Result<void> record_placement(Disk& files, NodeId node, const Setup& setup) {
    const Bytes bytes = encode_placement(node, setup);
    if (const auto stored = base::read_whole_file(files, placement_name, placement_bytes_max);
        stored && *stored == bytes)
        return {};
    return base::replace_whole_file(files, placement_name, bytes);
}

}  // namespace ashlar::host
