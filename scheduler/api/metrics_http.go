package api

import (
	"compress/gzip"
	"net/http"
	"sync"
	"time"
)

const readyTimeout = 2 * time.Second

var zippers = sync.Pool{New: func() any {
	z, _ := gzip.NewWriterLevel(nil, gzip.BestSpeed) // that level exists
	return z
}}

// Handler serves the metrics of the fleet and of this server.
func (m *Metrics) Handler() http.Handler { return m.handler() }

// ServeDevices serves the metrics of each device and node.
func (m *Metrics) ServeDevices(w http.ResponseWriter, r *http.Request) { m.serveDevices(w, r) }
