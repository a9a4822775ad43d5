# RocksDB's own compiler flags would change the language standard, so only its directory of headers is taken from them.
rocksdb_headers = rocksdb.get_variable(pkgconfig: 'includedir', default_value: '/usr/include').replace('"', '')
rocksdb_library = declare_dependency(dependencies: rocksdb.partial_dependency(link_args: true, links: true),
  compile_args: rocksdb_headers == '/usr/include' ? [] : ['-isystem' + rocksdb_headers])

rocksdb_module = shared_module('storage_engine_rocksdb',
  'checkpoint.cc',
  'commit_log.cc',
  'database.cc',
  'deferred_disk.cc',
  'engine.cc',
  'file_summary.cc',
  'host_files.cc',
  'maintenance.cc',
  'manifest_check.cc',
  'memtables.cc',
  'plugin.cc',
  'read_ahead.cc',
  'read_scope.cc',
  'retirements.cc',
  'scrub.cc',
  'seals.cc',
  'snapshot.cc',
  'sweep.cc',
  'table_usage.cc',
  'write_gate.cc',
  'writer.cc',
  'watched_disk.cc',
  name_prefix: '', dependencies: [interfaces, rocksdb_library], install: true, install_dir: plugin_dir,
  link_args: '-Wl,--version-script=' + version_script, link_depends: version_script)

# tests/contract/check_rocksdb builds and runs this program.
executable('failed_open_test', meson.project_source_root() / 'tests/contract/rocksdb_failed_open_test.cc',
  dependencies: [interfaces, rocksdb_library], link_args: '-Wl,--allow-shlib-undefined', build_by_default: false)
