"""The version of the library, which is that of the Ashlar release it belongs to."""
VERSION = "0.16.0"
