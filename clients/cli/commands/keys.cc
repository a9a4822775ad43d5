// The commands `cert init`, `cert node` and `cert client` create a CA and issue certificates for nodes and clients.
#include <algorithm>

#include "keys/authority_change.h"
#include "keys/client_bundle.h"
#include "keys/folder_options.h"
#include "kit/joined.h"
#include "output/byte_text.h"
#include "output/json_output.h"

namespace ashlar::cli {
namespace {

struct KeysInit {
    std::string directory = "ashlar-keys", cluster = "ashlar";
    int days = 365;  ///< The validity of the first client certificate. The CA is valid for ten years.
};
struct KeysNode {
    std::string directory = "ashlar-keys", name;
    std::vector<std::string> addresses;  ///< The addresses from --address, the node's name and the loopback addresses.
    bool names_addresses = false;        ///< The user gave at least one --address.
    int days = 0;                        ///< 0 means a year or, for a renewal, the previous validity.
    bool renew = false;                  ///< Replaces the node's current certificate, and keeps its addresses.
};
struct KeysClient {
    std::string directory = "ashlar-keys", name;
    int days = 0;
    bool renew = false;
    bool bundle = false;
};

bool is_host_word(const std::string& text) {
    return !text.empty() && std::ranges::all_of(text, [](unsigned char c) {
        return std::isalnum(c) != 0 || c == '-' || c == '.' || c == '_' || c == ':';
    });
}

/// Returns the addresses for a node's certificate: those given, the node's name, and the loopback addresses for local
/// use.
Result<std::vector<std::string>> called_by(const std::string& name, const std::vector<std::string>& typed) {
    std::vector<std::string> out;
    for (const std::string& address : typed) {
        const bool has_port = std::ranges::count(address, ':') == 1;
        if (!is_host_word(address) || has_port) {
            return misused("--address " + address + " is not a host name or IP address" +
                           (has_port ? ": omit the port" : ""));
        }
        out.push_back(address);
    }
    if (is_host_word(name) && name.find(':') == std::string::npos) out.push_back(name);
    for (const char* here : {"localhost", "127.0.0.1", "::1"}) out.emplace_back(here);
    std::vector<std::string> once;
    for (const std::string& one : out)
        if (std::ranges::find(once, one) == once.end()) once.push_back(one);
    return once;
}

Exit print_issued(const keys::KeyFolder& folder, const keys::Issued& issued, Session& session,
                  const std::vector<std::string>& next) {
    if (const std::string note = end_note(folder); !note.empty()) session.out.complain(escape(note));
    if (!issued.warning.empty()) session.out.complain(escape(issued.warning));
    if (session.json) {
        auto document = json_document();
        document["path"] = issued.path;
        document["until"] = issued.until;
        session.document(document);
        return Exit::ok;
    }
    session.out.line(escape(issued.path) + ", valid until " + issued.until);
    for (const std::string& line : next) session.out.line(line);
    return Exit::ok;
}

/// Warns if the file system lets other users read the private keys.
void warn_of_others(const keys::KeyFolder& folder, Session& session) {
    if (folder.is_open_to_others())
        session.out.complain(escape(folder.directory()) +
                             ": its file system does not support file permissions, so anyone with access to it can "
                             "read the private keys. Store it securely");
}

/// Warns about addresses that the previous certificate had and the new one lacks, because clients may still use them.
void warn_of_lost(const std::string& directory, const std::string& name, const std::vector<std::string>& before,
                  const std::vector<std::string>& now, Session& session) {
    std::vector<std::string> lost;
    std::string words = "node " + quoted_word(name) + " --renew";
    for (const std::string& one : before) {
        if (std::ranges::find(now, one) != now.end()) continue;
        lost.push_back(one);
        words += " --address " + quoted_word(one);
    }
    if (lost.empty()) return;
    session.out.complain(escape("the previous certificate of " + name + " was also valid for " + kit::joined(lost) +
                                ". If clients still connect that way, issue a certificate for all addresses: " +
                                keys::command_for(directory, words)));
}

Exit run(const KeysInit& wanted, Session& session) {
    auto folder = keys::KeyFolder::create(wanted.directory, wanted.cluster);
    if (!folder) return session.fail(folder.failure());
    auto admin = folder->issue({keys::Role::client, {}, "admin", {}, wanted.days});
    if (!admin) return session.fail(admin.failure());
    warn_of_others(*folder, session);
    const std::string directory = escape(wanted.directory);
    return print_issued(
        *folder, *admin, session,
        {"",
         directory + " contains the CA of cluster " + escape(wanted.cluster) +
             ". Anyone with its private key can issue certificates, so keep it off the nodes, and back it up.",
         "Next, for each node:  " + escape(keys::command_for(wanted.directory, "node NAME --address ADDRESS")),
         "Then connect with:    `ashlar --tls-dir " + escape(admin->path) + " status`"});
}

Exit run(const KeysNode& wanted, Session& session) {
    auto folder = keys::KeyFolder::open(wanted.directory);
    if (!folder) return session.fail(folder.failure());
    const auto lines = folder->issued();
    if (!lines) return session.fail(lines.failure());
    const auto last = keys::last_of(*lines, keys::Role::node, wanted.name);
    keys::Subject subject{keys::Role::node, {}, wanted.name, wanted.addresses, wanted.days};
    // Without --address, the new certificate keeps the addresses that clients already use.
    if (last && !wanted.renew && !wanted.names_addresses) subject.addresses = last->addresses;
    auto issued = wanted.renew ? folder->renew(subject) : folder->issue(subject);
    if (!issued) return session.fail(issued.failure());
    if (last) warn_of_lost(wanted.directory, wanted.name, last->addresses, issued->addresses, session);
    for (const std::string& address : issued->addresses)
        if (address.find('_') != std::string::npos)
            session.out.complain("Java clients cannot verify the host name " + escape(address) +
                                 ", because it contains an underscore: give them a name without one");
    const std::string file = escape("node-" + wanted.name + ".pem");
    std::vector<std::string> next{
        "Clients can connect to the node as " + escape(in_sentence(issued->addresses, " or ")) + ".", ""};
    if (last)
        next.insert(
            next.end(),
            {"Copy the file over the old one, which preserves its owner and mode. The node reloads it within a minute:",
             "  cp " + file + " /etc/ashlar/node.pem"});
    else
        next.insert(next.end(), {"Copy the file to the node and install it where the service can read it:",
                                 "  install -o ashlar -m 600 " + file + " /etc/ashlar/node.pem",
                                 "Then configure it in /etc/ashlar/ashlar.yaml:", "  security:", "    mode: required",
                                 "    bundle: /etc/ashlar/node.pem"});
    return print_issued(*folder, *issued, session, next);
}

/// Prints a client's TLS bundle and nothing else on standard output, so that it can be assigned to a variable.
Exit print_bundle(const keys::KeyFolder& folder, const std::string& name, Session& session) {
    const auto bundle = keys::client_bundle(folder, name);
    if (!bundle) return session.fail(bundle.failure());
    if (const std::string note = end_note(folder); !note.empty()) session.out.complain(escape(note));
    if (session.json) {
        auto document = json_document();
        document["path"] = bundle->path;
        document["until"] = bundle->until;
        document["bundle"] = bundle->text;
        session.document(document);
    } else {
        session.out.line(trimmed(bundle->text));
    }
    return Exit::ok;
}

Exit run(const KeysClient& wanted, Session& session) {
    auto folder = keys::KeyFolder::open(wanted.directory);
    if (!folder) return session.fail(folder.failure());
    const bool wants_new = wanted.renew || wanted.days != 0;
    if (wanted.bundle && !wants_new && keys::has_client(*folder, wanted.name))
        return print_bundle(*folder, wanted.name, session);
    const keys::Subject subject{keys::Role::client, {}, wanted.name, {}, wanted.days};
    auto issued = wanted.renew ? folder->renew(subject) : folder->issue(subject);
    if (!issued) return session.fail(issued.failure());
    if (wanted.bundle) return print_bundle(*folder, wanted.name, session);
    if (!issued->warning.empty()) return print_issued(*folder, *issued, session, {});
    return print_issued(
        *folder, *issued, session,
        {"Most languages use client.key, client.crt and authority.crt; Java uses client.p12 (password \"" +
         std::string(keys::java_password) + "\")."});
}

}  // namespace

void add_keys(Verb& ashlar) {
    Verb& keys = ashlar.verb("cert", "Issue, renew and revoke TLS certificates for nodes and clients");

    Verb& init = keys.verb("init", "Create the CA for a new cluster and a certificate for the user admin");
    auto& made = init.does<KeysInit>(run);
    init.option("--cluster", &made.cluster, "Cluster name; must match the nodes' cluster.name").shows_default();
    keys::folder_option(init, made.directory);
    keys::days_option(init, made.days, "365");

    Verb& node = keys.verb("node", "Issue a TLS certificate for a node");
    auto& of_node = node.does<KeysNode>(run);
    node.option("name", &of_node.name, "Node name; must match its node.name").required();
    node.option("--address", &of_node.addresses,
                "Host name or IP address that clients use to reach the node (repeatable)");
    node.option("--renew", &of_node.renew, "Replace the node's current certificate, keeping its addresses");
    keys::folder_option(node, of_node.directory);
    keys::days_option(node, of_node.days);
    node.check([&of_node](const Common&) -> std::optional<Failure> {
        const auto addresses = called_by(of_node.name, of_node.addresses);
        if (!addresses) return addresses.failure();
        of_node.names_addresses = !of_node.addresses.empty();
        of_node.addresses = *addresses;
        return std::nullopt;
    });

    Verb& client = keys.verb("client", "Issue a TLS certificate for a client");
    auto& of_client = client.does<KeysClient>(run);
    client.option("name", &of_client.name, "User name, to which permissions can be granted").required();
    client.option("--renew", &of_client.renew, "Replace the client's current certificate");
    client.option("--bundle", &of_client.bundle,
                  "Print the private key and the certificates for ASHLAR_TLS_BUNDLE; an existing client keeps its own");
    keys::folder_option(client, of_client.directory);
    keys::days_option(client, of_client.days);
}

}  // namespace ashlar::cli
