#include "old_reader.h"

#include <algorithm>

#include "advice.h"
#include "kit/text.h"
#include "names.h"

namespace ashlar::lsm {
namespace {

constexpr std::size_t old_footer_bytes = 64;
constexpr std::size_t old_read_bytes = 256 * 1024;
constexpr int old_read_attempts = 3;

/// An open file: [data blocks] [filter] [index] [facts] [footer].
class OldFile {
public:
    OldFile(const OldReading& reading, const OldFacts& facts)
        : reading_(reading), facts_(facts), seed_{reading.directory, facts.number} {}

    Result<void> open() {
        auto file = open_listed(reading_.disk, table_name(facts_.number));
        if (!file) return file.error();
        file_ = std::move(*file);
        const auto footer = read_footer();
        if (!footer) return footer.error();
        if (const auto facts = read_block((*footer)[2])) read_tables(*facts);
        const auto index = read_block((*footer)[1]);
        if (!index) return index.error();
        if (!index_.decode(*index, (*footer)[0].offset)) return bad_at((*footer)[1].offset, "malformed index");
        return {};
    }

    const BlockIndex& index() const { return index_; }
    const std::optional<std::set<TableId>>& tables() const { return tables_; }

    Result<Bytes> read_data(std::size_t i) {
        const BlockPlace place = index_.place(i);
        if (place.offset < ahead_start_ || place.offset + place.bytes > ahead_start_ + ahead_.size()) {
            ahead_start_ = place.offset;
            if (!file_->read(place.offset, std::max<std::size_t>(place.bytes, old_read_bytes), ahead_)) ahead_.clear();
        }
        auto raw = open_block(View(ahead_).substr(place.offset - ahead_start_, place.bytes), seed_.value(place.offset));
        return raw ? std::move(raw) : read_block(place);
    }

    Error bad_at(std::uint64_t offset, const std::string& why) const {
        return fail(Code::corrupt, kit::text(table_name(facts_.number), " at offset ", offset, ": ", why));
    }

private:
    Result<Bytes> read_block(BlockPlace place) const {
        if (place.offset > facts_.file_bytes || place.bytes > facts_.file_bytes - place.offset)
            return bad_at(place.offset, "a block extends beyond the end of the file");
        Error error;
        for (int attempt = 0; attempt < old_read_attempts; ++attempt) {
            Bytes sealed;
            const auto read = file_->read(place.offset, place.bytes, sealed);
            auto raw = read ? open_block(sealed, seed_.value(place.offset)) : Result<Bytes>(read.error());
            if (raw) return raw;
            error = fail(raw.error().code, bad_at(place.offset, raw.error().detail).detail);
        }
        return error;
    }

    /// Returns the places of the filter, the index and the facts.
    Result<std::array<BlockPlace, 3>> read_footer() const {
        if (facts_.file_bytes < old_footer_bytes || file_->size() != facts_.file_bytes)
            return bad_at(
                0, kit::text("the file has ", file_->size(), " bytes, but the manifest records ", facts_.file_bytes));
        const std::uint64_t offset = facts_.file_bytes - old_footer_bytes;
        Bytes bytes;
        if (auto done = file_->read(offset, old_footer_bytes, bytes); !done) return done.error();
        kit::Reader in(bytes);
        std::array<BlockPlace, 3> places;
        for (BlockPlace& place : places) {
            place.offset = in.u64();
            place.bytes = in.u32();
        }
        const std::uint64_t directory = in.u64();
        const std::uint64_t checksum = kit::hash64(View(bytes).substr(0, bytes.size() - in.left()), table_magic);
        if (in.u64() != checksum || in.bad()) return bad_at(offset, "footer checksum mismatch");
        if (directory != seed_.directory) return bad_at(offset, "the file belongs to another data directory");
        return places;
    }

    /// The size of each table follows the facts, except in files of the earliest releases.
    void read_tables(View facts) {
        kit::Reader in(facts);
        decode_old_facts(in);
        std::set<TableId> tables;
        for (std::uint64_t left = in.count(3); left != 0 && in.ok(); --left) {
            tables.insert(take_table(in));
            in.varint();
            in.varint();
        }
        if (in.done()) tables_ = std::move(tables);
    }

    const OldReading& reading_;
    const OldFacts& facts_;
    SealSeed seed_;
    std::unique_ptr<ReadFile> file_;
    BlockIndex index_;
    std::optional<std::set<TableId>> tables_;
    Bytes ahead_;
    std::uint64_t ahead_start_ = 0;
};

/// Walks files that are in order and do not overlap.
class OldRun final : public Run {
public:
    OldRun(const OldReading& reading, std::vector<const OldFacts*> files, const ScanRange& range)
        : reading_(reading), files_(std::move(files)), table_(range.table), stop_(range.tokens.last) {
        start_.token = range.tokens.first;
        // The smallest key behind K is K with a zero byte added.
        OwnedKey after(EntryKey{range.after_token, range.after_table, range.after_key});
        after.key.push_back('\0');
        if (range.resume && before(start_.view(), after.view())) start_ = std::move(after);
        std::erase_if(files_, [this](const OldFacts* file) {
            return before(file->last.view(), start_.view()) || file->first.token > stop_;
        });
    }

    Result<bool> next() override {
        for (;;) {
            while (item_ < items_.size()) {
                key_ = items_.key(item_);
                entry_ = items_.value(item_++);
                if (key_.token > stop_ || before(key_, start_.view())) continue;
                if (table_ != TableId{} && key_.table != table_) continue;
                if (!reading_.hidden.holds(key_.token, key_.table, facts().through)) return true;
            }
            const bool has_block = file_ && block_ < file_->index().size() && first_token(block_) <= stop_;
            if (!has_block && next_file_ == files_.size()) return false;
            if (auto done = has_block ? enter_block() : enter_file(); !done) return done.error();
        }
    }

private:
    const OldFacts& facts() const { return *files_[next_file_ - 1]; }
    Token first_token(std::size_t block) const {
        return block == 0 ? facts().first.token : file_->index().last_token(block - 1);
    }

    Result<void> enter_file() {
        file_.emplace(reading_, *files_[next_file_++]);
        block_ = ~std::size_t{0};
        if (auto done = file_->open(); !done)
            return pass_damage({facts().first.token, facts().last.token}, done.error());
        block_ = file_->index().find(start_.view());
        return {};
    }

    Result<void> enter_block() {
        const std::size_t i = block_++;
        auto raw = file_->read_data(i);
        if (raw) raw_ = std::move(*raw);
        item_ = 0;
        bytes_ += file_->index().place(i).bytes;
        if (raw && items_.load(raw_)) return {};
        items_ = {};
        const Error error = raw ? file_->bad_at(file_->index().place(i).offset, "malformed block") : raw.error();
        return pass_damage({first_token(i), file_->index().last_token(i)}, error);
    }

    Result<void> pass_damage(TokenRange tokens, const Error& error) const {
        const auto is_hidden = [&](TableId table) {
            return reading_.hidden.any_of(table, [&](const RangeTombstone& h) {
                return facts().through < h.sequence && h.tokens.holds(tokens.first) && h.tokens.holds(tokens.last);
            });
        };
        if (is_hidden(table_)) return {};
        // After an I/O error the data may still be intact, so only bytes that were read and are wrong count as damage.
        if (error.code == Code::corrupt && reading_.accepts_damage({facts(), tokens, file_->tables(), error}))
            return {};
        return error;
    }

    const OldReading& reading_;
    std::vector<const OldFacts*> files_;
    TableId table_;
    OwnedKey start_;
    Token stop_;
    std::size_t next_file_ = 0;
    std::optional<OldFile> file_;
    std::size_t block_ = 0;
    Bytes raw_;
    BlockItems items_;
    std::size_t item_ = 0;
};

}  // namespace

Merge merge_old_files(const OldReading& reading, const ScanRange& range) {
    std::array<std::vector<const OldFacts*>, level_count> levels;
    for (const auto& [number, facts] : reading.old.files) levels[facts.level].push_back(&facts);
    std::vector<std::unique_ptr<Run>> runs;
    for (const OldFacts* file : levels[0]) runs.push_back(std::make_unique<OldRun>(reading, std::vector{file}, range));
    for (std::vector<const OldFacts*>& level : std::span(levels).subspan(1)) {
        std::ranges::sort(level, {}, [](const OldFacts* file) { return file->first.view(); });
        if (!level.empty()) runs.push_back(std::make_unique<OldRun>(reading, std::move(level), range));
    }
    return {std::move(runs), false, reading.joiner};
}

Result<void> check_old_files(Disk& disk, const Unmigrated& old) {
    for (const auto& [number, facts] : old.files)
        if (auto file = open_listed(disk, table_name(number)); !file) return file.error();
    return {};
}

}  // namespace ashlar::lsm
