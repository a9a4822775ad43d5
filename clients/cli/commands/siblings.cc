#include "commands/siblings.h"

#include <map>

#include "output/byte_text.h"
#include "output/columns.h"

namespace ashlar::cli {
namespace {

/// Of a value, beside others; --sibling prints it whole.
constexpr std::size_t shown_most = 240;

/// Where the writers of the siblings listen. Asked for people only; without an answer their ids must do.
std::map<std::string, std::string> addresses(Session& session) {
    std::map<std::string, std::string> out;
    auto ring = session.data.ask(Repeat::elsewhere, &thrift::AshlarClient::ring);
    if (!ring) return out;
    for (const auto& member : ring->members) out[member.node] = member.address;
    return out;
}

}  // namespace

void print_siblings(const std::string& table, const std::string& key, const thrift::GetResponse& answer,
                    Session& session) {
    // What reads standard output wants a value, and there is not one.
    auto say = [&out = session.out](std::string_view text) { out.to_terminal() ? out.line(text) : out.remark(text); };
    const auto where = addresses(session);
    SideBySide columns({"VALUE", "BYTES", "WRITTEN", "EXPIRES", "BY NODE", "AT", "COUNTER", "DOT"});
    for (std::size_t i = 0; i < answer.values.size(); ++i) {
        const auto& version = answer.values[i];
        const DotParts dot = parts_of(version.dot);
        const auto at = where.find(dot.node);
        columns.add(
            "SIBLING " + std::to_string(i + 1),
            {session.shown(version.value, shown_most), std::to_string(version.value.size()),
             utc_time(version.written_us), version.__isset.expires_us ? utc_time(version.expires_us) : "never",
             escape(dot.node), at == where.end() ? "-" : escape(at->second), escape(dot.counter), escape(version.dot)});
    }
    say(std::to_string(answer.values.size()) + " siblings of \"" + session.shown(key) + "\", written concurrently:");
    say("");
    for (const std::string& line : columns.lines(session.out.width())) say(line);
    say("");
    const std::string context = to_base64(answer.context);
    say("context: " + context);
    // What a shell or the option parser might take for something else is given in hex.
    const bool plain = !session.hex && escape(key) == key && !key.starts_with('-');
    const std::string typed_key = plain ? quoted_word(key) : "--hex " + kit::hex(key);
    const std::string typed_table = table == "default" ? "" : " -t " + escape(table);
    say("to resolve them: ashlar put " + typed_key + typed_table + " VALUE --context " + context);
    say("to print one:    ashlar get " + typed_key + typed_table + " --sibling N");
}

}  // namespace ashlar::cli
