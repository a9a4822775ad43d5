// JSON objects: one a line, over several lines, or in one array. Either {"key": ..., "value": ...} as `ashlar export`
// writes it, or any object of which one member is the key (--key-field) and the object as it is spelled the value.
//
// An object that is broken costs itself: reading goes on at the next line that may begin one.
#pragma once

#include <set>
#include <string>

#include "import/lines.h"
#include "import/record.h"

namespace ashlar::cli::import {

class JsonRecords : public Reader {
public:
    /// An empty key field means the form of export.
    JsonRecords(Lines& lines, std::string key_field, std::string ttl_field = {})
        : lines_(lines), key_field_(std::move(key_field)), ttl_field_(std::move(ttl_field)) {}
    Found next() override;
    std::string remark() const override;

private:
    /// Goes to where something begins; false at the end.
    bool skip_between();
    /// A value, or why it cannot be stored.
    Found take_object();
    Found take_other();
    Found record_in(std::string_view text);
    void take_line_end();
    bool skip_broken(std::string_view text, std::size_t indent);

    Lines& lines_;
    std::string key_field_, ttl_field_;
    std::set<std::string> unused_;  ///< members, each a part of its name at most
    std::size_t indent_ = 0;        ///< blanks before what begins
    bool begun_ = false, in_array_ = false;
    bool met_record_ = false, met_ttl_ = false;
};

}  // namespace ashlar::cli::import
