// The command `watch` prints the state of a key or a key group, and then each change.
#include "arguments/verb.h"
#include "client/watcher.h"
#include "follow/outages.h"
#include "output/byte_text.h"
#include "output/json_output.h"

namespace ashlar::cli {
namespace {

struct WatchKeys {
    client::Watcher::Subject subject;
    std::uint64_t count = 0;  ///< The number of lines after which the command ends, or 0 for no limit.
};

void print_watched(const std::string& table, const thrift::ScanEntry& entry, Session& session) {
    if (session.json) {
        auto document = json_document();
        document["table"] = table;
        add_bytes(document, "key", entry.key);
        document["found"] = !entry.values.empty();
        document["values"] = json_versions(entry.values);
        if (!entry.context.empty()) document["context"] = to_base64(entry.context);
        return session.document(document);
    }
    std::string line = (entry.values.empty() ? "absent\t" : "present\t") + session.shown(entry.key);
    for (const thrift::VersionValue& version : entry.values) line += "\t" + session.shown(version.value);
    session.out.line(line);
}

Exit run(const WatchKeys& wanted, Session& session) {
    auto channel = follow::open_patient_channel(session);
    if (!channel) return session.fail(channel.failure());
    client::Watcher watcher(std::move(*channel), wanted.subject);
    std::uint64_t printed = 0;
    try {
        while (const auto entries = watcher.next()) {
            for (const thrift::ScanEntry& entry : *entries) {
                print_watched(wanted.subject.table, entry, session);
                if (++printed == wanted.count) return Exit::ok;
            }
            session.out.flush();
            if (!session.out.trouble().empty()) return Exit::failed;
        }
    } catch (const Fault& fault) {
        return session.fail(session.data.explain(fault));
    }
    return Exit::ok;
}

}  // namespace

void add_watch(Verb& ashlar) {
    Verb& verb = ashlar.verb("watch", "Print the state of a key or a key group, and then each change");
    auto& asked = verb.does<WatchKeys>(run);
    verb.key(asked.subject.key);
    verb.table(asked.subject.table);
    verb.option("--prefix", &asked.subject.is_group, "Watch all keys with this prefix, which must select a key group");
    verb.number("--count", asked.count, "Exit after this many lines, including those of the present state", 1);
    verb.request_options(asked.subject.options, Verb::Requests::read);
}

}  // namespace ashlar::cli
