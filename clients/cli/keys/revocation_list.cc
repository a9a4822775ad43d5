#include "keys/revocation_list.h"

#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <ctime>

#include "host/security/certificate.h"
#include "host/security/openssl_handle.h"
#include "kit/revocation.h"
#include "output/byte_text.h"

namespace ashlar::cli::keys {
namespace {

using CrlHandle = std::unique_ptr<X509_CRL, host::OpensslFree<X509_CRL_free>>;

/// Records which certificate revocation list (CRL) one of the cluster's revocation entries came from. The stamp is
/// stored in the entry's expiry field as a decimal number: one digit for `kind`, eight for `source` and ten for
/// `issued_s`.
///
/// To keep entries short, the first source of each issuer stamps only one entry, with the kind `owns_plain`. All of
/// that issuer's entries with the expiry 0 then belong to this source too. Any further source stamps every entry, with
/// the kind `owns_stamped`.
struct ListStamp {
    static constexpr std::int64_t sources = 100'000'000, times = 10'000'000'000;
    static constexpr std::int64_t owns_plain = 1, owns_stamped = 2;
    std::int64_t kind = 0, source = 0, issued_s = 0;

    static ListStamp of(std::int64_t ends) { return {ends / times / sources, ends / times % sources, ends % times}; }
    std::int64_t as_expiry() const { return (kind * sources + source) * times + issued_s; }
};

View bytes_of_asn1(const ASN1_STRING* text) {
    if (text == nullptr) return {};
    return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(text)),
            static_cast<std::size_t>(ASN1_STRING_length(text))};
}

View extension_of(const X509_CRL& list, int kind) {
    const int at = X509_CRL_get_ext_by_NID(&list, kind, -1);
    return at < 0 ? View() : bytes_of_asn1(X509_EXTENSION_get_data(X509_CRL_get_ext(&list, at)));
}

std::int64_t source_of_list(const X509_CRL& list) {
    const unsigned char* name = nullptr;
    std::size_t size = 0;
    X509_NAME_get0_der(X509_CRL_get_issuer(&list), &name, &size);
    const std::string all =
        kit::text(View(reinterpret_cast<const char*>(name), size), extension_of(list, NID_authority_key_identifier),
                  extension_of(list, NID_issuing_distribution_point));
    return static_cast<std::int64_t>(kit::hash64(all) % ListStamp::sources);
}

/// Whether the list names a trusted CA as its issuer but was not signed by it. An unknown issuer is not checked.
bool fails_signature_check(X509_CRL& list, SSL_CTX* trust) {
    if (trust == nullptr) return false;
    STACK_OF(X509)* known = X509_STORE_get1_all_certs(SSL_CTX_get_cert_store(trust));
    bool is_known = false, is_signed = false;
    for (int i = 0; i < sk_X509_num(known); ++i) {
        const X509* ca = sk_X509_value(known, i);
        if (X509_NAME_cmp(X509_get_subject_name(ca), X509_CRL_get_issuer(&list)) != 0) continue;
        is_known = true;
        is_signed = is_signed || X509_CRL_verify(&list, X509_get0_pubkey(ca)) == 1;
    }
    sk_X509_pop_free(known, X509_free);
    ERR_clear_error();
    return is_known && !is_signed;
}

Result<RevocationList> read_one_list(X509_CRL& list, const std::string& path, SSL_CTX* trust) {
    RevocationList out;
    out.issuer = host::display_name(*X509_CRL_get_issuer(&list));
    out.issuer_hash = kit::Revocation::hash_of(host::issuer_key(*X509_CRL_get_issuer(&list)));
    out.source = source_of_list(list);
    if (std::tm parts{}; ASN1_TIME_to_tm(X509_CRL_get0_lastUpdate(&list), &parts) == 1)
        out.issued_s = std::clamp<std::int64_t>(::timegm(&parts), 0, ListStamp::times - 1);
    out.is_delta = !extension_of(list, NID_delta_crl).empty();
    out.has_bad_signature = fails_signature_check(list, trust);
    const auto* entries = X509_CRL_get_REVOKED(&list);
    for (int i = 0; i < sk_X509_REVOKED_num(entries); ++i) {
        const X509_REVOKED* entry = sk_X509_REVOKED_value(entries, i);
        if (X509_REVOKED_get_ext_by_NID(entry, NID_certificate_issuer, -1) >= 0)
            return failed(path +
                          " is an indirect revocation list, with certificates of other CAs, which is not supported: "
                          "use the list of each CA, or --serial");
        const std::string serial = kit::plain_serial(kit::hex(bytes_of_asn1(X509_REVOKED_get0_serialNumber(entry))));
        if (serial.empty()) return failed(kit::text("entry ", i + 1, " of ", path, " has no valid serial number"));
        const std::unique_ptr<ASN1_ENUMERATED, host::OpensslFree<ASN1_ENUMERATED_free>> reason(
            static_cast<ASN1_ENUMERATED*>(X509_REVOKED_get_ext_d2i(entry, NID_crl_reason, nullptr, nullptr)));
        const bool is_released = reason && ASN1_ENUMERATED_get(reason.get()) == CRL_REASON_REMOVE_FROM_CRL;
        (is_released ? out.released : out.revoked).insert(serial);
    }
    return out;
}

}  // namespace

Result<std::vector<RevocationList>> read_revocation_lists(const std::string& path, SSL_CTX* trust) {
    const host::BioHandle file(BIO_new_file(path.c_str(), "rb"));
    if (!file) return failed("cannot read " + path);
    std::vector<CrlHandle> lists;
    while (CrlHandle one{PEM_read_bio_X509_CRL(file.get(), nullptr, nullptr, nullptr)}) lists.push_back(std::move(one));
    if (!lists.empty() && ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE)
        return failed(kit::text("list ", lists.size() + 1, " in ", path, " is damaged: ", host::openssl_reason()));
    if (lists.empty() && BIO_seek(file.get(), 0) == 0)
        if (CrlHandle one{d2i_X509_CRL_bio(file.get(), nullptr)}) lists.push_back(std::move(one));
    ERR_clear_error();
    if (lists.empty()) return failed(path + " is not a certificate revocation list in PEM or DER format");
    std::vector<RevocationList> out;
    for (const CrlHandle& list : lists) {
        auto one = read_one_list(*list, path, trust);
        if (!one) return one.failure();
        out.push_back(std::move(*one));
    }
    std::ranges::stable_sort(out, {}, [](const RevocationList& one) { return std::pair(one.issued_s, one.is_delta); });
    return out;
}

std::string apply_list(const RevocationList& list, std::set<std::string>& entries) {
    std::vector<std::pair<std::string, kit::Revocation>> of_issuer;
    // `owns_plain` says whether the issuer's unstamped entries belong to this list. Unstamped entries without an issuer
    // never do, because an operator added them with --serial.
    bool owns_plain = !list.issuer_hash.empty();
    for (const std::string& entry : entries) {
        const auto one = kit::Revocation::read(entry);
        if (!one || !one->name.empty() || one->issuer_hash != list.issuer_hash) continue;
        of_issuer.emplace_back(entry, *one);
        const ListStamp stamp = ListStamp::of(one->ends_s);
        if (stamp.kind == ListStamp::owns_plain && stamp.source != list.source) owns_plain = false;
    }
    std::set<std::string> serials;
    std::int64_t newest_s = 0;
    for (const auto& [entry, one] : of_issuer) {
        const ListStamp stamp = ListStamp::of(one.ends_s);
        if (one.ends_s == 0 ? !owns_plain : stamp.kind <= 0 || stamp.source != list.source) continue;
        newest_s = std::max(newest_s, stamp.issued_s);
        serials.insert(one.serial);
        entries.erase(entry);
    }
    std::string only_adds;
    if (list.has_bad_signature) {
        only_adds = "its signature does not match the trusted CA of that name";
    } else if (list.issued_s < newest_s) {
        only_adds = "the cluster has a newer one, issued at " + utc_time(newest_s * 1'000'000).substr(0, 19) + "Z";
    } else {
        newest_s = list.issued_s;
        std::erase_if(serials, [&](const std::string& one) { return !list.is_delta || list.released.contains(one); });
    }
    serials.insert(list.revoked.begin(), list.revoked.end());
    // Store the list's issue time only in its first entry. If every entry had the time, applying a newer list would
    // change all of them.
    std::int64_t expiry =
        ListStamp{owns_plain ? ListStamp::owns_plain : ListStamp::owns_stamped, list.source, newest_s}.as_expiry();
    for (const std::string& serial : serials) {
        entries.insert(kit::Revocation{{}, serial, expiry, list.issuer_hash}.entry());
        expiry = owns_plain ? 0 : ListStamp{ListStamp::owns_stamped, list.source, 0}.as_expiry();
    }
    return only_adds;
}

}  // namespace ashlar::cli::keys
