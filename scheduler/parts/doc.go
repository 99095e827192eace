// Package parts holds the server's running duties, with their loops, clocks and locks. A part calls the rules
// of the folders below it, and meets other parts through the log. ../DESIGN.md lists the parts.
package parts
