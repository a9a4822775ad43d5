//go:build unix

package ashlar

import (
	"net"
	"syscall"
)

// quiet reports whether an idle connection has nothing to read. Otherwise the node has closed it.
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
	err = raw.Control(func(fd uintptr) { // Read would fail, because the last call's deadline has passed.
		_, _, said = syscall.Recvfrom(int(fd), next[:], syscall.MSG_PEEK)
	})
	return err == nil && (said == syscall.EAGAIN || said == syscall.EWOULDBLOCK)
}
