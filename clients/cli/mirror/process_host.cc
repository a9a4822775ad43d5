#include "mirror/process_host.h"

#include <fcntl.h>

#include "common/signals.h"
#include "common/writable_directory.h"
#include "import/batch.h"
#include "output/byte_text.h"
#include "output/entry_line.h"
#include "output/output_file.h"

namespace ashlar::cli::mirror {

ProcessHost::ProcessHost(Output& out, Report* report, const std::string& table, std::string save_file)
    : out_(out), report_(report), table_(table), path_(std::move(save_file)) {}

ProcessHost::~ProcessHost() {
    if (descriptor_ >= 0) ::close(descriptor_);
}

void ProcessHost::pause(std::int64_t ms) {
    pause_unless_interrupted(ms);
}

bool ProcessHost::is_interrupted() {
    return interrupted() != 0;
}

void ProcessHost::report(const Status& status) {
    if (report_ != nullptr) return report_->update(status);
    if (status.problem().empty() || now() < next_remark_) return;
    next_remark_ = now() + std::chrono::seconds(10);
    remark("(retrying " + escape(status.problem()) + ")");
}

Result<Done> ProcessHost::save(std::span<const Entry> entries) {
    std::string lines;
    for (const Entry& entry : entries)
        if (!entry.values.empty()) lines += entry_line(entry);
    if (lines.empty()) return Done{};
    const auto trouble = [this] {
        return failed(cannot("save the replaced values in", path_).sentence + ". Name another file with --save");
    };
    if (descriptor_ < 0) {
        if (path_.empty())
            path_ = kit::text(writable_directory("."), "/", table_, "-", import::now_us() / 1'000'000, "-", ::getpid(),
                              ".saved.jsonl");
        descriptor_ = ::open(path_.c_str(), O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
        if (descriptor_ < 0 || !sync_directory_of(path_)) return trouble();
        // An earlier run may have been killed in the middle of a line, before it had replaced that key.
        char last = '\n';
        if (const off_t size = ::lseek(descriptor_, 0, SEEK_END);
            size > 0 && ::pread(descriptor_, &last, 1, size - 1) != 1)
            return trouble();
        if (last != '\n') lines.insert(0, "\n");
        remark("saving the replaced values in " + escape(path_) + ", which ashlar import can read");
    }
    return write_all(descriptor_, lines) == 0 && ::fdatasync(descriptor_) == 0 ? Result<Done>(Done{}) : trouble();
}

}  // namespace ashlar::cli::mirror
