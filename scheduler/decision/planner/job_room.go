package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/workload"
)

// jobRoom counts the devices and the power that jobs could have if the owner's miners all stopped. It ignores nodes, so
// a solve must confirm what it finds.
type jobRoom struct {
	board   *Board
	free    []int                       // by class
	draw    []int64                     // by zone, in watts above rest
	tenants map[workload.TenantName]int // It counts the devices of each tenant's jobs.
}

func (b *Board) newJobRoom() *jobRoom {
	return &jobRoom{board: b, free: b.inventory.classSizes(), draw: make([]int64, len(b.Problem.Zones)),
		tenants: map[workload.TenantName]int{}}
}

// addHosted keeps the power of customers' machines from further jobs.
func (room *jobRoom) addHosted() {
	for z, watts := range room.board.headroom.hosted {
		room.draw[z] += watts
	}
}

// add gives an offer its devices and its power.
func (room *jobRoom) add(f int) {
	b := room.board
	for s := range b.segmentsOf(f) {
		room.free[s.Class] -= int(s.Width)
		b.addToZones(room.draw, s.Class, b.aboveIdle(s))
	}
	o := &b.offering.offers[f]
	room.tenants[b.offering.entries[o.job].tenant] += o.width
}

// fullZone returns a zone whose cap leaves no room for an offer, or decide.None.
func (room *jobRoom) fullZone(f int) int {
	b := room.board
	for _, s := range b.zoneShares(b.Problem.SegmentsOf(f)) {
		if s.extra > 0 && isLower(b.headroom.capW[s.zone], b.headroom.idle[s.zone]+room.draw[s.zone]+s.extra) {
			return s.zone
		}
	}
	return decide.None
}

// fits reports whether the free devices, the caps and the limit of its tenant leave room for an offer.
func (room *jobRoom) fits(f int) bool {
	b, o := room.board, &room.board.offering.offers[f]
	if slices.ContainsFunc(o.segments(), func(s segment) bool { return s.width > room.free[s.class] }) {
		return false
	}
	tenant := b.offering.entries[o.job].tenant
	return room.tenants[tenant]+o.width <= b.limit(tenant) && room.fullZone(f) == decide.None
}
