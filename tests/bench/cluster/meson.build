# Three nodes beside one, beside a quorum with no store behind it, and beside etcd: server CPU per operation, in one run.
bench_parties = declare_dependency(include_directories: include_directories('.'), dependencies: [bench_load, kernel, boost_json],
  link_with: static_library('bench-parties',
    'etcd_frames.cc',
    'parties.cc',
    'quorum_loop.cc',
    include_directories: include_directories('../../../clients/cli'),
    dependencies: [bench_load, kernel, boost_json]))
bench_cluster = executable('bench-cluster',
  'main.cc',
  'report.cc',
  dependencies: bench_parties)
