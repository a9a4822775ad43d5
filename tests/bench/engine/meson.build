# The storage engine through its contract beside RocksDB, on a real disk. RocksDB is optional: without it the figures
# stand alone and the program says so. So is LevelDB, for --rival leveldb.
rocksdb = dependency(has_rocksdb ? 'rocksdb' : '', required: false, include_type: 'system')
leveldb = meson.get_compiler('cpp').find_library('leveldb', has_headers: 'leveldb/db.h', required: false)
bench_engine = executable('bench-engine', 'main.cc', 'level_store.cc', 'own_store.cc', 'report.cc', 'rocks_store.cc',
  '../../contract/engine/settings.cc',
  cpp_args: (rocksdb.found() ? ['-DASHLAR_HAVE_ROCKSDB'] : []) + (leveldb.found() ? ['-DASHLAR_HAVE_LEVELDB'] : []),
  include_directories: include_directories('../../contract/engine'),
  dependencies: [all_static_plugins, host_files, faulty_disk, rocksdb, leveldb, threads])
