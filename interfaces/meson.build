# The contracts that plugins compile against.
subdir('generated/ashlar')

interfaces = declare_dependency(
  include_directories: include_directories('.', 'generated'),
  dependencies: xxhash)

# A plugin exports one symbol and nothing else.
version_script = meson.current_source_dir() / 'one_symbol.map'
meson.override_dependency('ashlar-plugin', declare_dependency(dependencies: interfaces,
  link_args: '-Wl,--version-script=' + version_script,
  variables: {'plugin_directory': plugin_dir} + contract_packages))

if not meson.is_subproject()
  install_headers('ashlar/types.h', 'ashlar/result.h', 'ashlar/disk.h', 'ashlar/host.h', 'ashlar/settings.h',
    'ashlar/plugin.h', 'ashlar/ring.h', 'ashlar/partitioner.h', 'ashlar/replicator.h', 'ashlar/failure_detector.h',
    'ashlar/conflict_resolver.h', 'ashlar/storage_engine.h', 'ashlar/revision.h', 'ashlar/fingerprint.h', subdir: 'ashlar')
  install_headers('kit/bytes.h', 'kit/clockwise.h', 'kit/context.h', 'kit/entry.h', 'kit/format.h', 'kit/hash.h', 'kit/resolve.h',
    'kit/invariant.h', 'kit/member_sites.h', 'kit/peer_table.h', 'kit/short_walk.h', 'kit/single_version.h', 'kit/testimony.h',
    'kit/entry_access.h', 'kit/serial_entry.h', 'kit/table_cursors.h', 'kit/text.h', 'kit/watched.h', subdir: 'kit')
  install_data('thrift/ashlar.thrift', 'thrift/ashlar_admin.thrift', 'one_symbol.map', install_dir: get_option('datadir') / 'ashlar')
  install_subdir('template', install_dir: get_option('datadir') / 'ashlar')
  # For a plugin's own build, with the same words as the dependency above.
  import('pkgconfig').generate(name: 'ashlar-plugin', description: 'Contracts of the plugins of the key-value store Ashlar',
    requires_private: 'libxxhash',
    libraries: '-Wl,--version-script=${prefix}/' + get_option('datadir') / 'ashlar' / 'one_symbol.map',
    variables: {'plugin_directory': '${prefix}' / get_option('libdir') / 'ashlar' / 'plugins'} + contract_packages)
endif
