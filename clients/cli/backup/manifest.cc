#include "backup/manifest.h"

#include <algorithm>
#include <charconv>

#include "ashlar/version.h"
#include "backup/store.h"
#include "kit/hash.h"
#include "kit/joined.h"
#include "kit/text.h"
#include "output/byte_text.h"
#include "output/json_output.h"

namespace ashlar::cli::backup {
namespace {

namespace json = boost::json;

constexpr const char* mark = "ashlar_backup";
constexpr std::string_view seal_begin = "{\"checksum\":\"";

std::int64_t number_of(const json::object& from, std::string_view name) {
    const json::value* value = from.if_contains(name);
    return value != nullptr && value->is_int64() ? value->get_int64() : -1;
}

const json::array& list_of(const json::object& from, std::string_view name) {
    static const json::array none;
    const json::value* value = from.if_contains(name);
    return value != nullptr && value->is_array() ? value->get_array() : none;
}

std::optional<std::uint64_t> from_hex16(const std::string& text) {
    if (text.size() != 16 || text.find_first_not_of("0123456789abcdef") != std::string::npos) return std::nullopt;
    return std::stoull(text, nullptr, 16);
}

json::object json_node(const BackupNode& node) {
    json::array files;
    for (const BackupFile& file : node.files) {
        json::object one = {{"name", file.name},
                            {"object", file.object},
                            {"bytes", static_cast<std::int64_t>(file.bytes)},
                            {"checksum", kit::hex16(file.checksum)}};
        if (!file.mark.empty()) one["mark"] = file.mark;
        if (file.stored_bytes) one["stored_bytes"] = static_cast<std::int64_t>(*file.stored_bytes);
        if (file.read_us > 0) one["read_us"] = file.read_us;
        files.push_back(std::move(one));
    }
    json::object out = {{"node", node.id},   {"name", node.name},     {"datacentre", node.datacentre},
                        {"form", node.form}, {"engine", node.engine}, {"files", std::move(files)}};
    if (!node.entries) return out;
    json::object& entries = out["entries"].emplace_object();
    for (const auto& [table, count] : *node.entries) entries[std::to_string(table)] = static_cast<std::int64_t>(count);
    return out;
}

bool parse_entry_counts(const json::value& from, std::map<std::int64_t, std::uint64_t>& out) {
    if (!from.is_object()) return false;
    for (const auto& member : from.get_object()) {
        const std::string_view name = member.key();
        std::int64_t table = 0;
        const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), table);
        if (error != std::errc{} || end != name.data() + name.size()) return false;
        if (!member.value().is_int64() || member.value().get_int64() < 0) return false;
        out[table] = static_cast<std::uint64_t>(member.value().get_int64());
    }
    return true;
}

/// Returns false if a field is missing or a name is not safe to use in a path.
bool parse_backup_node(const json::object& from, BackupNode& out) {
    out = {text_in(from, "node"), text_in(from, "name"),   text_in(from, "datacentre"),
           text_in(from, "form"), text_in(from, "engine"), {}};
    if (!from_hex16(out.id) || out.form.empty() || !is_plain_name(out.engine)) return false;
    for (const json::value& one : list_of(from, "files")) {
        if (!one.is_object()) return false;
        const json::object& file = one.get_object();
        const auto checksum = from_hex16(text_in(file, "checksum"));
        const std::int64_t bytes = number_of(file, "bytes");
        BackupFile taken{text_in(file, "name"), text_in(file, "object"), static_cast<std::uint64_t>(bytes),
                         checksum.value_or(0)};
        taken.mark = text_in(file, "mark");
        if (const std::int64_t stored = number_of(file, "stored_bytes"); stored >= 0)
            taken.stored_bytes = static_cast<std::uint64_t>(stored);
        taken.read_us = std::max<std::int64_t>(number_of(file, "read_us"), 0);
        if (!checksum || bytes < 0 || !is_plain_name(taken.name) || !is_plain_name(taken.object)) return false;
        out.files.push_back(std::move(taken));
    }
    const json::value* entries = from.if_contains("entries");
    return entries == nullptr || parse_entry_counts(*entries, out.entries.emplace());
}

bool parse_backup_table(const json::object& from, BackupTable& out) {
    const json::value* settings = from.if_contains("settings");
    if (settings == nullptr || !settings->is_object()) return false;
    out.id = number_of(from, "id");
    out.copies = static_cast<std::int32_t>(number_of(from, "copies"));
    out.settings = settings->get_object();
    if (const std::int64_t bytes = number_of(from, "bytes_once"); bytes >= 0)
        out.bytes_once = static_cast<std::uint64_t>(bytes);
    if (const json::value* read_only = from.if_contains("read_only"); read_only != nullptr && read_only->is_bool())
        out.read_only = read_only->get_bool();
    out.name = text_in(out.settings, "name");
    out.resolver = text_in(out.settings, "resolver");
    return out.id > 0 && out.id <= 0xffffffff && out.copies > 0 && is_plain_name(out.resolver) && !out.name.empty();
}

}  // namespace

std::string identity_of(const std::string& node, const std::string& name, std::uint64_t bytes,
                        const std::string& mark) {
    return node + "-" + name + "-" + std::to_string(bytes) + "-" + mark;
}

std::string BackupFile::identity(const std::string& node) const {
    if (!mark.empty()) return identity_of(node, name, bytes, mark);
    return object.substr(0, object.rfind('.'));
}

std::uint64_t Manifest::bytes() const {
    std::uint64_t out = 0;
    for (const BackupNode& node : nodes)
        for (const BackupFile& file : node.files) out += file.bytes;
    return out;
}

std::optional<std::uint64_t> Manifest::entries(const std::vector<std::string>& of_tables) const {
    std::uint64_t out = 0;
    for (const BackupTable& one : tables) {
        if (!of_tables.empty() && std::ranges::find(of_tables, one.name) == of_tables.end()) continue;
        for (const BackupNode& node : nodes) {
            if (!node.entries) return std::nullopt;
            if (const auto found = node.entries->find(one.id); found != node.entries->end()) out += found->second;
        }
    }
    return out;
}

const BackupTable* Manifest::table(std::string_view name) const {
    for (const BackupTable& one : tables)
        if (one.name == name) return &one;
    return nullptr;
}

Failure Manifest::without_table(const std::string& name) const {
    std::vector<std::string> there;
    for (const BackupTable& one : tables) there.push_back(one.name);
    Failure out = failed("backup " + id + " has no table " + name + "; it contains: " + name_list(there));
    out.exit = Exit::not_found;
    return out;
}

std::string manifest_text(const Manifest& manifest) {
    json::array tables, nodes;
    for (const BackupTable& table : manifest.tables) {
        json::object one = {{"id", table.id}, {"copies", table.copies}, {"settings", table.settings}};
        if (table.bytes_once) one["bytes_once"] = static_cast<std::int64_t>(*table.bytes_once);
        if (table.read_only) one["read_only"] = *table.read_only;
        tables.push_back(std::move(one));
    }
    for (const BackupNode& node : manifest.nodes) nodes.push_back(json_node(node));
    json::object out = {{mark, manifest_format},
                        {"version", manifest.version},
                        {"id", manifest.id},
                        {"cluster", manifest.cluster},
                        {"cluster_id", manifest.cluster_id},
                        {"began_us", manifest.began_us},
                        {"ended_us", manifest.ended_us},
                        {"missing", json::value_from(manifest.missing)},
                        {"tables", std::move(tables)},
                        {"nodes", std::move(nodes)}};
    if (!manifest.rights.empty()) out["rights"] = manifest.rights;
    if (!manifest.tokens.empty()) out["tokens"] = json::value_from(manifest.tokens);
    if (manifest.given_up) out["given_up"] = true;
    const std::string body = json::serialize(out) + "\n";
    return body + std::string(seal_begin) + kit::hex16(kit::hash64(body)) + "\"}\n";
}

bool is_broken(const std::string& text) {
    const auto manifest = manifest_from(text, "");
    return !manifest && manifest.failure().reason != later_format;
}

bool is_cut(const std::string& text) {
    const std::size_t end = text.find('\n');
    return end == std::string::npos ||
           text.size() != end + 1 + seal_begin.size() + 16 + std::string_view("\"}\n").size();
}

Result<Manifest> manifest_from(const std::string& text, const std::string& name) {
    if (text.empty()) return failed(name + " is empty, or it is missing and --from-command did not report an error");
    const std::string begin = "{\"" + std::string(mark) + "\":";
    if (!text.starts_with(begin))
        return failed(name + " is not a backup manifest: another program may have written it");
    const std::size_t end = text.find('\n');
    const Failure damaged = failed(name + " is damaged or incomplete: use another backup, or take a new one");
    boost::system::error_code error;
    const std::string_view body = std::string_view(text).substr(0, end + 1);
    const json::value value = json::parse(body, error);
    Manifest out;
    if (value.is_object()) out.version = text_in(value.get_object(), "version");
    const Failure too_new = failed(
        name + " was written by " + (out.version.empty() ? "a later release" : "ashlar " + escape(out.version)) +
            " in a format that ashlar " ASHLAR_VERSION " cannot read: use the version that wrote it or a later one",
        later_format);
    // The format is checked first, because a later one may have another kind of checksum.
    std::int64_t format = 0;
    std::from_chars(text.data() + begin.size(), text.data() + text.size(), format);
    if (format > manifest_format) return too_new;
    if (format != manifest_format || !value.is_object() ||
        text.substr(end + 1) != std::string(seal_begin) + kit::hex16(kit::hash64(body)) + "\"}\n")
        return damaged;
    const json::object& from = value.get_object();
    out.id = text_in(from, "id");
    out.cluster = text_in(from, "cluster");
    out.cluster_id = text_in(from, "cluster_id");
    out.given_up = from.contains("given_up");
    if (const json::value* rights = from.if_contains("rights"); rights != nullptr && rights->is_object())
        out.rights = rights->get_object();
    out.began_us = number_of(from, "began_us");
    out.ended_us = number_of(from, "ended_us");
    for (const json::value& one : list_of(from, "missing"))
        if (one.is_string()) out.missing.emplace_back(one.get_string());
    for (const json::value& one : list_of(from, "tokens"))
        if (one.is_string()) out.tokens.emplace_back(one.get_string());
    for (const json::value& one : list_of(from, "tables"))
        if (!one.is_object() || !parse_backup_table(one.get_object(), out.tables.emplace_back())) return damaged;
    for (const json::value& one : list_of(from, "nodes"))
        if (!one.is_object() || !parse_backup_node(one.get_object(), out.nodes.emplace_back())) return damaged;
    if (!is_plain_name(out.id)) return damaged;
    for (const BackupNode& node : out.nodes)
        if (node.form != "engine" && node.form != "entries") return too_new;
    return out;
}

std::string backup_id(std::int64_t began_us) {
    std::string out;
    for (char c : utc_time(began_us).substr(0, 19))
        if (c != '-' && c != ':') out += c == 'T' ? '-' : c;
    return out;
}

bool is_backup_id(std::string_view text) {
    const std::string form = backup_id(0);
    if (text.size() == form.size() + 9 && text[form.size()] == '-' &&
        text.find_first_not_of("0123456789abcdef", form.size() + 1) == std::string_view::npos)
        text = text.substr(0, form.size());
    return std::ranges::equal(text, form,
                              [](char is, char like) { return like == '-' ? is == '-' : is >= '0' && is <= '9'; });
}

std::string name_list(const std::vector<std::string>& names) {
    return escape(kit::joined(names));
}

std::vector<std::string> uncovered(const std::vector<BackupTable>& tables, std::size_t nodes_out) {
    std::vector<std::string> out;
    for (const BackupTable& table : tables)
        if (nodes_out >= static_cast<std::size_t>(table.copies)) out.push_back(table.name);
    return out;
}

}  // namespace ashlar::cli::backup
