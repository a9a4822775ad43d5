#include "repair/session/entry_scan.h"

#include <utility>

#include "repair/hash_tree/key_slices.h"
#include "wire/compressed_lines.h"
#include "wire/frame.h"

namespace ashlar::repair {
namespace {

/// Skipped entries end a page, too, so that a scan does not occupy a worker thread for long.
constexpr std::size_t seen_most = 50'000;

}  // namespace

std::vector<wire::ScanLine> views_of(const std::vector<Line>& lines) {
    std::vector<wire::ScanLine> out;
    out.reserve(lines.size());
    for (const Line& line : lines) out.push_back(wire::ScanLine{line.token, line.key, line.entry});
    return out;
}

std::size_t bytes_of(const std::vector<Line>& lines) {
    std::size_t bytes = 0;
    for (const Line& line : lines) bytes += sizeof(Token) + line.key.size() + line.entry.size();
    return bytes;
}

void EntryScan::run() noexcept {
    outcome_ = walk();
    if (outcome_ && request_.compresses) compressed = wire::compress_lines(views_of(lines), block_);
}

Result<void> EntryScan::walk() {
    for (const TokenRange& piece : request_.pieces) {
        if (request_.after.given && piece.last < request_.after.token) continue;
        const bool resume = request_.after.given && piece.holds(request_.after.token);
        auto whole = walk_piece(piece, resume);
        if (!whole) return whole.error();
        if (!*whole) {
            more = true;
            return {};
        }
    }
    return {};
}

Result<bool> EntryScan::walk_piece(const TokenRange& piece, bool resume) {
    ScanRange range;
    range.tokens = piece;
    range.table = request_.table;
    if (resume) {
        range.resume = true;
        range.after_token = request_.after.token;
        range.after_table = request_.table;
        range.after_key = request_.after.key;
    }
    auto cursor = snapshot_->scan(range);
    if (!cursor) return cursor.error();
    for (;;) {
        auto next = (*cursor)->next();
        if (!next) return next.error();
        if (!*next) return true;
        const EntryKey at = (*cursor)->key();
        Result<Bytes> settled = Bytes();
        if (is_among(at.key, request_.only))
            settled = joiner_.settle(request_.table, (*cursor)->entry(), request_.keep);
        if (!settled) return settled.error();
        if (seen_++ == seen_most || !take(at, std::move(*settled))) return false;
        end.given = true;
        end.token = at.token;
        end.key.assign(at.key);
    }
}

bool EntryScan::take(const EntryKey& at, Bytes settled) {
    if (settled.empty()) return true;
    if (settled.size() + at.key.size() > wire::entry_bytes_max) {
        ++too_large;
        return true;
    }
    const bool full = lines.size() >= request_.entries_most || bytes_ >= page_bytes_most;
    const std::size_t bytes = at.key.size() + settled.size();
    if (!lines.empty() && (full || bytes_ + bytes > background_most)) return false;
    bytes_ += bytes;
    lines.push_back(Line{at.token, Bytes(at.key), std::move(settled)});
    return true;
}

}  // namespace ashlar::repair
