// Converts the values of settings to and from text, and to JSON. Every value has one canonical text, which parses back
// to the same value.
//
// The cluster metadata stores these texts, so a change to how a value is written is a change of the stored format.
#pragma once

#include <algorithm>
#include <array>
#include <charconv>
#include <concepts>
#include <iterator>
#include <type_traits>

#include "ashlar/result.h"
#include "kit/quantity.h"
#include "kit/setting.h"
#include "kit/text.h"

namespace ashlar::kit {

inline bool read_count(View text, std::uint32_t most, std::uint32_t& out) {
    if (text.starts_with('+')) text.remove_prefix(1);
    const auto [end, bad] = std::from_chars(text.data(), text.data() + text.size(), out);
    return bad == std::errc{} && end == text.data() + text.size() && out <= most;
}

/// Splits a text at its commas, and trims the spaces around each part. An empty text has no parts.
inline std::vector<View> comma_parts(View text) {
    std::vector<View> out;
    for (std::size_t at = 0; !text.empty() && at <= text.size();) {
        const std::size_t end = std::min(text.find(',', at), text.size());
        View& part = out.emplace_back(text.substr(at, end - at));
        while (part.starts_with(' ')) part.remove_prefix(1);
        while (part.ends_with(' ')) part.remove_suffix(1);
        at = end + 1;
    }
    return out;
}

/// The size limit of a user name. X.509 allows 64 characters in a common name, each of up to four bytes.
inline constexpr std::size_t name_bytes_max = 256;

/// Whether the name is valid in a list of names.
inline bool is_name(View name) {
    const auto is_odd = [](char c) { return c == ',' || static_cast<unsigned char>(c) < ' ' || c == '\x7f'; };
    return !name.empty() && name.size() <= name_bytes_max && name.find_first_of("+- ") != 0 && !name.ends_with(' ') &&
           std::ranges::none_of(name, is_odd);
}

/// Parses and formats one type of setting. If read() fails, `out` is unspecified, and wrong() returns the reason as the
/// end of a sentence, such as "must be true or false".
template <class T>
struct Form;

template <>
struct Form<bool> {
    static bool read(View text, std::uint32_t, bool& out) { return (out = text == "true") || text == "false"; }
    static std::string write(bool value) { return text(value); }
    static std::string wrong(std::uint32_t) { return "must be true or false"; }
};
template <>
struct Form<std::uint32_t> {
    static bool read(View text, std::uint32_t most, std::uint32_t& out) { return read_count(text, most, out); }
    static std::string write(std::uint32_t value) { return text(value); }
    static std::string wrong(std::uint32_t most) { return text("is not a whole number from 0 to ", most); }
};
template <>
struct Form<ByteCount> {
    static bool read(View text, std::uint32_t, ByteCount& out) {
        const auto bytes = read_quantity(text, size_units, 1);
        out = static_cast<ByteCount>(bytes.value_or(0));
        return bytes.has_value();
    }
    /// Formats a size with the largest unit that divides it exactly.
    static std::string write(ByteCount value) {
        constexpr std::array<View, 5> units{"", "KiB", "MiB", "GiB", "TiB"};
        std::size_t unit = 0;
        for (; value != 0 && value % 1024 == 0 && unit + 1 < units.size(); ++unit) value /= 1024;
        return text(value, units[unit]);
    }
    static std::string wrong(std::uint32_t) {
        return "is not a size: write a whole number of bytes, KiB, MiB, GiB or TiB, such as 500MiB";
    }
};
template <>
struct Form<std::string> {
    static bool read(View text, std::uint32_t, std::string& out) { return (out = text).size() <= name_bytes_max; }
    static std::string write(const std::string& value) { return value; }
    static std::string wrong(std::uint32_t) { return text("is longer than ", name_bytes_max, " bytes"); }
};
template <>
struct Form<Duration> {
    /// The longest duration, about a hundred years, which is far from an overflow in microseconds.
    static constexpr std::int64_t most_s = 3'200'000'000;
    static bool read(View text, std::uint32_t, Duration& out) {
        const auto whole = read_seconds(text);
        if (!whole || *whole > most_s) return false;
        out = seconds(*whole);
        return true;
    }
    static std::string write(Duration value) { return written_seconds(value.us / 1'000'000); }
    static std::string wrong(std::uint32_t) {
        return "is not a duration in whole seconds of at most 100 years, such as 30s, 1h30m or 7d";
    }
};
template <>
struct Form<Consistency> {
    static constexpr std::array<View, 11> names{
        "default", "", "one", "two", "three", "quorum", "all", "local_one", "local_quorum", "each_quorum", "any"};
    static bool read(View text, std::uint32_t, Consistency& out) {
        out = {Level::count, 0};
        if (read_count(text, INT32_MAX, out.count)) return out.count != 0;
        const auto found = std::ranges::find(names, text);
        if (found == names.end() || text.empty()) return false;
        out = {static_cast<Level>(found - names.begin()), 0};
        return true;
    }
    static std::string write(const Consistency& value) {
        const auto level = static_cast<std::size_t>(value.level);
        return value.level == Level::count ? text(value.count)
               : level < names.size()      ? std::string(names[level])
                                           : text("level ", level);
    }
    static std::string wrong(std::uint32_t) {
        return "is not a consistency level: use one, two, three, quorum, all, local_one, local_quorum, each_quorum, "
               "any or a number";
    }
};
template <>
struct Form<Replication> {
    static constexpr std::uint32_t most = 1000;
    static bool read(View text, std::uint32_t, Replication& out) {
        out = {0, {}};
        if (text.find('=') == View::npos) return read_count(text, most, out.replicas);
        if (text.ends_with(',')) text.remove_suffix(1);
        for (const View part : comma_parts(text)) {
            const std::size_t sign = part.find('=');
            auto& [datacentre, replicas] = out.per_datacentre.emplace_back(part.substr(0, sign), 0);
            if (sign == 0 || sign > name_bytes_max || !read_count(part.substr(sign + 1), most, replicas)) return false;
        }
        std::ranges::sort(out.per_datacentre);
        return true;
    }
    static std::string write(const Replication& value) {
        std::string out;
        for (const auto& [datacentre, replicas] : value.per_datacentre)
            out += text(out.empty() ? "" : ",", datacentre, "=", replicas);
        return out.empty() ? text(value.replicas) : out;
    }
    static std::string wrong(std::uint32_t) {
        return "is not a replica count of at most 1000, or a list of counts such as east=3,west=2";
    }
};
/// "ann,bob" replaces the whole list. "+ann,-bob" edits it, so that concurrent changes do not undo each other.
template <>
struct Form<Names> {
    static bool read(View text, std::uint32_t most, Names& out) {
        const bool changes = text.find_first_of("+-") == 0;
        if (!changes) out.clear();
        if (static_cast<std::size_t>(std::ranges::count(text, ',')) > 2 * std::size_t{most}) return false;
        for (View name : comma_parts(text)) {
            if (changes && name.find_first_of("+-") != 0) return false;
            const bool leaves = changes && name.starts_with('-');
            if (changes) name.remove_prefix(1);
            if (!is_name(name)) return false;
            const auto at = std::lower_bound(out.begin(), out.end(), name);
            const bool is_there = at != out.end() && *at == name;
            if (leaves && is_there) out.erase(at);
            if (!leaves && !is_there) out.emplace(at, name);
        }
        return out.size() <= most;
    }
    static std::string write(const Names& value) {
        std::string out;
        for (const std::string& one : value) out += text(out.empty() ? "" : ",", one);
        return out;
    }
    static std::string wrong(std::uint32_t most) {
        return text("does not result in a list of at most ", most,
                    " names: write ann,bob to set the list, or +ann,-bob to change it");
    }
};

/// Returns nullptr if this version has no setting of that name.
template <class Owner, std::size_t count>
const Setting<Owner>* setting_named(const Setting<Owner> (&rows)[count], View name) {
    const auto* found = std::ranges::find(rows, name, &Setting<Owner>::name);
    return found == std::end(rows) ? nullptr : found;
}

template <class Owner>
std::string text_of(const Setting<Owner>& row, const std::type_identity_t<Owner>& owner) {
    return row.with(owner, []<class T>(const T& value) { return Form<T>::write(value); });
}

/// Returns the texts of the settings that are newer than the release `after` and differ from their defaults.
template <class Owner, std::size_t count>
SettingTexts texts_of(const Setting<Owner> (&rows)[count], const std::type_identity_t<Owner>& owner,
                      std::uint32_t after = last_with_fields) {
    SettingTexts out;
    for (const Setting<Owner>& row : rows)
        if (row.since > after && !row.is_usual(owner)) out.emplace(row.name, text_of(row, owner));
    return out;
}

/// Returns the release of the newest setting that differs from its default, or 0 if none does.
template <class Owner, std::size_t count>
std::uint32_t newest_setting(const Setting<Owner> (&rows)[count], const std::type_identity_t<Owner>& owner) {
    std::uint32_t out = 0;
    for (const Setting<Owner>& row : rows)
        if (row.since > out && !row.is_usual(owner)) out = row.since;
    return out;
}

/// Parses the texts into the settings struct `owner`, which may be partly changed after a failure. An error message
/// puts the prefix `sign`, such as "--", before the setting's name.
template <class Owner, std::size_t count>
Result<void> apply_texts(const Setting<Owner> (&rows)[count], const SettingTexts& texts,
                         std::type_identity_t<Owner>& owner, View sign = {}) {
    constexpr std::size_t shown_most = 80;
    for (const auto& named : texts) {
        const View name = named.first, given = named.second;
        const Setting<Owner>* row = setting_named(rows, name);
        if (row == nullptr)
            return fail(Code::unsupported, text("this version has no setting '", name.substr(0, shown_most), "'"));
        const std::string wrong = row->with(owner, [&]<class T>(T& value) {
            return Form<T>::read(given, row->most, value) ? std::string() : Form<T>::wrong(row->most);
        });
        if (!wrong.empty())
            return fail(Code::invalid_request, text(sign, name, " ", given.substr(0, shown_most), " ", wrong));
    }
    return {};
}

/// Formats settings for a message, for example as "readers +web, ttl 1h".
inline std::string listed(const SettingTexts& texts) {
    std::string out;
    for (const auto& [name, value] : texts)
        out += text(out.empty() ? "" : ", ", name, " ", value.empty() ? "-" : value);
    return out;
}

/// Calls put(name, value) for each JSON member that represents the setting. Most settings have one member. A value is a
/// bool, a number, a string, a list or a map of numbers.
template <class Owner, class Put>
void json_of(const Setting<Owner>& row, const std::type_identity_t<Owner>& owner, Put put) {
    std::string name(row.name);
    std::ranges::replace(name, '-', '_');
    row.with(owner, [&]<class T>(const T& value) {
        if constexpr (std::same_as<T, Duration>) {
            put(name + "_s", value.us / 1'000'000);
        } else if constexpr (std::same_as<T, Consistency>) {
            put(name, Form<T>::write(value));
        } else if constexpr (std::same_as<T, Replication>) {
            put(name, value.replicas);
            put(std::string("per_datacentre"), std::map(value.per_datacentre.begin(), value.per_datacentre.end()));
        } else {
            put(name, value);
        }
    });
}

}  // namespace ashlar::kit
