#include "keys/issued_list.h"

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <set>

#include <fcntl.h>
#include <unistd.h>

#include <boost/json.hpp>

#include "output/byte_text.h"
#include "output/json_output.h"

namespace ashlar::cli::keys {
namespace {

namespace json = boost::json;

std::vector<std::string> texts_in(const json::object& from, const char* name) {
    std::vector<std::string> out;
    const json::value* found = from.if_contains(name);
    if (found == nullptr || !found->is_array()) return out;
    for (const json::value& one : found->get_array())
        if (one.is_string()) out.push_back(json::value_to<std::string>(one));
    return out;
}

std::optional<IssuedLine> parsed(const json::object& from) {
    IssuedLine out;
    const std::string role = text_in(from, "role");
    if (role != word_of(Role::node) && role != word_of(Role::client)) return std::nullopt;
    out.role = role == word_of(Role::node) ? Role::node : Role::client;
    out.serial = text_in(from, "serial");
    out.name = text_in(from, "name");
    out.until = text_in(from, "until");
    out.addresses = texts_in(from, "addresses");
    const json::value* days = from.if_contains("days");
    if (days != nullptr && days->is_int64()) out.days = static_cast<int>(days->get_int64());
    out.authority = text_in(from, "authority");
    out.trusted = texts_in(from, "trusted");
    return out;
}

bool is_same(const IssuedLine& one, Role role, const std::string& name) {
    return one.role == role && one.name == name;
}

}  // namespace

Result<std::vector<IssuedLine>> IssuedList::read() const {
    std::vector<IssuedLine> out;
    if (::access(path_.c_str(), F_OK) != 0) return out;
    std::ifstream file(path_);
    if (!file) return cannot("read", path_);
    std::set<std::string> revoked;
    for (std::string line; std::getline(file, line);) {
        std::error_code wrong;
        const json::value value = json::parse(line, wrong);
        if (wrong || !value.is_object()) continue;
        if (text_in(value.get_object(), "role") == "revoked") revoked.insert(text_in(value.get_object(), "serial"));
        if (auto one = parsed(value.get_object())) out.push_back(std::move(*one));
    }
    for (IssuedLine& line : out) line.is_revoked = revoked.contains(line.serial);
    return out;
}

Result<Done> IssuedList::add(const IssuedLine& line) const {
    const json::object object = {{"serial", line.serial},
                                 {"role", word_of(line.role)},
                                 {"name", line.name},
                                 {"until", line.until},
                                 {"addresses", json::value_from(line.addresses)},
                                 {"days", line.days},
                                 {"authority", line.authority},
                                 {"trusted", json::value_from(line.trusted)}};
    return append(json::serialize(object) + "\n");
}

Result<Done> IssuedList::add_revocation(const std::string& serial) const {
    return append(json::serialize(json::object{{"serial", serial}, {"role", "revoked"}}) + "\n");
}

Result<Done> IssuedList::append(std::string text) const {
    const int file = ::open(path_.c_str(), O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
    if (file < 0) return cannot("write", path_);
    // A crash may have left half a line.
    char last = '\n';
    if (const off_t size = ::lseek(file, 0, SEEK_END);
        size > 0 && ::pread(file, &last, 1, size - 1) == 1 && last != '\n')
        text.insert(text.begin(), '\n');
    // Some network file systems cannot sync.
    const bool is_whole = ::write(file, text.data(), text.size()) == static_cast<ssize_t>(text.size()) &&
                          (::fsync(file) == 0 || errno == EINVAL || errno == ENOTSUP || errno == ENOSYS);
    Result<Done> out = is_whole ? Result<Done>(Done{}) : cannot("write", path_);
    ::close(file);
    return out;
}

std::string day_of(std::int64_t seconds) {
    return utc_time(seconds * 1'000'000).substr(0, std::string_view("2027-12-22").size());
}

bool ends_soon(const IssuedLine& line, std::int64_t now) {
    constexpr int most = 30;
    return line.until <= day_of(now + day_s * (line.days == 0 ? most : std::min(most, line.days / 3)));
}

std::optional<IssuedLine> last_of(const std::vector<IssuedLine>& lines, Role role, const std::string& name) {
    const auto found =
        std::find_if(lines.rbegin(), lines.rend(), [&](const IssuedLine& one) { return is_same(one, role, name); });
    return found == lines.rend() ? std::nullopt : std::optional(*found);
}

std::vector<IssuedLine> current(const std::vector<IssuedLine>& lines, const std::string& today) {
    std::vector<IssuedLine> out;
    for (const IssuedLine& line : lines) {
        std::erase_if(out, [&](const IssuedLine& earlier) { return is_same(earlier, line.role, line.name); });
        if (line.until >= today) out.push_back(line);
    }
    return out;
}

}  // namespace ashlar::cli::keys
