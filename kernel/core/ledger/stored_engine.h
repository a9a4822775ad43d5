// The meaning of State::engine: the name of the storage engine whose files are in the data directory.
//
// While the data is converted to another engine, the name has a suffix that records the step of the conversion. No
// plugin has such a name, so every release refuses to start on the half-replaced files.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace ashlar::ledger {

struct StoredEngine {
    enum class Step : std::uint8_t {
        none,
        removing,  ///< The new engine's files are complete, and those of the old engine are being deleted.
        moving,    ///< The old files are gone, and the new ones are being moved into their place.
    };
    std::string name;
    Step step = Step::none;

    bool is_converting() const { return step != Step::none; }
    std::string text() const { return name + std::string(suffix(step)); }
    static StoredEngine parse(std::string_view text) {
        for (const Step step : {Step::removing, Step::moving})
            if (text.ends_with(suffix(step)))
                return {std::string(text.substr(0, text.size() - suffix(step).size())), step};
        return {std::string(text)};
    }

private:
    static std::string_view suffix(Step step) {
        return step == Step::removing ? " (unfinished conversion, step 1)"
               : step == Step::moving ? " (unfinished conversion, step 2)"
                                      : "";
    }
};

}  // namespace ashlar::ledger
