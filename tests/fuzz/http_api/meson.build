# Boost.JSON is not instrumented. It only gives a second opinion on what the decoder accepts.
fuzzed_http_api = meson.project_source_root() / 'server' / 'http_api'
fuzzers += executable('fuzz_http_api', 'fuzz_http_api.cc', fuzzed_http_api / 'api_request.cc', fuzzed_http_api / 'json_reader.cc',
  fuzzed_http_api / 'json_text.cc', include_directories: server_folders, dependencies: [interfaces, boost_json],
  cpp_args: fuzz_args, link_args: fuzz_args)
