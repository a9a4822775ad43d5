// Fills in the part of a table or permission change's response that says which members have confirmed the change.
#pragma once

#include "ashlar_admin_types.h"
#include "port/admin_calls.h"

namespace ashlar::server {

template <class Response>
void fill_confirmation(const port::Confirmation& from, Response& answer) {
    answer.__isset.confirmation = from.members != 0 || !from.notes.empty();
    answer.confirmation.members = static_cast<std::int32_t>(from.members);
    answer.confirmation.unconfirmed = from.unconfirmed;
    answer.confirmation.notes = from.notes;
}

}  // namespace ashlar::server
