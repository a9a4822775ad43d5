# Scripts start the daemon as BUILD/kernel/main/ashlard, so that path is a link to it.
daemon_link = custom_target('daemon_link', output: 'daemon_link.stamp',
  command: ['sh', '-c', 'mkdir -p kernel/main && ln -sf ../../server/main/ashlard kernel/main/ashlard && touch "$0"', '@OUTPUT@'])
bundled_plugins = []
foreach module : plugin_modules + optional_modules
  bundled_plugins += module.name()
endforeach
ashlard = executable('ashlard', 'ashlard.cc', 'running_node.cc', dependencies: server, link_depends: daemon_link,
  cpp_args: program_args + ['-DASHLAR_BUNDLED_PLUGINS="@0@"'.format(' '.join(bundled_plugins))],
  install: true, install_dir: get_option('sbindir'))
