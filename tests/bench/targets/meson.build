# Measures the cost of a system call, which targets.py reports with the results of the other benchmarks.
bench_system_call = executable('bench-system-call', 'system_call.cc')
