// Package mqtt listens to one topic of a broker, by MQTT 3.1.1. The client library lives here.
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
	deadline   = 5 * time.Second // for each step of a connection
	keepAlive  = 10 * time.Second
	maxMessage = 64 << 10
	refused    = 0x80 // as the answer to a subscription
)

// Broker says how one is reached.
type Broker struct {
	URL            string // mqtt:// or mqtts://
	User, Password string
	Dial           func(ctx context.Context, network, address string) (net.Conn, error)
	TLS            *tls.Config
}

// Listen subscribes to a topic, says so, and gives each message to each until the connection is lost
// or ctx ends. It passes over retained messages, whose age nobody knows, and over those above 64 KiB.
func Listen(ctx context.Context, b Broker, topic string, subscribed func(), each func(message []byte)) error {
	lost := make(chan error, 1)
	client := paho.NewClient(paho.NewClientOptions().AddBroker(b.URL).SetProtocolVersion(4).
		SetClientID("sluice" + rand.Text()[:16]).SetUsername(b.User).SetPassword(b.Password).
		SetAutoReconnect(false).SetKeepAlive(keepAlive).SetPingTimeout(deadline).SetConnectTimeout(deadline).SetWriteTimeout(deadline).
		SetCustomOpenConnectionFn(func(u *url.URL, _ paho.ClientOptions) (net.Conn, error) { return b.open(ctx, u) }).
		SetConnectionLostHandler(func(_ paho.Client, err error) { lost <- err }))
	connected := client.Connect()
	connected.Wait()
	if connected.Error() != nil { // open and the connect timeout bound the wait
		return workload.Errorf(workload.Unavailable, "%s: %w", b.URL, connected.Error())
	}
	defer client.Disconnect(250)
	asked := client.Subscribe(topic, 0, func(_ paho.Client, m paho.Message) {
		if !m.Retained() && len(m.Payload()) <= maxMessage {
			each(m.Payload())
		}
	})
	if !asked.WaitTimeout(deadline) || asked.Error() != nil || asked.(*paho.SubscribeToken).Result()[topic] == refused {
		return workload.Errorf(workload.Unavailable, "%s does not take the subscription to %s", b.URL, topic).Hint("look at the user's rights at the broker")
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
	soon, cancel := context.WithTimeout(ctx, deadline)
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
