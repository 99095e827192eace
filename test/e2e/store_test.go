package e2e

import (
	"io"
	"net/url"
	"os"
	"os/exec"
	"time"

	"go.etcd.io/etcd/server/v3/embed"
)

// storeVerb makes the test binary a plain etcd, as a package would bring it: a
// process that can be killed and stopped.
const storeVerb = "policy-store"

// storeMain runs etcd on a directory and an address until it is killed, or until
// the test is gone, whatever ended it.
func storeMain(dir, client, peer string) error {
	c := embed.NewConfig()
	c.Name, c.Dir = "store", dir
	at := func(host string) []url.URL { return []url.URL{{Scheme: "http", Host: host}} }
	c.ListenClientUrls, c.AdvertiseClientUrls = at(client), at(client)
	c.ListenPeerUrls, c.AdvertisePeerUrls = at(peer), at(peer)
	c.InitialCluster = c.InitialClusterFromName(c.Name)
	c.LogLevel = "error"
	c.UnsafeNoFsync = true // what a killed process has written stays; no test cuts the power
	e, err := embed.StartEtcd(c)
	if err != nil {
		return err
	}
	gone := make(chan error, 1)
	go func() {
		_, err := io.Copy(io.Discard, os.Stdin)
		gone <- err
	}()
	select {
	case err = <-e.Err():
	case err = <-gone:
	}
	return err
}

// openStore starts the policy store, each time on the same directory and address.
func (c *cluster) openStore() {
	c.h.t.Helper()
	self, err := os.Executable()
	if err != nil {
		c.h.t.Fatal(err)
	}
	if c.storeHost == "" {
		c.storeHost = c.h.address("store")
	}
	client := c.storeHost + ":2379"
	peer := c.storeHost + ":2380"
	cmd := exec.Command(self, storeVerb, c.h.path("etcd"), client, peer)
	if etcd, err := exec.LookPath("etcd"); err == nil { // of Debian's package etcd-server
		cmd = exec.Command(etcd, "--name", "store", "--data-dir", c.h.path("etcd"), "--listen-client-urls", "http://"+client, "--advertise-client-urls", "http://"+client,
			"--listen-peer-urls", "http://"+peer, "--initial-advertise-peer-urls", "http://"+peer, "--initial-cluster", "store=http://"+peer, "--logger", "zap", "--log-level", "error")
	}
	life, err := cmd.StdinPipe()
	if err != nil {
		c.h.t.Fatal(err)
	}
	c.h.t.Cleanup(func() { life.Close() })
	c.store = c.h.launch("store", "store", cmd, nil)
	poll(c.h.t, time.Minute, "the policy store listens", func() (bool, string) { return c.h.listening(client), c.store.log() })
}
