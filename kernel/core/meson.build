# The deterministic store. It uses no clock, thread, socket, file or random source, which tests/house checks.
kernel_sources = []
foreach module : ['base', 'wire', 'port', 'ledger', 'ring', 'member', 'access', 'tables', 'consensus', 'request', 'handoff', 'repair', 'balance', 'node']
  subdir(module)
endforeach
kernel_library = static_library('ashlar-kernel', kernel_sources, dependencies: [interfaces, lz4], include_directories: kernel_folders)
kernel = declare_dependency(link_with: kernel_library, dependencies: interfaces, include_directories: kernel_folders)
