// The command `cert status` lists the issued certificates, and shows which ones the nodes and clients use.
#include <algorithm>
#include <ctime>

#include <unistd.h>

#include "keys/authority_change.h"
#include "keys/files_in_use.h"
#include "keys/folder_options.h"
#include "keys/revoked_files.h"
#include "output/byte_text.h"
#include "output/json_output.h"

namespace ashlar::cli {
namespace {

struct KeysStatus {
    std::string directory = "ashlar-keys";
};

using keys::ChangeStep;
using keys::FilesInUse;
using keys::FileUser;
using keys::IssuedLine;
using keys::KeyFolder;
using keys::Role;

/// Describes the certificates that a node or client has been seen using. Each is described as the certificate in `line`
/// itself, an older one, or one from another CA. Of the other certificates that only closed connections have used, just
/// the most recently seen is listed.
std::string use_text(const IssuedLine& line, const std::vector<IssuedLine>& issued, const FilesInUse& used) {
    std::string out;
    const FileUser* left = nullptr;
    for (const FileUser& user : used.users)
        if (user.role == line.role && user.name == line.name && user.serial != line.serial && user.seen_s_ago > 0 &&
            (left == nullptr || user.seen_s_ago < left->seen_s_ago))
            left = &user;
    for (const FileUser& user : used.users) {
        if (user.role != line.role || user.name != line.name) continue;
        const bool is_this = user.serial == line.serial;
        if (!is_this && user.seen_s_ago > 0 && &user != left) continue;
        const bool is_ours = std::ranges::find(issued, user.serial, &IssuedLine::serial) != issued.end();
        std::string one = !user.trouble.empty() ? user.trouble
                          : is_this             ? "this one"
                          : is_ours             ? "an older one"
                                                : "one issued by '" + user.issuer + "'";
        if (user.role == Role::client) one += ", " + seen_text(user);
        out += (out.empty() ? "" : "; ") + one;
    }
    return out.empty() ? "not seen" : out;
}

std::string joined(const std::vector<std::string>& all) {
    std::string out;
    for (const std::string& one : all) out += "\n  " + escape(one);
    return out;
}

constexpr const char* name_ports = "give the admin addresses of all nodes with --admin or ASHLAR_ADMIN.";

/// Lists the certificates in use when there is no local CA directory, for example with a company's own CA.
Exit print_foreign_certificates(const FilesInUse& used, Session& session) {
    if (session.json) {
        auto document = json_document();
        boost::json::array all;
        for (const FileUser& user : used.users)
            all.push_back({{"role", word_of(user.role)},
                           {"name", user.name},
                           {"issuer", user.issuer},
                           {"until", user.until},
                           {"trouble", user.trouble},
                           {"seen_s_ago", user.seen_s_ago}});
        document["in_use"] = std::move(all);
        document["unasked"] = boost::json::array(used.unasked.begin(), used.unasked.end());
        session.document(document);
        return Exit::ok;
    }
    Grid grid({"KIND", "NAME", "ISSUED BY", "EXPIRES", "LAST SEEN"});
    for (const FileUser& user : used.users)
        grid.add({word_of(user.role), escape(user.name), escape(user.issuer), user.until,
                  escape(!user.trouble.empty()       ? user.trouble
                         : user.role == Role::client ? seen_text(user)
                                                     : "now")});
    grid.print(session.out);
    if (!used.unasked.empty())
        session.out.line("The clients of these nodes could not be listed:" + joined(used.unasked));
    return Exit::ok;
}

Exit print_certificate_json(const KeyFolder& folder, const std::vector<IssuedLine>& issued, const FilesInUse& used,
                            const std::vector<std::string>& left, Session& session) {
    auto document = json_document();
    document["cluster"] = folder.cluster();
    document["authority"] = {{"name", folder.authority().name()}, {"until", folder.authority().end_day()}};
    document["step"] = static_cast<int>(step_of(folder));
    document["asked"] = used.is_asked;
    document["left"] = boost::json::array(left.begin(), left.end());
    boost::json::array all;
    for (const IssuedLine& line : keys::current(issued, {}))
        all.push_back({{"role", word_of(line.role)},
                       {"name", line.name},
                       {"until", line.until},
                       {"revoked", line.is_revoked},
                       {"in_use", used.is_asked ? use_text(line, issued, used) : ""}});
    document["issued"] = std::move(all);
    session.document(document);
    return Exit::ok;
}

Exit run(const KeysStatus& wanted, Session& session) {
    const FilesInUse used = keys::files_in_use(session, wanted.directory);
    const auto folder = KeyFolder::open(wanted.directory);
    const bool is_elsewhere = ::access((wanted.directory + "/authority.key").c_str(), F_OK) != 0;
    if (is_elsewhere && used.is_asked) return print_foreign_certificates(used, session);
    if (is_elsewhere)
        return session.fail(failed(folder.failure().sentence +
                                   "\nNo node reported which certificates are in use, either:" + joined(used.silent)));
    if (!folder) return session.fail(folder.failure());
    const auto issued = used.is_asked ? keys::issued_with_revocations(*folder, session) : folder->issued();
    if (!issued) return session.fail(issued.failure());
    const auto left = used.is_asked ? without_last_files(*folder, *issued, used) : std::vector<std::string>();
    if (used.is_asked) keys::warn_about_http_clients(*folder, session);
    if (session.json) return print_certificate_json(*folder, *issued, used, left, session);

    Output& out = session.out;
    out.line("cluster " + escape(folder->cluster()) + ": CA '" + escape(folder->authority().name()) +
             "' is valid until " + folder->authority().end_day());
    out.line("");
    Grid grid({"KIND", "NAME", "EXPIRES", "CERTIFICATE IN USE"});
    for (const IssuedLine& line : keys::current(*issued, {}))
        grid.add({word_of(line.role), escape(line.name),
                  line.until + (line.is_revoked                       ? ", revoked"
                                : ends_soon(line, std::time(nullptr)) ? ", renew soon"
                                                                      : ""),
                  used.is_asked ? escape(use_text(line, *issued, used)) : "?"});
    grid.print(out);
    out.line("");
    if (!used.is_asked) {
        out.line("No node reported which certificates are in use: " + std::string(name_ports) + joined(used.silent));
        return Exit::ok;
    }
    if (const std::string note = end_note(*folder); !note.empty()) out.complain(escape(note));
    const ChangeStep step = step_of(*folder);
    if (step != ChangeStep::none) out.line(sentence_of(step));
    if (!left.empty()) out.line("Not yet seen using the files from the latest step:" + joined(left));
    if (left.empty() && step != ChangeStep::none)
        out.line("All nodes, and all clients seen in the last day, use the files from this step. Next: " +
                 escape(keys::command_for(folder->directory(), "renew --authority")));
    return Exit::ok;
}

}  // namespace

void add_keys_status(Verb& ashlar) {
    Verb& verb = ashlar.verb("cert").verb("status", "List the issued certificates and show which are in use");
    keys::folder_option(verb, verb.does<KeysStatus>(run).directory);
}

}  // namespace ashlar::cli
