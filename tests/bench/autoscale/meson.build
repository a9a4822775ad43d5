bench_autoscale = executable('bench-autoscale', 'ashlar_policy.cc', 'chart_policy.cc', 'main.cc', 'model_cluster.cc', 'model_view.cc',
  dependencies: [operator_modules, cli], build_by_default: get_option('benchmarks'))
test('sim autoscale replay', find_program('replay_test.py'), args: [bench_autoscale], suite: 'sim', timeout: 300)
