// The version of the library and of the Ashlar release it belongs to. It is not read from package.json, so that bundling works.
module.exports = { VERSION: '1.0.0' }
