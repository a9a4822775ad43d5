package ashlar

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"sync/atomic"
	"time"
)

const (
	frameMax = 512 << 20
	atOnce   = 1 << 20 // A response up to this size is allocated at once. A larger one is allocated as its bytes arrive.
)

// hello is a node's response to the hello call, the handshake that begins each connection.
type hello struct {
	node               string
	epoch              int64
	batchMax, frameMax int
	apiVersion         int
}

func (r *reader) hello() (h hello) {
	for id := r.field(); id != 0; id = r.field() {
		switch id {
		case helloResponseApiVersion:
			h.apiVersion = r.i32()
		case helloResponseNode:
			h.node = r.text()
		case helloResponseEpoch:
			h.epoch = r.i64()
		case helloResponseBatchMax:
			h.batchMax = r.i32()
		case helloResponseFrameBytesMax:
			h.frameMax = r.i32()
		default:
			r.skip()
		}
	}
	return h
}

// connection is a connection to a node. It serves one call at a time.
type connection struct {
	net.Conn
	plain  net.Conn // the TCP connection, which is below Conn if TLS is used
	in     *bufio.Reader
	out    writer
	head   [4]byte // the buffer for a response's length prefix, kept here to save an allocation per call
	number int32
	hello  hello
	opened time.Time
	used   time.Time
	// Whether the node has refused the connection's certificate as revoked. It then serves no further request on this connection.
	isRevoked bool
}

func (c *connection) open() { c.in, c.opened = bufio.NewReaderSize(c.Conn, 8192), time.Now() }

// next returns the sequence number for the next request.
func (c *connection) next() int32 {
	c.number = c.number%math.MaxInt32 + 1
	return c.number
}

// errLate means that no part of the response has arrived in time. The connection can be reused once the response has been discarded.
var errLate = errors.New(noAnswer)

// ask sends the request in c.out and reads its response. After any error but errLate, the connection must be closed.
func (c *connection) ask(ctx context.Context, until time.Time, good func(r *reader)) (*failure, error) {
	if err := c.SetDeadline(until.Add(grace)); err != nil {
		return nil, err
	}
	stop := c.watch(ctx)
	frame, err := c.exchange()
	stop()
	if err != nil {
		return nil, err
	}
	c.used = time.Now()
	bad, err := answer(frame, c.number, good)
	c.isRevoked = bad != nil && bad.reason == ReasonRevoked
	return bad, err
}

func (c *connection) exchange() ([]byte, error) {
	if _, err := c.Write(c.out.data); err != nil {
		return nil, err
	}
	if cap(c.out.data) > atOnce {
		c.out.data = nil
	}
	return c.receive()
}

func (c *connection) receive() ([]byte, error) {
	if size, err := io.ReadFull(c.in, c.head[:]); err != nil {
		var timeout net.Error
		if errors.Is(err, io.EOF) {
			err = errors.New("the node closed the connection")
		} else if size == 0 && errors.As(err, &timeout) && timeout.Timeout() {
			err = errLate
		}
		return nil, err
	}
	size := int64(binary.BigEndian.Uint32(c.head[:]))
	if size > frameMax {
		return nil, fmt.Errorf("malformed response: it claims to have %d bytes", size)
	}
	if size <= atOnce {
		frame := make([]byte, size)
		_, err := io.ReadFull(c.in, frame)
		return frame, err
	}
	var frame bytes.Buffer
	_, err := io.CopyN(&frame, c.in, size)
	return frame.Bytes(), err
}

// watch interrupts the wait for a response when the context ends, until the returned function is called.
func (c *connection) watch(ctx context.Context) func() {
	if ctx.Done() == nil {
		return func() {}
	}
	var over atomic.Bool
	done, ended := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		select {
		case <-ctx.Done():
			if over.CompareAndSwap(false, true) {
				_ = c.SetDeadline(time.Unix(1, 0)) // A deadline in the past unblocks the read; the next call sets its own.
			}
		case <-done:
		}
	}()
	return func() {
		close(done)
		if !over.CompareAndSwap(false, true) {
			<-ended
		}
	}
}
