// Finds the word that a user most likely meant by a misspelt one.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace ashlar::kit {

/// Returns the number of letters to insert, delete, replace or swap with a neighbour in order to turn `a` into `b`.
inline std::size_t edit_distance(std::string_view a, std::string_view b) {
    std::vector<std::vector<std::size_t>> far(a.size() + 1, std::vector<std::size_t>(b.size() + 1));
    for (std::size_t i = 0; i <= a.size(); ++i) {
        for (std::size_t j = 0; j <= b.size(); ++j) {
            if (i == 0 || j == 0) {
                far[i][j] = i + j;
                continue;
            }
            far[i][j] = std::min({far[i - 1][j] + 1, far[i][j - 1] + 1, far[i - 1][j - 1] + (a[i - 1] != b[j - 1])});
            if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
                far[i][j] = std::min(far[i][j], far[i - 2][j - 2] + 1);
        }
    }
    return far[a.size()][b.size()];
}

/// Returns the first of the closest known words, or an empty string if all are more than `edits_max` edits away.
inline std::string nearest(std::string_view typed, const std::vector<std::string>& known, std::size_t edits_max = 3) {
    std::string out;
    std::size_t least = edits_max + 1;
    for (const std::string& word : known) {
        // Skips words that cannot be closer, which keeps very long input cheap.
        if (typed.size() >= word.size() + least) continue;
        if (const std::size_t far = edit_distance(typed, word); far < least) {
            least = far;
            out = word;
        }
    }
    return out;
}

}  // namespace ashlar::kit
