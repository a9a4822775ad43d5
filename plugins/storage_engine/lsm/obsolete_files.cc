#include "obsolete_files.h"

#include <algorithm>
#include <atomic>
#include <iterator>

#include "names.h"

namespace ashlar::lsm {
namespace {

/// Moves what only `from` holds to the result.
template <class Pointer>
std::vector<Pointer> unused(std::vector<Pointer>& from) {
    auto middle = std::stable_partition(from.begin(), from.end(), [](const Pointer& p) { return p.use_count() > 1; });
    std::vector<Pointer> out(std::make_move_iterator(middle), std::make_move_iterator(from.end()));
    from.erase(middle, from.end());
    return out;
}

template <class T>
void append(std::vector<T>& to, std::vector<T>&& from) {
    to.insert(to.end(), std::make_move_iterator(from.begin()), std::make_move_iterator(from.end()));
}

}  // namespace

void UnlistedFile::remove(Disk& disk) {
    builder.reset();
    if (!path.empty()) (void)disk.remove(path);
}

void ObsoleteFiles::carry_out(Disk& disk) {
    for (UnlistedFile& file : unlisted) file.remove(disk);
    unlisted.clear();
    for (TablePtr& table : tables) {
        std::string name = table->name();
        table.reset();
        (void)disk.remove(name);
    }
    for (std::uint64_t segment : segments) (void)disk.remove(log_name(segment));
    tables.clear();
    memory.clear();
    segments.clear();
}

ObsoleteFiles Graveyard::collect() {
    ObsoleteFiles out;
    out.unlisted.swap(waiting_.unlisted);
    out.tables = unused(waiting_.tables);
    out.memory = unused(waiting_.memory);
    out.segments = std::move(waiting_.segments);
    waiting_.segments.clear();
    return out;
}

void Graveyard::give_back(ObsoleteFiles&& obsolete) {
    append(waiting_.unlisted, std::move(obsolete.unlisted));
    append(waiting_.tables, std::move(obsolete.tables));
    append(waiting_.memory, std::move(obsolete.memory));
    append(waiting_.segments, std::move(obsolete.segments));
}

}  // namespace ashlar::lsm
