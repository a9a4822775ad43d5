#include "server/http_api/scan_pages.h"

#include "kit/bytes.h"
#include "kit/hash.h"

namespace ashlar::server {
namespace {

constexpr char scope_mark = '\x80';

}  // namespace

Bytes page_scope_of(const port::Request& scan) {
    Bytes bounds, out(1, scope_mark);
    kit::Writer writer(bounds);
    for (const View bound : {scan.prefix, scan.from_key, scan.to_key}) writer.blob(bound);
    kit::Writer(out).u64(kit::hash64(bounds));
    return out;
}

Result<void> remove_page_scope(port::Request& scan) {
    if (!scan.page.starts_with(scope_mark)) return {};
    const Bytes scope = page_scope_of(scan);
    if (!scan.page.starts_with(scope) || scan.page.size() == scope.size())
        return fail(
            Code::invalid_request,
            "the page belongs to a scan with other bounds: send the same prefix, from_key and to_key with every page");
    scan.page.remove_prefix(scope.size());
    return {};
}

}  // namespace ashlar::server
