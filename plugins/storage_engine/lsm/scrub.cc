#include "scrub.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "kit/text.h"
#include "names.h"
#include "read_retries.h"

namespace ashlar::lsm {
namespace {

constexpr std::uint64_t read_bytes = 256 * 1024;

class Scrubbing final : public ScrubWork {
public:
    Scrubbing(const State& state, Maintenance& maintenance, std::uint64_t start)
        : state_(state),
          maintenance_(maintenance),
          version_(state.version),
          segments_(state.segments),
          manifest_number_(maintenance.manifest_number()),
          manifest_bytes_(maintenance.manifest_bytes()) {
        for (const auto& level : version_->levels) tables_.insert(tables_.end(), level.begin(), level.end());
        // A node that is restarted before each scrub ends must not always read the same files.
        if (!tables_.empty())
            std::rotate(tables_.begin(), tables_.begin() + static_cast<std::ptrdiff_t>(start % tables_.size()),
                        tables_.end());
    }

    void run() noexcept override {
        const std::uint64_t before = bytes;
        // At once, for these leave sooner than tables.
        if (!std::exchange(begun_, true)) {
            check_manifest();
            for (const auto& [number, length] : segments_) check_frames(log_name(number), log_magic, length);
        }
        while (checked_ < tables_.size() && bytes - before < budget_bytes && !is_disk_failing_) {
            const std::size_t found = bad.size();
            check_some(*tables_[checked_]);
            // Going on would report every block, and have every file rewritten.
            is_disk_failing_ = bad.size() > found && fails_every_read(state_.context.disk);
        }
    }
    Result<void> finish() noexcept override {
        let_go();
        left = !tables_.empty() && !is_disk_failing_;
        maintenance_.mend(bad, manifest_number_);
        if (is_disk_failing_) return fail(Code::io, "the disk fails every read: check the disk and `dmesg`");
        return {};
    }

private:
    /// Of what is checked, and of what has left meanwhile: whoever merged it has read it. It stays on the disk until then.
    void let_go() {
        tables_.erase(tables_.begin(), tables_.begin() + static_cast<std::ptrdiff_t>(checked_));
        checked_ = 0;
        if (std::exchange(version_, state_.version) == state_.version || tables_.empty()) return;
        std::vector<const Table*> there;
        for (const auto& level : version_->levels)
            for (const TablePtr& table : level) there.push_back(table.get());
        std::ranges::sort(there);
        auto has_left = [&](const TablePtr& table) { return !std::ranges::binary_search(there, table.get()); };
        if (has_left(tables_.front())) at_ = {};
        std::erase_if(tables_, has_left);
    }

    /// Reports the fault that the table has noted for a read which failed at an offset.
    void report(const Table& table, std::uint64_t offset, TokenRange tokens, const Error& error) {
        const Fault* fault =
            table.faults().find([&](const Fault& one) { return one.offset <= offset && offset < one.end; });
        const BadBlock found{table.name(), fault ? fault->offset : offset, fault ? fault->tokens : tokens,
                             fault ? fault->cause : error.detail};
        if (bad.empty() || bad.back().file != found.file || bad.back().offset != found.offset) bad.push_back(found);
    }
    /// Of a file whose content the engine has in memory.
    void report_at_hand(const std::string& file, std::uint64_t offset, const std::string& detail) {
        bad.push_back(BadBlock{file, offset, TokenRange{}, detail, true});
    }

    /// The next blocks of a table, or what can be said of it without any.
    void check_some(const Table& table) {
        const std::vector<Portion>& portions = table.facts().portions;
        if (const std::optional<Error> broken = table.broken()) {
            for (const Fault& fault : table.faults().all()) report(table, fault.offset, fault.tokens, *broken);
        } else {
            if (at_.portion == 0 && at_.section == 0 && at_.index == nullptr) check_ends(table);
            const PortionDirectory& directory = table.directory(portions[at_.portion]);
            if (at_.index == nullptr) check_index(table, directory.section(portions[at_.portion], at_.section));
            if (at_.index != nullptr) at_.block = check_blocks(table, *at_.index, at_.block);
            if (at_.index != nullptr && at_.block < at_.index->blocks.size()) return;
            const bool has_more_sections = at_.section + 1 < directory.sections.size();
            at_ = has_more_sections ? Progress{at_.portion, at_.section + 1} : Progress{at_.portion + 1};
            if (at_.portion < portions.size()) return;
        }
        at_ = {};
        ++checked_;
    }

    void check_index(const Table& table, const Section& section) {
        std::optional<Error> wear;
        auto index = table.verify_index(section, wear);
        bytes += section.index.bytes;
        if (wear) report_at_hand(table.name(), section.index.offset, wear->detail);
        if (index)
            at_.index = std::move(*index);
        else
            report(table, section.index.offset, section.tokens, index.error());
    }

    /// As many as are read at a time; answers the one after them.
    std::size_t check_blocks(const Table& table, const SectionIndex& index, std::size_t from) {
        const std::uint64_t start = index.place(from).offset;
        std::size_t end = from + 1;
        while (end < index.blocks.size() && index.place(end).offset + index.place(end).bytes - start <= read_bytes)
            ++end;
        Bytes sealed;
        const bool together = end > from + 1 && table.read_sealed(index, from, end - 1, sealed).has_value();
        for (std::size_t i = from; i < end; ++i) {
            const BlockPlace place = index.place(i);
            auto good = together ? check_block(table, index, i, View(sealed).substr(place.offset - start, place.bytes))
                                 : check_alone(table, index, i);
            if (!good) report(table, place.offset, index.tokens(i), good.error());
            ++blocks;
            bytes += place.bytes;
        }
        return end;
    }

    Result<void> check_block(const Table& table, const SectionIndex& index, std::size_t i, View sealed) {
        auto raw = table.unseal(index, i, sealed);
        if (!raw) return raw.error();
        if (!items_.load(*raw)) return table.malformed(index, i);
        return {};
    }

    Result<void> check_alone(const Table& table, const SectionIndex& index, std::size_t i) {
        Bytes sealed;
        if (auto read = table.read_sealed(index, i, i, sealed); !read) return read;
        return check_block(table, index, i, sealed);
    }

    /// The moment holds the table, so that nobody but a stranger can have removed its file.
    void check_ends(const Table& table) {
        auto file = state_.context.disk.open(table.name());
        const bool missing = !file && file.error().code == Code::not_found;
        auto ends = missing ? Result<std::uint64_t>(fail(Code::corrupt, "the file is missing")) : table.verify_ends();
        if (ends) {
            bytes += *ends;
            return;
        }
        table.mark_worn();
        report_at_hand(table.name(), missing ? 0 : table.facts().file_bytes, ends.error().detail);
    }

    /// Segments and manifests may leave while they are checked: those are struck out at the end.
    bool read_file(const std::string& name, std::uint64_t most, Bytes& out) {
        auto file = state_.context.disk.open(name);
        auto done = file ? (*file)->read(0, static_cast<std::size_t>(std::min((*file)->size(), most)), out)
                         : Result<void>(file.error());
        if (!done)
            report_at_hand(name, 0, done.error().code == Code::not_found ? "the file is missing" : done.error().detail);
        if (done) bytes += out.size();
        return done.has_value();
    }

    void check_manifest() {
        const std::size_t found = bad.size();
        if (manifest_bytes_ != 0) check_frames(manifest_name(manifest_number_), manifest_magic, manifest_bytes_);
        Bytes content;
        if (!read_file(std::string(current_name), ~std::uint64_t{0}, content)) return;
        ++blocks;
        auto current = decode_current(content);
        if (!current) return report_at_hand(std::string(current_name), 0, current.error().detail);
        // Another one took its place while this one was read.
        if (current->manifest != manifest_number_) bad.resize(found);
    }

    void check_frames(const std::string& name, std::uint64_t magic, std::uint64_t length) {
        Bytes content;
        // A log file is longer than what was written to it.
        if (!read_file(name, length, content)) return;
        auto header = decode_header(content, magic, name);
        ++blocks;
        if (!header) return report_at_hand(name, 0, header.error().detail);
        FrameScan scan = scan_frames(content, *header);
        blocks += scan.frames.size();
        if (scan.end < length) report_at_hand(name, scan.end, "record checksum mismatch");
    }

    struct Progress {
        std::size_t portion = 0, section = 0, block = 0;
        IndexPtr index = nullptr;  ///< of that section, once it has been checked
    };

    const State& state_;  ///< of it the lane sees the disk only
    Maintenance& maintenance_;
    VersionPtr version_;  ///< the last one that was compared with
    std::vector<TablePtr> tables_;
    std::size_t checked_ = 0;     ///< of them, since they were last let go
    Progress at_;                 ///< in the table after these
    bool begun_ = false;
    bool is_disk_failing_ = false;
    std::vector<std::pair<std::uint64_t, std::uint64_t>> segments_;
    std::uint64_t manifest_number_;
    std::uint64_t manifest_bytes_;
    BlockItems items_;
};

}  // namespace

std::unique_ptr<ScrubWork> make_scrub(const State& state, Maintenance& maintenance, std::uint64_t start) {
    return std::make_unique<Scrubbing>(state, maintenance, start);
}

}  // namespace ashlar::lsm
