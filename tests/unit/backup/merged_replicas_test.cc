// Tests merging the entries of several nodes: their order, the merge of equal keys, and damage on one node.
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <vector>

#include "server/backup/merged_replicas.h"

namespace ashlar::test {
namespace {

struct Line {
    Token token;
    std::uint32_t table;
    Bytes key, entry;
    bool damaged = false;
};

class Lines final : public Cursor {
public:
    explicit Lines(std::vector<Line> lines) : lines_(std::move(lines)) {}
    Result<bool> next() noexcept override {
        if (at_ == lines_.size()) return false;
        const Line& line = lines_[at_++];
        if (line.damaged) return fail(Code::corrupt, "a damaged block");
        return true;
    }
    EntryKey key() const noexcept override {
        const Line& line = lines_[at_ - 1];
        return {line.token, TableId{line.table}, line.key};
    }
    View entry() const noexcept override { return lines_[at_ - 1].entry; }

private:
    std::vector<Line> lines_;
    std::size_t at_ = 0;
};

/// Merges two entries by keeping the greater text.
class Greater final : public Joiner {
public:
    Result<Bytes> join(TableId, View a, View b) const noexcept override { return Bytes(std::max(a, b)); }
    Result<Bytes> settle(TableId, View entry, const Keep&) const noexcept override { return Bytes(entry); }
};

std::vector<Bytes> merged(std::vector<std::vector<Line>> nodes, std::vector<std::uint64_t>& damage) {
    std::vector<std::unique_ptr<Cursor>> cursors;
    for (auto& lines : nodes) cursors.push_back(std::make_unique<Lines>(std::move(lines)));
    const Greater joiner;
    server::MergedReplicas all(std::move(cursors), joiner);
    std::vector<Bytes> out;
    for (auto more = all.next(); more && *more; more = all.next())
        out.push_back(Bytes(all.key().key) + "=" + Bytes(all.entry()));
    for (const auto& one : all.damage()) damage.push_back(one.blocks);
    return out;
}

TEST(MergedReplicas, YieldsEachKeyOnceInOrderWithItsEntriesMerged) {
    std::vector<std::uint64_t> damage;
    EXPECT_EQ(merged({{{1, 1, "a", "1"}, {1, 2, "a", "5"}, {7, 1, "c", "2"}},
                      {},
                      {{1, 1, "a", "3"}, {2, 1, "b", "1"}, {7, 1, "c", "1"}},
                      {{9, 1, "d", "4"}}},
                     damage),
              (std::vector<Bytes>{"a=3", "a=5", "b=1", "c=2", "d=4"}));
    EXPECT_EQ(damage, (std::vector<std::uint64_t>{0, 0, 0, 0}));
}

TEST(MergedReplicas, KeysInDamagedBlocksAreReadFromAnotherReplica) {
    std::vector<std::uint64_t> damage;
    EXPECT_EQ(merged({{{1, 1, "a", "1"}, {0, 0, "", "", true}, {0, 0, "", "", true}, {3, 1, "c", "9"}},
                      {{1, 1, "a", "1"}, {2, 1, "b", "1"}, {3, 1, "c", "1"}}},
                     damage),
              (std::vector<Bytes>{"a=1", "b=1", "c=9"}));
    EXPECT_EQ(damage, (std::vector<std::uint64_t>{2, 0}));
}

}  // namespace
}  // namespace ashlar::test
