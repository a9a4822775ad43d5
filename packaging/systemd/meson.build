# systemd reads these directories below /usr and /usr/local.
service_unit = configure_file(input: 'ashlard.service.in', output: 'ashlard.service', install: true,
  install_dir: get_option('prefix') / 'lib' / 'systemd' / 'system',
  configuration: {'sbindir': get_option('prefix') / get_option('sbindir')})
configure_file(input: service_unit, output: 'ashlard@.service', command: [find_program('further_node'), '@INPUT@'], capture: true,
  install: true, install_dir: get_option('prefix') / 'lib' / 'systemd' / 'system')
install_data('system-ashlard.slice', install_dir: get_option('prefix') / 'lib' / 'systemd' / 'system')
install_data('ashlar.target', 'ashlar-backup.service', 'ashlar-backup.timer', 'ashlar-mirror@.service',
  install_dir: get_option('prefix') / 'lib' / 'systemd' / 'system')
install_data('ashlar.sysusers', rename: 'ashlar.conf', install_dir: get_option('prefix') / 'lib' / 'sysusers.d')
# The script is skipped if DESTDIR is set, as it is for a package.
meson.add_install_script('install_service', skip_if_destdir: true)
