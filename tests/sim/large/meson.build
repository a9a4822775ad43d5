# The simulator's mode for large clusters. It is a program of its own, so that its extended check builds little but the kernel.
ashlar_sim_large = executable('ashlar-sim-large', 'kernel.cc', 'loop.cc', 'main.cc', 'report.cc', 'scenario.cc', 'switch.cc', '../rack.cc',
  dependencies: [operator_modules, faulty_disk, all_static_plugins], build_by_default: simulator_usual)
if simulator_usual
  test('sim large', ashlar_sim_large, args: ['--nodes', '40'], suite: 'sim', timeout: 300)
endif
