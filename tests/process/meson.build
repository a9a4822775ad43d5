# Real daemons and a Python client (Debian's python3-thrift serves /usr/bin/python3 only). By hand:
# tests/process/run.py [PATTERN]
process_python = find_program('/usr/bin/python3')
# A persistent engine that nodes can be converted to.
second_engine = get_option('b_sanitize') == 'none' ? [others['engine'][0]] : []
# ThreadSanitizer looks at what threads share: the loop and the lanes of an engine (calls, crowds, crashes, full disks and
# damaged ones), the two roads and the threads of ZeroMQ and of names (clusters that serve, fail and meet strangers), TLS handshakes, threads.io, healing
# beside all that, and the command's import. What is one thread's business runs in the other builds only: words
# and options of the command line, limits, a node's start, the second protocol, data centres, other detectors and cut
# cables, which take the same ways through the same threads.
# AddressSanitizer looks at what handles bytes and objects that come and go. Words, options and start-up checks run in the
# release build only.
process_cases = []
if get_option('b_sanitize').contains('address')
  foreach name : ['backup', 'calls', 'centres', 'cli', 'cluster', 'cluster_strangers', 'crash', 'crdt', 'disk', 'elastic',
                  'feed', 'flood', 'frames', 'groups', 'hostile', 'http_api.', 'http_api_input', 'import', 'io_threads', 'network', 'repair',
                  'restore', 'tls']
    process_cases += 'cases_' + name
  endforeach
endif
if get_option('b_sanitize') == 'thread'
  process_cases = [
    'cases_calls.Binary',
    'cases_cli.ImportExport',
    'cases_cluster.Failing',
    'cases_cluster.Serving',
    'cases_cluster_strangers',
    'cases_crash',
    'cases_disk',
    'cases_hostile',
    'cases_io_threads',
    'cases_tls',
    'cases_wiped.Rot',
  ]
endif
test('process', process_python, args: [files('run.py'), '--tap', '--build', meson.project_build_root(), process_cases],
  env: {'ASHLAR_SANITIZER': get_option('b_sanitize'), 'ASHLAR_RELEASED': 'later'}, suite: 'process', protocol: 'tap', timeout: 1800,
  is_parallel: false, depends: [ashlard, ashlar_command, thrift_python, plugin_modules, second_engine])
# Nodes of the released state beside today's; tools/released builds them, and these suites are run after it.
if get_option('b_sanitize') == 'none'
  foreach suite, cases : {'mixed': ['cases_mixed.', 'cases_mixed_requests.', 'cases_mixed_upgrade.'],
                          'mixed-older': ['cases_mixed_older.', 'cases_mixed_sstables.', 'cases_libraries.Released']}
    test(suite, process_python, args: [files('run.py'), '--tap', '--build', meson.project_build_root(), cases],
      suite: suite, protocol: 'tap', timeout: 1800, is_parallel: false, depends: [ashlard, ashlar_command, thrift_python, plugin_modules])
  endforeach
  # The client libraries of earlier releases run their own tests against the current nodes.
  test('released-clients', process_python, args: [files('released_clients.py'), '--build', meson.project_build_root()],
    suite: 'released-clients', protocol: 'tap', timeout: 1800, is_parallel: false, depends: [ashlard, ashlar_command, plugin_modules])
  # The last release's tests of the CLI and the APIs run against the current programs.
  test('released-interfaces', process_python, args: [files('released_interfaces.py'), '--build', meson.project_build_root()],
    suite: 'released-interfaces', protocol: 'tap', timeout: 1800, is_parallel: false, depends: [ashlard, ashlar_command, plugin_modules])
  # The packages that tools/package has made, on a bare root, and the container image made of them. `tools/package --test` runs
  # all of these cases.
  test('packages', process_python,
    args: [files('run.py'), '--tap', '--build', meson.project_build_root(), 'cases_packages', 'cases_container'],
    env: {'ASHLAR_PACKAGES': 'short'}, suite: 'packages', protocol: 'tap', timeout: 1800, is_parallel: false, depends: thrift_python)
endif
