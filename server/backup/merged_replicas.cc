#include "server/backup/merged_replicas.h"

#include <algorithm>
#include <utility>

namespace ashlar::server {
namespace {

/// After this many consecutive read errors, a node's remaining data is skipped: its cursor is probably stuck.
constexpr int errors_in_a_row_max = 100'000;

}  // namespace

MergedReplicas::MergedReplicas(std::vector<std::unique_ptr<Cursor>> nodes, const Joiner& joiner)
    : nodes_(std::move(nodes)), joiner_(joiner), damage_(nodes_.size()), entries_(nodes_.size()) {
    for (std::size_t node = 0; node < nodes_.size(); ++node) advance(node);
}

void MergedReplicas::advance(std::size_t node) {
    Damage& damage = damage_[node];
    for (int errors = 0; errors < errors_in_a_row_max; ++errors) {
        auto more = nodes_[node]->next();
        if (more) {
            if (!*more) return;
            ++entries_[node][nodes_[node]->key().table];
            heap_.push_back(node);
            std::push_heap(heap_.begin(), heap_.end(), [this](auto a, auto b) { return behind(a, b); });
            return;
        }
        if (more.error().code == Code::unsupported) {
            later_format_ = more.error();
            return;
        }
        if (damage.blocks++ == 0) damage.detail = more.error().detail;
    }
    damage.ended = true;
}

Result<bool> MergedReplicas::next() noexcept {
    if (later_format_) return *later_format_;
    bool first = true;
    while (!heap_.empty()) {
        const std::size_t node = heap_.front();
        const EntryKey at = nodes_[node]->key();
        if (first) {
            token_ = at.token;
            table_ = at.table;
            key_ = at.key;
            entry_ = nodes_[node]->entry();
            first = false;
        } else if (at == key()) {
            if (nodes_[node]->entry() != View(entry_)) {
                auto joined = joiner_.join(table_, entry_, nodes_[node]->entry());
                if (!joined) return joined.error();
                entry_ = std::move(*joined);
            }
        } else {
            return true;
        }
        std::pop_heap(heap_.begin(), heap_.end(), [this](auto a, auto b) { return behind(a, b); });
        heap_.pop_back();
        advance(node);
    }
    return !first;
}

}  // namespace ashlar::server
