#include "commands/ring_text.h"

namespace ashlar::cli {
namespace {

std::string losable_text(std::int64_t count, const std::string& one) {
    return (count == 0 ? "no " : "any " + std::to_string(count) + " ") + one + (count > 1 ? "s" : "");
}

}  // namespace

std::string ratio_text(std::int64_t milli) {
    const std::string hundredths = std::to_string((milli + 5) / 10 % 100);
    return std::to_string((milli + 5) / 1000) + "." + (hundredths.size() < 2 ? "0" : "") + hundredths;
}

std::string loss_text(std::int64_t nodes, std::int64_t racks, std::optional<std::int64_t> machines) {
    return losable_text(nodes, "node") + ", " + (machines ? losable_text(*machines, "machine") + ", " : "") +
           losable_text(racks, "rack");
}

}  // namespace ashlar::cli
