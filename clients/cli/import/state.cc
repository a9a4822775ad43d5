#include "import/state.h"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "output/byte_text.h"
#include "output/json_output.h"
#include "output/output_file.h"

namespace ashlar::cli::import {
namespace {

namespace json = boost::json;
constexpr const char* mark = "ashlar_import";
constexpr int state_version = 2;
constexpr std::size_t state_bytes_max = 4 * 1024 * 1024;

std::optional<std::uint64_t> unsigned_of(const json::object& from, std::string_view name) {
    const json::value* value = from.if_contains(name);
    if (value == nullptr || !value->is_int64() || value->get_int64() < 0) return std::nullopt;
    return static_cast<std::uint64_t>(value->get_int64());
}

Failure note_trouble(const char* what, const std::string& path) {
    return failed(std::string("cannot ") + what + " " + path + ": " + std::strerror(errno) +
                  " (use --state to choose another file)");
}

std::vector<std::string> texts_of(const json::object& from, std::string_view name) {
    std::vector<std::string> out;
    const json::value* list = from.if_contains(name);
    if (list == nullptr || !list->is_array()) return out;
    for (const json::value& one : list->get_array())
        if (one.is_string()) out.emplace_back(one.get_string());
    return out;
}

}  // namespace

Place::Same Place::same(const Place& other) const {
    if (cluster != other.cluster || table != other.table) return Same::no;
    const bool shared = std::any_of(nodes.begin(), nodes.end(), [&](const std::string& node) {
        return std::find(other.nodes.begin(), other.nodes.end(), node) != other.nodes.end();
    });
    if (!shared && !(nodes.empty() && other.nodes.empty())) return Same::no;
    if (!table_id || !other.table_id) return Same::open;
    return *table_id == *other.table_id ? Same::yes : Same::no;
}

std::string state_text(const State& state) {
    json::object out = {{mark, state_version},
                        {"identity", state.identity},
                        {"cluster", state.place.cluster},
                        {"nodes", json::value_from(state.place.nodes)},
                        {"table", state.place.table},
                        {"offset", static_cast<std::int64_t>(state.offset)},
                        {"line", static_cast<std::int64_t>(state.line)},
                        {"last_key_base64", to_base64(state.last_key)},
                        {"stored", state.tally.stored},
                        {"refused", json_reasons(state.tally.refused)}};
    if (state.place.table_id) out["table_id"] = *state.place.table_id;
    return json::serialize(out) + "\n";
}

std::optional<State> state_from(std::string_view text) {
    boost::system::error_code error;
    json::value value = json::parse(text, error);
    if (error || !value.is_object()) return std::nullopt;
    const json::object& object = value.get_object();
    auto version = unsigned_of(object, mark), offset = unsigned_of(object, "offset");
    auto line = unsigned_of(object, "line"), stored = unsigned_of(object, "stored");
    auto last_key = from_base64(text_in(object, "last_key_base64"));
    if (version != state_version || !offset || !line || !stored || !last_key) return std::nullopt;
    State out;
    out.identity = text_in(object, "identity");
    out.place.cluster = text_in(object, "cluster");
    out.place.table = text_in(object, "table");
    out.place.nodes = texts_of(object, "nodes");
    if (auto id = unsigned_of(object, "table_id")) out.place.table_id = static_cast<std::int64_t>(*id);
    out.offset = *offset;
    out.line = *line;
    out.last_key = *last_key;
    out.tally.stored = static_cast<std::int64_t>(*stored);
    if (const json::value* refused = object.if_contains("refused")) out.tally.refused = reasons_from(*refused);
    return out;
}

Result<NoteFile> NoteFile::open(const std::string& path) {
    NoteFile out;
    struct stat facts {};
    if (::stat(path.c_str(), &facts) != 0) {
        if (errno != ENOENT) return note_trouble("read", path);
        out.path_ = path;
        return out;
    }
    if (!S_ISREG(facts.st_mode)) return out;
    std::error_code bad;
    out.path_ = std::filesystem::canonical(path, bad).string();
    std::ifstream file(path, std::ios::binary);
    if (!file || bad) return note_trouble("read", path);
    std::string text(std::min<std::size_t>(static_cast<std::size_t>(facts.st_size), state_bytes_max), '\0');
    file.read(text.data(), static_cast<std::streamsize>(text.size()));
    text.resize(static_cast<std::size_t>(file.gcount()));
    if (!text.empty() && !text.starts_with("{\"" + std::string(mark) + "\":")) {
        return failed(
            path + " exists and is not a progress file, so it was left unchanged (use --state to choose another file)");
    }
    out.is_ours_ = !text.empty();
    out.noted_ = state_from(text);
    return out;
}

Result<Done> NoteFile::save(const State& state) {
    if (path_.empty()) return Done{};
    std::string beside = path_ + ".XXXXXX";
    const int descriptor = ::mkostemp(beside.data(), O_CLOEXEC);
    if (!replace_file(descriptor, beside, path_, state_text(state), Durability::cached))
        return note_trouble("write", path_);
    is_ours_ = true;
    return Done{};
}

void NoteFile::remove() {
    if (is_ours_) ::unlink(path_.c_str());
    is_ours_ = false;
}

}  // namespace ashlar::cli::import
