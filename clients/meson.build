subdir('cpp')
subdir('cli')
