#include "request/coordinator/rules/plan_write.h"

#include <algorithm>

#include "kit/context.h"
#include "kit/text.h"
#include "request/versions/client_context.h"
#include "tables/hybrid_clock.h"
#include "wire/frame.h"

namespace ashlar::request {
namespace {

/// The space that an entry needs for its key, its context and the metadata of its versions.
constexpr std::uint64_t entry_head_room = 64 * 1024;

constexpr View siblings_advice = ": read the key, then write it with the returned context";

/// Whether this is a blind put, which has no context, no `overwrite` and no original write time. The context of a read
/// that found nothing counts as a context.
bool is_blind(const KeyRequest& write) {
    return write.call == port::Call::put && !write.has_context() && !write.overwrite && !write.is_restore() &&
           !write.is_crdt_operation;
}

/// Checks that the key has room for one more sibling.
port::Objection check_sibling(const port::Limits& limits, const KeyRequest& write, const FoundEntry& own) {
    if (own.reading->values < limits.siblings_refuse)
        return check_entry_size(*own.reading, own.bytes.size() + write.value.size());
    return port::reject(Code::invalid_request, wire::Reason::too_many_siblings,
                        kit::text("the key has ", own.reading->values, " siblings, and the limit is ",
                                  limits.siblings_refuse, " (limits.siblings_refuse)", siblings_advice,
                                  ", or call `replace` instead of `put` to overwrite all of them"));
}

}  // namespace

port::Objection check_request(const tables::WriteRules& rules, View table, const KeyRequest& write) {
    if (!rules.accepts_blind_puts && is_blind(write))
        return port::reject(
            Code::invalid_request, wire::Reason::blind_put,
            kit::text("table '", table,
                      "' does not allow blind puts, which would leave existing values as siblings: pass the context "
                      "from a read to replace the values that were read, or set overwrite to replace all values"));
    if (rules.is_read_only)
        return port::reject(Code::invalid_request, wire::Reason::read_only,
                            kit::text("table '", table, "' is read-only. To allow writes: ashlar table alter ", table,
                                      " --no-read-only"));
    return {};
}

bool meets_condition(const KeyRequest& write, const FoundEntry& found) {
    if (write.call != port::Call::put_if) return true;
    const View expected = write.seen;
    if (saw_nothing(expected)) return !found.has_value();
    if (found.reading == nullptr) return false;
    const std::vector<Version>& versions = found.reading->versions;
    const auto is_seen = [expected](const Version& version) { return kit::context_holds(expected, version.dot); };
    return View(found.reading->context) == expected || (!versions.empty() && std::ranges::all_of(versions, is_seen));
}

WritePlan plan_write(const WriteFacts& facts) {
    using enum WritePlan::Action;
    const tables::WriteRules& rules = facts.rules;
    const KeyRequest& write = facts.write;
    const bool is_unread = facts.own == nullptr;
    const Reading* stored = is_unread ? nullptr : facts.own->reading;
    // The context says what such a write replaces, so it can ignore whatever else is stored.
    const bool stands_alone = write.has_context() && !write.may_be_duplicate();
    // A write whose context covers a version is always accepted, because it is the way to resolve siblings.
    const bool adds_sibling = stored != nullptr && !rules.is_last_write_wins && saw_nothing(write.seen);
    WritePlan plan;

    // An earlier attempt that this node's memory lacks may be in the entry (judge_retry.h).
    if (is_unread && (write.retry.awaits_verdict() || (write.may_be_duplicate() && facts.may_have_forgotten)))
        return {look_up};

    // A remove reports whether the key had a value.
    if (is_unread && write.is_remove()) return {look_up};

    // The new timestamp must exceed the stored one, even if that lies in the future.
    if (is_unread && rules.is_last_write_wins && facts.has_stamps_ahead) return {look_up};

    // A key has a limited number of siblings.
    if (is_unread && !stands_alone && facts.may_be_crowded) return {look_up};
    if (adds_sibling) {
        plan.is_crowded = stored->values + 1 >= facts.limits.siblings_warn;
        if (auto why = check_sibling(facts.limits, write, *facts.own)) return {refuse, plan.is_crowded, std::move(why)};
    }

    // A restored value does not join a newer version or tombstone. Under last-write-wins the resolver sees to that.
    if (is_unread && !stands_alone && write.is_restore()) return {look_up};
    if (adds_sibling && write.is_restore() && tables::latest_of(*stored) > write.written_at) plan.action = keep_entry;

    // A CRDT operation removes only the elements that its coordinator holds. Any read has already caught up.
    if (facts.may_lack_elements && !write.reads_first() && !write.replaces_found()) return {catch_up};

    if (!is_unread) return plan;
    // VersionMaker compares the new entry with the old one if the table is over its quota, or if the value is huge.
    if (facts.resolver_lacks_entry || facts.is_over_quota || write.value.size() > facts.limits.entry_bytes)
        return {build_on_entry};
    return {stands_alone ? create_version : look_up_if_cached};
}

port::Objection check_entry_size(const Reading& reading, std::size_t bytes) {
    if (bytes + entry_head_room <= wire::entry_bytes_max) return {};
    return port::reject(Code::invalid_request, wire::Reason::siblings_too_large,
                        kit::text("the key has ", reading.values, " siblings totalling ", bytes,
                                  " bytes with this value, over the limit of ", wire::entry_bytes_max - entry_head_room,
                                  " bytes that can be sent between nodes", siblings_advice));
}

}  // namespace ashlar::request
