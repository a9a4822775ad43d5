// The layout on the disk.
#include <filesystem>
#include <fstream>
#include <sstream>

#include <unistd.h>

#include "keys/key_folder.h"
#include "output/byte_text.h"
#include "playground/layout.h"

namespace ashlar::cli::play {
namespace {

namespace files = std::filesystem;

constexpr const char* layout_file = "/playground.json";
constexpr const char* operator_folder = "/client-admin";

std::string folder_of(const std::string& program) {
    return files::path(program).parent_path().string();
}

/// What a shell needs to speak to this cluster.
std::string environment_of(const Layout& layout, const std::string& client) {
    std::string out = "export ASHLAR_ENDPOINTS=" + quoted_word(all_endpoints(layout, &NodePlace::clients)) + "\n";
    out += "export ASHLAR_ADMIN=" + quoted_word(all_endpoints(layout, &NodePlace::admin)) + "\n";
    out += "export ASHLAR_TABLE=";
    out += table_name;
    out += "\nexport PLAYGROUND=" + quoted_word(layout.directory) + "\n";
    if (!layout.keys.empty()) {
        const std::string directory = quoted_word(layout.keys + operator_folder);
        out += "export ASHLAR_TLS_DIR=" + directory + "\n";
        out += "export ASHLAR_KEYS=" + directory + "\n";  // the only name that older client libraries read
        out += "unset ASHLAR_TLS_BUNDLE\n";               // which would take precedence
    }
    for (const std::string& folder : {folder_of(layout.program), folder_of(client)}) {
        if (!folder.empty()) out += "PATH=" + quoted_word(folder) + ":$PATH\n";
    }
    return out + "export PATH\n";
}

bool write(const std::string& path, const std::string& text) {
    std::ofstream file(path, std::ios::binary | std::ios::trunc);
    return static_cast<bool>(file << text << std::flush);
}

/// Those that are there stay.
Result<Done> make_keys(const Layout& layout) {
    constexpr int days = 365;
    const bool is_new = ::access((layout.keys + "/authority.key").c_str(), F_OK) != 0;
    auto folder = is_new ? keys::KeyFolder::create(layout.keys, layout.cluster) : keys::KeyFolder::open(layout.keys);
    if (!folder) return folder.failure();
    if (::access((layout.keys + operator_folder).c_str(), F_OK) != 0)
        if (auto issued = folder->issue({keys::Role::client, {}, "admin", {}, days}); !issued) return issued.failure();
    for (const NodePlace& node : layout.nodes) {
        if (::access((layout.keys + "/node-" + node.name + ".pem").c_str(), F_OK) == 0) continue;
        const std::vector<std::string> addresses{node.clients.host, "localhost"};
        auto issued = folder->issue({keys::Role::node, {}, node.name, addresses, days});
        if (!issued) return issued.failure();
    }
    return Done{};
}

}  // namespace

std::shared_ptr<const TlsKeys> operator_keys(const Layout& layout) {
    if (layout.keys.empty()) return nullptr;
    auto read = TlsKeys::read(layout.keys + operator_folder, tls_option);
    return read ? *read : nullptr;
}

Result<Done> write_layout(const Layout& layout, const std::vector<std::pair<std::string, std::string>>& settings) {
    if (!layout.keys.empty())
        if (auto made = make_keys(layout); !made) return made;
    std::error_code bad;
    for (const NodePlace& node : layout.nodes) {
        files::create_directories(node.directory, bad);
        if (bad) return failed("cannot create " + node.directory + ": " + bad.message());
        if (!write(node.config, config_of(layout, node, settings))) return cannot("write", node.config);
    }
    files::path client = files::read_symlink("/proc/self/exe", bad);
    std::string env = layout.directory + "/env", all = layout.directory + layout_file;
    if (!write(env, environment_of(layout, client.string()))) return cannot("write", env);
    if (!write(all, boost::json::serialize(json_layout(layout)) + "\n")) return cannot("write", all);
    return Done{};
}

std::vector<std::string> put_edits_aside(const Layout& layout) {
    std::vector<std::string> out;
    std::error_code none;
    const auto written = files::last_write_time(layout.directory + layout_file, none);
    if (none) return out;
    for (const NodePlace& node : layout.nodes) {
        const auto changed = files::last_write_time(node.config, none);
        if (none || changed <= written) continue;
        const std::string aside = node.config + ".old";
        files::rename(node.config, aside, none);
        if (!none) out.push_back(aside);
    }
    return out;
}

Result<std::optional<Layout>> read_layout(const std::string& directory) {
    std::ifstream file(directory + layout_file, std::ios::binary);
    if (!file) return std::optional<Layout>();
    std::ostringstream text;
    text << file.rdbuf();
    boost::system::error_code bad;
    auto value = boost::json::parse(text.str(), bad);
    auto layout = bad ? std::nullopt : parse_layout(value);
    if (!layout) return failed(directory + layout_file + " is not a valid playground file: choose another directory");
    // It may have been moved since.
    if (layout->directory != directory)
        return failed(directory + " was created as " + layout->directory +
                      " and cannot be used from a different path: move it back");
    return layout;
}

}  // namespace ashlar::cli::play
