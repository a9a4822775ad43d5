# unit mirrors the code; contract is one suite per plugin kind, run on every plugin; sim is the simulator;
# process starts real daemons; clients is what every client library passes; house keeps the architecture. Run all: tools/test --all.
subdir('house')
subdir('sim')
subdir('contract')
subdir('unit')
subdir('process')
subdir('clients')
subdir('runner')
if get_option('b_sanitize') == 'none'
  subdir('bench')
endif
# What a sanitizer reports ends the process, else nobody would hear of it; and everything takes its time.
if get_option('b_sanitize') != 'none'
  add_test_setup('sanitized', is_default: true, timeout_multiplier: 20,
    env: {'UBSAN_OPTIONS': 'halt_on_error=1:print_stacktrace=1', 'TSAN_OPTIONS': 'halt_on_error=1:second_deadlock_stack=1:suppressions=@0@/tests/tsan.supp'.format(meson.project_source_root())})
endif
# What tools/test runs under ThreadSanitizer, beside the daemon.
alias_target('threaded', engine_suite, server_test, peers_test, thrift_python)
# What the process tests need.
alias_target('daemons', ashlard, ashlar_command, plugin_modules, second_engine, thrift_python, go_program, cpp_program,
  get_option('b_sanitize') == 'none' ? [cpp_client_archive, java_program] : [])
if get_option('fuzz')
  subdir('fuzz')
  alias_target('fuzzers', fuzzers)
endif
