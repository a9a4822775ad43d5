// Walks one table's entries in a row of SSTables: file by file, section by section and block by block.
#include <algorithm>

#include "run.h"

namespace ashlar::lsm {
namespace {

/// Of one run on the loop: more would hold up other requests for longer than a worker takes to read it.
constexpr std::uint64_t loop_run_bytes_max = 64 * 1024;
/// A block above this size is read without its neighbours, and can be released.
constexpr std::size_t large_block_bytes = rewrite_readahead.most;

/// The numbers from `first` up to but not including `end`, which are taken from either end.
struct Remaining {
    std::size_t first = 0, end = 0;

    bool empty() const { return first >= end; }
    std::size_t take(bool reverse) { return reverse ? --end : first++; }
};

/// Returns the blocks or sections of an index that a span may reach.
Remaining reached_by(const Span& span, const BlockIndex& index) {
    const auto first_beyond = [&](Token token) {
        return token == ~Token{0} ? index.size() : index.find(EntryKey{token + 1, span.table(), {}});
    };
    if (!span.reverse) return {index.find(span.start.view()), std::min(first_beyond(span.stop) + 1, index.size())};
    const std::size_t last = span.from_end ? index.size() : index.find(span.start.view());
    return {index.find(EntryKey{span.stop, span.table(), {}}), std::min(last + 1, index.size())};
}

class FilesRun final : public Run {
public:
    FilesRun(std::span<const TablePtr> files, const RangeTombstones& range_tombstones, const Span& span,
             BlockCache* cache)
        : all_files_(files), range_tombstones_(range_tombstones), span_(span), cache_(cache), files_{0, files.size()} {}

    Result<bool> next() override {
        for (;;) {
            while (!entries_.empty()) {
                const std::size_t i = entries_.take(span_.reverse);
                key_ = items_.key(i);
                if (span_.past(key_.token)) {
                    entries_ = blocks_ = sections_ = files_ = {};
                    return finish();
                }
                if (!hidden_.empty() && hidden_.holds_all({key_.token, key_.token})) continue;
                entry_ = items_.value(i);
                return true;
            }
            if (blocks_.empty() && sections_.empty() && files_.empty()) return finish();
            if (is_set(span_.cancelled)) return scan_cancelled();
            auto done = !blocks_.empty() ? enter_block() : !sections_.empty() ? enter_section() : enter_file();
            if (!done) return done.error();
        }
    }

    void release() override {
        if (large_bytes_ == 0) return;
        items_.drop_last_value();
        entry_ = items_.value(span_.reverse ? entries_.end : entries_.first - 1);
        unpin();
    }

    Result<void> reload() override {
        auto block = file_->read_block(*index_, block_, Reach::disk);
        if (!block) return block.error();
        BlockItems again;
        if (!again.load(**block) || again.size() != items_.size()) return file_->malformed(*index_, block_);
        entry_ = again.value(again.size() - 1);
        pinned_ = std::move(*block);
        large_bytes_ = pinned_->size();
        return {};
    }

private:
    void unpin() {
        pinned_ = nullptr;
        large_bytes_ = 0;
    }

    bool finish() {
        unpin();
        return false;
    }

    /// Whether the span reaches any of these tokens that are not hidden. It may wrongly say yes.
    bool shows(TokenRange tokens) const {
        const TokenRange wanted = span_.tokens();
        return overlap(tokens, wanted) &&
               !hidden_.holds_all({std::max(tokens.first, wanted.first), std::min(tokens.last, wanted.last)});
    }

    Result<void> enter_file() {
        file_ = all_files_[files_.take(span_.reverse)].get();
        extent_.clear();
        portion_ = file_->portion(span_.table());
        if (portion_ == nullptr) return {};
        hidden_ = range_tombstones_.empty() ? HiddenTokens() : range_tombstones_.hidden_in(file_->facts(), *portion_);
        if (!shows(portion_->tokens)) return {};
        if (const std::optional<Error> broken = file_->broken()) return *broken;
        sections_ = reached_by(span_, file_->directory(*portion_).sections);
        return {};
    }

    Result<void> enter_section() {
        const Section section = file_->directory(*portion_).section(*portion_, sections_.take(span_.reverse));
        if (!shows(section.tokens)) return {};
        // A short scan is like a get, but a long one must not push the indexes of gets out of the cache.
        const auto offer = index_ == nullptr ? IndexCache::Offer::needed : IndexCache::Offer::if_room;
        auto index = file_->index(section, span_.reach, cache_ != nullptr ? std::optional(offer) : std::nullopt);
        if (!index) return index.error();
        if (*index == nullptr) return fail(Code::overloaded, "not in memory");
        index_ = std::move(*index);
        blocks_ = reached_by(span_, index_->blocks);
        return {};
    }

    Result<void> enter_block() {
        const std::size_t i = blocks_.take(span_.reverse);
        if (!shows(index_->tokens(i))) return {};
        const BlockPlace place = index_->place(i);
        block_ = i;
        large_bytes_ = 0;
        pinned_ = cache_ != nullptr ? cache_->find(file_->facts().number, place.offset) : nullptr;
        if (span_.reach != Reach::disk) {
            if (auto done = take_from_memory(i); !done) return done;
        } else if (pinned_ == nullptr) {
            if (auto done = bring(i); !done) return done;
            auto raw = file_->unseal(*index_, i, View(extent_).substr(place.offset - extent_start_, place.bytes));
            if (!raw) return raw.error();
            pinned_ = std::make_shared<const Bytes>(std::move(*raw));
            if (place.bytes > large_block_bytes) Bytes().swap(extent_);
        }
        bytes_ += place.bytes;
        if (!items_.load(*pinned_)) return file_->malformed(*index_, i);
        if (pinned_->size() > large_block_bytes && span_.reach == Reach::disk) large_bytes_ = pinned_->size();
        entries_ = {0, items_.size()};
        // The first block may begin before the start.
        while (!entries_.empty() && before_start(items_.key(span_.reverse ? entries_.end - 1 : entries_.first)))
            entries_.take(span_.reverse);
        return {};
    }

    Result<void> take_from_memory(std::size_t i) {
        if (bytes_ >= loop_run_bytes_max) return fail(Code::overloaded, "too long");
        if (pinned_ != nullptr) return {};
        auto block = file_->read_block(*index_, i, span_.reach);
        if (!block) return block.error();
        if (*block == nullptr) return fail(Code::overloaded, "not in memory");
        pinned_ = std::move(*block);
        cache_->keep(file_->facts().number, index_->place(i).offset, pinned_);
        return {};
    }

    bool before_start(const EntryKey& key) const {
        return span_.reverse ? !span_.from_end && !before(key, span_.start.view()) : before(key, span_.start.view());
    }

    /// Sees to it that block i lies in extent_, reading neighbours in the direction of the walk along.
    Result<void> bring(std::size_t i) {
        const BlockPlace place = index_->place(i);
        if (place.offset >= extent_start_ && place.offset + place.bytes <= extent_start_ + extent_.size()) return {};
        std::size_t from = i, to = i;
        std::uint64_t bytes = place.bytes;
        for (Remaining more = blocks_; !more.empty();) {
            const std::size_t n = more.take(span_.reverse);
            bytes += index_->place(n).bytes;
            if (bytes > ahead_) break;
            (span_.reverse ? from : to) = n;
        }
        ahead_ = std::min(span_.readahead.most, std::max<std::size_t>({ahead_ * 2, span_.readahead.first, 8192}));
        extent_start_ = index_->place(from).offset;
        auto done = file_->read_sealed(*index_, from, to, extent_);
        if (!done && from != to) {
            // A neighbour that cannot be read may be hidden, or never be reached.
            ahead_ = 0;
            extent_start_ = place.offset;
            done = file_->read_sealed(*index_, i, i, extent_);
        }
        if (!done) extent_.clear();
        return done;
    }

    std::span<const TablePtr> all_files_;
    const RangeTombstones& range_tombstones_;
    Span span_;
    BlockCache* cache_;

    Remaining files_, sections_, blocks_, entries_;
    const Table* file_ = nullptr;
    const Portion* portion_ = nullptr;
    HiddenTokens hidden_;
    IndexPtr index_;
    std::size_t block_ = 0;  ///< The number in index_ of the block that items_ describes.
    BlockPtr pinned_;
    BlockItems items_;

    Bytes extent_;
    std::uint64_t extent_start_ = 0;
    std::size_t ahead_ = span_.readahead.first;
};

}  // namespace

std::unique_ptr<Run> run_of(std::span<const TablePtr> files, const RangeTombstones& range_tombstones, const Span& span,
                            BlockCache* cache) {
    files = files_of(files, span.table(), span.tokens());
    // The keys of one token can fill many files.
    while (!span.reverse && !files.empty() && files.front()->facts().last.in_tree() < span.start.in_tree())
        files = files.subspan(1);
    while (span.reverse && !span.from_end && !files.empty() &&
           span.start.in_tree() <= files.back()->facts().first.in_tree())
        files = files.first(files.size() - 1);
    if (files.empty() || (files.size() == 1 && files.front()->portion(span.table()) == nullptr)) return nullptr;
    return std::make_unique<FilesRun>(files, range_tombstones, span, cache);
}

}  // namespace ashlar::lsm
