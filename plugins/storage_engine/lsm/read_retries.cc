#include "read_retries.h"

#include "damage.h"
#include "manifest.h"
#include "names.h"

namespace ashlar::lsm {
namespace {

/// A disk can take seconds to fail a read, and flushes wait meanwhile.
constexpr int failed_retries_max = 16;
constexpr int retries_max = 4096;
/// A lost block that the node keeps, because it has no other copy, is still tried once in this many calls.
constexpr std::uint32_t lost_retry_interval = 30;

}  // namespace

bool fails_every_read(Disk& disk) {
    const Result<Bytes> read = read_whole(disk, std::string(current_name));
    return !read && read.error().code == Code::io;
}

RetriedReads retry_reads(EngineContext& context, const Version& version) {
    RetriedReads out{fails_every_read(context.disk)};
    int tried = 0, failed = 0;
    for (const auto& level : version.levels)
        for (const TablePtr& table : level) {
            const ReadError* previous = nullptr;  // All portions of a broken file share one.
            for (const Fault& fault : read_errors_of(version, *table)) {
                if (std::exchange(previous, fault.read_error.get()) == fault.read_error.get()) continue;
                std::atomic<std::uint32_t>& failures = fault.read_error->failures;
                const bool was_lost = fault.is_lost();
                if (out.is_disk_failing) failures = 1;
                if (fault.is_lost() && failures % lost_retry_interval != 0) {
                    ++failures;
                } else if (failed < failed_retries_max && tried++ < retries_max) {
                    const Result<void> read = table->read_again(context, fault);
                    failed += read ? 0 : 1;
                    if (read)
                        failures = 0;
                    else if (read.error().code == Code::io && !out.is_disk_failing)
                        ++failures;
                }
                if (fault.is_lost()) table->mark_damaged();
                out.has_changed = out.has_changed || fault.has_passed() || fault.is_lost() != was_lost;
            }
        }
    return out;
}

}  // namespace ashlar::lsm
