#include "import/input.h"

#include <array>
#include <cerrno>
#include <climits>
#include <cstdlib>

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/signals.h"
#include "import/unpack.h"

namespace ashlar::cli::import {
namespace {

constexpr std::size_t head_bytes = 64 * 1024;

/// FNV-1a: tells files apart, not against malice.
std::uint64_t fnv(std::string_view bytes) {
    std::uint64_t out = 14695981039346656037u;
    for (char c : bytes) out = (out ^ static_cast<unsigned char>(c)) * 1099511628211u;
    return out;
}

}  // namespace

std::string guess_format(std::string_view file) {
    std::string name(file.substr(file.rfind('/') == std::string_view::npos ? 0 : file.rfind('/') + 1));
    std::string lower = name;
    for (char& c : lower) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    for (std::string_view packed : {".gz", ".zst"}) {
        if (lower.ends_with(packed)) lower.resize(lower.size() - packed.size());
    }
    name.resize(lower.size());
    for (std::string_view end : {".json", ".jsonl", ".ndjson"}) {
        if (lower.ends_with(end)) return "json";
    }
    if (lower.ends_with(".csv") || lower.ends_with(".tsv")) return "csv";
    for (std::string_view whole : {"status", "available", "Packages", "Sources", "control"}) {
        if (name == whole || name.ends_with("_" + std::string(whole)) || name.ends_with("." + std::string(whole)))
            return "control";
    }
    return "";
}

std::string format_of(std::string_view head) {
    const auto first = head.find_first_not_of(" \t\r\n");
    if (first == std::string_view::npos) return "";
    if (head[first] == '{' || head[first] == '[') return "json";
    const bool control =
        head.substr(first).starts_with("Package: ") || head.find("\nPackage: ") != std::string_view::npos;
    return control ? "control" : "";
}

Result<std::unique_ptr<Input>> Input::open(const std::string& file) {
    bool standard = file == "-";
    int descriptor = standard ? ::dup(STDIN_FILENO) : ::open(file.c_str(), O_RDONLY | O_CLOEXEC);
    if (descriptor < 0) return cannot("open", standard ? "standard input" : file);
    std::unique_ptr<Input> out(new Input(descriptor, standard ? "standard input" : file));
    struct stat facts {};
    if (::fstat(descriptor, &facts) != 0) return cannot("inspect", out->file_);
    if (S_ISDIR(facts.st_mode)) {
        auto parts = dynamodb_files(file);
        if (!parts) return parts.failure();
        out->parts_ = std::move(*parts);
        out->regular_ = true;
        return out;
    }
    out->regular_ = S_ISREG(facts.st_mode) && !standard;
    out->size_ = S_ISREG(facts.st_mode) ? static_cast<std::uint64_t>(facts.st_size) : 0;
    out->changed_ns_ = facts.st_mtim.tv_sec * 1'000'000'000 + facts.st_mtim.tv_nsec;
    return out;
}

Input::~Input() {
    ::close(descriptor_);
}

Result<Done> Input::check_parts() const {
    for (const DataFile& file : parts_) {
        const auto part = open(file.path);
        if (!part) return part.failure();
        Lines lines(unpacked((*part)->source()).source, head_bytes);
        std::uint64_t items = 0;
        for (Line line; lines.next(line);) items += line.content().empty() ? 0 : 1;
        if (!lines.trouble().empty()) return failed("cannot read " + file.path + ": " + lines.trouble());
        if (items != file.items.value_or(items))
            return failed("the export is incomplete: " + file.path + " has " + std::to_string(items) +
                          " items, but the manifest says " + std::to_string(*file.items));
    }
    return Done{};
}

ByteSource Input::source_of_parts() const {
    return [parts = parts_, next = std::size_t{0}, part = std::shared_ptr<Input>(), text = ByteSource()](
               char* into, std::size_t size) mutable -> std::ptrdiff_t {
        if (!text) {
            if (next == parts.size()) return 0;
            auto opened = open(parts[next++].path);
            if (!opened) return -1;
            part = std::move(*opened);
            text = unpacked(part->source()).source;
        }
        if (const std::ptrdiff_t got = text(into, size); got != 0) return got;
        text = nullptr;
        *into = '\n';
        return 1;
    };
}

ByteSource Input::source() const {
    if (is_export()) return source_of_parts();
    return [descriptor = descriptor_](char* into, std::size_t size) -> std::ptrdiff_t {
        if (wait_readable(descriptor)) return ::read(descriptor, into, size);
        errno = ECANCELED;
        return -1;
    };
}

bool Input::is_ready(std::chrono::milliseconds within) const {
    pollfd more{descriptor_, POLLIN, 0};
    return ::poll(&more, 1, static_cast<int>(within.count())) == 1;
}

Result<std::string> Input::identity() const {
    std::string of_parts;
    for (const DataFile& file : parts_) {
        const auto part = open(file.path);
        const auto one = part ? (*part)->identity() : Result<std::string>(part.failure());
        if (!one) return one.failure();
        of_parts += *one;
    }
    if (is_export()) return "export " + std::to_string(fnv(of_parts));
    std::string head(head_bytes, '\0');
    ssize_t got = ::pread(descriptor_, head.data(), head.size(), 0);
    if (got < 0) return cannot("read", file_);
    head.resize(static_cast<std::size_t>(got));
    std::array<char, PATH_MAX> whole{};
    const char* path = ::realpath(file_.c_str(), whole.data());
    return std::string(path != nullptr ? path : file_.c_str()) + " size " + std::to_string(size_) + " changed " +
           std::to_string(changed_ns_) + " head " + std::to_string(fnv(head));
}

}  // namespace ashlar::cli::import
