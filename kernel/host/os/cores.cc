#include "host/os/cores.h"

#include <sched.h>

#include <algorithm>
#include <charconv>

#include "kit/text.h"

namespace ashlar::host {

Result<std::vector<unsigned>> parse_cores(View text) {
    const auto is_number = [](View word, unsigned& out) {
        const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), out);
        return error == std::errc{} && end == word.data() + word.size() && out < CPU_SETSIZE;
    };
    std::vector<unsigned> out;
    for (View rest = text; !rest.empty();) {
        View item = rest.substr(0, rest.find(','));
        rest.remove_prefix(std::min(item.size() + 1, rest.size()));
        item.remove_prefix(std::min(item.find_first_not_of(' '), item.size()));
        const std::size_t dash = item.find('-');
        unsigned first = 0, last = 0;
        if (!is_number(item.substr(0, dash), first) ||
            !is_number(dash == View::npos ? item : item.substr(dash + 1), last) || last < first)
            return fail(Code::invalid_request, kit::text("'", text, "' is not a list of CPU numbers below ",
                                                         CPU_SETSIZE, ", such as 0-3,16-19"));
        for (unsigned core = first; core <= last; ++core) out.push_back(core);
    }
    return out;
}

std::string bind_to_cores(View text) {
    const auto wanted = parse_cores(text);
    if (!wanted || wanted->empty()) return {};
    cpu_set_t cores, given;
    CPU_ZERO(&cores);
    for (const unsigned core : *wanted) CPU_SET(core, &cores);
    constexpr const char* mend = ": run `ashlar machine setup` again, or correct the setting";
    if (::sched_setaffinity(0, sizeof cores, &cores) != 0)
        return kit::text("node.cores is ", text,
                         ", but this process may not use any of those CPUs, so it is not pinned", mend);
    if (::sched_getaffinity(0, sizeof given, &given) != 0 || CPU_EQUAL(&cores, &given)) return {};
    return kit::text("node.cores is ", text, ", but this process may use only ", CPU_COUNT(&given), " of those ",
                     CPU_COUNT(&cores), mend);
}

}  // namespace ashlar::host
