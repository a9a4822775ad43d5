// The OpenAPI description of the HTTP API. The build embeds openapi.json by way of openapi.cc.in.
#pragma once

#include "ashlar/types.h"

namespace ashlar::server {

extern const View openapi_json;

}  // namespace ashlar::server
