//go:build !unix

package ashlar

import "net"

// quiet always reports that an idle connection is still open, because sockets cannot be inspected on this platform. A closed connection is
// noticed only when a call uses it.
func quiet(net.Conn) bool { return true }
