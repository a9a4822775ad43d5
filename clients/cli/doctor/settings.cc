// Reads the node's settings by running ashlard.
#include <unistd.h>

#include <boost/json.hpp>

#include "common/process.h"
#include "doctor/doctor.h"

namespace ashlar::cli::doctor {
namespace {

namespace json = boost::json;

/// Runs ashlard as the service's user, who may be unable to read what root can. Falls back on the current user.
Printed ask_daemon(const std::string& ashlard, const std::string& file, std::vector<std::string> words,
                   const Service& service) {
    words.insert(words.begin(), ashlard);
    if (!file.empty()) words.insert(words.end(), {"--config", file});
    if (service.node != 1) words.insert(words.end(), {"--node", std::to_string(service.node)});
    constexpr int not_run = 126;  // Exit codes 126 and 127 mean that the program could not be run.
    if (::geteuid() == 0 && service.user != 0) {
        std::vector<std::string> as_user{"setpriv", "--reuid=" + std::to_string(service.user),
                                         "--regid=" + std::to_string(service.group), "--clear-groups", "--"};
        as_user.insert(as_user.end(), words.begin(), words.end());
        Printed out = run_program(as_user);
        if (0 <= out.exit && out.exit < not_run) return out;
    }
    return run_program(words);
}

NodeSettings settings_of(const json::object& read) {
    NodeSettings out;
    out.clustered = read.at("clustered").as_bool();
    out.descriptors = read.at("needs").at("descriptors").to_number<std::uint64_t>();
    out.memory_bytes = read.at("needs").at("memory_bytes").to_number<std::uint64_t>();
    // Servers before 0.10.0 report neither the remedy nor the disk reserve.
    if (const json::object& needs = read.at("needs").as_object(); needs.contains("memory_remedy")) {
        out.memory_remedy = json::value_to<std::string>(needs.at("memory_remedy"));
        out.disk_reserve_bytes = needs.at("disk_reserve_bytes").to_number<std::uint64_t>();
    }
    // Servers before 0.4.0 do not report the memory limit.
    if (const json::value* allowed = read.if_contains("memory_limit"))
        out.memory_limit = {allowed->at("bytes").to_number<std::uint64_t>(), allowed->at("is_of_cgroup").as_bool()};
    // Servers before 0.6.0 do not report their certificate.
    if (const json::value* certificate = read.if_contains("certificate")) {
        out.certificate_ends = certificate->at("ends").to_number<std::int64_t>();
        // Version 0.6.0 does not report a remedy.
        if (const json::value* remedy = certificate->as_object().if_contains("remedy"))
            out.certificate_remedy = json::value_to<std::string>(*remedy);
    }
    for (const auto& setting : read.at("settings").as_object())
        out.values[setting.key()] = {json::value_to<std::string>(setting.value().at("value")),
                                     setting.value().at("number").to_number<std::int64_t>(),
                                     setting.value().at("origin").as_string() == "default"};
    return out;
}

/// ashlard has fitted its defaults to the memory of this process. If the service has less, and the result does not fit
/// into that, returns the settings that ashlard chooses within the service's limit.
NodeSettings within_service(NodeSettings settings, const std::string& ashlard, const std::string& file,
                            const Service& service) {
    const std::uint64_t limit = service.memory_bytes, own_limit = settings.number("node.memory_bytes");
    if (limit == 0 || settings.memory_bytes <= limit || (own_limit != 0 && own_limit <= limit)) return settings;
    const Printed read =
        ask_daemon(ashlard, file, {"--config-json", "--set", "node.memory_bytes=" + std::to_string(limit)}, service);
    std::error_code wrong;
    const json::value parsed = json::parse(read.out, wrong);
    return read.exit == 0 && !wrong ? settings_of(parsed.as_object()) : settings;
}

}  // namespace

std::uint64_t NodeSettings::number(const std::string& name) const {
    auto found = values.find(name);
    return found == values.end() ? 0 : static_cast<std::uint64_t>(found->second.number);
}

Endpoint NodeSettings::listen(const std::string& port) const {
    auto parsed = parse_endpoints(text("listen." + port), 0);
    return parsed ? parsed->front() : Endpoint{};
}

std::optional<NodeSettings> read_settings(const std::string& ashlard, const std::string& file, const Service& service,
                                          Checks& checks) {
    const Printed judged = ask_daemon(ashlard, file, {"--check-config"}, service);
    const Printed read = judged.exit == 0 ? ask_daemon(ashlard, file, {"--config-json"}, service) : judged;
    if (read.exit == 0) {
        std::error_code wrong;
        const json::value parsed = json::parse(read.out, wrong);
        if (!wrong) {
            checks.push_back({"configuration", "valid"});
            return within_service(settings_of(parsed.as_object()), ashlard, file, service);
        }
    }
    std::string mistakes = read.error;
    while (mistakes.ends_with('\n')) mistakes.pop_back();
    if (read.exit < 0 || mistakes.empty()) {
        checks.push_back({"configuration", "cannot run " + ashlard + ": " + mistakes, "The node cannot start.",
                          "install ashlard, or specify its path with --ashlard"});
        return std::nullopt;
    }
    checks.push_back({"configuration", mistakes,
                      "The node cannot start with this configuration. Checks that depend on its settings were skipped.",
                      "correct the reported errors until `" + ashlard + " --check-config` succeeds"});
    return std::nullopt;
}

}  // namespace ashlar::cli::doctor
