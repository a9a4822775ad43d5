// The command `scan` lists entries as text, or as JSON Lines with their versions and causal contexts.
#include "arguments/verb.h"
#include "connection/requests.h"
#include "output/byte_text.h"
#include "output/json_output.h"

namespace ashlar::cli {
namespace {

struct Scan {
    std::string table;
    KeyRange keys;
    std::optional<std::string> page;
    std::uint64_t limit = 100;  ///< The total number of entries to list. 0 means no limit.
    bool reverse = false;
    bool keys_only = false;
    bool count = false;
    thrift::RequestOptions options;
};

constexpr std::size_t terminal_bytes = 80;

void print_entry(const Scan& scan, const thrift::ScanEntry& entry, Session& session) {
    if (session.json) {
        auto document = json_document();
        add_bytes(document, "key", entry.key);
        if (!scan.keys_only) document["values"] = json_versions(entry.values);
        if (!scan.keys_only) document["context"] = to_base64(entry.context);
        session.document(document);
        return;
    }
    std::string line = session.shown(entry.key);
    if (!scan.keys_only) {
        // On a terminal, values are shortened. Otherwise they are complete, and escaped so that each entry is one line.
        for (const auto& version : entry.values) {
            line += '\t';
            line +=
                session.out.to_terminal() ? session.shown(version.value, terminal_bytes) : session.shown(version.value);
        }
    }
    session.out.line(line);
}

Exit count_keys(const Scan& scan, client::Pages& pages, Session& session) {
    std::int64_t keys = 0;
    auto walked = each_page(session, pages, [&](const thrift::ScanResponse& page) {
        keys += std::ssize(page.entries);
        return true;
    });
    if (!walked) return session.fail(walked.failure());
    if (!session.json) {
        session.out.line(std::to_string(keys));
        return Exit::ok;
    }
    auto document = json_document();
    document["table"] = scan.table;
    document["count"] = keys;
    session.document(document);
    return Exit::ok;
}

Exit run(const Scan& scan, Session& session) {
    client::Pages pages(scan.table, scan.keys,
                        {scan.count ? 0 : scan.limit, scan.reverse, scan.keys_only || scan.count});
    if (scan.page) pages.request.__set_page(*scan.page);
    pages.request.__set_options(scan.options);
    if (scan.count) return count_keys(scan, pages, session);
    bool more = false;
    auto walked = each_page(session, pages, [&](const thrift::ScanResponse& page) {
        more = page.__isset.page;
        for (const auto& entry : page.entries) print_entry(scan, entry, session);
        return !session.out.gone();
    });
    if (!walked) return session.fail(walked.failure());
    if (more && !session.out.gone()) {
        session.out.remark("(more keys follow: continue with --page " + to_base64(pages.request.page) +
                           ", or use --limit 0 for all)");
    }
    return Exit::ok;
}

}  // namespace

void add_scan(Verb& ashlar) {
    Verb& scan = ashlar.verb("scan", "List the keys and values of a table or a key group");
    auto& asked = scan.does<Scan>(run);
    scan.table(asked.table);
    scan.bytes("--prefix", asked.keys.prefix, "List only keys with this prefix (sorted by key within a key group)",
               "prefix");
    scan.bytes("--from", asked.keys.from, "Lower bound of the keys (inclusive)", "bound");
    scan.bytes("--to", asked.keys.to, "Upper bound of the keys (exclusive)", "bound");
    scan.number("--limit", asked.limit, "Maximum number of keys to list, or 0 for no limit").shows_default();
    scan.base64("--page", asked.page, "Continue from the page token of an earlier scan (base64)");
    scan.option("--reverse", &asked.reverse, "List in reverse order");
    scan.option("--keys-only", &asked.keys_only, "Print keys without their values");
    scan.option("--count", &asked.count, "Print only the number of keys").excludes("--limit");
    scan.request_options(asked.options, Verb::Requests::read);
}

}  // namespace ashlar::cli
