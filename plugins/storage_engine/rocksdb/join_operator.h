// RocksDB's merge operator, which merges the stored entries of a key with the conflict resolver of its table.
#pragma once

#include <rocksdb/merge_operator.h>

#include <utility>

#include "ashlar/host.h"
#include "keys.h"

namespace ashlar::rocks {

class JoinOperator final : public rocksdb::MergeOperator {
public:
    explicit JoinOperator(const Joiner& joiner) : joiner_(joiner) {}
    const char* Name() const override { return "AshlarJoin"; }

    /// How many merge operands the latest read on this thread had to combine. The reader resets it.
    static inline thread_local std::size_t joined_parts = 0;

    bool FullMergeV2(const MergeOperationInput& in, MergeOperationOutput* out) const override {
        joined_parts = in.operand_list.size() + (in.existing_value ? 1 : 0);
        if (joined_parts > 1) return join(in.key, in.existing_value, in.operand_list, out->new_value);
        out->existing_operand = in.operand_list.front();
        return true;
    }
    bool PartialMergeMulti(const rocksdb::Slice& key, const std::deque<rocksdb::Slice>& entries, std::string* out,
                           rocksdb::Logger*) const override {
        return join(key, nullptr, entries, *out);
    }

private:
    bool join(const rocksdb::Slice& key, const rocksdb::Slice* base, const auto& entries, Bytes& out) const {
        const TableId table = decode_key(key.ToStringView()).table;
        auto entry = entries.begin();
        View all = (base ? *base : *entry++).ToStringView();
        Bytes joined;
        for (; entry != entries.end(); ++entry) {
            Result<Bytes> both = joiner_.join(table, all, entry->ToStringView());
            if (!both) return false;
            all = joined = std::move(*both);
        }
        out = std::move(joined);
        return true;
    }

    const Joiner& joiner_;
};

}  // namespace ashlar::rocks
