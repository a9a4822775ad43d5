#include "backup/entry_counts.h"

#include <algorithm>
#include <thread>

#include "common/signals.h"
#include "output/byte_text.h"

namespace ashlar::cli::backup {

Result<bool> collect_entry_counts(std::vector<NodeCheckpoint>& checkpoints, Manifest& manifest, Output& out,
                                  const std::function<Result<Done>()>& meanwhile) {
    bool found_damage = false;
    for (std::size_t i = 0; i < checkpoints.size(); ++i) {
        BackupNode& node = manifest.nodes[i];
        for (auto pause = std::chrono::milliseconds(5);; pause = std::min(pause * 2, std::chrono::milliseconds(200))) {
            const auto counting = checkpoints[i].is_counting();
            if (!counting) return counting.failure();
            if (!*counting) break;
            if (interrupted() != 0) return failed("interrupted");
            if (auto done = meanwhile(); !done) return done.failure();
            out.progress("waiting for " + escape(node.name) + " to count its entries");
            std::this_thread::sleep_for(pause);
        }
        const auto& count = checkpoints[i].count();
        if (!count) continue;
        node.entries.emplace();
        // The node's internal tables, such as that of hints, have negative ids here.
        for (const thrift::CheckpointTable& table : count->tables)
            if (table.id > 0) (*node.entries)[table.id] = static_cast<std::uint64_t>(table.entries);
        if (count->damaged_blocks == 0) continue;
        found_damage = true;
        out.complain("node " + escape(node.name) + " cannot read " + grouped(count->damaged_blocks) +
                     " of its blocks, so their data is missing from the backup: " + escape(count->damage));
        if (std::ranges::find(manifest.missing, node.name) == manifest.missing.end())
            manifest.missing.push_back(node.name);
    }
    out.progress("");
    return found_damage;
}

}  // namespace ashlar::cli::backup
