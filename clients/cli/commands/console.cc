// The command `console` prints a login link for a node's web console.
#include "arguments/verb.h"
#include "common/sockets.h"
#include "output/byte_text.h"
#include "output/json_output.h"

namespace ashlar::cli {
namespace {

struct ConsoleOpen {};

Exit run(const ConsoleOpen&, Session& session) {
    const auto answer = session.admin.ask(Repeat::elsewhere, &thrift::AshlarAdminClient::open_console);
    if (!answer) return session.fail(answer.failure());
    auto page = parse_endpoints(answer->address, 0);
    if (!page) return session.fail(misused(page.error().detail));
    Endpoint& at = page->front();
    // The link must lead to the node that issued the login ticket, because no other node accepts it.
    const Endpoint& issuer = session.admin.where();
    const std::string asked = issuer.shares_host ? issuer.own_address() : issuer.host;
    if (is_any(at.host)) at.host = asked;
    const std::string link = (answer->needs_tls ? "https://" : "http://") + at.text() + "/#ticket=" + answer->ticket;
    if (session.json) {
        auto document = json_document();
        document["link"] = link;
        session.document(document);
        return Exit::ok;
    }
    session.out.line(link);
    if (client::is_loopback(at.host) && !client::is_loopback(asked))
        session.out.remark("(the console listens on the loopback interface of " + escape(asked) +
                           "; to reach it, run: ssh -L " + std::to_string(at.port) + ":" + at.text() + " " +
                           escape(asked) + ")");
    if (answer->needs_tls)
        session.out.remark(
            "(your browser needs a client certificate: import the client.p12 from `ashlar cert client`)");
    session.out.remark("(the link is valid for 12 hours, and anyone who has it can change the cluster)");
    return Exit::ok;
}

}  // namespace

void add_console(Verb& ashlar) {
    ashlar.verb("console", "Print a login link for the web console").does<ConsoleOpen>(run);
}

}  // namespace ashlar::cli
