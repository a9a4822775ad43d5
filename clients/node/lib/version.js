// Of the library and the server that it came with. A constant, so that the library can be bundled into one file.
module.exports = { VERSION: '0.13.0' }
