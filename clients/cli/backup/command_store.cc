#include "backup/command_store.h"

#include <charconv>
#include <sstream>

#include <unistd.h>

#include "common/child.h"

namespace ashlar::cli::backup {
namespace {

constexpr std::size_t pipe_piece_bytes = 256 * 1024;
constexpr std::size_t list_bytes_max = 256 * 1024 * 1024;

/// Commands that store or delete a file run in bash if it is installed, because its pipefail option reports the failure
/// of an earlier program in a pipeline, such as gpg in 'gpg -e | rclone rcat ...'.
Result<Child> run_shell(const std::string& command, const std::string& file, Child::Pipes pipes) {
    static const bool has_bash = ::access("/bin/bash", X_OK) == 0;
    std::vector<std::string> words = {"/bin/sh", "-c", command};
    if (has_bash && pipes == Child::Pipes::in) words = {"/bin/bash", "--posix", "-o", "pipefail", "-c", command};
    return Child::start(words, {{"ASHLAR_BACKUP_FILE", file}}, pipes);
}

/// The message names the command by its option, because the command line may contain secrets.
Failure ended(const std::string& option, const std::string& file, const Child& child) {
    return failed("the " + option + " program ended " + child.how() +
                  (file.empty() ? "" : " (ASHLAR_BACKUP_FILE=" + file + ")"));
}

class FileToCommand final : public StoredFile {
public:
    FileToCommand(Child child, std::string name) : child_(std::move(child)), name_(std::move(name)) {}
    Result<Done> write(std::string_view bytes) override {
        if (child_.write(bytes)) return Done{};
        return child_.finish() ? failed("the --to-command program did not read all of " + name_)
                               : ended("--to-command", name_, child_);
    }
    Result<Done> finish() override {
        if (child_.finish()) return Done{};
        return ended("--to-command", name_, child_);
    }

private:
    Child child_;
    std::string name_;
};

}  // namespace

StoredName listed(std::string_view line) {
    while (!line.empty() && (line.back() == '\r' || line.back() == ' ')) line.remove_suffix(1);
    // Without a separator, find_last_of() returns npos, and npos + 1 wraps to 0.
    const std::size_t begin = line.find_last_of(" \t;") + 1;
    const std::string_view name = line.substr(begin);
    std::string_view before = line.substr(0, begin);
    while (!before.empty() && (before.back() == ' ' || before.back() == '\t' || before.back() == ';'))
        before.remove_suffix(1);
    const std::string_view number = before.substr(before.find_last_of(" \t;") + 1);
    // Some programs list whole paths.
    StoredName out{std::string(name.substr(name.rfind('/') + 1)), {}};
    std::uint64_t bytes = 0;
    const auto [end, error] = std::from_chars(number.data(), number.data() + number.size(), bytes);
    if (!number.empty() && error == std::errc{} && end == number.data() + number.size()) out.bytes = bytes;
    return out;
}

Result<std::optional<std::vector<StoredName>>> CommandStore::names() {
    if (place_.list.empty()) return std::optional<std::vector<StoredName>>();
    auto child = run_shell(place_.list, "", Child::Pipes::out);
    if (!child) return child.failure();
    std::string text;
    for (std::string piece; !(piece = child->read(pipe_piece_bytes)).empty() && text.size() < list_bytes_max;)
        text += piece;
    if (!child->finish()) {
        Failure why = ended("--list-command", "", *child);
        why.sentence += ". If this is the first backup, create the destination first, for example with rclone mkdir";
        return why;
    }
    std::vector<StoredName> out;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) out.push_back(listed(line));
    return std::optional(std::move(out));
}

Result<std::unique_ptr<StoredFile>> CommandStore::write(const std::string& name) {
    auto child = run_shell(place_.write, name, Child::Pipes::in);
    if (!child) return child.failure();
    return std::unique_ptr<StoredFile>(std::make_unique<FileToCommand>(std::move(*child), name));
}

Result<Done> CommandStore::read(const std::string& name, const ChunkHandler& on_chunk) {
    if (place_.read.empty()) return misused("reading " + name + " requires --from-command");
    auto child = run_shell(place_.read, name, Child::Pipes::out);
    if (!child) return child.failure();
    while (child->readable()) {
        const std::string piece = child->read(pipe_piece_bytes);
        if (piece.empty()) break;
        if (auto handled = on_chunk(piece); !handled) return handled;
    }
    if (child->finish()) return Done{};
    Failure why = ended("--from-command", name, *child);
    why.exit = Exit::unreachable;
    return why;
}

Result<Done> CommandStore::remove(const std::string& name) {
    if (place_.remove.empty()) return misused("removing " + name + " requires --delete-command");
    auto child = run_shell(place_.remove, name, Child::Pipes::in);
    if (!child) return child.failure();
    child->close_in();
    if (child->finish()) return Done{};
    return ended("--delete-command", name, *child);
}

}  // namespace ashlar::cli::backup
