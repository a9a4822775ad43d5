// What people can set of a table or a cluster, described once: a row names a member, says since when it is there, and
// what it is for.
//
// From the rows follow the options of the command line and their help, what calls, exports and the agreed state carry,
// JSON and the manual (setting_text.h). A new setting is a member and a row; a new type of setting is a Form.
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

/// Sorted, each once.
using Names = std::vector<std::string>;
/// A size, which people write with a unit: 20GiB.
using ByteCount = std::uint64_t;
/// Values of settings as people type them, by the names of their rows.
using SettingTexts = std::map<std::string, std::string>;

/// Settings of later releases are stored and sent as texts by name; these and older ones have fields of their own.
inline constexpr std::uint32_t last_with_fields = 300;

/// When a setting may be said, and where it goes along.
enum class Use : std::uint8_t {
    any,
    fixed,    ///< only when the table is made
    local,    ///< it means nothing in another cluster, so no export has it
    derived,  ///< The cluster maintains it. Users neither set nor see it.
    obsolete  ///< It has no effect, and is accepted and stored only for the sake of earlier releases.
};

template <class Owner>
struct Setting {
    using Member = std::variant<bool Owner::*, std::uint32_t Owner::*, ByteCount Owner::*, std::string Owner::*,
                                Duration Owner::*, Consistency Owner::*, Replication Owner::*, Names Owner::*>;
    View name;            ///< as on a command line: "blind-puts"
    Member member;        ///< its default is the member's
    std::uint32_t since;  ///< the release that came with it: 300 is 0.3.0
    View about;
    std::uint32_t most = std::numeric_limits<std::uint32_t>::max();  ///< of a number: itself; of a list: how many
    Use use = Use::any;

    bool is_switch() const { return std::holds_alternative<bool Owner::*>(member); }
    bool is_list() const { return std::holds_alternative<Names Owner::*>(member); }
    bool is_fixed() const { return use == Use::fixed || use == Use::obsolete || use == Use::derived; }
    bool is_local() const { return use == Use::local || use == Use::obsolete || use == Use::derived; }
    /// Calls act(value) with what it is in `owner`.
    auto with(auto& owner, auto act) const {
        return std::visit([&](auto at) { return act(owner.*at); }, member);
    }
    bool is_usual(const Owner& owner) const {
        static const Owner usual;
        return std::visit([&](auto at) { return owner.*at == usual.*at; }, member);
    }
};

/// Takes the place of any value.
struct Anything {
    template <class T>
    constexpr operator T() const noexcept {  // NOLINT(google-explicit-constructor)
        return T();
    }
};
/// To see that each member has a row.
template <class Owner, class... Some>
consteval std::size_t member_count() {
    if constexpr (requires { Owner{Some{}..., Anything{}}; })
        return member_count<Owner, Some..., Anything>();
    else
        return sizeof...(Some);
}

}  // namespace ashlar::kit
