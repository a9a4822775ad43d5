// Omit the source location from journal entries, since all lines are sent from one function.
#define SD_JOURNAL_SUPPRESS_LOCATION

#include "host/log/journal.h"

#include <sys/stat.h>
#include <sys/uio.h>
#include <systemd/sd-journal.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <vector>

#include "kit/quoted_name.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

/// Separates the fields of a line. It cannot occur in a text, because texts contain no control characters.
constexpr char separator = '\x1f';
constexpr std::size_t batch = 64 << 10;
constexpr std::size_t text_bytes_most = batch / 2;
constexpr std::size_t value_bytes_most = 1000;

/// Returns the syslog priority of a level.
char priority_of(LogLevel level) {
    return level == LogLevel::error ? '3' : level == LogLevel::warn ? '4' : level == LogLevel::debug ? '7' : '6';
}

class JournalOutlet final : public LogOutlet {
public:
    std::size_t batch_bytes() const override { return batch; }

    bool write(View lines) override {
        bool is_taken = true;
        while (!lines.empty()) {
            const std::size_t end = std::min(lines.find('\n'), lines.size());
            is_taken = send(lines.substr(0, end)) && is_taken;
            lines.remove_prefix(std::min(end + 1, lines.size()));
        }
        return is_taken;
    }

private:
    bool send(View line) {
        fields_.clear();
        while (!line.empty()) {
            const std::size_t end = std::min(line.find(separator), line.size());
            // The const_cast is safe because sd_journal_sendv only reads the data.
            fields_.push_back({const_cast<char*>(line.data()), end});
            line.remove_prefix(std::min(end + 1, line.size()));
        }
        return ::sd_journal_sendv(fields_.data(), static_cast<int>(fields_.size())) == 0;
    }

    std::vector<iovec> fields_;
};

}  // namespace

bool leads_to_journal(int descriptor) {
    const char* named = std::getenv("JOURNAL_STREAM");
    struct stat facts {};
    return named != nullptr && ::fstat(descriptor, &facts) == 0 && kit::text(facts.st_dev, ":", facts.st_ino) == named;
}

std::string without_controls(View text) {
    std::string out = kit::escape_invisible(text);
    std::ranges::replace_if(
        out, [](unsigned char c) { return c < 0x20 || c == 0x7f; }, ' ');
    return out;
}

std::string journal_fields(std::initializer_list<LogField> fields) {
    std::string out;
    for (const LogField& field : fields) {
        out += kit::text(separator, "ASHLAR_");
        for (char c : field.name) out += c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
        out += '=';
        // Sanitise the value, since it may come from another node.
        out += without_controls(field.value.substr(0, value_bytes_most));
    }
    return out;
}

std::string journal_line(LogLevel level, View text, std::initializer_list<LogField> fields, View always) {
    const bool is_cut = text.size() > text_bytes_most;
    return kit::text("MESSAGE=", text.substr(0, text_bytes_most), is_cut ? "..." : "", separator,
                     "PRIORITY=", priority_of(level), separator, "SYSLOG_IDENTIFIER=ashlard", journal_fields(fields),
                     always, "\n");
}

std::unique_ptr<LogOutlet> journal_outlet() {
    return std::make_unique<JournalOutlet>();
}

void print_lines(LogLevel level, View lines) {
    const std::string mark = leads_to_journal(STDERR_FILENO) ? kit::text("<", priority_of(level), ">") : "";
    while (!lines.empty()) {
        const std::size_t end = std::min(lines.find('\n'), lines.size());
        std::fprintf(stderr, "%s%.*s\n", mark.c_str(), static_cast<int>(end), lines.data());
        lines.remove_prefix(std::min(end + 1, lines.size()));
    }
}

}  // namespace ashlar::host
