kernel_sources += files('audit.cc', 'guard.cc', 'rights.cc', 'unnamed_uses.cc', 'difference.cc', 'security_warnings.cc')
