# One module per way to be wrong; the tests copy them to where they are looked for.
odd_plugins = []
foreach oddity : ['nothing', 'small', 'symbol', 'magic', 'layout', 'kind', 'contract', 'setting', 'create', 'revision', 'abi', 'resource']
  odd_plugins += shared_module('odd_' + oddity, 'odd_plugin.cc', name_prefix: '', dependencies: interfaces,
    cpp_args: '-DODD_' + oddity.to_upper())
endforeach
odd_plugin_directory = meson.current_build_dir()
alias_target('odd_plugins', odd_plugins)
