#include "server/http_api/crdt_writes.h"

#include <algorithm>

#include "kit/text.h"

namespace ashlar::server {

Result<void> check_crdt_writes(const node::Metadata& metadata, const port::User& user, const ApiRequest& request) {
    const port::Request& asked = request.node_request;
    if (asked.call != port::Call::put && asked.call != port::Call::multi_put) return {};
    const tables::ServedTable* table = metadata.catalogue.find(asked.table);
    if (table == nullptr || !table->resolver.has_operations() ||
        !metadata.guard.allows(user, kit::right::write, table->table))
        return {};
    const auto is_operation = [table](const port::Item& item) { return table->resolver.is_operation(item.value); };
    if (asked.call == port::Call::put ? is_operation(asked.item) : std::ranges::any_of(asked.items, is_operation))
        return fail(Code::invalid_request,
                    "a value is an encoded CRDT operation, which the HTTP API does not support because a retry could "
                    "apply it twice: use a client library or `ashlar update`");
    if (!request.has_value_without_kind) return {};
    return fail(Code::invalid_request,
                kit::text("table '", asked.table,
                          "' holds CRDTs, and a put would replace a counter, set, register or map with a plain value: "
                          "to change a CRDT, use a client library or `ashlar update`; to store a plain value, add "
                          "\"kind\": \"plain\" beside it"));
}

}  // namespace ashlar::server
