package books

import (
	"context"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// asset values the device time of one model during one query.
type asset struct {
	policy   *config.Set
	hardware *config.Hardware
	price    workload.Money         // A part of a GPU has its fraction of the card's price.
	instance bool                   // instance is set for a MIG instance.
	alive    map[int64]workload.PPM // alive caches the share of each day that lies within the life.
}

// assetOf returns nil if there is no policy, or no price for the model.
func assetOf(policy *config.Set, model workload.ModelName) *asset {
	if policy == nil {
		return nil
	}
	hardware := policy.Hardware(cardOf(model))
	if hardware == nil {
		return nil
	}
	a := &asset{policy: policy, hardware: hardware, price: workload.Money(hardware.Price.Micro), alive: map[int64]workload.PPM{}}
	if part, is := workload.PartOf(model); is {
		a.price = workload.Money(workload.MulDiv(int64(a.price), part.N, part.Of, workload.Down))
		a.instance = !part.Shared
	}
	return a
}

// cardOf returns the model of the whole device.
func cardOf(model workload.ModelName) workload.ModelName {
	if part, is := workload.PartOf(model); is {
		return part.Card
	}
	return model
}

// aliveOn returns the share of a day, yyyymmdd, that lies within the life.
func (a *asset) aliveOn(day int64) workload.PPM {
	share, known := a.alive[day]
	if !known {
		y, m, d := midnight(int(day)).Date()
		begin := time.Date(y, m, d, 0, 0, 0, 0, a.policy.Zone())
		w := workload.Window{From: workload.InstantOf(begin), Until: workload.InstantOf(begin.AddDate(0, 0, 1))}
		within := a.hardware.Within(w, a.policy)
		share = workload.PPM(workload.MulDiv(int64(workload.One), within, int64(w.Until-w.From), workload.Down))
		a.alive[day] = share
	}
	return share
}

// depreciate adds the depreciation of one row.
func (s *sum) depreciate(e *entry, who *owner) {
	day := e.day
	if who.fix != 0 { // A correction moves time of the closed month, and names no day of it.
		day = who.fix*100 + 1
	}
	a := who.asset
	millis := a.aliveOn(day).Of(e.sums[ofMillis], workload.Down)
	amount := a.hardware.Life.WriteOff(a.price, millis)
	if a.instance {
		s.instanceDepreciation = addMoney(s.instanceDepreciation, amount)
	} else {
		s.Depreciation = addMoney(s.Depreciation, amount)
	}
}

func addMoney(a, b workload.Money) workload.Money {
	return workload.Money(workload.AddClamped(int64(a), int64(b)))
}

// allocateDepreciation splits each model's depreciation at a site among those who used it or its
// parts there, by the depreciation of their own time. The rows have the costKeys.
func allocateDepreciation(rows []Row) map[Bearer]workload.Money {
	type pool struct {
		amount  workload.Money
		users   []Bearer
		weights []int64
	}
	pools := map[[2]string]pool{}
	for _, r := range rows {
		card := cardOf(workload.ModelName(r.Keys[1]))
		key := [2]string{r.Keys[0], string(card)}
		p := pools[key]
		p.amount = addMoney(p.amount, r.Depreciation)
		own := r.Depreciation + r.instanceDepreciation
		if user := bearerOf(r); user != nobody && own > 0 {
			p.users = append(p.users, user)
			p.weights = append(p.weights, int64(own))
		}
		pools[key] = p
	}
	borne := map[Bearer]workload.Money{}
	for _, p := range pools { // The order does not matter for sums.
		if len(p.users) == 0 && p.amount != 0 {
			borne[nobody] = addMoney(borne[nobody], p.amount)
		}
		for i, share := range apportion(int64(p.amount), p.weights) {
			borne[p.users[i]] = addMoney(borne[p.users[i]], workload.Money(share))
		}
	}
	return borne
}

// ModelsWithoutPrice lists the models that have device time in a question's rows, and no price in its Hardware.
func (b *Books) ModelsWithoutPrice(ctx context.Context, q Question) ([]string, error) {
	by := []Key{"model"}
	for _, k := range []Key{"job", "service"} { // These keys also leave out all other work.
		if slices.Contains(q.By, k) {
			by = append(by, k)
		}
	}
	q.By = by
	q.MaxRows = 0
	rows, err := b.Query(ctx, q)
	var models []string
	for _, r := range rows {
		card := cardOf(workload.ModelName(r.Keys[0]))
		if card != "" && r.DeviceMillis > 0 && q.Hardware.Hardware(card) == nil {
			models = append(models, string(card))
		}
	}
	slices.Sort(models)
	return slices.Compact(models), err
}
