// Package plot draws a chart as SVG and as PNG. One layout serves both.
package plot

import (
	"bytes"
	"fmt"
	"html"
	"image"
	"image/color"
	"image/draw"
	"image/png"
	"io"
	"math"
	"strconv"
	"time"

	"golang.org/x/image/font"
	"golang.org/x/image/font/gofont/goregular"
	"golang.org/x/image/font/opentype"
	"golang.org/x/image/math/fixed"
	"golang.org/x/image/vector"
)

// Chart has a value of each series for each stretch between two of its Times.
type Chart struct {
	Title   string
	Times   []time.Time // one more than values
	Labels  []string    // They take the place of Times, and make a group of bars of each value.
	Series  []Series
	Stacked bool // areas on top of each other; else lines
	Running bool // a value is a sum up to the end of its stretch
	// Below is a smaller chart over the same times, drawn underneath.
	Below *Chart
}

// Series is one line or area.
type Series struct {
	Name   string
	Values []float64
}

// palette is Okabe and Ito's, which the colour-blind can tell apart.
var palette = []color.RGBA{{0, 114, 178, 255}, {230, 159, 0, 255}, {153, 153, 153, 255}, {0, 158, 115, 255}, {204, 121, 167, 255}, {213, 94, 0, 255}}

var ink, grid = color.RGBA{40, 40, 40, 255}, color.RGBA{225, 225, 225, 255}

const (
	width, mainHeight        = 960, 420
	left, right, top, bottom = 90, 780, 50, 380
	belowHeight              = 180
	textSize                 = 13
)

type point struct{ x, y float64 }

// mark is a line, a filled polygon, or a text at its one point.
type mark struct {
	points []point
	colour color.RGBA
	filled bool
	text   string
	anchor float64 // of a text: 0 at its left end, 1 at its right
}

func (c Chart) height() int {
	if c.Below == nil {
		return mainHeight
	}
	return mainHeight + belowHeight
}

// layout lists the marks in the order in which they are drawn.
func (c Chart) layout() []mark {
	marks := c.panel(top, bottom)
	if c.Below != nil {
		marks = append(marks, c.Below.panel(mainHeight+35, bottom+belowHeight)...)
	}
	return marks
}

// panel lays one chart out between two heights.
func (c Chart) panel(top, bottom float64) []mark {
	n := len(c.Times) - 1
	tops, low, high := make([][]float64, len(c.Series)), 0.0, 0.0
	for s, series := range c.Series {
		for i, v := range series.Values {
			if c.Stacked && s > 0 {
				v += tops[s-1][i]
			}
			tops[s], low, high = append(tops[s], v), min(low, v), max(high, v)
		}
	}
	step := roundStep(high - low)
	low, high = math.Floor(low/step)*step, max(math.Ceil(high/step)*step, step)
	x := func(i int) float64 {
		return left + (right-left)*c.Times[i].Sub(c.Times[0]).Seconds()/c.Times[n].Sub(c.Times[0]).Seconds()
	}
	y := func(v float64) float64 { return bottom - (bottom-top)*(v-low)/(high-low) }
	marks := []mark{{points: []point{{left, top - 18}}, colour: ink, text: c.Title}}
	for v := low; v < high+step/2; v += step {
		label := strconv.FormatFloat(float64(int64(math.Round(v/step)))*step, 'f', max(0, int(math.Ceil(-math.Log10(step)))), 64)
		marks = append(marks, mark{points: []point{{left, y(v)}, {right, y(v)}}, colour: grid}, mark{points: []point{{left - 8, y(v) + 4}}, colour: ink, text: label, anchor: 1})
	}
	marks = append(marks, c.legend(top)...)
	if c.Labels != nil {
		return append(marks, c.bars(y, bottom)...)
	}
	form, every := time.DateOnly, max((n+5)/6, 1)
	if c.Times[1].Sub(c.Times[0]) <= time.Hour && c.Times[n].Sub(c.Times[0]) <= 15*24*time.Hour {
		form = "01-02 15:04"
		if every > 12 {
			every = (every + 23) / 24 * 24 // Each tick falls on the same hour of the day.
		}
	}
	for i := 0; i <= n; i += every {
		marks = append(marks, mark{points: []point{{x(i), bottom}, {x(i), bottom + 5}}, colour: ink}, mark{points: []point{{x(i), bottom + 20}}, colour: ink, text: c.Times[i].Format(form), anchor: 0.5})
	}
	for s := len(c.Series) - 1; s >= 0; s-- { // the first lies on top
		m := mark{colour: palette[s%len(palette)], filled: c.Stacked}
		if c.Stacked || c.Running {
			m.points = []point{{left, y(0)}}
		}
		for i, v := range tops[s] {
			if !c.Running {
				m.points = append(m.points, point{x(i), y(v)})
			}
			m.points = append(m.points, point{x(i + 1), y(v)})
		}
		if c.Stacked {
			m.points = append(m.points, point{right, y(0)})
		}
		marks = append(marks, m)
	}
	return marks
}

func (c Chart) legend(top float64) (marks []mark) {
	for s := range c.Series {
		at := top + float64(20*s)
		key := mark{points: []point{{right + 14, at}, {right + 26, at}, {right + 26, at + 12}, {right + 14, at + 12}}, colour: palette[s%len(palette)], filled: true}
		marks = append(marks, key, mark{points: []point{{right + 32, at + 11}}, colour: ink, text: c.Series[s].Name})
	}
	return marks
}

// roundStep is 1, 2 or 5 times a power of ten that cuts a span into at most six parts.
func roundStep(span float64) float64 {
	if span <= 0 {
		return 1
	}
	step := math.Pow(10, math.Floor(math.Log10(span/6)))
	for _, times := range []float64{1, 2, 5} {
		if span <= 6*step*times {
			return step * times
		}
	}
	return step * 10
}

// SVG writes the chart.
func (c Chart) SVG(w io.Writer) error {
	var b bytes.Buffer
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" role="img" font-family="sans-serif" font-size="%d">`+"\n", width, c.height(), textSize)
	fmt.Fprintf(&b, `<title>%s</title><rect width="100%%" height="100%%" fill="white"/>`+"\n", html.EscapeString(c.Title))
	for _, m := range c.layout() {
		colour := fmt.Sprintf("#%02x%02x%02x", m.colour.R, m.colour.G, m.colour.B)
		switch {
		case m.text != "":
			fmt.Fprintf(&b, `<text x="%.1f" y="%.1f" fill="%s" text-anchor="%s">%s</text>`+"\n", m.points[0].x, m.points[0].y, colour,
				[]string{"start", "middle", "end"}[int(2*m.anchor)], html.EscapeString(m.text))
			continue
		case m.filled:
			fmt.Fprintf(&b, `<polygon fill="%s" points="`, colour)
		default:
			fmt.Fprintf(&b, `<polyline fill="none" stroke="%s" stroke-width="1.5" points="`, colour)
		}
		for _, p := range m.points {
			fmt.Fprintf(&b, "%.1f,%.1f ", p.x, p.y)
		}
		b.WriteString("\"/>\n")
	}
	b.WriteString("</svg>\n")
	_, err := b.WriteTo(w)
	return err
}

// scale is the pixels of a PNG for each unit of the layout.
const scale = 1.5

// PNG writes the chart.
func (c Chart) PNG(w io.Writer) error {
	parsed, err := opentype.Parse(goregular.TTF)
	if err != nil {
		return err
	}
	face, err := opentype.NewFace(parsed, &opentype.FaceOptions{Size: textSize * scale, DPI: 72})
	if err != nil {
		return err
	}
	height := int(float64(c.height()) * scale)
	img := image.NewRGBA(image.Rect(0, 0, width*scale, height))
	draw.Draw(img, img.Bounds(), image.White, image.Point{}, draw.Src)
	var r vector.Rasterizer
	polygon := func(points ...point) {
		r.MoveTo(float32(points[0].x*scale), float32(points[0].y*scale))
		for _, p := range points[1:] {
			r.LineTo(float32(p.x*scale), float32(p.y*scale))
		}
		r.ClosePath()
	}
	for _, m := range c.layout() {
		if m.text != "" {
			d := font.Drawer{Dst: img, Src: image.NewUniform(m.colour), Face: face, Dot: fixed.P(int(m.points[0].x*scale), int(m.points[0].y*scale))}
			d.Dot.X -= fixed.Int26_6(float64(d.MeasureString(m.text)) * m.anchor)
			d.DrawString(m.text)
			continue
		}
		r.Reset(width*scale, height)
		if m.filled {
			polygon(m.points...)
		}
		for i := 1; !m.filled && i < len(m.points); i++ {
			a, b := m.points[i-1], m.points[i]
			if length := math.Hypot(b.x-a.x, b.y-a.y); length > 0 {
				dx, dy := 0.75*(b.y-a.y)/length, 0.75*(a.x-b.x)/length
				polygon(point{a.x + dx, a.y + dy}, point{b.x + dx, b.y + dy}, point{b.x - dx, b.y - dy}, point{a.x - dx, a.y - dy})
			}
		}
		r.Draw(img, img.Bounds(), image.NewUniform(m.colour), image.Point{})
	}
	return png.Encode(w, img)
}
