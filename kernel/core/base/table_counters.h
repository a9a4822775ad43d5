// One counter for each table, which is found at the cost of an array access.
//
// Tables whose IDs differ by a multiple of the array's size share a counter. IDs are assigned in order, so that is
// rare, and it only makes the two tables count as one.
#pragma once

#include <array>

#include "ashlar/types.h"

namespace ashlar::base {

template <class Number>
class TableCounters {
public:
    Number& operator[](TableId table) { return numbers_[table.value % numbers_.size()]; }
    Number operator[](TableId table) const { return numbers_[table.value % numbers_.size()]; }

private:
    std::array<Number, 1024> numbers_{};
};

}  // namespace ashlar::base
