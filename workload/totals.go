package workload

// Totals are the parts of a net, as amounts or per hour. Costs count positive.
type Totals[T Money | Rate] struct {
	Gross  T // Gross is what coins, jobs and the grid pay.
	Risk   T // Risk is the part of Gross that a forecast does not expect to arrive. Books have none.
	Energy T // Energy is what the kWh cost, without Peaks.
	Peaks  T // Peaks are demand charges and the fixed parts of a tariff.
}

// Revenue, Cost and Net are the last lines of the totals.
func (t Totals[T]) Revenue() T { return t.Gross - t.Risk }
func (t Totals[T]) Cost() T    { return t.Energy + t.Peaks }
func (t Totals[T]) Net() T     { return t.Revenue() - t.Cost() }

// Add adds other totals, and saturates.
func (t *Totals[T]) Add(o Totals[T]) {
	sum := func(a, b T) T { return T(AddClamped(int64(a), int64(b))) }
	*t = Totals[T]{sum(t.Gross, o.Gross), sum(t.Risk, o.Risk), sum(t.Energy, o.Energy), sum(t.Peaks, o.Peaks)}
}
