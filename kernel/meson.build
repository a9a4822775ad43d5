# All below host is one library, pure: no clock, thread, socket, file or chance (tests/house checks it). host and main are
# the daemon's.
kernel_sources = []
foreach module : ['base', 'wire', 'port', 'ledger', 'ring', 'member', 'access', 'tables', 'consensus', 'request', 'handoff', 'repair', 'balance', 'backup', 'node']
  subdir(module)
endforeach
kernel_library = static_library('ashlar-kernel', kernel_sources, dependencies: interfaces,
  include_directories: include_directories('.'))
kernel = declare_dependency(link_with: kernel_library, dependencies: interfaces,
  include_directories: include_directories('.'))
subdir('host')
subdir('main')
