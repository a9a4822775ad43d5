#include "output/output.h"

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstdlib>
#include <cstring>

#include <fcntl.h>
#include <linux/sockios.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/signals.h"
#include "host/security/misplaced_tokens.h"
#include "output/columns.h"

namespace ashlar::cli {
namespace {

constexpr std::size_t buffer_bytes = 64 * 1024;

/// Returns the terminal's width in columns, or `otherwise` if that is unknown or the descriptor is not a terminal.
std::size_t width_of(int descriptor, std::size_t otherwise) {
    winsize window{};
    return ioctl(descriptor, TIOCGWINSZ, &window) == 0 && window.ws_col > 0 ? window.ws_col : otherwise;
}

bool may_colour() {
    const char* none = std::getenv("NO_COLOR");
    if (none != nullptr && *none != '\0') return false;
    const char* terminal = std::getenv("TERM");
    return terminal != nullptr && std::string_view(terminal) != "dumb";
}

bool may_stall(int descriptor) {
    struct stat facts {};
    return ::fstat(descriptor, &facts) == 0 &&
           (S_ISFIFO(facts.st_mode) || S_ISSOCK(facts.st_mode) || isatty(descriptor) == 1);
}

/// Waits until a write of PIPE_BUF bytes would not block. Returns false if the command has run out of time first.
bool wait_writable(int descriptor) {
    pollfd output{descriptor, POLLOUT, 0};
    while (::poll(&output, 1, 100) <= 0)
        if (out_of_time()) return false;
    return true;
}

/// Returns the number of bytes that the reader of a pipe or socket has not consumed yet. Over TCP, bytes count as
/// consumed once the reader's machine has acknowledged them.
int unread_bytes(int descriptor, bool is_socket) {
    int unread = 0;
    return ::ioctl(descriptor, is_socket ? SIOCOUTQ : FIONREAD, &unread) == 0 ? unread : 0;
}

/// Whether the reader closed the socket with bytes unread. Such bytes vanish from the count of unread_bytes(), so only
/// POLLERR reveals the loss.
bool has_discarded_bytes(int socket) {
    pollfd output{socket, 0, 0};
    return ::poll(&output, 1, 0) > 0 && (output.revents & POLLERR) != 0;
}

}  // namespace

int write_all(int descriptor, std::string_view bytes) {
    const bool is_cautious = are_interrupts_watched() && may_stall(descriptor);
    for (bool waits = is_cautious; !bytes.empty();) {
        if (waits && !wait_writable(descriptor)) return errno = EINTR;
        const std::size_t count = is_cautious ? std::min<std::size_t>(bytes.size(), PIPE_BUF) : bytes.size();
        const ssize_t wrote = ::write(descriptor, bytes.data(), count);
        if (wrote < 0 && errno != EINTR && errno != EAGAIN) return errno;
        waits = is_cautious || wrote < 0;
        if (wrote > 0) bytes.remove_prefix(static_cast<std::size_t>(wrote));
    }
    return 0;
}

void hold_standard_descriptors() {
    for (int number = STDIN_FILENO; number <= STDERR_FILENO; ++number) {
        if (::fcntl(number, F_GETFD) >= 0) continue;
        // Occupy the closed descriptor, so that no other file gets its number; open() returns the lowest free one.
        // Writes to an O_PATH descriptor still fail, whereas /dev/null would accept them.
        (void)::open("/", O_PATH);
    }
}

Output::Output() : out_terminal_(isatty(STDOUT_FILENO) == 1), error_terminal_(isatty(STDERR_FILENO) == 1) {
    colour_ = out_terminal_ && may_colour();
}

void Output::raw(std::string_view bytes) {
    if (gone_ || !trouble_.empty()) return;
    buffer_ += bytes;
    if (buffer_.size() >= buffer_bytes) flush();
}

void Output::line(std::string_view text) {
    raw(text);
    raw("\n");
}

void Output::flush() {
    if (buffer_.empty()) return;
    int error = write_all(STDOUT_FILENO, buffer_);
    buffer_.clear();
    if (error == EPIPE || error == ECONNRESET) {
        gone_ = true;
    } else if (error == EINTR) {
        was_abandoned_ = true;
        trouble_ = "interrupted while the reader of standard output was not reading, so the output is incomplete";
    } else if (error != 0) {
        trouble_ = std::string("cannot write to standard output: ") + std::strerror(error);
    }
}

bool Output::deliver() {
    flush();
    struct stat facts {};
    if (gone_ || !trouble_.empty() || ::fstat(STDOUT_FILENO, &facts) != 0) return false;
    if (S_ISREG(facts.st_mode) && ::fdatasync(STDOUT_FILENO) != 0 && errno != EINVAL)
        trouble_ = std::string("cannot write to standard output: ") + std::strerror(errno);
    const bool is_socket = S_ISSOCK(facts.st_mode);
    while (is_socket || S_ISFIFO(facts.st_mode)) {
        // Check for the reader's exit first, so that one that reads everything and then exits counts as a success.
        const bool was_gone = check_gone();
        if (unread_bytes(STDOUT_FILENO, is_socket) == 0) break;
        if ((was_gone && !is_socket) || (is_socket && has_discarded_bytes(STDOUT_FILENO)) || out_of_time())
            return false;
        ::poll(nullptr, 0, 5);
    }
    if (is_socket && has_discarded_bytes(STDOUT_FILENO)) return !check_gone();
    return trouble_.empty();
}

void Output::end_incomplete_line() {
    struct stat facts {};
    if (::fstat(STDOUT_FILENO, &facts) != 0 || !S_ISREG(facts.st_mode)) return;
    const bool appends = (::fcntl(STDOUT_FILENO, F_GETFL) & O_APPEND) != 0;
    const off_t end = appends ? facts.st_size : ::lseek(STDOUT_FILENO, 0, SEEK_CUR);
    // Reopen the file to read its last byte, because standard output is usually open for writing only.
    const int file = end > 0 ? ::open("/proc/self/fd/1", O_RDONLY | O_CLOEXEC) : -1;
    if (file < 0) return;
    char last = '\n';
    if (::pread(file, &last, 1, end - 1) == 1 && last != '\n') raw("\n");
    ::close(file);
}

bool Output::check_gone() {
    pollfd output{STDOUT_FILENO, 0, 0};
    if (::poll(&output, 1, 0) > 0 && (output.revents & (POLLERR | POLLHUP)) != 0) gone_ = true;
    return gone_;
}

void Output::complain(std::string_view text) {
    remark("ashlar: " + host::redact_tokens(text));
}

void Output::remark(std::string_view text) {
    flush();
    progress("");
    // A failure to write to standard error cannot be reported.
    static_cast<void>(write_all(STDERR_FILENO, std::string(text) + "\n"));
}

void Output::progress(std::string_view text) {
    if (!error_terminal_ || (text.empty() && progress_width_ == 0)) return;
    // The last column stays free, because some terminals wrap there. Old text is cleared with spaces, because not every
    // terminal supports escape codes.
    const std::string shown = broken_into(text, std::max<std::size_t>(width_of(STDERR_FILENO, 80), 2) - 1).front();
    const std::size_t width = shown_width(shown);
    std::string line = "\r" + shown;
    if (progress_width_ > width) line += std::string(progress_width_ - width, ' ') + "\r" + shown;
    static_cast<void>(write_all(STDERR_FILENO, line));
    progress_width_ = width;
    note_line(width > 0);
}

std::size_t Output::width() const {
    return width_of(STDOUT_FILENO, 100);
}

std::string Output::paint(Colour colour, std::string_view text) const {
    static constexpr const char* codes[] = {"0", "1", "2", "32", "33", "31"};
    if (!colour_ || colour == Colour::plain) return std::string(text);
    return std::string("\x1b[") + codes[static_cast<int>(colour)] + "m" + std::string(text) + "\x1b[0m";
}

std::size_t shown_width(std::string_view text) {
    std::size_t width = 0;
    for (char c : text) width += (static_cast<unsigned char>(c) & 0xC0) != 0x80 ? 1 : 0;
    return width;
}

void Grid::print(Output& out) const {
    std::vector<std::size_t> widths;
    for (const auto& row : rows_) {
        if (row.size() > widths.size()) widths.resize(row.size());
        for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], shown_width(row[i]));
    }
    for (std::size_t r = 0; r < rows_.size(); ++r) {
        std::string text;
        for (std::size_t i = 0; i < rows_[r].size(); ++i) {
            text += rows_[r][i];
            if (i + 1 < rows_[r].size()) text.append(widths[i] - shown_width(rows_[r][i]) + 2, ' ');
        }
        while (text.ends_with(' ')) text.pop_back();
        out.line(r == 0 ? out.paint(Colour::bold, text) : text);
    }
}

}  // namespace ashlar::cli
