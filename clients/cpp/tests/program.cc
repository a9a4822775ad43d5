// The library's test program for the shared client suite. tests/clients/README.md describes its input and output.
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <future>
#include <iostream>
#include <mutex>
#include <thread>

#include <boost/json.hpp>

#include "ashlar/client.h"

namespace {

namespace json = boost::json;
using namespace ashlar::client;
using std::chrono::milliseconds;

static_assert(std::ranges::input_range<Scan>);
// A duration that would have to be rounded to whole seconds must not compile as a TTL.
static_assert(!std::is_convertible_v<milliseconds, Ttl> && !std::is_convertible_v<std::chrono::duration<double>, Ttl>);

/// Ends a command with these reply fields. It is thrown for outcomes that the library reports by a return value.
struct Reply {
    json::object fields;
};

std::optional<Store> store;
json::object connected;
std::mutex mutex;  // Guards the next two variables.
std::map<std::string, Entry> entries;
// The last write with an unknown outcome, and its table.
std::optional<std::pair<std::string, OutcomeUnknown>> unknown;

/// In the suite's strings, each character stands for one byte.
std::string bytes_of(const json::value& value) {
    const json::string& text = value.as_string();
    std::string out;
    for (std::size_t i = 0; i < text.size(); ++i) {
        const char first = text[i];
        out += (first & 0x80) == 0 ? first : static_cast<char>(first << 6 | (text[++i] & 0x3f));
    }
    return out;
}

json::value text_of(std::string_view bytes) {
    json::string out;
    for (const unsigned char byte : bytes) {
        if (byte >= 0x80) out += static_cast<char>(0xc0 | byte >> 6);
        out += static_cast<char>(byte < 0x80 ? byte : 0x80 | (byte & 0x3f));
    }
    return out;
}

bool has(const json::object& command, const char* name) {
    return command.contains(name) && !command.at(name).is_null();
}

std::string string_in(const json::object& command, const char* name, const std::string& otherwise = "") {
    return has(command, name) ? bytes_of(command.at(name)) : otherwise;
}

std::optional<std::int64_t> number_in(const json::object& command, const char* name) {
    if (!has(command, name)) return std::nullopt;
    const json::value& value = command.at(name);
    return value.is_string() ? std::stoll(bytes_of(value)) : value.to_number<std::int64_t>();
}

Ttl seconds_in(const json::object& command, const char* name) {
    return has(command, name) ? Ttl(*number_in(command, name)) : std::nullopt;
}

TableOptions table_options(const json::object& command) {
    TableOptions out;
    out.timeout = milliseconds(number_in(command, "timeout_ms").value_or(*number_in(connected, "timeout_ms")));
    const std::map<std::string, Level> levels{{"", Level::table_default},
                                              {"one", Level::one},
                                              {"quorum", Level::quorum},
                                              {"all", Level::all},
                                              {"any", Level::any}};
    out.consistency = levels.at(string_in(command, "consistency", string_in(connected, "consistency")));
    if (has(command, "owners_only")) out.owners_only = command.at("owners_only").as_bool();
    const std::string merge = string_in(connected, "merge");
    out.take_latest = merge == "latest";
    if (merge == "fail") out.merge = [](const auto&) -> std::string { throw Reply{{{"error", "own"}}}; };
    if (merge == "read") out.merge = [](const auto&) { return *store->table("t").get("merged").value; };
    if (merge == "join") {
        out.merge = [](std::vector<Version> versions) {
            std::ranges::sort(versions, {}, &Version::value);
            std::string joined;
            for (const Version& one : versions) joined += "+" + one.value;
            return joined.substr(1);
        };
    }
    return out;
}

json::value shown(const Entry& entry) {
    json::object out{{"exists", entry.exists}, {"value", entry.value ? text_of(*entry.value) : json::value()}};
    out["degraded"] = entry.degraded;
    if (entry.exists) out["written_ms"] = entry.versions.back().written.time_since_epoch() / milliseconds(1);
    if (entry.expires && entry.expires != Time::max())
        out["expires_ms"] = entry.expires->time_since_epoch() / milliseconds(1);
    return out;
}

void remember(const Entry& entry) {
    const std::lock_guard lock(mutex);
    entries[entry.key] = entry;
}

/// Returns a copy of the entry that an earlier command stored for this key.
Entry recall(const json::object& command) {
    const std::lock_guard lock(mutex);
    Entry& entry = entries.at(string_in(command, "key"));
    if (has(command, "value")) entry.value = string_in(command, "value");
    return entry;
}

CrdtOperation operation_of(const json::array& steps) {
    CrdtOperation out;
    for (const json::value& one : steps) {
        const json::array& step = one.as_array();
        std::vector<std::string> path;
        std::transform(step.begin() + 2, step.end(), std::back_inserter(path), bytes_of);
        out.at(path);
        if (step[0] == "increment") out.increment(step[1].to_number<std::int64_t>());
        if (step[0] == "add") out.add(bytes_of(step[1]));
        if (step[0] == "remove") out.remove(bytes_of(step[1]));
        if (step[0] == "assign") out.assign(bytes_of(step[1]));
        if (step[0] == "clear") out.clear();
    }
    return out;
}

json::value scanned(const Table& table, const json::object& command, const std::string& what) {
    const KeyRange range{string_in(command, "prefix"), string_in(command, "from_key"), string_in(command, "to_key")};
    const ScanOptions options{static_cast<std::uint64_t>(number_in(command, "limit").value_or(0)),
                              has(command, "reverse") && command.at("reverse").as_bool(), what != "scan"};
    json::array out;
    const auto break_every = static_cast<std::size_t>(number_in(command, "break_every").value_or(0));
    const Scan scan = table.scan(range, options);
    while (scan != scan.end()) {
        for (const Entry& entry : scan) {
            out.push_back(options.keys_only ? text_of(entry.key)
                                            : json::array{text_of(entry.key), text_of(*entry.value)});
            if (break_every != 0 && out.size() % break_every == 0) break;
        }
    }
    return what == "count" ? json::value(out.size()) : out;
}

json::object watched(const Entry& entry) {
    json::object out = shown(entry).as_object();
    out.erase("degraded");
    out["key"] = text_of(entry.key);
    if (!entry.exists || entry.value) return out;
    std::vector<Version> versions = entry.versions;
    std::ranges::sort(versions, {}, &Version::value);
    json::array& siblings = out["siblings"].emplace_array();
    for (const Version& one : versions) siblings.push_back(text_of(one.value));
    return out;
}

json::array watched(const std::vector<Entry>& entries) {
    json::array out;
    for (const Entry& entry : entries) out.push_back(watched(entry));
    return out;
}

json::object watched(const Change& event) {
    constexpr std::array kinds{"change", "snapshot_begin", "snapshot_end", "progress"};
    json::object out{{"kind", kinds.at(static_cast<std::size_t>(event.kind))},
                     {"position", event.position ? text_of(*event.position) : json::value()}};
    if (event.kind != Change::Kind::change) return out;
    out["key"] = text_of(event.entry.key);
    out["entry"] = event.entry.exists ? json::value(watched(event.entry)) : json::value();
    return out;
}

/// A watch or a feed. It is opened by the first `next`, because a stream blocks until it has its first item.
struct Iterator {
    std::stop_source stop;
    std::function<std::optional<json::value>()> next;
};
std::map<std::string, Iterator> iterators;

template <class Open>
void keep_iterator(const json::object& command, Open open) {
    iterators.erase(string_in(command, "name"));
    Iterator& kept = iterators[string_in(command, "name")];
    const auto stream = std::make_shared<std::optional<std::invoke_result_t<Open, std::stop_token>>>();
    kept.next = [open, stream, stop = kept.stop.get_token()]() -> std::optional<json::value> {
        if (!*stream) stream->emplace(open(stop));
        // Each item is fetched by a loop of its own, which continues where the previous one was left.
        const auto item = (*stream)->begin();
        if (item == item.end()) return std::nullopt;
        return json::value(watched(*item));
    };
}

void keep_feed(const Table& table, const json::object& command) {
    ChangesOptions options;
    if (has(command, "since")) options.since = string_in(command, "since");
    if (has(command, "share")) {
        options.share = command.at("share").at(0).to_number<int>();
        options.shares = command.at("share").at(1).to_number<int>();
    }
    options.from_now = has(command, "from_now") && command.at("from_now").as_bool();
    options.follow = !has(command, "follow") || command.at("follow").as_bool();
    keep_iterator(command, [table, options](std::stop_token stop) {
        ChangesOptions stoppable = options;
        stoppable.stop = std::move(stop);
        return table.changes(stoppable);
    });
}

json::value next_items(const json::object& command) {
    Iterator& iterator = iterators.at(string_in(command, "name"));
    auto items = std::async(std::launch::async, [&] {
        json::array out;
        while (std::ssize(out) < number_in(command, "count").value_or(1)) {
            const auto item = iterator.next();
            if (!item) break;
            out.push_back(*item);
        }
        return out;
    });
    const auto cancel_ms = number_in(command, "cancel_ms");
    if (!cancel_ms || items.wait_for(milliseconds(*cancel_ms)) == std::future_status::ready) return items.get();
    iterator.stop.request_stop();
    throw Reply{{{"error", "cancelled"}}};
}

std::future<json::value> started;

json::object reply_to(const json::object& command);

json::value run_many(const json::array& calls) {
    json::array out(calls.size());
    std::atomic<std::size_t> next = 0;
    std::vector<std::jthread> threads(std::min<std::size_t>(calls.size(), 64));
    for (std::jthread& thread : threads) {
        thread = std::jthread([&] {
            for (std::size_t i = next++; i < calls.size(); i = next++) out[i] = reply_to(calls[i].as_object());
        });
    }
    threads.clear();
    return out;
}

json::value run_forked(const std::string& key) {
    const json::object get{{"do", "get"}, {"key", text_of(key)}};
    int ends[2] = {};
    if (::pipe(ends) != 0) std::abort();
    const pid_t child = ::fork();
    if (child == 0) {
        const std::string line = json::serialize(reply_to(get));
        store.reset();  // This must leave the parent's connections intact.
        ::_exit(::write(ends[1], line.data(), line.size()) < 0 ? 1 : 0);
    }
    ::close(ends[1]);
    ::waitpid(child, nullptr, 0);
    std::string line(4096, '\0');
    line.resize(static_cast<std::size_t>(::read(ends[0], line.data(), line.size())));
    ::close(ends[0]);
    return json::array{json::parse(line), reply_to(get)};
}

/// The child acts like a traditional daemon: it closes all descriptors, and opens files that get the same numbers.
/// Returns its exit code, which is the number of those files that the library has closed, or 100 after a failed call.
int run_as_daemon(const Table& table, const std::string& key, bool uses_store) {
    std::optional watch = table.watch(key);
    const pid_t child = ::fork();
    if (child == 0) {
        constexpr int first = 3, end = 64;
        for (int number = first; number < end; ++number) ::dup2(::open("/dev/null", O_RDONLY), number);
        try {
            if (uses_store) table.put(key, "child");
            if (uses_store && (*++*watch).value != "child") ::_exit(100);
        } catch (const Error&) {
            ::_exit(100);
        }
        watch.reset();
        int closed = 0;
        for (int number = first; number < end; ++number) {
            struct stat facts {};
            closed += ::fstat(number, &facts) != 0 || !S_ISCHR(facts.st_mode) ? 1 : 0;
        }
        ::_exit(closed);
    }
    int status = -1;
    ::waitpid(child, &status, 0);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

json::value run(const json::object& command) {
    const std::string what = string_in(command, "do"), key = string_in(command, "key");
    if (what == "connect") {
        std::string nodes;
        for (const json::value& node : command.at("nodes").as_array()) nodes += "," + bytes_of(node);
        connected = command;
        store.emplace(nodes.substr(1),
                      StoreOptions{string_in(command, "tls"),
                                   static_cast<std::size_t>(number_in(command, "connections").value_or(64))});
        return nullptr;
    }
    if (what == "next") return next_items(command);
    if (what == "finish") return started.get();
    for (const char* field : {"cancel_ms", "given_up", "busy_ms", "then"})
        if (has(command, field)) throw Reply{{{"skipped", std::string("calls block, and have no ") + field}}};
    if (has(command, "value") && !command.at("value").is_string())
        throw Reply{{{"skipped", "values are always strings"}}};
    std::this_thread::sleep_for(milliseconds(number_in(command, "after_ms").value_or(0)));
    if (what == "many") return run_many(command.at("calls").as_array());
    if (what == "fork") return run_forked(key);
    if (what == "log") return json::array();  // the library never logs
    const TableOptions options = table_options(command);
    const Table table = store->table(string_in(command, "table", "t"), options);
    const Ttl ttl = seconds_in(command, "ttl_s");
    if (what == "scan" || what == "keys" || what == "count") return scanned(table, command, what);
    if (what == "daemon") return run_as_daemon(table, key, command.at("uses_store").as_bool());
    if (what == "ping") {
        store->ping(options.timeout);
    } else if (what == "watch") {
        keep_iterator(command, [table, key](std::stop_token stop) { return table.watch(key, stop); });
    } else if (what == "watch_group") {
        const std::string prefix = string_in(command, "prefix");
        keep_iterator(command, [table, prefix](std::stop_token stop) { return table.watch_group(prefix, stop); });
    } else if (what == "changes") {
        keep_feed(table, command);
    } else if (what == "stop") {
        iterators.at(string_in(command, "name")).stop.request_stop();
    } else if (what == "start") {
        started = std::async(std::launch::async, run_many, command.at("calls").as_array());
    } else if (what == "get") {
        const Entry entry = table.get(key, seconds_in(command, "touch_s"));
        remember(entry);
        json::value out = shown(entry);
        if (has(command, "default"))
            out.as_object()["or"] = text_of(entry.value.value_or(string_in(command, "default")));
        return out;
    } else if (what == "put") {
        table.put(key, string_in(command, "value"), ttl);
    } else if (what == "save") {
        Entry entry = recall(command);
        table.save(entry, ttl);
        remember(entry);
    } else if (what == "save_if_unchanged" || (what == "remove" && has(command, "entry"))) {
        Entry entry = recall(command);
        const bool is_done = what == "remove" ? table.remove(entry) : table.save_if_unchanged(entry, ttl);
        remember(entry);
        return is_done;
    } else if (what == "remove") {
        return table.remove(key);
    } else if (what == "update") {
        const auto append = [&](std::optional<std::string> value) {
            if (has(command, "raise")) throw Reply{{{"error", "own"}}};
            if (has(command, "add_key")) return value.value_or("") + *table.get(string_in(command, "add_key")).value;
            return value.value_or("") + string_in(command, "add");
        };
        table.update(key, append, ttl);
    } else if (what == "create") {
        const auto entry = table.create(key, string_in(command, "value"), ttl);
        if (!entry) throw Reply{{{"error", "key_taken"}, {"code", 9}}};
        remember(*entry);
    } else if (what == "increment") {
        const auto sum = table.increment(key, number_in(command, "by").value_or(1),
                                         {number_in(command, "min"), number_in(command, "max"), ttl});
        if (!sum) throw Reply{{{"error", "out_of_bounds"}}};
        return text_of(std::to_string(*sum));
    } else if (what == "try_increment") {
        const auto result = table.try_increment(key, 1, {{}, number_in(command, "max"), ttl});
        return json::object{{"applied", result.applied},
                            {"value", result.value},
                            {"expires_in_ms", result.expires_in ? json::value(result.expires_in->count()) : nullptr}};
    } else if (what == "settle") {
        return store->table(unknown->first, options).settle(unknown->second);
    } else if (what == "get_many" || what == "remove_many") {
        std::vector<std::string> keys;
        std::ranges::transform(command.at("keys").as_array(), std::back_inserter(keys), bytes_of);
        if (what == "remove_many") return table.remove_many(keys);
        json::array out;
        std::ranges::transform(table.get_many(keys), std::back_inserter(out), shown);
        return out;
    } else if (what == "put_many") {
        std::map<std::string, std::string> items;
        for (const json::value& item : command.at("items").as_array())
            items[bytes_of(item.at(0))] = bytes_of(item.at(1));
        table.put_many(items, ttl);
    } else if (what == "operate") {
        if (const auto sum = table.apply(key, operation_of(command.at("steps").as_array()))) return *sum;
    } else if (what == "merged" && command.at("type") == "counter") {
        return std::stoll(table.get(key).value.value_or("0"));
    } else {
        throw Reply{{{"skipped", "the library has no " + what}}};
    }
    return nullptr;
}

json::object error_reply(const char* name, const Error& error) {
    json::array failed;
    std::ranges::transform(error.failed_keys, std::back_inserter(failed), text_of);
    json::object reasons;
    for (const auto& [key, reason] : error.reasons) reasons[text_of(key).as_string()] = reason;
    return {{"error", name},    {"detail", text_of(error.what())}, {"code", error.code},
            {"failed", failed}, {"reason", error.reason},          {"reasons", reasons}};
}

json::object reply_to(const json::object& command) {
    try {
        return {{"ok", run(command)}};
    } catch (const Reply& reply) {
        return reply.fields;
    } catch (const Siblings& error) {
        remember(error.entry);
        json::object out = error_reply("siblings", error);
        json::array& values = out["values"].emplace_array();
        for (const Version& one : error.entry.versions) values.push_back(text_of(one.value));
        return out;
    } catch (const OutcomeUnknown& error) {
        const std::lock_guard lock(mutex);
        if (command.at("do") != "settle") unknown.emplace(string_in(command, "table", "t"), error);
        return error_reply("outcome_unknown", error);
    } catch (const Unavailable& error) {
        return error_reply("unavailable", error);
    } catch (const Rejected& error) {
        json::object out = error_reply("rejected", error);
        out["not_authorized"] = error.code == 5;
        return out;
    }
}

}  // namespace

int main() {
    for (std::string line; std::getline(std::cin, line);)
        std::cout << json::serialize(reply_to(json::parse(line).as_object())) << std::endl;
    for (auto& named : iterators) named.second.stop.request_stop();
}
