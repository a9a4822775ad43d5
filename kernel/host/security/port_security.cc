#include "host/security/port_security.h"

#include <sys/socket.h>

#include <algorithm>

#include "host/security/node_proof.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

constexpr char tls_handshake = 0x16;
constexpr Duration warning_interval = seconds(60);
constexpr Duration daily_warning_interval = seconds(24 * 3600);
/// How long has_proven() remembers a node. In a large cluster, most pairs of nodes are connected only occasionally.
constexpr Duration remembered = seconds(600);
/// The number of names that the log's rate limiter tracks. Warnings about further names are dropped.
constexpr std::size_t warned_names_max = 1024;

bool is_client(const ProvenPeer& peer) {
    return peer.is_proven() && peer.certificate.kind != "node";
}

}  // namespace

SecurityMode security_mode_of(View text) {
    return text == "required" ? SecurityMode::required : text == "both" ? SecurityMode::both : SecurityMode::off;
}

const char* name_of(SecurityMode mode) {
    return mode == SecurityMode::required ? "required" : mode == SecurityMode::both ? "both" : "off";
}

FirstByte first_byte(int socket) {
    char first = 0;
    const ssize_t got = ::recv(socket, &first, 1, MSG_PEEK | MSG_DONTWAIT);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) return FirstByte::none;
    if (got != 1) return FirstByte::ended;
    return first == tls_handshake ? FirstByte::tls : FirstByte::plain;
}

bool begins_tls(View received) {
    return received.size() > 1 && received[0] == tls_handshake && received[1] == 3;
}

void send_close_notify(TlsSession& session, int socket) {
    Bytes notice;
    session.end(notice);
    (void)!::send(socket, notice.data(), notice.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
}

void PortSecurity::use(SecurityMode mode, std::shared_ptr<const TlsKeys> keys, RenewalAdvice advice) {
    mode_ = mode;
    advice_ = std::move(advice);
    const auto stays = [&keys](const Certificate& one) {
        return std::ranges::count(keys->authorities(), one.digest, &Certificate::digest) != 0;
    };
    if (keys && keys_ && !std::ranges::all_of(keys_->authorities(), stays)) ++authorities_removed_;
    // Keep the old credentials when TLS is switched off, because handshakes may still be in progress.
    if (keys) keys_ = std::move(keys);
    accepted_.clear();
}

CertificateNote PortSecurity::certificate_note(WallTime now) const {
    return mode_ == SecurityMode::off ? CertificateNote() : note_of(keys_->own(), keys_->first_to_end(), advice_, now);
}

Error PortSecurity::tls_only() {
    return fail(Code::not_authorized,
                "this port requires TLS: create a client certificate with `ashlar cert client NAME` and connect with "
                "it (`ashlar --tls-dir DIR`)");
}

Error PortSecurity::without_proof(const ProvenPeer& peer) const {
    const Certificate& it = peer.certificate;
    const std::string advice = peer.ended.us == 0  ? advice_.for_stranger()
                               : it.kind == "node" ? kit::text("To renew it, ", advice_.for_node(it.name))
                                                   : advice_.for_client(it.name);
    return fail(Code::not_authorized,
                kit::text("this node requires a client certificate issued by its CA: ", peer.why_not, ". ", advice));
}

bool PortSecurity::use_revocations(kit::Revocations revocations) {
    if (revocations == revocations_) return false;
    revocations_ = std::move(revocations);
    ++revocations_changed_;
    return true;
}

kit::CertificateId PortSecurity::id_of(const Certificate& certificate, const std::vector<Certificate>& chain) const {
    // A serial number of at most this many digits may come from a counter, so another CA may have issued it too.
    constexpr std::size_t counted_serial_digits = 8;
    kit::CertificateId out{certificate.user, certificate.serial, certificate.issuer_key, certificate.first_name};
    for (const Certificate& ca : chain) {
        const bool is_own = std::ranges::count(keys_->chain(), ca.digest, &Certificate::digest) != 0;
        out.chain.push_back({ca.name, ca.serial, ca.issuer_key, is_own && ca.serial.size() <= counted_serial_digits});
    }
    return out;
}

std::optional<Error> PortSecurity::listed(const ProvenPeer& peer) const {
    if (revocations_.empty()) return std::nullopt;
    const kit::CertificateId id = id_of(peer.certificate, peer.chain);
    if (!revocations_.has(id)) return std::nullopt;
    return fail(Code::not_authorized, revocations_.sentence(id));
}

port::Objection PortSecurity::revoked(const TlsSession& session) {
    if (auto why = listed(session.peer())) return port::Rejection(*why, wire::Reason::revoked);
    return lapsed(session, Duration{0});
}

std::optional<Error> PortSecurity::revoked_node(const TlsSession& session) {
    if (auto why = listed(session.peer())) return why;
    if (auto why = lapsed(session, accepted_late)) return why;
    watch_node_expiry(session.peer());
    return std::nullopt;
}

void PortSecurity::watch_node_expiry(const ProvenPeer& peer) {
    const WallTime at = peer.expires + accepted_late;
    if (!next_node_expiry_ || at < *next_node_expiry_) next_node_expiry_ = at;
}

bool PortSecurity::poll_node_expiry() {
    if (!next_node_expiry_ || reactor_.now().wall < *next_node_expiry_) return false;
    next_node_expiry_.reset();
    return true;
}

std::optional<Error> PortSecurity::lapsed(const TlsSession& session, Duration grace) {
    const ProvenPeer& peer = session.peer();
    const Certificate& it = peer.certificate;
    // As in TlsSession::judge_peer(), a local command that uses the node's own certificate is accepted even after that
    // certificate has expired.
    if (it.digest == keys_->own().digest) return std::nullopt;
    if (peer.expires + grace <= reactor_.now().wall)
        return without_proof(
            {it, kit::text("the certificate '", peer.first_to_expire, "' expired on ", date_text(peer.expires)),
             peer.expires});
    if (accepted_.size() >= clients_most) accepted_.clear();
    const auto [verdict, is_new] = accepted_.try_emplace(it.digest, true);
    if (is_new) verdict->second = session.is_issued_by(*keys_);
    if (verdict->second) return std::nullopt;
    return fail(Code::not_authorized, kit::text("this node now trusts a different CA, and the certificate '", it.name,
                                                "' was issued by '", it.issuer, "'. ", advice_.for_client(it.name)));
}

void PortSecurity::log_connection_warning(const boost::asio::ip::address& address, View port, View what) {
    const std::string from = address.to_string();
    if (!is_due(next_address_warning_, from, warning_interval)) return;
    log_.write_fields(LogLevel::warn, kit::text("connection from ", from, " to ", port, ": ", what),
                      {{"client_address", from}});
}

bool PortSecurity::is_due(NextWarnings& next_warnings, const std::string& name, Duration pause) const {
    const Instant now = reactor_.now().steady;
    if (next_warnings.size() >= warned_names_max)
        std::erase_if(next_warnings, [&](const auto& one) { return one.second <= now; });
    if (next_warnings.size() >= warned_names_max) return false;
    Instant& next = next_warnings[name];
    if (now < next) return false;
    next = now + pause;
    return true;
}

Result<std::string> PortSecurity::node_of(const ProvenPeer& peer) {
    if (auto why = listed(peer)) return std::move(*why);
    auto name = proven_node(peer, keys_->own(), reactor_.now().wall);
    if (name && !peer.is_proven() && is_due(next_expiry_warning_, kit::text("node ", *name), warning_interval))
        log_.write(LogLevel::warn, kit::text("node ", *name, ": ", peer.why_not, ". Other nodes will reject it from ",
                                             date_text(peer.ended + accepted_late), ": ", advice_.for_node(*name)));
    if (!name) return name;
    proven_[*name] = reactor_.now().steady;
    watch_node_expiry(peer);
    if (kit::CertificateId id = id_of(peer.certificate, peer.chain); nodes_[*name] != id) {
        nodes_[*name] = std::move(id);
        ++nodes_changed_;
    }
    return name;
}

bool PortSecurity::has_proven(const std::string& node) const {
    const auto last = proven_.find(node);
    return last != proven_.end() && reactor_.now().steady - last->second < remembered;
}

std::vector<PortSecurity::Client> PortSecurity::clients() const {
    std::vector<Client> out;
    for (const auto& [serial, client] : clients_) out.push_back(client);
    return out;
}

port::User PortSecurity::user_of(const ProvenPeer& peer, const boost::asio::ip::address& from) const {
    port::User user{{}, from.to_string()};
    if (!peer.is_proven()) return user;
    const Certificate &it = peer.certificate, &own = keys_->own();
    user.certificate = id_of(it, peer.chain);
    user.is_node = it.digest == own.digest || (it.kind == "node" && it.cluster == own.cluster);
    if (it.digest != own.digest) user.expires = peer.expires;
    return user;
}

port::User PortSecurity::user_of(const TlsSession& session, const boost::asio::ip::address& from) {
    const bool holds = session.peer().is_proven() && !lapsed(session, Duration{0});
    return holds ? user_of(session.peer(), from) : port::User{{}, from.to_string()};
}

port::User PortSecurity::encrypted(const ProvenPeer& peer, const boost::asio::ip::address& from) {
    --open_.plain;
    ++open_.tls;
    port::User user = user_of(peer, from);
    if (!peer.is_proven()) return user;
    if (connected_) connected_(user);
    if (is_client(peer)) remember(peer.certificate);
    return user;
}

void PortSecurity::remember(const Certificate& it) {
    // Evict the client that was seen least recently, preferring clients without an open connection.
    if (clients_.size() >= clients_most && !clients_.contains(it.digest))
        clients_.erase(std::ranges::min_element(
            clients_, {}, [](const auto& one) { return std::pair(one.second.open > 0, one.second.seen); }));
    Client& client = clients_.try_emplace(it.digest, Client{it}).first->second;
    ++client.open;
    client.seen = reactor_.now().steady;
    if (it.ends > reactor_.now().wall + renewed_before(it)) return;
    if (!is_due(next_expiry_warning_, kit::text("client ", it.name), daily_warning_interval)) return;
    log_.write(LogLevel::warn, kit::text("the certificate of client '", it.name, "' expires on ", date_text(it.ends),
                                         " and will then be rejected: ", advice_.for_client(it.name)));
}

void PortSecurity::closed(const ProvenPeer* peer) {
    --(peer != nullptr ? open_.tls : open_.plain);
    if (peer == nullptr || !is_client(*peer)) return;
    const auto found = clients_.find(peer->certificate.digest);
    if (found == clients_.end() || found->second.open == 0) return;
    --found->second.open;
    found->second.seen = reactor_.now().steady;
}

}  // namespace ashlar::host
