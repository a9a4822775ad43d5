# All of them: tools/setup fuzz; then tools/fuzz runs each for a while. The fuzzer sees into what a target compiles itself or
# links from a library made for it here, and not into the libraries of the daemon.
fuzz_args = ['-fsanitize=fuzzer,address,undefined', '-fno-sanitize-recover=all']
fuzzed_args = ['-fsanitize=fuzzer-no-link,address,undefined', '-fno-sanitize-recover=all']
fuzzers = []
subdir('host')
subdir('http_api')
subdir('kit')
subdir('lsm')
subdir('wire')
