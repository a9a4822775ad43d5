#include "host/log/audit_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <system_error>

#include <boost/json.hpp>

#include "host/files/descriptor.h"
#include "host/os/clocks.h"
#include "kit/quoted_name.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

/// Replaces non-ASCII bytes if the text is not valid UTF-8. JSON requires UTF-8, and parts of a line are untrusted
/// input.
std::string as_unicode(View text) {
    boost::system::error_code bad;
    std::string out(text);
    (void)boost::json::parse(boost::json::serialize(boost::json::string(out)), bad);
    for (char& c : out)
        if (bad && static_cast<unsigned char>(c) >= 0x80) c = '?';
    return out;
}

std::string audit_line(WallTime at, View node, View kind, View user, View text) {
    const boost::json::object line{{"time", iso_text(at)},
                                   {"node", as_unicode(node)},
                                   {"kind", kind},
                                   {"user", as_unicode(user)},
                                   {"text", as_unicode(text)}};
    return kit::escape_invisible(boost::json::serialize(line)) + "\n";
}

}  // namespace

/// Reopens the file for each batch, so that the file may be moved or deleted at any time.
class AuditFile::Outlet final : public LogOutlet {
public:
    Outlet(std::string path, Limits limits, std::shared_ptr<Condition> condition)
        : path_(std::move(path)), limits_(limits), condition_(std::move(condition)) {}
    std::size_t batch_bytes() const override { return std::size_t{64} * 1024; }
    bool write(View lines) override {
        condition_->busy_since_us.store(steady_now().us);
        const int failure = append(lines);
        condition_->failure.store(failure);
        condition_->busy_since_us.store(INT64_MAX);
        return failure == 0;
    }
    void check() override {
        std::error_code ignored;
        const bool is_there = std::filesystem::exists(path_, ignored);
        const std::string needed =
            is_there ? path_ : std::filesystem::absolute(path_, ignored).parent_path().string() + "/";
        const int failure = ::faccessat(AT_FDCWD, needed.c_str(), W_OK, AT_EACCESS) == 0 ? 0 : errno;
        condition_->failure.store(std::filesystem::is_directory(path_, ignored) ? EISDIR : failure);
    }

private:
    std::string older(unsigned steps) const { return steps == 0 ? path_ : kit::text(path_, ".", steps); }

    /// Appends the lines, rotating the file first if it is full. Returns an errno, or 0 on success.
    int append(View lines) const {
        struct stat facts {};
        const bool is_there = ::stat(path_.c_str(), &facts) == 0;
        const bool is_full = is_there && S_ISREG(facts.st_mode) && facts.st_size != 0 &&
                             static_cast<std::uint64_t>(facts.st_size) + lines.size() > limits_.file_bytes;
        for (unsigned steps = limits_.files - 1; is_full && steps > 0; --steps)
            if (std::rename(older(steps - 1).c_str(), older(steps).c_str()) != 0 && errno != ENOENT) return errno;
        const FileDescriptor file(::open(path_.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600));
        if (file.get() < 0) return errno;
        // Make a new file readable by auditors in its group, whatever the node's umask is.
        if (!is_there || is_full) (void)::fchmod(file.get(), 0640);
        const off_t before = is_there && !is_full ? facts.st_size : 0;
        while (!lines.empty()) {
            const ssize_t written = ::write(file.get(), lines.data(), lines.size());
            if (written >= 0) lines.remove_prefix(static_cast<std::size_t>(written));
            if (written >= 0 || errno == EINTR) continue;
            const int failure = errno;
            (void)!::ftruncate(file.get(), before);  // Remove a partly written line.
            return failure;
        }
        return ::fdatasync(file.get()) == 0 || errno == EINVAL ? 0 : errno;
    }

    const std::string path_;
    const Limits limits_;
    const std::shared_ptr<Condition> condition_;
};

AuditFile::AuditFile(std::string path, std::string node, std::shared_ptr<Meter> meter, Limits limits)
    : path_(std::move(path)),
      node_(std::move(node)),
      blocked_after_(limits.blocked),
      writer_(std::make_unique<Outlet>(path_, limits, condition_), std::move(meter),
              [name = node_](std::uint64_t lost) {
                  return audit_line(wall_now(), name, "gap", {},
                                    kit::text(lost, " lines are missing here: the file could not be written"));
              }) {}

void AuditFile::write(WallTime at, View kind, View user, View text) {
    writer_.write(audit_line(at, node_, kind, user, text));
}

std::string AuditFile::problem() const {
    if (condition_->busy_since_us.load() < steady_now().us - blocked_after_.us)
        return kit::text("the audit file ", path_,
                         " cannot be written (a write is blocked), so audit records go only to the node's log: "
                         "start the program that reads this pipe, or check the file's disk");
    const int failure = condition_->failure.load();
    if (failure == 0) return {};
    return kit::text(
        "the audit file ", path_, " cannot be written (", std::generic_category().message(failure),
        "), so audit records go only to the node's log: free some disk space or correct security.audit_file");
}

}  // namespace ashlar::host
