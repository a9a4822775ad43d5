# Headers made at build time, under the same path as the written ones.
python = find_program('python3')

# For each kind, the package name that a server provides and a plugin depends on.
contract_packages = {}
foreach line : run_command(python, files('../../revisions.py'), 'required', check: true).stdout().strip().split('\n')
  contract_packages += {line.split(' ')[0]: line.split(' ')[1]}
endforeach

# Apart from the compiler's arguments, so that a new version compiles only what names it.
configure_file(output: 'version.h', configuration: {'ASHLAR_VERSION': '"' + meson.project_version() + '"'},
  install: not meson.is_subproject(), install_dir: get_option('includedir') / 'ashlar')
