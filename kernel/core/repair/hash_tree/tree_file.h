// The file `trees` beside the ledger: the hash trees at a clean stop, for the next start only.
//
// A start reads the file if the last stop was clean, and removes it durably before the node serves. So it is never read
// after a later crash. A stop writes the file under another name, in synced pieces, and renames it. Only then is the
// stop recorded as clean, so the file of an interrupted stop is never used. A failure costs a scan, but never prevents
// the stop. Only a file that cannot be removed prevents the start, like a ledger that cannot be stored.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "ashlar/disk.h"
#include "ledger/ledger.h"
#include "port/works.h"
#include "repair/hash_tree/tree_codec.h"

namespace ashlar::repair {

class TreeFile {
public:
    /// A stop waits no longer than this, apart from the piece that is being written.
    static constexpr Duration patience = seconds(1);

    explicit TreeFile(Disk& disk) : disk_(disk) {}

    /// Blocking. Call after node::prepare and before node::start_incarnation. `kept`: the engine keeps its data
    /// over a restart.
    Result<void> take(const ledger::State& last, bool kept);
    /// The record that take() has read, once; or why there is none.
    Result<Bytes> taken();

    using Then = std::function<void(const port::Turn&, const Result<void>&)>;
    /// Saves the forest, which must not be marked until `then`. On failure it leaves no file and says why.
    void write(const port::Turn& turn, port::Works& works, const HashTrees& forest, const ValidityStamp& bond,
               Then then);

private:
    struct Writing;
    void go_on(const port::Turn& turn, const std::shared_ptr<Writing>& writing);

    Disk& disk_;
    Result<Bytes> taken_ = fail(Code::not_found, "none were saved");
};

}  // namespace ashlar::repair
