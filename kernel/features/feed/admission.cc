#include "features/feed/admission.h"

#include "kit/text.h"

namespace ashlar::feed {
namespace {

bool is_local_level(Level level) {
    return level == Level::local_one || level == Level::local_quorum;
}

}  // namespace

Result<Position> admit_position(const Parts& parts, const tables::ServedTable& table, const port::Request& request) {
    const std::string& name = table.table->name;
    const Level level = request.consistency.level;
    if (level != Level::table_default && level != Level::quorum && level != Level::local_quorum)
        return fail(Code::invalid_request, "a change feed is read at consistency level quorum or local_quorum");
    const auto tokens = tokens_of_share(request.following->share, request.following->shares);
    if (!tokens) return tokens.error();
    const std::string& datacentre = parts.catalogue.seat().datacentre;
    if (!request.following->position) {
        Position out;
        out.cluster = parts.agreed().origin;
        out.table = table.table->id;
        out.tokens = *tokens;
        out.is_local = is_local_level(level == Level::table_default ? table.table->read.level : level);
        if (out.is_local) out.datacentre = datacentre;
        return out;
    }
    auto position = decode_position(*request.following->position);
    if (!position) return position;
    const auto foreign = [](const std::string& what) {
        return fail(Code::conflict, kit::text("the position belongs to ", what,
                                              "; to begin again with a snapshot, follow without a position"));
    };
    if (position->cluster != parts.agreed().origin) return foreign("another cluster");
    if (position->table != table.table->id)
        return foreign(kit::text("another table, or to an earlier table '", name, "' that was dropped"));
    if (tokens->first < position->tokens.first || position->tokens.last < tokens->last)
        return foreign(kit::text("a share that does not include share ", request.following->share, " of ",
                                 request.following->shares));
    if (level != Level::table_default && level != position->level())
        return foreign(position->is_local ? "consistency level local_quorum" : "consistency level quorum");
    if (position->is_local && position->datacentre != datacentre)
        return foreign(
            kit::text("data centre ", View(position->datacentre).substr(0, 64), ", and this node is in ", datacentre));
    narrow(*position, *tokens);
    return position;
}

}  // namespace ashlar::feed
