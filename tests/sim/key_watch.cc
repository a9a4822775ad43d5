#include "key_watch.h"

#include <cstdio>
#include <cstdlib>
#include <map>
#include <string>

#include "kit/context.h"
#include "kit/entry.h"
#include "kit/text.h"
#include "tables/hint_record.h"

namespace ashlar::sim {
namespace {

/// The token of the watched key in each table in which it was written.
std::map<TableId, Token>& watched_tokens() {
    static std::map<TableId, Token> tokens;
    return tokens;
}

/// Formats the ID of a version's writer as NODE/INCARNATION/SLICE (see Actor), with the node ID cut to three digits.
std::string actor_text(const Actor& actor) {
    return kit::text(actor.node.value % 1000, "/", actor.incarnation, "/", actor.slice);
}

}  // namespace

void watch_write(View node, const Write& write) {
    static const char* const watched = std::getenv("ASHLAR_SIM_KEY");
    if (watched == nullptr || write.key.key != View(watched) || write.key.table == tables::hint_table) return;
    watched_tokens()[write.key.table] = write.key.token;
    std::string line = kit::text("  ", node, " stores in table ", write.key.table.value, ":");
    kit::EntryWalk walk(kit::without_records(write.entry));
    kit::Reader context(walk.context());
    for (kit::StoredVersion version; walk.next(version);) {
        const View name = version.value.substr(0, version.value.find(':'));
        line += kit::text(" ", version.kind == VersionKind::value ? name : View("tombstone"), "@",
                          actor_text(version.dot.actor), ".", version.dot.counter);
        if (version.expires.us != 0) line += kit::text("(expires ", version.expires.us, ")");
    }
    line += "; context";
    for (kit::ContextCursor seen(context); seen.next();) {
        line += kit::text(" ", actor_text(seen.actor()), "<=", seen.base());
        while (const std::uint64_t dot = seen.dot()) line += kit::text(",", dot);
    }
    std::fprintf(stderr, "%s\n", line.c_str());
}

void watch_retirement(View node, const Retirement& retirement) {
    const auto token = watched_tokens().find(retirement.table);
    if (!retirement.whole || token == watched_tokens().end() || !retirement.tokens.holds(token->second)) return;
    std::fprintf(stderr, "%s\n", kit::text("  ", node, " discards the key in table ", retirement.table.value).c_str());
}

}  // namespace ashlar::sim
