// What an object of an input says is to be stored. Pure, but for the time that a time to live is counted from.
#pragma once

#include <string>
#include <string_view>

#include "import/record.h"

namespace ashlar::cli::import {

/// `text` is one object; an empty key field means the form of export. `ttl_field`: the member with the seconds that the
/// value lives, 0 or less for ever; empty: none.
Found record_of(std::string_view text, const std::string& key_field, const std::string& ttl_field);

}  // namespace ashlar::cli::import
