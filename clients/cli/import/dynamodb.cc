#include "import/dynamodb.h"

#include <algorithm>
#include <filesystem>
#include <fstream>

#include <boost/json.hpp>

namespace ashlar::cli::import {
namespace {

namespace json = boost::json;
namespace fs = std::filesystem;

bool append_attribute(const json::value& attribute, std::string& out);

bool append_string(const json::value& value, std::string& out) {
    out += json::serialize(value);
    return value.is_string();
}

bool append_number(const json::value& value, std::string& out) {
    if (!value.is_string()) return false;
    boost::system::error_code error;
    out += value.get_string();
    return json::parse(value.get_string(), error).is_number();
}

bool append_array(const json::value& value, bool (*append)(const json::value&, std::string&), std::string& out) {
    if (!value.is_array()) return false;
    out += '[';
    for (const json::value& element : value.get_array()) {
        if (&element != value.get_array().begin()) out += ',';
        if (!append(element, out)) return false;
    }
    out += ']';
    return true;
}

bool append_attribute(const json::value& attribute, std::string& out) {
    if (!attribute.is_object() || attribute.get_object().size() != 1) return false;
    const std::string_view type = attribute.get_object().begin()->key();
    const json::value& value = attribute.get_object().begin()->value();
    if (type == "S" || type == "B") return append_string(value, out);
    if (type == "N") return append_number(value, out);
    if (type == "SS" || type == "BS") return append_array(value, append_string, out);
    if (type == "NS") return append_array(value, append_number, out);
    if (type == "L") return append_array(value, append_attribute, out);
    if (type == "M") return value.is_object() && append_plain_item(value.get_object(), out);
    out += type == "NULL" ? "null" : json::serialize(value);
    return (type == "NULL" || type == "BOOL") && value.is_bool();
}

std::optional<std::uint64_t> item_count(const json::value& entry) {
    const json::value* count = entry.is_object() ? entry.get_object().if_contains("itemCount") : nullptr;
    if (count == nullptr || !count->is_int64()) return std::nullopt;
    return static_cast<std::uint64_t>(count->get_int64());
}

/// Returns null if the file is missing or is not JSON.
json::value parsed_file(const fs::path& path) {
    std::string text;
    std::getline(std::ifstream(path), text, '\0');
    boost::system::error_code error;
    return json::parse(text, error);
}

Failure incremental_export(const fs::path& directory) {
    return failed(directory.string() +
                  " is an incremental DynamoDB export, which has only changes: import a full export");
}

Result<Done> compare_with_summary(const std::vector<DataFile>& files, const fs::path& summary) {
    const std::optional<std::uint64_t> all = item_count(parsed_file(summary));
    std::uint64_t listed = 0;
    for (const DataFile& file : files) listed += file.items.value_or(0);
    if (!all || *all == listed) return Done{};
    return failed("the export is incomplete: " + summary.string() + " counts " + std::to_string(*all) +
                  " items, but the files of its manifest have " + std::to_string(listed));
}

/// Each line of the manifest describes one data file. A file may have been decompressed since.
Result<std::vector<DataFile>> listed_files(const fs::path& manifest, const fs::path& data) {
    std::ifstream lines(manifest);
    if (!lines) return cannot("open", manifest.string());
    std::vector<DataFile> out;
    for (std::string line; std::getline(lines, line);) {
        if (line.find_first_not_of(" \t\r") == std::string::npos) continue;
        boost::system::error_code error;
        const json::value entry = json::parse(line, error);
        const json::value* key = entry.is_object() ? entry.get_object().if_contains("dataFileS3Key") : nullptr;
        if (key == nullptr || !key->is_string())
            return failed(manifest.string() + " is not the manifest of a DynamoDB export");
        const fs::path listed = std::string(key->get_string());
        // Incremental exports share one data directory, whereas that of a full export lies below its ID.
        if (listed.parent_path().parent_path().filename() == "AWSDynamoDB")
            return incremental_export(manifest.parent_path());
        const fs::path file = data / listed.filename();
        const fs::path unpacked = fs::path(file).replace_extension();
        std::error_code missing;
        if (!fs::exists(file, missing) && !fs::exists(unpacked, missing))
            return failed("the export is incomplete: " + manifest.string() + " lists " + file.string() +
                          ", which does not exist");
        out.push_back({fs::exists(file, missing) ? file : unpacked, item_count(entry)});
    }
    if (auto same = compare_with_summary(out, manifest.parent_path() / "manifest-summary.json"); !same)
        return same.failure();
    return out;
}

std::vector<DataFile> found_files(const fs::path& data) {
    std::vector<DataFile> out;
    std::error_code error;
    for (fs::directory_iterator at(data, error), end; !error && at != end; at.increment(error))
        if (const std::string name = at->path(); name.ends_with(".json.gz") || name.ends_with(".ion.gz"))
            out.push_back({name});
    if (error) out.clear();
    return out;
}

}  // namespace

Result<std::vector<DataFile>> dynamodb_files(const std::string& directory) {
    std::error_code error;
    const fs::path given = fs::canonical(directory, error);
    // An incremental export has a manifest, but its data files are elsewhere.
    const bool is_top = fs::is_directory(given / "data", error) ||
                        (fs::exists(given / "manifest-files.json", error) && found_files(given).empty());
    const fs::path data = is_top ? given / "data" : given;
    const json::value summary = parsed_file(data.parent_path() / "manifest-summary.json");
    const json::value* type = summary.is_object() ? summary.get_object().if_contains("exportType") : nullptr;
    if (type != nullptr && *type == "INCREMENTAL_EXPORT") return incremental_export(data.parent_path());
    const fs::path manifest = data.parent_path() / "manifest-files.json";
    const bool has_manifest = data.filename() == "data" && fs::exists(manifest, error);
    auto out = has_manifest ? listed_files(manifest, data) : Result<std::vector<DataFile>>(found_files(data));
    if (!out) return out;
    if (out->empty())
        return failed(directory +
                      " is a directory, but not a DynamoDB export: name a file, or the directory that contains "
                      "manifest-files.json. To import several files, pipe them through cat");
    if (out->front().path.ends_with(".ion.gz") || out->front().path.ends_with(".ion")) return ion_export(directory);
    std::ranges::sort(*out, {}, &DataFile::path);
    return out;
}

bool is_ion(std::string_view head) {
    return head.starts_with("$ion_1_0") || head.starts_with(std::string_view("\xE0\x01\x00\xEA", 4));
}

Failure ion_export(const std::string& path) {
    return failed(path + " is in the format Amazon Ion: export the table as DynamoDB JSON");
}

const json::object* dynamodb_item(const json::object& object) {
    const json::value* item = object.size() == 1 ? object.if_contains("Item") : nullptr;
    return item == nullptr ? nullptr : item->if_object();
}

std::optional<Refusal> other_dynamodb_output(const json::object& object) {
    if (object.contains("Metadata") && object.contains("Keys"))
        return Refusal{"a change from an incremental DynamoDB export: import a full export", ""};
    if (object.contains("dataFileS3Key") || object.contains("manifestFilesS3Key"))
        return Refusal{"the manifest of a DynamoDB export: import the directory that contains it", ""};
    if (object.contains("Items") && object.contains("ScannedCount"))
        return Refusal{"the output of aws dynamodb scan: pipe it through jq -c '.Items[] | {Item: .}'", ""};
    return std::nullopt;
}

bool append_plain_item(const json::object& attributes, std::string& out) {
    out += '{';
    for (const auto& attribute : attributes) {
        if (&attribute != attributes.begin()) out += ',';
        out += json::serialize(attribute.key()) + ':';
        if (!append_attribute(attribute.value(), out)) return false;
    }
    out += '}';
    return true;
}

}  // namespace ashlar::cli::import
