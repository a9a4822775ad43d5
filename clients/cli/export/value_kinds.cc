#include "value_kinds.h"

#include <algorithm>
#include <chrono>
#include <numeric>
#include <thread>

#include "ashlar_constants.h"
#include "commands/crdt_operation.h"

namespace ashlar::cli {
namespace {

constexpr std::size_t questions_at_once = 128;
constexpr int rounds_max = 50;
constexpr auto round_pause = std::chrono::milliseconds(100);
constexpr std::string_view told_mark = "the key holds ";

struct Refusals {
    std::int32_t status = 1;  ///< Link::ask looks at it
    std::vector<thrift::StoreError> of;
};

}  // namespace

std::optional<std::vector<ToldKind>> told_kinds(std::string_view refusal) {
    if (!refusal.starts_with(told_mark)) return std::nullopt;
    refusal.remove_prefix(told_mark.size());
    std::vector<ToldKind> out;
    if (refusal == "nothing") return out;
    while (true) {
        const std::string_view one = refusal.substr(0, refusal.find(", "));
        const auto blank = one.find(' ');
        if (blank == std::string_view::npos || one.find(' ', blank + 1) != std::string_view::npos) return std::nullopt;
        out.push_back({std::string(one.substr(0, blank)), std::string(one.substr(blank + 1))});
        if (one.size() == refusal.size()) return out;
        refusal.remove_prefix(one.size() + 2);
    }
}

std::optional<std::vector<std::string>> kinds_of(const std::vector<thrift::VersionValue>& versions,
                                                 const std::vector<ToldKind>& told) {
    if (told.empty() && !versions.empty()) return std::nullopt;
    const bool one_kind =
        std::all_of(told.begin(), told.end(), [&](const ToldKind& one) { return one.kind == told.front().kind; });
    std::vector<std::string> out;
    for (const auto& version : versions) {
        const auto at =
            std::find_if(told.begin(), told.end(), [&](const ToldKind& one) { return one.dot == version.dot; });
        // A counter that others count on meanwhile has another dot every time, and is one all the same.
        if (at == told.end() && !one_kind) return std::nullopt;
        out.push_back(at == told.end() ? told.front().kind : at->kind);
    }
    return out;
}

Result<std::vector<thrift::StoreError>> ValueKinds::refusals(const std::vector<std::string>& keys) {
    CrdtOperation question;
    question.tell();
    thrift::PutRequest request;
    request.__set_table(table_);
    request.__set_value(question.bytes());
    request.__set_operation(true);
    request.__set_ttl_s(0);
    auto heard = session_.data.ask(Repeat::elsewhere, [&](auto& client) {
        for (const std::string& key : keys) {
            request.__set_key(key);
            client.send_put(request);
        }
        Refusals out;
        for (std::size_t i = 0; i < keys.size(); ++i) {
            try {
                thrift::PutResponse none;
                client.recv_put(none);
                out.of.emplace_back();
            } catch (const thrift::StoreError& refusal) {
                out.of.push_back(refusal);
            }
        }
        return out;
    });
    if (!heard) return heard.failure();
    return std::move(heard->of);
}

Result<bool> ValueKinds::table_merges() {
    for (int round = 0; !merges_; ++round) {
        auto heard = refusals({"-"});
        if (!heard) return heard.failure();
        const thrift::StoreError& refusal = heard->front();
        if (told_kinds(refusal.detail)) {
            merges_ = true;
        } else if (refusal.error_code == thrift::g_ashlar_constants.ERROR_INVALID_REQUEST) {
            merges_ = false;
        } else if (!is_passing(refusal.error_code) || round == rounds_max) {
            return refused(refusal);
        } else {
            std::this_thread::sleep_for(round_pause);
        }
    }
    return *merges_;
}

Result<Done> ValueKinds::read_again(thrift::ScanEntry& entry) {
    thrift::GetRequest request;
    request.__set_table(table_);
    request.__set_key(entry.key);
    auto answer = session_.data.ask(Repeat::elsewhere, [&](auto& client) {
        thrift::GetResponse out;
        client.get(out, request);
        return out;
    });
    if (!answer) return answer.failure();
    entry.values = answer->values;
    return Done{};
}

Result<Done> ValueKinds::ask(const std::vector<thrift::ScanEntry>& entries, std::vector<std::size_t>& open,
                             Words& out) {
    std::vector<std::size_t> still;
    for (std::size_t from = 0; from < open.size(); from += questions_at_once) {
        const std::size_t end = std::min(open.size(), from + questions_at_once);
        std::vector<std::string> keys;
        for (std::size_t i = from; i < end; ++i) keys.push_back(entries[open[i]].key);
        auto heard = refusals(keys);
        if (!heard) return heard.failure();
        for (std::size_t i = from; i < end; ++i) {
            const thrift::StoreError& refusal = (*heard)[i - from];
            const auto told = told_kinds(refusal.detail);
            if (!told && refusal.error_code == thrift::g_ashlar_constants.ERROR_INVALID_REQUEST) {
                untold_ += static_cast<std::int64_t>(entries[open[i]].values.size());
                out[open[i]].assign(entries[open[i]].values.size(), "plain");
                continue;
            }
            if (!told && !is_passing(refusal.error_code)) return refused(refusal);
            auto kinds = told ? kinds_of(entries[open[i]].values, *told) : std::nullopt;
            if (kinds) {
                out[open[i]] = std::move(*kinds);
            } else {
                still.push_back(open[i]);
            }
        }
    }
    open = std::move(still);
    return Done{};
}

Result<std::vector<std::vector<std::string>>> ValueKinds::of(std::vector<thrift::ScanEntry>& entries) {
    Words out(entries.size());
    if (entries.empty()) return out;
    const auto tells = [](const thrift::VersionValue& version) { return version.__isset.kind; };
    if (std::all_of(entries.begin(), entries.end(), [&](const thrift::ScanEntry& entry) {
            return std::all_of(entry.values.begin(), entry.values.end(), tells);
        })) {
        for (std::size_t i = 0; i < entries.size(); ++i)
            for (const auto& version : entries[i].values) out[i].push_back(version.kind);
        return out;
    }
    auto merges = table_merges();
    if (!merges) return merges.failure();
    if (!*merges) {
        for (std::size_t i = 0; i < entries.size(); ++i) out[i].assign(entries[i].values.size(), "plain");
        return out;
    }
    std::vector<std::size_t> open(entries.size());
    std::iota(open.begin(), open.end(), std::size_t{0});
    for (int round = 0;; ++round) {
        if (auto asked = ask(entries, open, out); !asked) return asked.failure();
        if (open.empty()) return out;
        if (round == rounds_max) {
            return failed("could not determine the type of " + std::to_string(open.size()) + " values in table " +
                          table_ + ": the replicas may be out of sync (see ashlar repair)");
        }
        std::this_thread::sleep_for(round_pause);
        for (std::size_t index : open)
            if (auto done = read_again(entries[index]); !done) return done.failure();
    }
}

}  // namespace ashlar::cli
