// The parts of an SSTable other than its data blocks. See docs/internals/disk.md, "SSTables".
//
// A file has a portion for each of its tables, then a directory and a footer. A portion consists of sections, and a
// section of data blocks that are followed by one block with their index and Bloom filter. The facts are stored in the
// manifest, so even a file whose end is damaged is known by what it may hold. Any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "ashlar/result.h"
#include "ashlar/storage_engine.h"
#include "block_index.h"
#include "lifetime.h"

namespace ashlar::lsm {

inline constexpr std::uint64_t table_magic = 0x314c42544c485341;  // "ASHLTBL1"
inline constexpr std::uint32_t table_format_version = 1600;
inline constexpr std::size_t footer_bytes = 40;

/// What an SSTable has of one table.
struct Portion {
    TableId table;
    TokenRange tokens;
    std::uint64_t entries = 0;
    std::uint64_t bytes = 0;  ///< on disk. Each portion begins where the one before it ends.
    Endings expiring;         ///< the entries with values, all of which have a TTL
    Endings tombstones;       ///< the entries without a value
    std::uint64_t blocked = 0;  ///< the further entries of the kind Lifetime::Kind::blocked
    bool operator==(const Portion&) const = default;
};

/// Where the entries of an SSTable stand in the engine's history.
struct Provenance {
    Sequence oldest = 0;   ///< None of its entries was written before this sequence.
    Sequence through = 0;  ///< where the engine stood when it was planned: see range_tombstones.h
    WallTime made{0};      ///< The time from which its age counts, by the wall clock of maintain().

    /// Whether the file was written by a bulk load, whose entries can be of any age.
    bool is_loaded() const { return oldest == 0; }
};

/// What is known of a table file without reading it.
struct TableFacts : Provenance {
    std::uint64_t number = 0;
    std::uint64_t file_bytes = 0;  ///< up to the end of the footer
    OwnedKey first;
    OwnedKey last;
    std::vector<Portion> portions;  ///< ascending by table, and never empty
};

void encode_facts(kit::Writer& out, const TableFacts& facts);
/// Spoils the reader on anything malformed.
TableFacts decode_facts(kit::Reader& in);

/// Where a section lies, and which keys it may hold.
struct Section {
    std::size_t number = 0;  ///< within the file
    TableId table;
    TokenRange tokens;
    std::uint64_t offset = 0;
    BlockPlace index;  ///< It ends the section.
};

/// The sections of one portion. This is the only index that stays in memory for as long as the file is open.
struct PortionDirectory {
    std::uint64_t offset = 0;
    std::size_t first_section = 0;
    BlockIndex sections;  ///< with places that count from `offset`
    std::vector<std::uint32_t> index_bytes;

    Section section(const Portion& portion, std::size_t i) const;
};
using Directory = std::vector<PortionDirectory>;

void encode_directory(Bytes& out, const Directory& directory);
/// Returns nothing if the bytes are malformed or do not describe these portions.
std::optional<Directory> decode_directory(View bytes, const std::vector<Portion>& portions);

/// The index and the Bloom filter of a section.
struct SectionIndex {
    TableId table;
    Token first_token = 0;
    std::uint64_t offset = 0;  ///< of the first block
    BlockIndex blocks;         ///< with places that count from `offset`
    Bytes filter;

    BlockPlace place(std::size_t i) const { return {offset + blocks.place(i).offset, blocks.place(i).bytes}; }
    /// The first token of a block may be the last one of the block before it.
    TokenRange tokens(std::size_t i) const {
        return {i == 0 ? first_token : blocks.last_token(i - 1), blocks.last_token(i)};
    }
    std::size_t memory_bytes() const { return sizeof *this + blocks.memory_bytes() + filter.capacity(); }
};
using IndexPtr = std::shared_ptr<const SectionIndex>;

void encode_section_index(Bytes& out, const SectionIndex& index);
/// Returns nullptr if the bytes are malformed.
IndexPtr decode_section_index(View bytes, const Section& section);

struct Footer {
    BlockPlace sections;          ///< the directory of the file
    std::uint64_t directory = 0;  ///< the identity of the data directory
};

Bytes encode_footer(const Footer& footer);
/// corrupt, or unsupported for a newer format.
Result<Footer> decode_footer(View bytes);

}  // namespace ashlar::lsm
