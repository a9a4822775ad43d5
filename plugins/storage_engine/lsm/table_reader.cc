#include "table_reader.h"

#include <algorithm>

#include "advice.h"
#include "bloom.h"
#include "engine_context.h"
#include "kit/invariant.h"
#include "kit/text.h"
#include "names.h"
#include "read_retries.h"
#include "transient_error.h"

namespace ashlar::lsm {
namespace {

/// Checking and unpacking more than this would hold up the loop for longer than handing it to a lane does.
constexpr std::uint32_t loop_block_bytes_max = 32 * 1024;
constexpr int directory_attempts = 3;

Fault fault_of(const SectionIndex& index, std::size_t i) {
    const BlockPlace place = index.place(i);
    return {place.offset, place.offset + place.bytes, index.table, index.tokens(i)};
}

Fault fault_of(const Section& section) {
    return {section.offset, section.index.offset + section.index.bytes, section.table, section.tokens};
}

Fault whole_file(const TableFacts& facts) {
    return {0, 0, facts.portions.front().table, facts.portions.front().tokens};
}

/// Returns null if the read has found corruption.
std::shared_ptr<ReadError> read_error_at(BlockPlace place, const Error& error) {
    return error.code == Code::corrupt ? nullptr : std::make_shared<ReadError>(place);
}

}  // namespace

Table::Table(TableFacts facts, const EngineContext& context)
    : facts_(std::move(facts)), seed_{context.directory, facts_.number}, troubled_files_(context.troubled_files) {
    tables_.reserve(facts_.portions.size());
    memory_bytes_ = sizeof *this + facts_.first.key.size() + facts_.last.key.size();
    for (const Portion& portion : facts_.portions) {
        tables_.push_back(portion.table);
        memory_bytes_ += sizeof portion + sizeof(TableId) +
                         (portion.expiring.times.size() + portion.tombstones.times.size()) * sizeof(WallTime);
    }
}

Result<std::shared_ptr<Table>> Table::open(EngineContext& context, const TableFacts& facts) {
    std::shared_ptr<Table> table(new Table(facts, context));
    auto file = open_listed(context.disk, table->name());
    if (!file) return file.error();
    table->file_ = std::move(*file);
    std::uint64_t bytes_read = 0;
    auto directory = table->read_directory(bytes_read);
    const auto has_io_error = [&directory] { return !directory && directory.error().code == Code::io; };
    for (int attempt = 1; attempt < directory_attempts && has_io_error(); ++attempt)
        directory = table->read_directory(bytes_read);
    if (directory) {
        table->take_directory(context, std::move(*directory));
        table->unused_bytes_ = table->file_->size() - facts.file_bytes;
        return table;
    }
    const Error error = fail(directory.error().code, kit::text(table->name(), ": ", directory.error().detail));
    if (error.code != Code::corrupt && !has_io_error()) return error;
    if (has_io_error() && fails_every_read(context.disk)) return with_read_advice(error);
    table->note_rest(whole_file(facts), directory.error());
    return table;
}

Result<std::shared_ptr<Table>> Table::adopt(EngineContext& context, const std::string& path, BuiltTable built) {
    std::shared_ptr<Table> table(new Table(std::move(built.facts), context));
    auto file = context.disk.open(path);
    if (!file) return file.error();
    table->file_ = std::move(*file);
    table->take_directory(context, std::move(built.directory));
    for (std::size_t i = 0; i < built.indexes.size(); ++i)
        table->indexes_->keep(i, std::move(built.indexes[i]), IndexCache::Offer::if_room);
    return table;
}

void Table::take_directory(EngineContext& context, Directory directory) const {
    directory_ = std::move(directory);
    std::size_t sections = 0;
    for (const PortionDirectory& portion : directory_) {
        sections += portion.sections.size();
        memory_bytes_ += sizeof portion + portion.sections.memory_bytes() + portion.index_bytes.capacity() * 4;
    }
    index_cache_ = context.index_cache;
    indexes_ = std::make_shared<IndexCache::Shelf>(index_cache_, sections);
    memory_bytes_ += indexes_->memory_bytes();
    is_broken_ = false;
}

std::optional<Error> Table::broken() const {
    if (!is_broken_) return std::nullopt;
    const Fault* fault = faults_.find([](const Fault&) { return true; });
    if (!is_broken_) return std::nullopt;
    kit::invariant(fault != nullptr, "the faults of an SSTable pass only after its directory has been read");
    const bool is_lost = faults_.find([](const Fault& one) { return one.is_lost(); }) != nullptr;
    return fail(is_lost ? Code::corrupt : Code::io, kit::text(name(), ": ", fault->cause));
}

Result<void> Table::read_again(EngineContext& context, const Fault& fault) const {
    if (is_broken_) {
        std::uint64_t bytes_read = 0;
        auto directory = read_directory(bytes_read);
        if (!directory && directory.error().code != Code::corrupt) return directory.error();
        if (directory)
            take_directory(context, std::move(*directory));
        else
            note_rest(whole_file(facts_), directory.error());
        return {};
    }
    const BlockPlace place = fault.read_error->place;
    Bytes sealed;
    const Result<void> done = read(place.offset, place.bytes, sealed);
    if (!done && done.error().code != Code::corrupt) return done;
    const auto raw = done ? open_block(sealed, seed_.value(place.offset)) : Result<Bytes>(done.error());
    if (!raw) (void)note(fault, place, fail(Code::corrupt, raw.error().detail));
    return {};
}

std::string Table::name() const {
    return table_name(facts_.number);
}

Error Table::with_place(std::uint64_t offset, const Error& error) const {
    return fail(error.code, kit::text(name(), " at offset ", offset, ": ", error.detail));
}

/// Remembers that the read of `place` has failed, unless the disk is not the cause. Returns `error` with its place, and
/// with the code `corrupt` if the block is lost.
Error Table::note(Fault fault, BlockPlace place, const Error& error) const {
    if (is_transient(error)) return with_place(fault.offset, error);
    fault.cause = error.detail;
    fault.read_error = read_error_at(place, error);
    note_trouble();
    if (!faults_.add(fault)) return with_place(fault.offset, error);
    mark_damaged();
    return with_place(fault.offset, fail(Code::corrupt, error.detail));
}

/// Marks everything from a block to the end of the file as faulty, so that it is all repaired together.
void Table::note_rest(const Fault& first, const Error& error) const {
    const std::shared_ptr<ReadError> read_error = read_error_at({}, error);
    std::uint64_t end = 0;
    for (const Portion& portion : facts_.portions) {
        const std::uint64_t offset = std::exchange(end, end + portion.bytes);
        if (portion.table == first.table)
            faults_.add({first.offset,
                         end,
                         portion.table,
                         {first.tokens.first, portion.tokens.last},
                         read_error,
                         error.detail});
        else if (portion.table > first.table)
            faults_.add({offset, end, portion.table, portion.tokens, read_error, error.detail});
    }
    mark_damaged();
}

Result<void> Table::read(std::uint64_t offset, std::uint64_t bytes, Bytes& out) const {
    if (auto done = file_->read(offset, static_cast<std::size_t>(bytes), out); !done) return done;
    if (out.size() != bytes) return fail(Code::corrupt, "unexpected end of file");
    return {};
}

Result<Directory> Table::read_directory(std::uint64_t& bytes_read) const {
    if (facts_.file_bytes < footer_bytes || file_->size() < facts_.file_bytes)
        return fail(Code::corrupt,
                    kit::text("the file has ", file_->size(), " bytes, but the manifest records ", facts_.file_bytes));
    const std::uint64_t room = facts_.file_bytes - footer_bytes;
    Bytes bytes;
    if (auto done = read(room, footer_bytes, bytes); !done) return done.error();
    const auto footer = decode_footer(bytes);
    if (!footer) return footer.error();
    if (footer->directory != seed_.directory) return fail(Code::corrupt, "the file belongs to another data directory");
    const BlockPlace place = footer->sections;
    if (place.offset > room || place.bytes > room - place.offset)
        return fail(Code::corrupt, "a block extends beyond the end of the file");
    if (auto done = read(place.offset, place.bytes, bytes); !done) return done.error();
    const auto raw = open_block(bytes, seed_.value(place.offset));
    if (!raw) return fail(Code::corrupt, "directory: " + raw.error().detail);
    auto directory = decode_directory(*raw, facts_.portions);
    if (!directory) return fail(Code::corrupt, "malformed directory");
    bytes_read = footer_bytes + place.bytes;
    return std::move(*directory);
}

Result<std::uint64_t> Table::verify_ends() const {
    std::uint64_t bytes = 0;
    if (auto directory = read_directory(bytes); !directory) return directory.error();
    return bytes;
}

/// Remembers that an index cannot be read. If the file ends before it, the later sections are gone too.
Error Table::note(const Section& section, const Error& error) const {
    Bytes byte;
    const std::uint64_t end = section.index.offset + section.index.bytes;
    if (error.code == Code::corrupt && file_->read(end - 1, 1, byte) && byte.empty())
        note_rest(fault_of(section), error);
    return note(fault_of(section), section.index, error);
}

Result<IndexPtr> Table::read_index(const Section& section, Reach reach) const {
    const BlockPlace place = section.index;
    Bytes sealed;
    if (reach == Reach::disk) {
        if (auto done = read(place.offset, place.bytes, sealed); !done) return done.error();
    } else if (reach == Reach::cache || place.bytes > loop_block_bytes_max ||
               !file_->read_now(place.offset, place.bytes, sealed)) {
        return IndexPtr();
    }
    const auto raw = open_block(sealed, seed_.value(place.offset));
    if (!raw) return fail(Code::corrupt, "index: " + raw.error().detail);
    IndexPtr index = decode_section_index(*raw, section);
    if (index == nullptr) return fail(Code::corrupt, "malformed index");
    return index;
}

Result<IndexPtr> Table::index(const Section& section, Reach reach, std::optional<IndexCache::Offer> offer) const {
    if (IndexPtr cached = indexes_->find(section.number, reach == Reach::disk)) return cached;
    auto index = read_index(section, reach);
    if (!index)
        return reach == Reach::disk ? note(section, index.error())
                                    : note(fault_of(section), section.index, index.error());
    if (*index == nullptr || !offer) return index;
    index_cache_->count_miss();
    indexes_->keep(section.number, *index, *offer);
    return index;
}

Result<IndexPtr> Table::verify_index(const Section& section, std::optional<Error>& wear) const {
    auto index = read_index(section, Reach::disk);
    if (index || is_transient(index.error())) return index;
    IndexPtr cached = indexes_->pin(section.number);
    if (cached == nullptr) return note(section, index.error());
    mark_worn();
    wear = index.error();
    return cached;
}

const Portion* Table::portion(TableId table) const {
    const auto at = std::ranges::lower_bound(tables_, table);
    if (at == tables_.end() || *at != table) return nullptr;
    return &facts_.portions[static_cast<std::size_t>(at - tables_.begin())];
}

/// Returns the portion that may hold the key, or nullptr, and finds the section. It fails if the file is broken.
Result<const Portion*> Table::locate(const EntryKey& key, std::size_t& section) const {
    const Portion* found = portion(key.table);
    if (found == nullptr || !found->tokens.holds(key.token)) return nullptr;
    if (const std::optional<Error> error = broken()) return *error;
    const BlockIndex& sections = directory(*found).sections;
    section = sections.find(key);
    return section < sections.size() ? found : nullptr;
}

bool Table::may_hold(const EntryKey& key, std::uint64_t hash) const {
    std::size_t section = 0;
    const Result<const Portion*> found = locate(key, section);
    if (!found || *found == nullptr) return !found;
    const auto loaded = index(directory(**found).section(**found, section), Reach::disk, IndexCache::Offer::needed);
    return !loaded || bloom_may_hold((*loaded)->filter, hash);
}

Result<Table::Lookup> Table::get(const EntryKey& key, std::uint64_t hash, Reach reach, BlockCache& cache) const {
    Lookup out;
    std::size_t section = 0;
    const Result<const Portion*> located = locate(key, section);
    if (!located) return located.error();
    const Portion* found = *located;
    if (found == nullptr) return out;
    const PortionDirectory& sections = directory(*found);
    IndexPtr index = indexes_->find(sections.first_section + section, reach == Reach::disk);
    if (index == nullptr) {
        auto loaded = this->index(sections.section(*found, section), reach, IndexCache::Offer::needed);
        if (!loaded) return loaded.error();
        if (*loaded == nullptr) return Lookup{Found::State::needs_disk, {}, {}, 0};
        index = std::move(*loaded);
        ++out.reads;
    }
    if (!bloom_may_hold(index->filter, hash)) return out;
    const std::size_t i = index->blocks.find(key);
    if (i == index->blocks.size()) return out;
    const BlockPlace place = index->place(i);
    out.pin = cache.find(facts_.number, place.offset);
    if (out.pin == nullptr) {
        auto block = read_block(*index, i, reach);
        if (!block) return block.error();
        if (*block == nullptr) {
            out.state = Found::State::needs_disk;
            return out;
        }
        ++out.reads;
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
            return malformed(*index, i);
    }
    return out;
}

Result<BlockPtr> Table::read_block(const SectionIndex& index, std::size_t i, Reach reach) const {
    const BlockPlace place = index.place(i);
    // Allocating a buffer of this size takes longer than reading the block from the page cache.
    thread_local Bytes reused;
    Bytes large;
    Bytes& sealed = place.bytes <= loop_block_bytes_max ? reused : large;
    if (reach == Reach::disk) {
        if (auto done = read_sealed(index, i, i, sealed); !done) return done.error();
    } else if (reach == Reach::cache || place.bytes > loop_block_bytes_max ||
               !file_->read_now(place.offset, place.bytes, sealed)) {
        return BlockPtr();
    }
    auto raw = unseal(index, i, sealed);
    if (!raw) return raw.error();
    return std::make_shared<const Bytes>(std::move(*raw));
}

Result<void> Table::read_sealed(const SectionIndex& index, std::size_t from, std::size_t to, Bytes& out) const {
    const BlockPlace first = index.place(from), last = index.place(to);
    auto done = read(first.offset, last.offset + last.bytes - first.offset, out);
    if (done) return done;
    if (from != to) return with_place(first.offset, done.error());
    // Only the end of the file makes a read fail as corrupt.
    if (done.error().code == Code::corrupt) note_rest(fault_of(index, from), done.error());
    return note(fault_of(index, from), first, done.error());
}

Result<Bytes> Table::unseal(const SectionIndex& index, std::size_t i, View sealed) const {
    const std::uint64_t offset = index.place(i).offset;
    auto raw = open_block(sealed, seed_.value(offset));
    if (!raw) return note(fault_of(index, i), index.place(i), fail(Code::corrupt, raw.error().detail));
    return raw;
}

Error Table::malformed(const SectionIndex& index, std::size_t i) const {
    return note(fault_of(index, i), index.place(i), fail(Code::corrupt, "malformed block"));
}

}  // namespace ashlar::lsm
