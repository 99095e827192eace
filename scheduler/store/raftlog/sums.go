package raftlog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc64"

	"github.com/hashicorp/raft"
)

// The write-ahead log below checks only its last batch, and only when it is
// opened: a bit that turned in an older entry would be applied as if it had been
// committed so. Each entry therefore carries a checksum on the disk, behind its
// extensions. (A codec of our own would be the place, but the library names the
// standard one in each file that it makes.)

var crcTable = crc64.MakeTable(crc64.ECMA)

// sumSize is the length of a checksum on the disk.
const sumSize = 8

var errEntrySum = errors.New("its checksum is wrong")

// entrySum depends on all that servers must have alike of an entry.
func entrySum(l *raft.Log) uint64 {
	var head [17]byte
	binary.LittleEndian.PutUint64(head[:], l.Index)
	binary.LittleEndian.PutUint64(head[8:], l.Term)
	head[16] = byte(l.Type)
	sum := crc64.Update(0, crcTable, head[:])
	sum = crc64.Update(sum, crcTable, l.Data)
	return crc64.Update(sum, crcTable, l.Extensions)
}

// summed are copies of entries as they go to the disk.
func summed(ls []*raft.Log) []*raft.Log {
	copies, out := make([]raft.Log, len(ls)), make([]*raft.Log, len(ls))
	for i, l := range ls {
		copies[i] = *l
		n := len(l.Extensions)
		copies[i].Extensions = binary.LittleEndian.AppendUint64(l.Extensions[:n:n], entrySum(l))
		out[i] = &copies[i]
	}
	return out
}

// checkSum takes the checksum off an entry that was read from the disk.
func checkSum(l *raft.Log) error {
	n := len(l.Extensions) - sumSize
	if n < 0 {
		return errEntrySum
	}
	said := binary.LittleEndian.Uint64(l.Extensions[n:])
	if l.Extensions = l.Extensions[:n:n]; n == 0 {
		l.Extensions = nil
	}
	if entrySum(l) != said {
		return errEntrySum
	}
	return nil
}

// seal puts a checksum of a name and a value behind the value.
func seal(name string, value []byte) []byte {
	return binary.LittleEndian.AppendUint64(value[:len(value):len(value)], sealSum(name, value))
}

func sealSum(name string, value []byte) uint64 {
	return crc64.Update(crc64.Checksum([]byte(name), crcTable), crcTable, value)
}

// unseal returns a sealed value; nil for one that was never written.
func unseal(name string, sealed []byte) ([]byte, error) {
	if len(sealed) == 0 {
		return nil, nil
	}
	n := len(sealed) - sumSize
	if n < 0 || sealSum(name, sealed[:n]) != binary.LittleEndian.Uint64(sealed[n:]) {
		return nil, fmt.Errorf("the record of the %s is damaged", name)
	}
	return sealed[:n:n], nil
}
