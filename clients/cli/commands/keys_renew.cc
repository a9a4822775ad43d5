// The command `cert renew` renews certificates and rotates the CA.
#include <algorithm>
#include <ctime>
#include <iterator>

#include "keys/authority_change.h"
#include "keys/files_in_use.h"
#include "keys/folder_options.h"
#include "keys/revoked_files.h"
#include "output/byte_text.h"
#include "output/json_output.h"

namespace ashlar::cli {
namespace {

struct KeysRenew {
    std::string directory = "ashlar-keys";
    std::vector<std::string> names;  ///< The nodes and clients to renew. If empty, those that expire soon.
    int days = 0;
    bool all = false;
    bool authority = false;      ///< Performs the next step of a CA rotation.
    bool allow_missing = false;  ///< Continues even if some nodes or clients lack the previous step's files.
};

using keys::ChangeStep;
using keys::IssuedLine;
using keys::KeyFolder;
using keys::Role;

/// Omits certificates that expired more than 30 days ago. They count as unused, and are renewed only if named.
std::vector<IssuedLine> still_needed(const std::vector<IssuedLine>& all) {
    return keys::current(all, keys::day_of(std::time(nullptr) - 30 * keys::day_s));
}

/// Drops revoked certificates, because renewing them would readmit their holders. They can be renewed only by name.
std::vector<IssuedLine> without_revoked(std::vector<IssuedLine> lines, const KeysRenew& wanted, Session& session) {
    for (const IssuedLine& line : lines)
        if (line.is_revoked)
            session.out.remark(escape(std::string(word_of(line.role)) + " " + line.name +
                                      " is revoked and was not renewed. To restore its access, run " +
                                      keys::command_for(wanted.directory, "renew " + quoted_word(line.name))));
    std::erase_if(lines, [](const IssuedLine& line) { return line.is_revoked; });
    return lines;
}

Result<std::vector<IssuedLine>> chosen(const KeysRenew& wanted, const std::vector<IssuedLine>& all, Session& session) {
    const std::int64_t now = std::time(nullptr);
    std::vector<IssuedLine> out;
    if (wanted.names.empty()) {
        for (const IssuedLine& line : still_needed(all))
            if (wanted.all || keys::ends_soon(line, now)) out.push_back(line);
        return without_revoked(std::move(out), wanted, session);
    }
    for (const std::string& name : wanted.names) {
        const std::size_t before = out.size();
        for (const Role role : {Role::node, Role::client})
            if (auto last = keys::last_of(all, role, name)) out.push_back(*last);
        if (out.size() == before)
            return failed(wanted.directory + " has no record of a certificate for " + quoted_word(name) + ": " +
                          keys::command_for(wanted.directory, "status") + " lists the issued certificates");
    }
    return out;
}

std::string joined_lines(const std::vector<std::string>& all) {
    std::string out;
    for (const std::string& one : all) out += "\n  " + one;
    return out;
}

/// Fails unless every node and client uses the files of the previous rotation step, as far as the nodes can tell.
Result<Done> may_go_on(const KeysRenew& wanted, const KeyFolder& folder, const std::vector<IssuedLine>& all,
                       const Session& session) {
    if (keys::step_of(folder) == ChangeStep::none || wanted.allow_missing) return Done{};
    const std::string despite =
        "\nTo continue anyway, add --allow-missing; nodes and clients without those files will be locked out.";
    const keys::FilesInUse used = keys::files_in_use(session, folder.directory());
    if (!used.is_asked)
        return failed(
            "cannot check that the files from the previous step are in use, because no node responded. Give the nodes' "
            "admin addresses with "
            "--admin or ASHLAR_ADMIN." +
            joined_lines(used.silent) + despite);
    const auto left = keys::without_last_files(folder, all, used);
    if (left.empty()) return Done{};
    return failed("some nodes or clients are not using the files from the previous step yet:" + joined_lines(left) +
                  "\nInstall the files, restart clients with long-lived connections, and run this command again. " +
                  keys::command_for(folder.directory(), "status") + " shows the progress." + despite);
}

Result<std::vector<keys::Issued>> renew(const KeyFolder& folder, const std::vector<IssuedLine>& lines, int days) {
    std::vector<keys::Issued> out;
    for (const IssuedLine& line : lines) {
        auto issued = folder.renew({line.role, {}, line.name, {}, days});
        if (!issued) return issued.failure();
        out.push_back(std::move(*issued));
    }
    return out;
}

Exit print_renewed(const std::vector<keys::Issued>& renewed, const std::string& before, const std::string& after,
                   Session& session) {
    for (const keys::Issued& one : renewed)
        if (!one.warning.empty()) session.out.complain(escape(one.warning));
    if (session.json) {
        auto document = json_document();
        boost::json::array all;
        for (const keys::Issued& one : renewed) all.push_back({{"path", one.path}, {"until", one.until}});
        document["renewed"] = std::move(all);
        session.document(document);
        return Exit::ok;
    }
    if (!before.empty()) session.out.line(before);
    for (const keys::Issued& one : renewed) session.out.line(escape(one.path) + ", valid until " + one.until);
    if (renewed.empty()) return Exit::ok;
    session.out.line("");
    session.out.line("Copy the new files over the old ones wherever they are used. Nodes reload them within a minute.");
    if (!after.empty()) session.out.line(after);
    return Exit::ok;
}

Exit change_authority(const KeysRenew& wanted, KeyFolder folder, const std::vector<IssuedLine>& all, Session& session) {
    const auto current = without_revoked(still_needed(all), wanted, session);
    std::vector<IssuedLine> left;
    std::ranges::copy_if(current, std::back_inserter(left),
                         [&](const IssuedLine& line) { return !keys::is_ready(folder, line); });
    std::string before = "The previous step was interrupted. These are its remaining files.";
    // An expired CA cannot sign, and already admits nobody, so the rotation may advance without waiting.
    const auto has_ended = [&folder] { return folder.authority().ends_in_days() < 0; };
    if (left.empty() || has_ended()) {
        if (!has_ended())
            if (auto may = may_go_on(wanted, folder, all, session); !may) return session.fail(may.failure());
        do {
            auto next = keys::begin_next_step(folder);
            if (!next) return session.fail(next.failure());
            folder = std::move(*next);
        } while (has_ended());
        left = current;
        before = keys::sentence_of(keys::step_of(folder));
    }
    const auto renewed = renew(folder, left, wanted.days);
    if (!renewed) return session.fail(renewed.failure());
    keys::warn_about_http_clients(folder, session);
    const bool is_last = keys::step_of(folder) == ChangeStep::none;
    return print_renewed(*renewed, before,
                         is_last
                             ? ""
                             : "Once " + keys::command_for(folder.directory(), "status") +
                                   " shows that they are in use everywhere, run this command again for the next step.",
                         session);
}

Exit run(const KeysRenew& wanted, Session& session) {
    const auto folder = KeyFolder::open(wanted.directory);
    if (!folder) return session.fail(folder.failure());
    const auto all = wanted.names.empty() ? keys::issued_with_revocations(*folder, session) : folder->issued();
    if (!all) return session.fail(all.failure());
    if (wanted.authority) return change_authority(wanted, *folder, *all, session);
    const auto lines = chosen(wanted, *all, session);
    if (!lines) return session.fail(lines.failure());
    const auto renewed = renew(*folder, *lines, wanted.days);
    if (!renewed) return session.fail(renewed.failure());
    if (const std::string note = end_note(*folder); !note.empty()) session.out.complain(escape(note));
    return print_renewed(*renewed,
                         renewed->empty()
                             ? "No certificate expires soon. To renew one anyway, give its name or --all; `ashlar "
                               "cert status` lists them."
                             : "",
                         "", session);
}

}  // namespace

void add_keys_renew(Verb& ashlar) {
    Verb& verb = ashlar.verb("cert").verb("renew", "Renew node and client certificates, or rotate the CA");
    auto& wanted = verb.does<KeysRenew>(run);
    verb.option("names", &wanted.names, "Nodes and clients to renew (default: those whose certificates expire soon)");
    verb.option("--all", &wanted.all, "Renew all certificates that are not revoked");
    verb.option("--authority", &wanted.authority, "Perform the next of the three steps of a CA rotation");
    verb.option("--allow-missing", &wanted.allow_missing,
                "With --authority, continue even if some nodes or clients lack the previous step's files");
    keys::folder_option(verb, wanted.directory);
    keys::days_option(verb, wanted.days);
    verb.check([&wanted](const Common&) -> std::optional<Failure> {
        if (!wanted.names.empty() + wanted.all + wanted.authority <= 1) return std::nullopt;
        return misused("cert renew accepts only one of: names, --all or --authority");
    });
}

}  // namespace ashlar::cli
