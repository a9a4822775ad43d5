#include "server/backup/entry_file.h"

#include <utility>
#include <vector>

#include "kit/bytes.h"
#include "kit/hash.h"
#include "kit/text.h"

namespace ashlar::server {
namespace {

constexpr std::uint64_t magic = 0x31544e454c485341;  // "ASHLENT1" in little-endian order.
constexpr std::uint32_t format = 1;
constexpr std::size_t header_bytes = 12;
constexpr std::size_t piece_head_bytes = 12;
constexpr std::size_t piece_bytes = 256 * 1024;
/// The size limit of a piece, which is a checksummed block of entries. A piece may exceed piece_bytes by one entry.
constexpr std::size_t piece_bytes_max = 64 * 1024 * 1024;
constexpr int slice_bits = 4;

std::string file_name(std::uint64_t slice) {
    return kit::text("entries-", slice < 10 ? "0" : "", slice);
}

TokenRange tokens_of(std::uint64_t slice) {
    const Token first = slice << (64 - slice_bits);
    return {first, first + (~Token{0} >> slice_bits)};
}

/// Appends a piece, which consists of the length, a checksum seeded with the piece's number, and the body. The last
/// piece of a file is empty.
void add_piece(Bytes& out, std::uint64_t number, View body) {
    kit::Writer writer(out);
    writer.u32(static_cast<std::uint32_t>(body.size()));
    writer.u64(kit::hash64(body, number));
    writer.bytes(body);
}

Result<void> write_slice(Disk& disk, const std::string& path, Cursor& cursor, const std::atomic<bool>& cancelled) {
    auto more = cursor.next();
    if (!more) return more.error();
    if (!*more) return {};
    auto file = disk.create(path);
    if (!file) return file.error();
    Bytes out, body;
    kit::Writer(out).u64(magic);
    kit::Writer(out).u32(format);
    std::uint64_t number = 0;
    while (*more) {
        const EntryKey key = cursor.key();
        kit::Writer writer(body);
        writer.u64(key.token);
        writer.varint(key.table.value);
        writer.blob(key.key);
        writer.blob(cursor.entry());
        more = cursor.next();
        if (!more) return more.error();
        if (*more && body.size() < piece_bytes) continue;
        if (cancelled) return fail(Code::closed, "the node is stopping");
        add_piece(out, number++, body);
        if (!*more) add_piece(out, number, {});
        if (auto done = (*file)->append(out); !done) return done;
        out.clear();
        body.clear();
    }
    return (*file)->sync();
}

class EntryFiles final : public Cursor {
public:
    EntryFiles(Disk& disk, std::string directory, std::vector<std::string> names)
        : disk_(disk), directory_(std::move(directory)), names_(std::move(names)) {}

    Result<bool> next() noexcept override {
        while (left_.left() == 0) {
            if (file_ == nullptr) {
                if (at_ == names_.size()) return false;
                if (auto opened = open(names_[at_++]); !opened) return opened.error();
            }
            if (auto read = read_piece(); !read) return read.error();
        }
        key_.token = left_.u64();
        key_.table = TableId{static_cast<std::uint32_t>(left_.varint())};
        key_.key = left_.blob();
        entry_ = left_.blob();
        if (left_.ok()) return true;
        left_ = kit::Reader({});
        return damaged("an entry is truncated");
    }
    EntryKey key() const noexcept override { return key_; }
    View entry() const noexcept override { return entry_; }

private:
    Error damaged(View what) const {
        return fail(Code::corrupt, kit::text(names_[at_ - 1], " is damaged: ", what, " (block ", number_, ")"));
    }

    Result<void> open(const std::string& name) {
        auto file = disk_.open(directory_.empty() ? name : directory_ + "/" + name);
        if (!file) return file.error();
        Bytes head;
        if (auto read = (*file)->read(0, header_bytes, head); !read) return read.error();
        kit::Reader reader(head);
        number_ = 0;
        if (reader.u64() != magic || reader.bad()) return damaged("bad magic number");
        if (const std::uint32_t found = reader.u32(); found != format || reader.bad())
            return fail(Code::unsupported,
                        kit::text(name, " has format ", found, ", but this version reads format ", format));
        file_ = std::move(*file);
        offset_ = header_bytes;
        return {};
    }

    /// Reads the next piece. If its length is damaged, later pieces cannot be located, and the rest of the file is
    /// skipped.
    Result<void> read_piece() {
        Bytes head;
        if (auto read = file_->read(offset_, piece_head_bytes, head); !read) return give_up(read.error());
        kit::Reader reader(head);
        const std::uint32_t length = reader.u32();
        const std::uint64_t checksum = reader.u64();
        if (reader.bad()) return give_up(damaged("the file is truncated"));
        if (length > piece_bytes_max || length > file_->size() - offset_ - piece_head_bytes)
            return give_up(damaged("invalid block length"));
        if (auto read = file_->read(offset_ + piece_head_bytes, length, piece_); !read) return give_up(read.error());
        offset_ += piece_head_bytes + length;
        if (piece_.size() != length || kit::hash64(piece_, number_) != checksum) {
            const Error error = damaged("checksum mismatch");
            ++number_;
            return error;
        }
        ++number_;
        left_ = kit::Reader(piece_);
        if (length == 0) file_ = nullptr;
        return {};
    }

    Error give_up(Error error) {
        file_ = nullptr;
        return error;
    }

    Disk& disk_;
    std::string directory_;
    std::vector<std::string> names_;
    std::size_t at_ = 0;  ///< The index in names_ of the next file to open.
    std::unique_ptr<ReadFile> file_;
    std::uint64_t offset_ = 0;
    std::uint64_t number_ = 0;
    Bytes piece_;
    kit::Reader left_{View()};
    EntryKey key_;
    View entry_;
};

}  // namespace

Result<void> write_entry_files(Disk& disk, const std::string& directory, const Snapshot& snapshot,
                               const std::atomic<bool>& cancelled) {
    if (auto made = disk.make_directory(directory); !made) return made;
    for (std::uint64_t slice = 0; slice < std::uint64_t{1} << slice_bits; ++slice) {
        ScanRange range;
        range.tokens = tokens_of(slice);
        auto cursor = snapshot.scan(range);
        if (!cursor) return cursor.error();
        if (auto done = write_slice(disk, directory + "/" + file_name(slice), **cursor, cancelled); !done) return done;
    }
    return disk.sync_directory(directory);
}

Result<std::unique_ptr<Cursor>> read_entry_files(Disk& disk, const std::string& directory) {
    auto names = disk.list(directory);
    if (!names) return names.error();
    return std::unique_ptr<Cursor>(std::make_unique<EntryFiles>(disk, directory, std::move(*names)));
}

}  // namespace ashlar::server
