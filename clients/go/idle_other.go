//go:build !unix

package ashlar

import "net"

// quiet cannot inspect a socket on this platform, so a closed connection is noticed only when a call uses it.
func quiet(net.Conn) bool { return true }
