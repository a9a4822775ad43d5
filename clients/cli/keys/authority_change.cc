#include "keys/authority_change.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>

#include <unistd.h>

#include "keys/folder_files.h"

namespace ashlar::cli::keys {
namespace {

std::string next_key_path(const KeyFolder& folder) {
    return folder.directory() + "/authority.next.key";
}

/// Returns the CA that will sign next, if the directory has both its key and its certificate.
std::optional<Identity> next_of(const KeyFolder& folder) {
    if (::access(next_key_path(folder).c_str(), F_OK) != 0) return std::nullopt;
    const auto text = text_of(next_key_path(folder));
    if (!text) return std::nullopt;
    const auto key = Identity::read_key(*text);
    if (!key) return std::nullopt;
    for (const Identity& one : folder.trusted())
        if (one.is_of(*key)) return one;
    return std::nullopt;
}

Result<Done> make_next(const KeyFolder& folder) {
    const Identity& now = folder.authority();
    const std::string name = authority_name(folder.cluster(), generation_of(now.name()) + 1);
    auto next = Identity::issue({Role::authority, folder.cluster(), name, {}, authority_days}, nullptr);
    if (!next) return next.failure();
    // Write the key before the certificate. The rotation counts as begun once the certificate is in the file, and from
    // then on the key must exist.
    if (auto done = write_all(folder.directory(), {{"authority.next.key", next->key_text()}}); !done) return done;
    return write_all(folder.directory(), {{"authority.crt", now.certificate_text() + next->certificate_text(), true}});
}

}  // namespace

ChangeStep step_of(const KeyFolder& folder) {
    if (next_of(folder)) return ChangeStep::both_trusted;
    return folder.trusted().size() > 1 ? ChangeStep::new_signs : ChangeStep::none;
}

std::string sentence_of(ChangeStep step) {
    switch (step) {
        case ChangeStep::both_trusted:
            return "CA rotation, step 1 of 3: nodes and clients trust the new CA as well as the old one.";
        case ChangeStep::new_signs:
            return "CA rotation, step 2 of 3: nodes and clients get certificates from the new CA and still trust the "
                   "old one.";
        case ChangeStep::none:
            break;
    }
    return "CA rotation, step 3 of 3: nodes and clients trust only the new CA.";
}

std::string end_note(const KeyFolder& folder) {
    constexpr int year_days = 365;
    if (folder.authority().ends_in_days() >= year_days || step_of(folder) != ChangeStep::none) return {};
    return "the CA of " + folder.cluster() + " expires on " + folder.authority().end_day() +
           ", and no certificate that it issues is valid beyond that date. " +
           command_for(folder.directory(), "renew --authority") + " starts a CA rotation";
}

Result<KeyFolder> begin_next_step(const KeyFolder& folder) {
    const OwnFilesOnly own;
    Result<Done> done = Done{};
    switch (step_of(folder)) {
        case ChangeStep::none:
            done = make_next(folder);
            break;
        case ChangeStep::both_trusted:
            if (::rename(next_key_path(folder).c_str(), (folder.directory() + "/authority.key").c_str()) != 0)
                done = failed("cannot replace " + folder.directory() + "/authority.key: " + std::strerror(errno));
            break;
        case ChangeStep::new_signs:
            done = write_all(folder.directory(), {{"authority.crt", folder.authority().certificate_text(), true}});
            break;
    }
    if (!done) return done.failure();
    return KeyFolder::open(folder.directory());
}

bool is_ready(const KeyFolder& folder, const IssuedLine& line) {
    const auto trusts = [&](const std::string& serial) {
        return std::ranges::find(line.trusted, serial) != line.trusted.end();
    };
    switch (step_of(folder)) {
        case ChangeStep::both_trusted:
            return trusts(next_of(folder)->serial());
        case ChangeStep::new_signs:
            return line.authority == folder.authority().serial();
        case ChangeStep::none:
            break;
    }
    // Records from earlier releases name no CA, because there was only one.
    return line.trusted.empty() ? generation_of(folder.authority().name()) == 1
                                : line.trusted == std::vector{folder.authority().serial()};
}

}  // namespace ashlar::cli::keys
