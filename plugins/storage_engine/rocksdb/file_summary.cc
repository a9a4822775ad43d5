#include "file_summary.h"

#include "errors.h"
#include "host_files.h"
#include "kit/text.h"

namespace ashlar::rocks {

Result<FileSummary> FileSummary::of(rocksdb::DB& db) {
    std::vector<rocksdb::LiveFileMetaData> live;
    db.GetLiveFilesMetaData(&live);
    rocksdb::TablePropertiesCollection properties;
    if (auto status = db.GetPropertiesOfAllTables(&properties); !status.ok()) return error_of(status);
    FileSummary out;
    for (const rocksdb::LiveFileMetaData& metadata : live) {
        const std::string& name = metadata.relative_filename;
        const rocksdb::TableProperties& stored = *properties.at(kit::text(database_path, "/", name));
        const Result<Usage> usage = read_usage(stored, metadata.size);
        if (!usage) return fail(usage.error().code, kit::text("cannot read ", name, ": ", usage.error().detail));
        add_usage(out.usage, *usage);

        const File file{static_cast<std::size_t>(metadata.level), stored.num_data_blocks,
                        stored.num_range_deletions != 0, metadata.largest_seqno};
        out.files[name] = file;
        out.levels[file.level].files += 1;
        out.levels[file.level].bytes += metadata.size;
        out.bytes += metadata.size;
        out.index_bytes += stored.index_size + stored.filter_size;

        std::uint64_t keys = 0;
        for (const auto& [table, counts] : *usage) keys += counts.size.keys;
        const bool covers_older_files = file.level + 1 < level_count && keys * 2 < stored.num_entries;
        if (file.deletes_range || covers_older_files) out.worth_compacting.push_back(name);
    }
    return out;
}

}  // namespace ashlar::rocks
