#include "ring/replicators.h"

#include <algorithm>
#include <utility>

#include "kit/hash.h"
#include "kit/text.h"

namespace ashlar::ring {

std::vector<std::string> Replicators::described() const {
    // Other nodes reject a description that is longer than this, so a longer one is replaced by its hash.
    constexpr std::size_t longest = 1000;
    std::vector<std::string> out;
    for (const auto& [name, plugin] : loaded_) {
        std::string& text = out.emplace_back(kit::text(name, " ", plugin.version, " ", plugin.settings));
        if (text.size() > longest) text = kit::text(name, " ", plugin.version, " ", kit::hex16(kit::hash64(text)));
    }
    return out;
}

bool agree(std::string_view ours, std::string_view theirs) {
    // Extracts the name, the major version and the settings. The rest of the version number is ignored.
    const auto essence = [](std::string_view text) {
        const std::size_t version = std::min(text.find(' '), text.size());
        const std::size_t settings = std::min(text.find(' ', std::min(version + 1, text.size())), text.size());
        const std::size_t format = std::min(text.find('.', version), settings);
        return std::pair(text.substr(0, format), text.substr(settings));
    };
    return essence(ours) == essence(theirs);
}

}  // namespace ashlar::ring
