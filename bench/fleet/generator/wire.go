package main

import (
	"bufio"
	"encoding/binary"
	"io"
)

const (
	opCreate      = 1
	opDelete      = 2
	opExists      = 3
	opGetData     = 4
	opSetData     = 5
	opGetChildren = 8
	opPing        = 11
	opMulti       = 14
	opSetWatches  = 101

	xidEvent      = -1
	xidPing       = -2
	xidSetWatches = -8

	errConnectionLoss = -4
	errNoNode         = -101
	errNodeExists     = -110

	anyVersion          = -1
	persistent          = 0
	ephemeral           = 1
	ephemeralSequential = 3

	// Offsets in a stat.
	versionAt     = 32
	numChildrenAt = 56

	// The rest of a longer reply is discarded, so that a fan-out measures the server and not this program's allocator.
	keptBytesMax = 4096
)

// record is a jute record under construction.
type record []byte

func (r record) int(value int) record    { return binary.BigEndian.AppendUint32(r, uint32(value)) }
func (r record) long(value int64) record { return binary.BigEndian.AppendUint64(r, uint64(value)) }
func (r record) text(value string) record {
	return append(r.int(len(value)), value...)
}
func (r record) bool(value bool) record {
	if value {
		return append(r, 1)
	}
	return append(r, 0)
}

// request leaves room for the frame's length and the xid.
func request(opcode int) record { return make(record, 8, 128).int(opcode) }

func (r record) withXid(xid int) record {
	r[:0].int(len(r) - 4).int(xid)
	return r
}

func createRequest(path string, mode int) record {
	const allPermissions = 31
	return request(opCreate).text(path).text("").int(1).int(allPermissions).text("world").text("anyone").int(mode)
}

func setRequest(path, value string) record {
	return request(opSetData).text(path).text(value).int(anyVersion)
}

// fields is the unread part of a jute record.
type fields []byte

func (f *fields) take(count int) []byte {
	taken := (*f)[:count]
	*f = (*f)[count:]
	return taken
}
func (f *fields) int() int     { return int(int32(binary.BigEndian.Uint32(f.take(4)))) }
func (f *fields) long() int64  { return int64(binary.BigEndian.Uint64(f.take(8))) }
func (f *fields) text() string { return string(f.take(max(0, f.int()))) }
func (f fields) intAt(at int) int {
	f.take(at)
	return f.int()
}

func readFrame(reader *bufio.Reader) (fields, error) {
	prefix, err := reader.Peek(4)
	if err != nil {
		return nil, err
	}
	length := fields(prefix).intAt(0)
	frame := make(fields, 4+min(length, keptBytesMax))
	if _, err = io.ReadFull(reader, frame); err == nil {
		_, err = reader.Discard(4 + length - len(frame))
	}
	return frame[4:], err
}
