# A header of the core is included by its module, as in "ring/placement.h", and one of the host as in "host/log/journal.h".
kernel_folders = include_directories('core', '.')
subdir('core')
subdir('host')
