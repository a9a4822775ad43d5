"""The release: the same as the nodes have."""
VERSION = "0.13.0"
