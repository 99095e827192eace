// Package mqtt listens to topics of a broker, by MQTT 3.1.1. The client library lives here.
package mqtt

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"net"
	"net/url"
	"time"

	paho "github.com/eclipse/paho.mqtt.golang"

	"github.com/sluice-project/sluice/workload"
)

const (
	stepTimeout = 5 * time.Second // It bounds each step of a connection.
	keepAlive   = 10 * time.Second
	maxMessage  = 64 << 10
	refused     = 0x80 // This return code refuses a subscription.
)

// Broker says how to reach a broker.
type Broker struct {
	URL            string // Its scheme is mqtt or mqtts.
	User, Password string
	Dial           func(ctx context.Context, network, address string) (net.Conn, error)
	TLS            *tls.Config
}

// Listen subscribes to topics, calls subscribed, and then calls each for every message until the
// connection is lost or ctx ends. It skips retained messages, whose age is unknown, and those above 64 KiB.
func Listen(ctx context.Context, b Broker, topics []string, subscribed func(), each func(topic string, message []byte)) error {
	lost := make(chan error, 1)
	client := paho.NewClient(paho.NewClientOptions().AddBroker(b.URL).SetProtocolVersion(4).
		SetClientID("sluice" + rand.Text()[:16]).SetUsername(b.User).SetPassword(b.Password).
		SetAutoReconnect(false).SetKeepAlive(keepAlive).SetPingTimeout(stepTimeout).SetConnectTimeout(stepTimeout).SetWriteTimeout(stepTimeout).
		SetCustomOpenConnectionFn(func(u *url.URL, _ paho.ClientOptions) (net.Conn, error) { return b.open(ctx, u) }).
		SetConnectionLostHandler(func(_ paho.Client, err error) { lost <- err }))
	connected := client.Connect()
	connected.Wait()
	if connected.Error() != nil { // open and the connect timeout bound the wait.
		return workload.Errorf(workload.Unavailable, "%s: %w", b.URL, connected.Error())
	}
	defer client.Disconnect(250)
	receive := func(_ paho.Client, m paho.Message) {
		if !m.Retained() && len(m.Payload()) <= maxMessage {
			each(m.Topic(), m.Payload())
		}
	}
	for _, topic := range topics {
		asked := client.Subscribe(topic, 0, receive)
		if !asked.WaitTimeout(stepTimeout) || asked.Error() != nil || asked.(*paho.SubscribeToken).Result()[topic] == refused {
			return workload.Errorf(workload.Unavailable, "%s refuses the subscription to %s", b.URL, topic).Hint("check the user's rights at the broker")
		}
	}
	subscribed()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case err := <-lost:
		return workload.Errorf(workload.Unavailable, "the connection to %s was lost: %w", b.URL, err)
	}
}

// open connects, and closes the connection when ctx ends: the library would go on waiting.
func (b Broker) open(ctx context.Context, u *url.URL) (net.Conn, error) {
	soon, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	port := map[string]string{"mqtt": "1883", "mqtts": "8883"}[u.Scheme]
	plain, err := b.Dial(soon, "tcp", net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), port)))
	if err != nil {
		return nil, err
	}
	conn := watched{plain, context.AfterFunc(ctx, func() { plain.Close() })}
	if u.Scheme != "mqtts" {
		return conn, nil
	}
	conf := b.TLS.Clone()
	conf.ServerName = u.Hostname()
	secure := tls.Client(conn, conf)
	if err := secure.HandshakeContext(soon); err != nil {
		conn.Close()
		return nil, err
	}
	return secure, nil
}

// watched is a connection that a context closes.
type watched struct {
	net.Conn
	unwatch func() bool
}

func (w watched) Close() error {
	w.unwatch()
	return w.Conn.Close()
}
