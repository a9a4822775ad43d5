#include "keys/revoked_files.h"

#include "keys/files_in_use.h"
#include "output/byte_text.h"
#include "settings/calls.h"

namespace ashlar::cli::keys {
namespace {

bool is_refused_by(const kit::Revocations& revocations, const KeyFolder& folder, const IssuedLine& line) {
    std::string issuer = folder.authority().name();
    for (const Identity& one : folder.trusted())
        if (one.serial() == line.authority) issuer = one.name();
    return revocations.has({line.name, line.serial, issuer});
}

}  // namespace

Result<Done> record_revoked(const std::string& directory, const kit::Revocations& revocations) {
    const auto folder = KeyFolder::open(directory);
    if (!folder) return Done{};
    const auto lines = folder->issued();
    if (!lines) return lines.failure();
    for (const IssuedLine& line : *lines) {
        if (line.is_revoked || !is_refused_by(revocations, *folder, line)) continue;
        if (auto done = IssuedList(directory).add_revocation(line.serial); !done) return done;
    }
    return Done{};
}

Result<std::vector<IssuedLine>> issued_with_revocations(const KeyFolder& folder, Session& session) {
    auto lines = folder.issued();
    if (!lines || session.admin_route.is_usual) return lines;
    Connection<thrift::AshlarAdminClient> link(operator_route(session, folder.directory()));
    const auto cluster = link.ask(Repeat::elsewhere, &thrift::AshlarAdminClient::describe_cluster);
    if (!cluster) {
        session.out.remark(
            "(using only the revocations recorded in this directory, because the cluster's list is unavailable: " +
            escape(cluster.failure().sentence) + ")");
        return lines;
    }
    const kit::Revocations revocations(settings_of(*cluster).revoked);
    for (IssuedLine& line : *lines) line.is_revoked = line.is_revoked || is_refused_by(revocations, folder, line);
    return lines;
}

}  // namespace ashlar::cli::keys
