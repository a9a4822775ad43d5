//go:build unix

package ashlar

import (
	"net"
	"syscall"
)

// quiet reports whether an idle connection is still open. It becomes readable only when the node closes it.
func quiet(plain net.Conn) bool {
	socket, is := plain.(syscall.Conn)
	if !is {
		return true
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return false
	}
	var next [1]byte
	var said error
	err = raw.Control(func(fd uintptr) { // Use Control, because Read would fail with the last call's expired deadline.
		_, _, said = syscall.Recvfrom(int(fd), next[:], syscall.MSG_PEEK)
	})
	return err == nil && (said == syscall.EAGAIN || said == syscall.EWOULDBLOCK)
}
