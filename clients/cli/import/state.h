// How far an import got, on disk, so that the next run goes on there.
//
// Covers only the records before `offset` of which none failed, all answered for by the node. Written beside the old
// one and renamed over it. Only an import's own note is ever written over or removed.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/result.h"
#include "import/tally.h"

namespace ashlar::cli::import {

/// Where records go. Names are the same in many clusters: the ids of nodes and of tables are not.
struct Place {
    std::string cluster, table;
    std::vector<std::string> nodes;        ///< of the ring; empty: unknown
    std::optional<std::int64_t> table_id;  ///< known by the admin port only
    std::string cluster_id = {};           ///< empty: an older release does not tell. Not noted

    /// no: another cluster, or the table was made anew; open: nothing speaks against it, and the table's id is unknown
    enum class Same { yes, no, open };
    Same same(const Place& other) const;
};

struct State {
    std::string identity;  ///< of the input and the way of reading it: must be equal to go on
    Place place;
    std::uint64_t offset = 0;
    std::uint64_t line = 1;
    std::string last_key;  ///< stored before `offset`
    Tally tally;
};

std::string state_text(const State& state);
std::optional<State> state_from(std::string_view text);

class NoteFile {
public:
    /// Fails when something else than a note stands there. What is no regular file is left alone, and nothing is noted.
    static Result<NoteFile> open(const std::string& path);

    /// False where something stands that no note can be written into.
    bool keeps() const { return !path_.empty(); }
    /// Of an earlier run.
    const std::optional<State>& noted() const { return noted_; }
    Result<Done> save(const State& state);
    void remove();

private:
    std::string path_;      ///< empty: nothing is noted
    bool is_ours_ = false;  ///< what stands there
    std::optional<State> noted_;
};

}  // namespace ashlar::cli::import
