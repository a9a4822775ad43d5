#include "table_reader.h"

#include <algorithm>

#include "advice.h"
#include "bloom.h"
#include "kit/text.h"
#include "names.h"
#include "transient_error.h"

namespace ashlar::lsm {
namespace {

/// Checking and unpacking more than this would hold up the loop for longer than handing it to a lane does.
constexpr std::uint32_t loop_block_bytes_max = 32 * 1024;

}  // namespace

Result<std::shared_ptr<Table>> Table::open(Disk& disk, const std::string& path, const TableFacts& facts,
                                           std::uint64_t directory) {
    std::shared_ptr<Table> table(new Table(facts, directory));
    auto file = disk.open(path);
    if (!file) {
        if (file.error().code == Code::not_found)
            return fail(Code::corrupt,
                        kit::text(path, " is missing although the manifest refers to it", damage_advice));
        return file.error();
    }
    table->file_ = std::move(*file);
    if (auto done = table->read_ends(); !done) {
        if (done.error().code != Code::corrupt && done.error().code != Code::io) return done.error();
        table->broken_ = done.error();
        table->damaged_.store(true, std::memory_order_relaxed);
    }
    return table;
}

Result<std::shared_ptr<Table>> Table::adopt(Disk& disk, const std::string& path, TableParts parts,
                                            std::uint64_t directory) {
    std::shared_ptr<Table> table(new Table(parts.facts, directory));
    auto file = disk.open(path);
    if (!file) return file.error();
    table->file_ = std::move(*file);
    table->filter_ = std::move(parts.filter);
    table->take_index(std::move(parts.index));
    table->take_sizes(std::move(parts.table_sizes));
    return table;
}

std::string Table::name() const {
    return table_name(facts_.number);
}

Error Table::bad_at(std::uint64_t offset, const std::string& why) const {
    return fail(Code::corrupt, kit::text(name(), " at offset ", offset, ": ", why));
}

void Table::mark_bad(std::size_t i) const {
    damaged_.store(true, std::memory_order_relaxed);
    bad_[i / 64].fetch_or(std::uint64_t{1} << i % 64, std::memory_order_relaxed);
}

Error Table::corrupt(std::size_t i, const std::string& why) const {
    mark_bad(i);
    return bad_at(index_.place(i).offset, why);
}

std::vector<std::size_t> Table::bad_blocks() const {
    std::vector<std::size_t> out;
    for (std::size_t i = 0; i < index_.size(); ++i)
        if (is_bad(i)) out.push_back(i);
    return out;
}

void Table::take_index(BlockIndex&& index) {
    index_ = std::move(index);
    index_.shrink_to_fit();
    bad_ = std::vector<std::atomic<std::uint64_t>>((index_.size() + 63) / 64);
}

void Table::take_sizes(std::optional<TableSizes> before_packing) {
    table_sizes_ = std::move(before_packing);
    if (!table_sizes_) return;
    const double packed =
        static_cast<double>(facts_.file_bytes) / static_cast<double>(std::max<std::uint64_t>(facts_.entry_bytes, 1));
    for (auto& [table, held] : *table_sizes_)
        held.bytes = static_cast<std::uint64_t>(static_cast<double>(held.bytes) * packed);
}

Result<Footer> Table::read_footer() const {
    if (facts_.file_bytes < footer_bytes || file_->size() != facts_.file_bytes)
        return bad_at(
            0, kit::text("the file has ", file_->size(), " bytes, but the manifest records ", facts_.file_bytes));
    Bytes bytes;
    if (auto done = file_->read(facts_.file_bytes - footer_bytes, footer_bytes, bytes); !done) return done.error();
    auto footer = decode_footer(bytes, name());
    if (footer && footer->directory != seed_.directory)
        return bad_at(facts_.file_bytes - footer_bytes, "the file belongs to another data directory");
    return footer;
}

Result<Bytes> Table::read_part(BlockPlace place, const char* what) const {
    std::uint64_t room = facts_.file_bytes - footer_bytes;
    if (place.offset > room || place.bytes > room - place.offset)
        return bad_at(place.offset, "a block extends beyond the end of the file");
    Bytes sealed;
    if (auto done = file_->read(place.offset, place.bytes, sealed); !done) return done.error();
    auto raw = open_block(sealed, seed_.value(place.offset));
    if (!raw) return bad_at(place.offset, kit::text(what, ": ", raw.error().detail));
    return raw;
}

Result<void> Table::read_ends() {
    auto footer = read_footer();
    if (!footer) return footer.error();
    auto filter = read_part(footer->filter, "filter");
    if (!filter) return filter.error();
    auto index = read_part(footer->index, "index");
    if (!index) return index.error();
    filter_ = std::move(*filter);
    BlockIndex decoded;
    if (!decoded.decode(*index, footer->filter.offset)) return bad_at(footer->index.offset, "malformed index");
    take_index(std::move(decoded));
    // Reads do without them, and so does a start.
    auto facts = read_part(footer->facts, "facts");
    if (!facts) return {};
    kit::Reader in(*facts);
    (void)decode_facts(in);
    if (!in.ok() || in.done()) return {};
    TableSizes table_sizes = decode_table_sizes(in);
    if (in.done()) take_sizes(std::move(table_sizes));
    return {};
}

Result<std::uint64_t> Table::verify_ends() const {
    auto footer = read_footer();
    if (!footer) return footer.error();
    std::uint64_t bytes = footer_bytes;
    for (auto [place, what] :
         {std::pair{footer->filter, "filter"}, {footer->index, "index"}, {footer->facts, "facts"}}) {
        auto raw = read_part(place, what);
        if (!raw) return raw.error();
        bytes += place.bytes;
    }
    return bytes;
}

bool Table::excludes(const EntryKey& key, std::uint64_t hash) const {
    return !covers(key) || (!broken_ && !bloom_may_hold(filter_, hash));
}

Result<Table::Lookup> Table::get(const EntryKey& key, std::uint64_t hash, Reach reach, BlockCache& cache) const {
    Lookup out;
    if (broken_) return *broken_;
    if (!bloom_may_hold(filter_, hash)) return out;
    std::size_t i = index_.find(key);
    if (i == index_.size()) return out;
    BlockPlace place = index_.place(i);
    out.pin = cache.find(facts_.number, place.offset);
    if (out.pin == nullptr) {
        auto block = read_block(i, reach);
        if (!block) return block.error();
        if (*block == nullptr) {
            out.state = Found::State::needs_disk;
            return out;
        }
        out.was_read = true;
        out.pin = std::move(*block);
        cache.keep(facts_.number, place.offset, out.pin,
                   reach == Reach::disk ? BlockCache::Offer::from_disk : BlockCache::Offer::from_memory);
    }
    switch (find_in_block(*out.pin, key, out.entry)) {
        case Seen::present:
            out.state = Found::State::present;
            break;
        case Seen::absent:
            out.pin.reset();
            break;
        case Seen::malformed:
            return malformed(i);
    }
    return out;
}

Result<BlockPtr> Table::read_block(std::size_t i, Reach reach) const {
    const BlockPlace place = index_.place(i);
    // Allocating a buffer of this size takes longer than reading the block from the page cache.
    thread_local Bytes reused;
    Bytes large;
    Bytes& sealed = place.bytes <= loop_block_bytes_max ? reused : large;
    if (reach == Reach::disk) {
        if (auto done = read_sealed(i, i, sealed); !done) return done.error();
    } else if (reach == Reach::cache || place.bytes > loop_block_bytes_max ||
               !file_->read_now(place.offset, place.bytes, sealed)) {
        return BlockPtr();
    }
    auto raw = unseal(i, sealed);
    if (!raw) return raw.error();
    return std::make_shared<const Bytes>(std::move(*raw));
}

Result<void> Table::read_sealed(std::size_t from, std::size_t to, Bytes& out) const {
    BlockPlace first = index_.place(from);
    BlockPlace last = index_.place(to);
    std::uint64_t bytes = last.offset + last.bytes - first.offset;
    const bool alone = from == to;
    if (auto done = file_->read(first.offset, static_cast<std::size_t>(bytes), out); !done) {
        if (alone && !is_transient(done.error())) read_failures_.fetch_add(1, std::memory_order_relaxed);
        return fail(done.error().code, kit::text(name(), " at offset ", first.offset, ": ", done.error().detail));
    }
    if (out.size() == bytes) return {};
    // What lies behind is gone as well, and is healed with it.
    for (std::size_t i = from; alone && i < index_.size(); ++i) mark_bad(i);
    return bad_at(first.offset, "unexpected end of file");
}

Result<Bytes> Table::unseal(std::size_t i, View sealed) const {
    auto raw = open_block(sealed, seed_.value(index_.place(i).offset));
    if (!raw) return corrupt(i, raw.error().detail);
    return raw;
}

}  // namespace ashlar::lsm
