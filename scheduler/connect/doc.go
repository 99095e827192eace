// Package connect talks to outside services. feed fetches prices, notify sends alerts and tracing exports
// spans. openadr, mqtt and prometheus bring the grid's signals and meter readings.
package connect
