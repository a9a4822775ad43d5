// The MACHINE column in a table of nodes, which is shown only if some node has a machine name.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "output/byte_text.h"

namespace ashlar::cli {

class MachineColumn {
public:
    using Cells = std::vector<std::string>;

    /// Each element of `nodes` has a member `machine`. `place` is the index of the column.
    template <class Nodes>
    MachineColumn(const Nodes& nodes, std::ptrdiff_t place)
        : is_shown_(std::ranges::any_of(nodes, [](const auto& node) { return !node.machine.empty(); })),
          place_(place) {}

    Cells head(Cells cells) const { return row(std::move(cells), "MACHINE"); }
    Cells row(Cells cells, const std::string& machine) const {
        if (is_shown_) cells.insert(cells.begin() + place_, machine.empty() ? "-" : escape(machine));
        return cells;
    }

private:
    bool is_shown_;
    std::ptrdiff_t place_;
};

}  // namespace ashlar::cli
