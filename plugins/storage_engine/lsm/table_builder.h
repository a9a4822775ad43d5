// Writes one table file, entry by entry in the order of the tree. Used by one lane at a time; fails with the disk's
// error, after which the file must be thrown away.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "engine_context.h"
#include "table_reader.h"

namespace ashlar::lsm {

class TableBuilder {
public:
    /// Creates a file with the next free number. `prefix` is "" or a directory with '/'.
    static Result<std::unique_ptr<TableBuilder>> create(EngineContext& context, const std::string& prefix,
                                                        std::size_t buffer_bytes = 256 * 1024);

    /// `wanted`: the block it goes to stays at hand, in the cache.
    Result<void> add(const EntryKey& key, View entry, const Lifetime& lifetime, bool wanted);
    /// Completes and syncs the file (not its directory), which must have an entry. More entries may be added
    /// afterwards. Until the next finish(), the file is then still valid with the facts that this one has returned.
    Result<BuiltTable> finish(const Provenance& provenance);

    bool sync_failed() const { return sync_failed_; }
    const std::string& path() const { return path_; }
    std::uint64_t bytes() const { return offset_ + blocks_.bytes(); }
    /// The part of bytes() that has not been handed to the file yet.
    std::uint64_t unwritten_bytes() const { return out_.size() + blocks_.bytes(); }
    EntryKey last_key() const { return facts_.last.view(); }
    TableId last_table() const { return facts_.last.table; }

private:
    TableBuilder(EngineContext& context, const std::string& prefix, std::size_t buffer_bytes);
    void begin_portion(const EntryKey& key);
    void end_block(const EntryKey* next);
    void end_section(const EntryKey* next);
    void summarise_portion();
    BlockPlace seal(View raw, bool compress);
    Result<void> write_out();

    EngineContext& context_;
    SealSeed seed_;
    std::string path_;
    std::size_t buffer_bytes_;
    std::unique_ptr<AppendFile> file_;
    TableFacts facts_;
    Directory directory_;
    std::vector<IndexPtr> indexes_;

    // The portion, the section and the block that are being written.
    EndingsSampler expiring_, tombstones_;
    std::uint64_t raw_bytes_ = 0;
    SectionIndex section_;
    std::vector<std::uint64_t> hashes_;
    BlockBuilder blocks_;
    bool block_wanted_ = false;

    Bytes out_;                 ///< sealed, not yet handed to the file
    std::uint64_t offset_ = 0;  ///< of the end of out_
    bool sync_failed_ = false;
};

}  // namespace ashlar::lsm
