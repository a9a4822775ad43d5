# Built with the tests, run by tools/bench: server CPU per operation beside rivals, in one run.
bench_data_plane = executable('bench-data-plane',
  'bare_loop.cc',
  'main.cc',
  'subjects.cc',
  dependencies: bench_load)
count_allocations = shared_library('count_allocations', 'count_allocations.cc', name_prefix: '')
