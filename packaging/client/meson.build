# The installed form of clients/cpp. Where Thrift has no static library, applications link its shared one.
static_thrift = run_command(cpp.cmd_array(), '-print-file-name=libthrift.a', check: true).stdout().strip()
has_static_thrift = static_thrift.startswith('/')
tool_prefix = meson.is_cross_build() ? run_command(cpp.cmd_array(), '-dumpmachine', check: true).stdout().strip() + '-' : ''
cpp_client_archive = custom_target('ashlar-client', output: 'libashlar-client.a',
  input: [cpp_client_library, thrift_library, host_certificates_library],
  command: [find_program('archive'), '@OUTPUT@', '@INPUT@', has_static_thrift ? [static_thrift] : []],
  env: {'TOOL_PREFIX': tool_prefix}, install: true, install_dir: get_option('libdir'), install_tag: 'devel')
install_headers('../../clients/cpp/ashlar/client.h', subdir: 'ashlar')
import('pkgconfig').generate(name: 'ashlar-client', description: 'C++ client library for the key-value store Ashlar',
  requires: ['libssl >= 3.0', 'libcrypto'] + (has_static_thrift ? [] : ['thrift']), libraries: ['-L${libdir}', '-lashlar-client', '-pthread'])

cmake_dir = get_option('libdir') / 'cmake' / 'ashlar-client'
install_data('ashlar-client-config.cmake', install_dir: cmake_dir, install_tag: 'devel')
configure_file(input: 'ashlar-client-config-version.cmake.in', output: '@BASENAME@', configuration: {'VERSION': meson.project_version()},
  install_dir: cmake_dir, install_tag: 'devel')
