# A header of the core is included by its module, as in "ring/placement.h", and any other by its path below kernel/, as in
# "host/log/journal.h".
kernel_folders = include_directories('core', '.')
subdir('core')
subdir('features')
subdir('host')
