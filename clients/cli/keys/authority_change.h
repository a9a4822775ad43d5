// Rotates the cluster's CA without failing a request. Nodes and clients need new files in each of three steps:
//
//   1. The old CA signs, and everybody trusts both CAs.
//   2. The new CA signs, and everybody still trusts both.
//   3. Everybody trusts only the new CA.
//
// A step may begin once every node and client has the files of the previous step.
#pragma once

#include <string>

#include "keys/key_folder.h"

namespace ashlar::cli::keys {

enum class ChangeStep : std::uint8_t { none, both_trusted, new_signs };

/// Returns the rotation step in progress, or `none` if the directory has a single CA.
ChangeStep step_of(const KeyFolder& folder);
/// Describes the most recently begun step for the user.
std::string sentence_of(ChangeStep step);
/// Begins the next step and returns the updated directory. Does not reissue the files of nodes and clients.
Result<KeyFolder> begin_next_step(const KeyFolder& folder);
/// Returns a warning if the signing CA expires within a year, because no certificate outlives its CA. Returns an empty
/// string otherwise, and during a rotation.
std::string end_note(const KeyFolder& folder);
/// Whether the holder of this certificate was issued the files of the current rotation step. All holders need those
/// files before the rotation can advance.
bool is_ready(const KeyFolder& folder, const IssuedLine& line);

}  // namespace ashlar::cli::keys
