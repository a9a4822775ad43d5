# The features that attach to a node as modules. They are as deterministic as the core, which does not know them.
feature_sources = files('attach.cc')
subdir('feed')
subdir('serial')
features_library = static_library('ashlar-features', feature_sources, dependencies: kernel)
features = declare_dependency(link_with: features_library, dependencies: kernel)
