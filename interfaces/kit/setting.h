// Each table or cluster setting is described once, by a row in an array of Setting. The row gives the setting's name,
// the struct member that stores it, the release that introduced it and its help text.
//
// The command-line options and their help, the fields of calls, exports and the cluster metadata, the JSON and the
// manual are all derived from the rows (setting_text.h). A new setting needs a member and a row, and a new value type
// needs a specialisation of Form, which parses and formats it.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <string>
#include <variant>
#include <vector>

#include "ashlar/ring.h"
#include "ashlar/types.h"

namespace ashlar::kit {

/// A sorted list of unique names.
using Names = std::vector<std::string>;
/// A size, which users write with a unit, such as 20GiB.
using ByteCount = std::uint64_t;
/// The values of settings as users type them, by setting name.
using SettingTexts = std::map<std::string, std::string>;

/// Settings introduced up to this release (0.3.0) are stored and sent as dedicated fields. Later settings are stored
/// and sent as (name, text) pairs.
inline constexpr std::uint32_t last_with_fields = 300;

/// When a setting may be set, and whether exports include it.
enum class Use : std::uint8_t {
    any,
    fixed,    ///< It can be set only when the table is created.
    local,    ///< It has no meaning in another cluster, so exports omit it.
    managed,  ///< It is changed by commands of its own, and so has no command-line option.
    derived,  ///< The cluster maintains it. Users neither set nor see it.
    obsolete  ///< It has no effect, and is accepted and stored only for the sake of earlier releases.
};

template <class Owner>
struct Setting {
    using Member = std::variant<bool Owner::*, std::uint32_t Owner::*, ByteCount Owner::*, std::string Owner::*,
                                Duration Owner::*, Consistency Owner::*, Replication Owner::*, Names Owner::*>;
    View name;            ///< The name on the command line, such as "blind-puts".
    Member member;        ///< The member's initial value is the setting's default.
    std::uint32_t since;  ///< The release that introduced the setting; 300 is 0.3.0.
    View about;
    /// The maximum value of a number, or the maximum length of a list.
    std::uint32_t most = std::numeric_limits<std::uint32_t>::max();
    Use use = Use::any;

    bool is_switch() const { return std::holds_alternative<bool Owner::*>(member); }
    bool is_list() const { return std::holds_alternative<Names Owner::*>(member); }
    bool is_fixed() const { return use == Use::fixed || use == Use::obsolete || use == Use::derived; }
    bool is_local() const { return use == Use::local || use == Use::obsolete || use == Use::derived; }
    /// Calls act(value) with the setting's value in `owner`.
    auto with(auto& owner, auto act) const {
        return std::visit([&](auto at) { return act(owner.*at); }, member);
    }
    bool is_usual(const Owner& owner) const {
        static const Owner usual;
        return std::visit([&](auto at) { return owner.*at == usual.*at; }, member);
    }
};

/// Converts to any type, so that member_count() can initialise any member.
struct Anything {
    template <class T>
    constexpr operator T() const noexcept {  // NOLINT(google-explicit-constructor)
        return T();
    }
};
/// Counts the members of a struct, so that a static_assert can check that each has a row.
template <class Owner, class... Some>
consteval std::size_t member_count() {
    if constexpr (requires { Owner{Some{}..., Anything{}}; })
        return member_count<Owner, Some..., Anything>();
    else
        return sizeof...(Some);
}

}  // namespace ashlar::kit
