package gridtest

import (
	"net"
	"sync"
	"testing"

	"github.com/eclipse/paho.mqtt.golang/packets"
)

// Broker delivers each message at most once, to the subscribers of exactly its topic.
type Broker struct {
	URL string

	mu       sync.Mutex
	clients  map[net.Conn]string // It maps each client to its topic.
	retained map[string]string
}

// NewBroker starts a broker that stops with the test.
func NewBroker(t testing.TB) *Broker {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	b := &Broker{URL: "mqtt://" + l.Addr().String(), clients: map[net.Conn]string{}, retained: map[string]string{}}
	t.Cleanup(func() {
		l.Close()
		b.Drop()
	})
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go b.serve(conn)
		}
	}()
	return b
}

func (b *Broker) serve(conn net.Conn) {
	defer conn.Close()
	for goesOn := true; goesOn; {
		p, err := packets.ReadPacket(conn)
		b.mu.Lock()
		if goesOn = err == nil && b.answer(conn, p); !goesOn {
			delete(b.clients, conn)
		}
		b.mu.Unlock()
	}
}

func (b *Broker) answer(conn net.Conn, p packets.ControlPacket) (goesOn bool) {
	switch p := p.(type) {
	case *packets.ConnectPacket:
		ack := packets.NewControlPacket(packets.Connack).(*packets.ConnackPacket)
		ack.ReturnCode = p.Validate()
		if p.Username != User || string(p.Password) != Password {
			ack.ReturnCode = packets.ErrRefusedNotAuthorised
		}
		b.clients[conn] = ""
		return ack.Write(conn) == nil && ack.ReturnCode == packets.Accepted
	case *packets.SubscribePacket:
		ack := packets.NewControlPacket(packets.Suback).(*packets.SubackPacket)
		ack.MessageID, ack.ReturnCodes, b.clients[conn] = p.MessageID, []byte{0}, p.Topics[0]
		goesOn = ack.Write(conn) == nil
		if message, there := b.retained[p.Topics[0]]; there {
			send(conn, p.Topics[0], message, true)
		}
		return goesOn
	case *packets.PingreqPacket:
		return packets.NewControlPacket(packets.Pingresp).Write(conn) == nil
	}
	return false
}

func send(conn net.Conn, topic, message string, retained bool) {
	p := packets.NewControlPacket(packets.Publish).(*packets.PublishPacket)
	p.TopicName, p.Payload, p.Retain = topic, []byte(message), retained
	_ = p.Write(conn) // After an error, the connection's reader ends too.
}

// Publish sends a message, and keeps it for later subscribers. It reports whether anybody listens.
func (b *Broker) Publish(topic, message string) (heard bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.retained[topic] = message
	for conn, wants := range b.clients {
		if wants == topic {
			send(conn, topic, message, false)
			heard = true
		}
	}
	return heard
}

// Drop ends all connections.
func (b *Broker) Drop() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for conn := range b.clients {
		conn.Close()
	}
	clear(b.clients)
}
