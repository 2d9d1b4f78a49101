package amqpbus

import (
	"bufio"
	"encoding/binary"
	"io"
	"net"
	"slices"
)

// RabbitMQ accepts headers that the client library cannot parse. The library then closes the connection, and the broker
// delivers the same message to the next one. So each connection replaces such headers before the library reads them.
// The message then goes to the dead-letter queue like any other invalid message.

// headerUnreadable is the header that replaces all headers of such a message.
const headerUnreadable = "coordsvc-unreadable-headers"

// The layout of a frame is that of AMQP 0-9-1, sections 4.2.3 and 4.2.6.
const (
	framePrefix   = 7 // type, channel and size
	contentHeader = 2
	// flagsAt is the offset of the property flags in a content header, behind its class, weight and body size.
	flagsAt                                        = 12
	flagContentType, flagEncoding, flagHeaderTable = 0x8000, 0x4000, 0x2000
	// maxFrame is RabbitMQ's default. The headers that the broker adds can make a content header larger.
	maxFrame = 128 << 10
	// maxChecked bounds the memory for one content header.
	maxChecked = 4 * maxFrame
)

// These are the limits of amqp091-go's parser, from its read.go.
const maxDepth, maxElements = 32, 8192

// checkedConn wraps a connection, and replaces the message headers that the client library could not parse.
type checkedConn struct {
	net.Conn

	from *bufio.Reader
	// ready has the bytes that Read returns next. The following bytes then pass through without a check.
	ready     []byte
	unchanged int64
}

func newCheckedConn(conn net.Conn) *checkedConn {
	return &checkedConn{Conn: conn, from: bufio.NewReader(conn)}
}

// Read implements net.Conn.
func (c *checkedConn) Read(p []byte) (n int, err error) {
	if len(c.ready) == 0 && c.unchanged == 0 {
		if err := c.nextFrame(); err != nil {
			return 0, err
		}
	}
	if len(c.ready) > 0 {
		n = copy(p, c.ready)
		c.ready = c.ready[n:]
		return n, nil
	}
	n, err = c.from.Read(p[:min(int64(len(p)), c.unchanged)])
	c.unchanged -= int64(n)
	return n, err
}

func (c *checkedConn) nextFrame() error {
	prefix, err := c.from.Peek(framePrefix)
	if err != nil {
		return err
	}
	size := framePrefix + int64(binary.BigEndian.Uint32(prefix[3:])) + 1
	if prefix[0] != contentHeader || size > maxChecked {
		c.unchanged = size
		return nil
	}
	frame := make([]byte, size)
	if _, err := io.ReadFull(c.from, frame); err != nil {
		return err
	}
	c.ready = withReadableHeaders(frame)
	return nil
}

// withReadableHeaders returns a content header frame unchanged if the library can parse its headers, and otherwise with
// replacement headers.
func withReadableHeaders(frame []byte) []byte {
	at := framePrefix + flagsAt
	if len(frame) < at+2 {
		return frame
	}
	flags := binary.BigEndian.Uint16(frame[at:])
	at += 2
	for _, shortString := range []uint16{flagContentType, flagEncoding} {
		if flags&shortString != 0 && at < len(frame) {
			at += 1 + int(frame[at])
		}
	}
	table, rest, whole := cutSized(frame[min(at, len(frame)):])
	if flags&flagHeaderTable == 0 || !whole || len(frame) <= maxFrame && isReadable(table, true, 0) {
		return frame
	}
	marker := slices.Concat([]byte{byte(len(headerUnreadable))}, []byte(headerUnreadable), []byte{'t', 1})
	frame = slices.Concat(frame[:at], []byte{0, 0, 0, byte(len(marker))}, marker, rest)
	binary.BigEndian.PutUint32(frame[3:], uint32(len(frame)-framePrefix-1))
	return frame
}

// cutSized splits off a length-prefixed value.
func cutSized(data []byte) (value, rest []byte, whole bool) {
	if len(data) < 4 || int64(binary.BigEndian.Uint32(data)) > int64(len(data)-4) {
		return nil, nil, false
	}
	end := 4 + int(binary.BigEndian.Uint32(data))
	return data[4:end], data[end:], true
}

// isReadable reports whether the library can parse the content of an AMQP table (if named is true) or array.
func isReadable(data []byte, named bool, depth int) bool {
	for elements := 0; len(data) > 0; elements++ {
		if named {
			data = data[min(1+int(data[0]), len(data)):]
		}
		var readable bool
		data, readable = cutField(data, depth)
		if !readable || elements == maxElements {
			return false
		}
	}
	return depth <= maxDepth
}

func cutField(data []byte, depth int) (rest []byte, readable bool) {
	if len(data) == 0 || depth > maxDepth {
		return nil, false
	}
	kind := data[0]
	data = data[1:]
	var size int
	switch kind {
	case 'S', 'x', 'A', 'F':
		value, rest, whole := cutSized(data)
		nested := kind == 'A' || kind == 'F'
		return rest, whole && (!nested || isReadable(value, kind == 'F', depth+1))
	case 'V':
	case 't', 'b', 'B':
		size = 1
	case 's', 'u':
		size = 2
	case 'I', 'i', 'f':
		size = 4
	case 'D':
		size = 5
	case 'l', 'd', 'T':
		size = 8
	default:
		return nil, false
	}
	return data[min(size, len(data)):], size <= len(data)
}
