#include "keys/folder_files.h"

#include <fstream>
#include <memory>
#include <sstream>

#include "output/output_file.h"

namespace ashlar::cli::keys {
namespace {

constexpr mode_t readable_by_all = 0644;

}  // namespace

Result<Done> write_all(const std::string& directory, const std::vector<NewFile>& all) {
    std::vector<std::unique_ptr<OutputFile>> files;
    for (const NewFile& one : all) {
        const std::string path = directory + "/" + one.name;
        if (one.text.empty()) return failed("cannot write " + path + ": OpenSSL returned no data");
        auto file = OutputFile::open(path);
        if (!file) return file.failure();
        if (auto done = (*file)->write(one.text); !done) return done;
        if (auto done = (*file)->sync(); !done) return done;
        files.push_back(std::move(*file));
    }
    for (const auto& file : files)
        if (auto done = file->finish(); !done) return done;
    // Errors are ignored, because many network and USB file systems do not support permissions.
    for (const NewFile& one : all)
        if (one.is_public) static_cast<void>(::chmod((directory + "/" + one.name).c_str(), readable_by_all) == 0);
    return Done{};
}

Result<std::string> text_of(const std::string& path) {
    std::ifstream file(path, std::ios::binary);
    std::ostringstream text;
    if (!file || !(text << file.rdbuf())) return cannot("read", path);
    return text.str();
}

}  // namespace ashlar::cli::keys
