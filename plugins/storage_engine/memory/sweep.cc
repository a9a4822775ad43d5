#include "sweep.h"

#include <algorithm>
#include <utility>

#include "kit/entry_access.h"

namespace ashlar::memory {

void Content::set(ItemRef item) {
    if (ItemRef old = tree.find(item->at()); old) leave(*old);
    ++entries;
    bytes += item->cost();
    table_sizes[item->table] += TableSize{kit::stores_value(item->entry) ? 1u : 0u, item->cost()};
    tree = tree.with(std::move(item));
}

void Content::drop(const EntryKey& key) {
    ItemRef old = tree.find(key);
    if (!old) return;
    leave(*old);
    tree = tree.without(key);
}

void Content::leave(const Item& item) {
    --entries;
    bytes -= item.cost();
    TableSize& held = table_sizes[item.table];
    held.keys -= kit::stores_value(item.entry) ? 1 : 0;
    held.bytes -= item.cost();
}

/// One stretch of the walk. It sees its own copies only, so run() needs nothing of the loop's.
class Sweep::Slice final : public Work {
public:
    struct Answer {
        ItemRef asked;
        Bytes kept;  ///< empty: nothing is left of it
    };

    Slice(Sweep& sweep, std::uint64_t budget_bytes, WallTime now)
        : sweep_(sweep), joiner_(sweep.joiner_), tree_(sweep.content_.tree), budget_bytes_(budget_bytes), now_(now) {
        behind = sweep.behind_;
        for (std::size_t i = 0; i < sweep.begun_with_; ++i) allowed_.push_back(sweep.allowed_[i].retirement);
    }

    void run() noexcept override {
        std::uint64_t walked = 0;
        while (walked < budget_bytes_ || walked == 0) {
            ItemRef item = behind ? tree_.forward(behind->at(), true) : tree_.forward({}, false);
            if (!item) {
                at_end = true;
                return;
            }
            walked += item->cost();
            ask(item);
            behind = std::move(item);
        }
    }

    Result<void> finish() noexcept override {
        sweep_.take_over(*this);
        return {};
    }

    std::vector<Answer> answers;
    ItemRef behind;
    bool at_end = false;

private:
    void ask(const ItemRef& item) {
        Keep keep{now_, WallTime{0}};
        for (const Retirement& r : allowed_) {
            if (r.tokens.holds(item->token) && (r.table.value == 0 || r.table == item->table))
                keep.forget_before = std::max(keep.forget_before, r.forget_before);
        }
        auto kept = joiner_.settle(item->table, item->entry, keep);
        // A malformed entry stays as it is: whoever reads it is told.
        if (kept && *kept != item->entry) answers.push_back({item, std::move(*kept)});
    }

    Sweep& sweep_;
    const Joiner& joiner_;
    Tree tree_;
    std::uint64_t budget_bytes_;
    WallTime now_;
    std::vector<Retirement> allowed_;
};

void Sweep::allow(const Retirement& retirement) {
    allowed_.push_back({retirement, std::exchange(alive_, std::make_shared<char>())});
}

std::size_t Sweep::ripe() const {
    const auto held_back = std::ranges::find_if(allowed_, [](const Permit& one) { return !one.snapshots.expired(); });
    return static_cast<std::size_t>(held_back - allowed_.begin());
}

bool Sweep::due(WallTime now) const {
    return ripe() != 0 || now < last_ || now.us - last_.us >= interval_.us;
}

std::unique_ptr<Work> Sweep::slice(std::uint64_t budget_bytes, WallTime now) {
    if (!under_way_) {
        if (content_.entries == 0 || !due(now)) return nullptr;
        under_way_ = true;
        begun_with_ = ripe();
        last_ = now;
        behind_ = nullptr;
    }
    return std::make_unique<Slice>(*this, budget_bytes, now);
}

void Sweep::take_over(const Slice& slice) {
    behind_ = slice.behind;
    for (const Slice::Answer& answer : slice.answers) {
        const Item& asked = *answer.asked;
        if (content_.tree.find(asked.at()) != answer.asked) continue;
        if (answer.kept.empty())
            content_.drop(asked.at());
        else
            content_.set(std::make_shared<Item>(Item{asked.token, asked.table, asked.key, answer.kept}));
    }
    if (!slice.at_end) return;
    under_way_ = false;
    allowed_.erase(allowed_.begin(), allowed_.begin() + static_cast<std::ptrdiff_t>(begun_with_));
    begun_with_ = 0;
}

}  // namespace ashlar::memory
