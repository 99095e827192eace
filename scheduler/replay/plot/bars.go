package plot

// barsWidth is the share of a group's room that its bars fill.
const barsWidth = 0.8

// bars lays out a group of bars for each label, one for each series. y gives a value's height.
func (c Chart) bars(y func(float64) float64, bottom float64) (marks []mark) {
	room := float64(right-left) / float64(len(c.Labels))
	each := room * barsWidth / float64(len(c.Series))
	for i, label := range c.Labels {
		middle := left + room*(float64(i)+0.5)
		marks = append(marks, mark{points: []point{{middle, bottom + 20}}, colour: ink, text: label, anchor: 0.5})
		for s, series := range c.Series {
			x, end := middle-room*barsWidth/2+each*float64(s), y(series.Values[i])
			corners := []point{{x, y(0)}, {x + each, y(0)}, {x + each, end}, {x, end}}
			marks = append(marks, mark{points: corners, colour: palette[s%len(palette)], filled: true})
		}
	}
	return append(marks, mark{points: []point{{left, y(0)}, {right, y(0)}}, colour: ink})
}
