#include "keys/client_bundle.h"

#include <unistd.h>

#include <algorithm>
#include <ctime>

#include "client/tls_bundle.h"
#include "keys/folder_files.h"
#include "output/byte_text.h"

namespace ashlar::cli::keys {

bool has_client(const KeyFolder& folder, const std::string& name) {
    return name.find('/') == std::string::npos && ::access(folder.path_of(Role::client, name).c_str(), F_OK) == 0;
}

Result<ClientBundle> client_bundle(const KeyFolder& folder, const std::string& name) {
    ClientBundle out{folder.path_of(Role::client, name), {}, {}};
    const auto unusable = [&](const std::string& why) {
        return failed(out.path + " cannot be used: " + why + ". " +
                      command_for(folder.directory(), "client " + quoted_word(name) + " --renew --bundle") +
                      " issues a new certificate");
    };
    for (const char* file : {"/client.key", "/client.crt", "/authority.crt"}) {
        const auto text = text_of(out.path + file);
        if (!text) return text.failure();
        out.text += *text;
    }
    const auto credentials = client::read_bundle(out.text);
    if (!credentials) return unusable(credentials.error().detail);
    const host::Certificate own = host::read_certificate(*credentials->own);
    const std::int64_t ends_s = own.ends.us / 1'000'000;
    out.until = day_of(ends_s);
    if (ends_s < std::time(nullptr)) return unusable("its certificate expired on " + out.until);
    const auto lines = folder.issued();
    if (!lines) return lines.failure();
    const auto is_revoked = [&](const IssuedLine& line) { return line.serial == own.serial && line.is_revoked; };
    if (std::ranges::any_of(*lines, is_revoked)) return unusable("its certificate has been revoked");
    return out;
}

}  // namespace ashlar::cli::keys
