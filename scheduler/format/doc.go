// Package format reads and writes other people's file formats: tables, spreadsheets, calendars and OpenEI's
// rates. A format knows neither who fetched a file nor who books it.
package format
