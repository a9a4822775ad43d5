#include "serial.h"

#include "kit/resolve.h"
#include "kit/serial_entry.h"

namespace ashlar::serial {
namespace {

Error refuse(View entry) {
    return kit::refuse_head(kit::EntryWalk(entry).head(), kit::serial_head, kit::serial_name);
}

}  // namespace

Result<Bytes> Serial::update(View held, const Change& change) const noexcept {
    kit::SerialEntry below_all;
    below_all.time = WallTime{2};
    below_all.writer = 1;
    if (held.empty() && change.remove) return kit::write_serial(below_all);
    return fail(Code::unsupported,
                "writes to a serial table must go through the key's leader, which this node does not support: upgrade "
                "the node");
}

Result<Bytes> Serial::join(View a, View b) const noexcept {
    const auto left = kit::open_serial(a);
    if (!left) return refuse(a);
    const auto right = kit::open_serial(b);
    if (!right) return refuse(b);
    if (kit::is_earlier(*left, *right)) return Bytes(b);
    if (kit::is_earlier(*right, *left)) return Bytes(a);
    // Two entries that tie in the leader's order are identical, unless a peer is faulty. Comparing the bytes makes all
    // replicas keep the same entry even then.
    return Bytes(std::max(a, b));
}

Result<void> Serial::read(View entry, WallTime now, Reading& reading) const noexcept {
    return kit::read_versions(entry, kit::serial_head, kit::serial_name, now, reading);
}

Result<Bytes> Serial::settle(View entry, const Keep& keep) const noexcept {
    const auto opened = kit::open_serial(entry);
    if (!opened) return refuse(entry);
    const bool goes = opened->is_over(keep.forget_before) && opened->last_time() < keep.forget_before;
    return goes ? Bytes() : Bytes(entry);
}

Result<void> Serial::check(View entry) const noexcept {
    if (!kit::open_serial(entry)) return refuse(entry);
    return {};
}

}  // namespace ashlar::serial
