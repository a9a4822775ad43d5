# The libraries whose versions differ between distributions. A portable build links them statically, and differs from any other build
# in nothing but linking. packaging/portable/bundled.txt declares them, and decision 159 has the reasons.
differing = {
  'boost_json': dependency('boost', modules: ['json']),
  'lz4': dependency('liblz4'),
  'yaml-cpp': dependency('yaml-cpp'),
  'z': dependency('zlib'),
  'zmq': dependency('libzmq', version: '>= 4.3.3'),
  'zstd': dependency('libzstd'),
}

# Newer headers and compilers emit calls that the oldest supported systems lack, and sanitizers recognise libraries by their file names.
portable = get_option('portable').require(
  cpp.get_id() == 'gcc' and cpp.version().version_compare('<13') and get_option('b_sanitize') == 'none' and
  cpp.get_define('__GLIBC_MINOR__', prefix: '#include <features.h>') == '36',
  error_message: 'a portable build needs the g++ and glibc of Debian 12, and no sanitizer')
is_portable = portable.allowed()
archives = {}
foreach name, _ : differing
  archives += {name: cpp.find_library(name, static: true, required: portable)}
  is_portable = is_portable and archives[name].found()
endforeach
summary('portable', is_portable, bool_yn: true)

if is_portable
  foreach name, archive : archives
    # A system library must not call our static copy of a library that it uses too, as libsystemd uses LZ4. --exclude-libs hides the copy's
    # symbols, and --no-allow-shlib-undefined makes the linker resolve the system library's calls against its own dependencies.
    differing += {name: declare_dependency(dependencies: [differing[name].partial_dependency(compile_args: true, includes: true), archive],
      link_args: ['-Wl,--exclude-libs,lib@0@.a'.format(name), '-Wl,--no-allow-shlib-undefined'])}
  endforeach
  # The omissions are linked whole, so that they take precedence over what libzmq itself defines.
  differing += {'zmq': declare_dependency(dependencies: differing['zmq'], link_whole: static_library('zmq-omissions', 'zmq_omissions.cc'))}
  interfaces = declare_dependency(dependencies: interfaces, link_with: static_library('newer-symbols', 'newer_symbols.cc', pic: true))
endif

# What the packaging needs to know about this build.
configure_file(input: 'target.json.in', output: 'target.json', configuration: {'PORTABLE': is_portable.to_string(),
  'TRIPLET': run_command(cpp.cmd_array(), '-dumpmachine', check: true).stdout().strip(), 'SYSROOT': meson.get_external_property('sys_root', '/')})
