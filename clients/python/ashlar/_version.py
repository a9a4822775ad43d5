"""The version of the library, which is that of the Ashlar release it belongs to."""
VERSION = "1.0.0"
