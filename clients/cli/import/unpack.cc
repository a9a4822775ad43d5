#include "import/unpack.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <memory>

#include <zlib.h>
#include <zstd.h>
#include <zstd_errors.h>

namespace ashlar::cli::import {
namespace {

constexpr std::size_t packed_block_bytes = 64 * 1024;

struct Mark {
    std::string_view begins, what;
};
constexpr std::array<Mark, 6> others = {{
    {"PK\x03\x04", "it is a spreadsheet or a zip archive. Save the sheet as CSV, or unzip the archive first"},
    {"\xD0\xCF\x11\xE0", "it is a spreadsheet in a legacy format. Save it as CSV first"},
    {"\xFD"
     "7zXZ",
     "it is compressed with xz. Decompress it first: xz -dc FILE | ashlar import - --format FORMAT"},
    {"BZh", "it is compressed with bzip2. Decompress it first: bzip2 -dc FILE | ashlar import - --format FORMAT"},
    {"SQLite format 3", "it is an SQLite database. Export a table as CSV first"},
    {"PAR1", "it is a Parquet file. Convert it to CSV or JSON first"},
}};

/// A buffer of compressed input.
class Packed {
public:
    explicit Packed(ByteSource source) : source_(std::move(source)) {}

    std::string_view rest() const { return std::string_view(block_).substr(at_); }
    void consume(std::size_t bytes) { at_ += bytes; }
    /// Returns 1 if input is available, 0 at the end, and -1 after an error.
    int fill() {
        if (at_ < block_.size()) return 1;
        block_.resize(packed_block_bytes);
        const std::ptrdiff_t got = source_(block_.data(), block_.size());
        at_ = 0;
        block_.resize(got > 0 ? static_cast<std::size_t>(got) : 0);
        return got > 0 ? 1 : static_cast<int>(got);
    }

private:
    ByteSource source_;
    std::string block_;
    std::size_t at_ = 0;
};

std::ptrdiff_t damaged() {
    errno = EBADMSG;
    return -1;
}

class Gzip {
public:
    explicit Gzip(ByteSource source) : packed_(std::move(source)) {
        ready_ = ::inflateInit2(&stream_, 15 + 16) == Z_OK;
    }
    ~Gzip() { ::inflateEnd(&stream_); }
    Gzip(const Gzip&) = delete;
    Gzip& operator=(const Gzip&) = delete;

    std::ptrdiff_t read(char* into, std::size_t size) {
        if (!ready_) return damaged();
        while (!ended_) {
            const int more = packed_.fill();
            if (more < 0) return more;
            if (more == 0 && within_ && !full_) return damaged();
            if (!within_ && more == 0) break;
            const std::string_view rest = packed_.rest();
            // Zero bytes after a member are padding, as on tapes. Anything else must be another member.
            if (!within_ && rest.front() == '\0') {
                packed_.consume(std::min(rest.find_first_not_of('\0'), rest.size()));
                continue;
            }
            stream_.next_in = const_cast<Bytef*>(reinterpret_cast<const Bytef*>(rest.data()));
            stream_.avail_in = static_cast<uInt>(rest.size());
            stream_.next_out = reinterpret_cast<Bytef*>(into);
            stream_.avail_out = static_cast<uInt>(size);
            const int done = ::inflate(&stream_, Z_NO_FLUSH);
            packed_.consume(rest.size() - stream_.avail_in);
            within_ = done != Z_STREAM_END;
            full_ = stream_.avail_out == 0;
            if (done == Z_STREAM_END) ::inflateReset(&stream_);
            if (done != Z_OK && done != Z_STREAM_END && done != Z_BUF_ERROR) return damaged();
            if (stream_.avail_out < size) return static_cast<std::ptrdiff_t>(size - stream_.avail_out);
        }
        ended_ = true;
        return 0;
    }

private:
    Packed packed_;
    z_stream stream_{};
    bool ready_ = false, within_ = false, ended_ = false;
    bool full_ = false;  ///< The last call filled the output buffer, so more output may be pending.
};

class Zstd {
public:
    explicit Zstd(ByteSource source) : packed_(std::move(source)), context_(::ZSTD_createDCtx(), &::ZSTD_freeDCtx) {}

    std::ptrdiff_t read(char* into, std::size_t size) {
        while (true) {
            const int more = packed_.fill();
            if (more < 0) return more;
            if (more == 0 && !full_) return within_ ? damaged() : 0;
            const std::string_view rest = packed_.rest();
            ZSTD_inBuffer in{rest.data(), rest.size(), 0};
            ZSTD_outBuffer out{into, size, 0};
            const std::size_t left = ::ZSTD_decompressStream(context_.get(), &out, &in);
            packed_.consume(in.pos);
            if (::ZSTD_getErrorCode(left) == ZSTD_error_frameParameter_windowTooLarge) {
                errno = EFBIG;
                return -1;
            }
            if (::ZSTD_isError(left) != 0) return damaged();
            within_ = left != 0;
            full_ = within_ && out.pos == size;
            if (out.pos > 0) return static_cast<std::ptrdiff_t>(out.pos);
        }
    }

private:
    Packed packed_;
    /// The decompression context. zstd limits its window to 128 MiB by default, which bounds the memory use.
    std::unique_ptr<ZSTD_DCtx, std::size_t (*)(ZSTD_DCtx*)> context_;
    bool within_ = false, full_ = false;
};

template <class Format>
ByteSource through(ByteSource source) {
    auto format = std::make_shared<Format>(std::move(source));
    return [format](char* into, std::size_t size) { return format->read(into, size); };
}

}  // namespace

std::string look_at(ByteSource& source, std::size_t most, const std::function<bool(std::size_t had)>& goes_on) {
    std::string head(most, '\0');
    std::size_t had = 0;
    int failure = 0;
    while (had < most && failure == 0 && (!goes_on || goes_on(had))) {
        const std::ptrdiff_t got = source(head.data() + had, most - had);
        if (got == 0) break;
        if (got > 0)
            had += static_cast<std::size_t>(got);
        else if (errno != EINTR)
            failure = errno;
    }
    head.resize(had);
    source = [head, at = std::size_t{0}, failure, rest = std::move(source)](char* into, std::size_t size) mutable {
        const std::size_t give = std::min(size, head.size() - at);
        std::memcpy(into, head.data() + at, give);
        at += give;
        if (give > 0 || failure == 0) return give > 0 ? static_cast<std::ptrdiff_t>(give) : rest(into, size);
        errno = failure;
        return std::ptrdiff_t{-1};
    };
    return head;
}

Unpacked unpacked(ByteSource source) {
    Unpacked out;
    const std::string head = look_at(source, 16);
    const std::string_view begins = head;
    for (const Mark& other : others) {
        if (begins.starts_with(other.begins)) out.flaw = other.what;
    }
    out.packed = true;
    // Parallel compressors begin with a skippable frame, whose magic number is 50 to 5f, 2a, 4d, 18.
    const bool skippable = begins.size() > 3 && (begins[0] & 0xf0) == 0x50 && begins.substr(1, 3) == "\x2a\x4d\x18";
    if (begins.starts_with("\x1f\x8b")) {
        out.source = through<Gzip>(std::move(source));
    } else if (skippable || begins.starts_with("\x28\xB5\x2F\xFD")) {
        out.source = through<Zstd>(std::move(source));
    } else {
        out.packed = false;
        out.source = std::move(source);
    }
    return out;
}

}  // namespace ashlar::cli::import
