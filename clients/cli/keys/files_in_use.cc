#include "keys/files_in_use.h"

#include <algorithm>
#include <map>
#include <set>

#include <openssl/ssl.h>

#include "connection/library.h"
#include "keys/authority_change.h"
#include "settings/calls.h"

namespace ashlar::cli::keys {
namespace {

constexpr int patience_ms = 3000;

Result<thrift::StatusResponse> ask(Route route, const Endpoint& endpoint) {
    route.endpoints = {endpoint};
    Connection<thrift::AshlarAdminClient> link(route);
    link.take_waiting();
    thrift::StatusRequest request;
    request.__set_clients(true);
    return link.ask(Repeat::never, &thrift::AshlarAdminClient::status, request);
}

/// Connects to the node's client address and reads the certificate that it presents.
FileUser look_at(const thrift::NodeStanding& node, const std::shared_ptr<const TlsKeys>& keys) {
    FileUser out;
    out.name = node.name;
    const auto at = parse_endpoints(node.address, 0);
    if (!at || at->front().port == 0 || !keys) {
        out.trouble = !keys ? "no client certificate is available to connect to it" : "its address is not known yet";
        return out;
    }
    try {
        const client::Socket socket(at->front(), keys, {patience_ms});
        const host::Certificate shown = host::read_certificate(*SSL_get0_peer_certificate(socket.tls()));
        out.serial = shown.serial;
        out.issuer = shown.issuer;
        out.until = day_of(shown.ends.us / 1'000'000);
    } catch (const Fault& problem) {
        out.trouble = node.address + ": " + problem.what();
    }
    return out;
}

FileUser user_of(const thrift::ClientCertificate& client) {
    return {Role::client, client.name, client.serial, client.issuer, day_of(client.ends), {}, client.seen_s_ago};
}

bool has_last_files(const KeyFolder& folder, const std::vector<IssuedLine>& issued, const FileUser& user) {
    const auto line = std::ranges::find(issued, user.serial, &IssuedLine::serial);
    return line != issued.end() && is_ready(folder, *line);
}

}  // namespace

Route operator_route(const Session& session, const std::string& directory) {
    Route out = session.admin_route;
    if (out.keys || out.keyless) return out;
    if (auto read = TlsKeys::read(directory, tls_option)) out.keys = *read;
    return out;
}

std::string seen_text(const FileUser& client) {
    constexpr std::int64_t minute_s = 60, hour_s = 60 * minute_s;
    const std::int64_t ago = client.seen_s_ago;
    if (ago == 0) return "connected";
    if (ago < 2 * minute_s) return std::to_string(ago) + " s ago";
    if (ago < 2 * hour_s) return std::to_string(ago / minute_s) + " min ago";
    return std::to_string(ago / hour_s) + " h ago";
}

FilesInUse files_in_use(const Session& session, const std::string& directory) {
    FilesInUse out;
    const Route route = operator_route(session, directory);
    thrift::StatusResponse newest;
    std::set<std::string> asked;
    std::map<std::string, FileUser> clients;
    for (const Endpoint& endpoint : each_node(route.endpoints)) {
        const auto status = ask(route, endpoint);
        if (!status) {
            out.silent.push_back(status.failure().sentence);
            continue;
        }
        if (!out.is_asked || status->epoch > newest.epoch) newest = *status;
        out.is_asked = true;
        asked.insert(status->name);
        for (const thrift::ClientCertificate& one : status->clients) {
            const auto [at, is_new] = clients.try_emplace(one.issuer + one.serial, user_of(one));
            at->second.seen_s_ago = std::min(at->second.seen_s_ago, one.seen_s_ago);
        }
    }
    for (const thrift::NodeStanding& node : newest.nodes) {
        out.users.push_back(look_at(node, route.keys));
        if (!asked.contains(node.name))
            out.unasked.push_back(node.name + " (add its admin address to --admin or ASHLAR_ADMIN)");
    }
    std::ranges::sort(out.users, {}, &FileUser::name);
    for (auto& [serial, client] : clients) out.users.push_back(std::move(client));
    return out;
}

std::vector<std::string> without_last_files(const KeyFolder& folder, const std::vector<IssuedLine>& issued,
                                            const FilesInUse& used) {
    if (step_of(folder) == ChangeStep::none && generation_of(folder.authority().name()) == 1) return {};
    constexpr std::int64_t lately_s = 25 * 60 * 60;  // Just over a day, so that daily jobs are included.
    const auto is_past = [&](const FileUser& user) {
        return user.role == Role::client && user.seen_s_ago > 0 &&
               (user.seen_s_ago > lately_s || std::ranges::any_of(used.users, [&](const FileUser& other) {
                    return other.role == user.role && other.name == user.name && has_last_files(folder, issued, other);
                }));
    };
    std::vector<std::string> out;
    for (const FileUser& user : used.users) {
        if (has_last_files(folder, issued, user) || is_past(user)) continue;
        const auto line = std::ranges::find(issued, user.serial, &IssuedLine::serial);
        const bool is_ours = line != issued.end();
        if (is_ours && line->is_revoked) continue;
        std::string why = !user.trouble.empty() ? user.trouble
                          : is_ours             ? "uses an older file"
                                                : "has a certificate that was not issued from this directory";
        if (user.role == Role::client) why += ", " + seen_text(user);
        out.push_back(std::string(word_of(user.role)) + " " + user.name + " (" + why + ")");
    }
    for (const std::string& node : used.unasked) out.push_back("clients of " + node);
    return out;
}

void warn_about_http_clients(const KeyFolder& folder, Session& session) {
    if (step_of(folder) == ChangeStep::none) return;
    Connection<thrift::AshlarAdminClient> link(operator_route(session, folder.directory()));
    const auto cluster = link.ask(Repeat::elsewhere, &thrift::AshlarAdminClient::describe_cluster);
    if (!cluster || settings_of(*cluster).tokens.empty()) return;
    session.out.remark(
        "warning: the nodes cannot tell which CA the clients of the HTTP API trust. Give these clients the new "
        "authority.crt before you install the nodes' files from step 2");
}

}  // namespace ashlar::cli::keys
