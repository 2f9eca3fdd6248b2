package report

import (
	"cmp"
	"fmt"
	"html"
	"maps"
	"math"
	"slices"
	"strings"
)

const chartWidth = 1000

var colors = map[string]string{Kvorum: "#2563eb", Native: "#059669", Old: "#94a3b8", OldNative: "#a855f7", Etcd: "#d97706", NoStore: "#0f172a"}

// A Curve is a measure over time or size. Its chart joins the medians of each server's points with the same X.
type Curve struct {
	Title       string                  `json:"title"`
	Logarithmic bool                    `json:"logarithmic"`
	Points      map[string][][2]float64 `json:"points"`
}

// AddPoint extends a server's line in the curve with this title.
func (r *Results) AddPoint(server, title string, logarithmic bool, x, y float64) {
	i := slices.IndexFunc(r.Curves, func(c *Curve) bool { return c.Title == title })
	if i < 0 {
		i, r.Curves = len(r.Curves), append(r.Curves, &Curve{title, logarithmic, map[string][][2]float64{}})
	}
	r.Curves[i].Points[server] = append(r.Curves[i].Points[server], [2]float64{x, y})
}

func (r *Results) legend() (legend string) {
	names := map[string]string{Etcd: "orange: etcd", Kvorum: "blue: JVM", Native: "green: native", Old: "grey: older build", OldNative: "purple: older executable", NoStore: "black: no store"}
	for _, server := range r.Servers {
		legend += "; " + cmp.Or(names[server], server)
	}
	return legend
}

func text(x, y float64, anchor, content string) string {
	return fmt.Sprintf(`<text x="%.0f" y="%.0f" text-anchor="%s" fill="#334155">%s</text>`+"\n", x, y, anchor, html.EscapeString(content))
}

func frame(height float64, title, body string) string {
	return fmt.Sprintf(`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %[1]d %.0[2]f" role="img" style="font-family:system-ui,sans-serif;font-size:12px">
<title>%[3]s</title>
<rect width="%[1]d" height="%.0[2]f" fill="#ffffff"/>
%[4]s</svg>
`, chartWidth, height, title, text(12, 20, "start", title)+body)
}

// RatiosChart draws the rows whose label has this suffix as SVG. A bar to the right is better than etcd.
func (r *Results) RatiosChart(suffix string) string {
	// A bar ends at 4 times better or worse.
	const zero, perDoubling, doublingsMax, barHeight = 720.0, 100.0, 2.0, 13.0
	body, y := "", 40.0
	for _, row := range r.Rows {
		servers := slices.DeleteFunc(slices.Clone(r.Servers), func(server string) bool { _, ok := row.advantage(server, Etcd); return !ok })
		if len(servers) == 0 || !strings.HasSuffix(row.Label, suffix) {
			continue
		}
		body += text(440, y+7+barHeight*float64(len(servers))/2, "end", strings.TrimSuffix(row.Label, suffix))
		for i, server := range servers {
			advantage, _ := row.advantage(server, Etcd)
			length, top := max(-doublingsMax, min(doublingsMax, math.Log2(advantage)))*perDoubling, y+3+float64(i)*barHeight
			body += fmt.Sprintf(`<rect x="%.1f" y="%.1f" width="%.1f" height="%.1f" fill="%s"/>`+"\n",
				zero+min(0, length), top, max(1, math.Abs(length)), barHeight-1, colors[server])
			body += text(zero+length+math.Copysign(18, length), top+11, "middle", fmt.Sprintf("%.2f", advantage))
		}
		y += 9 + barHeight*float64(len(servers))
	}
	body += fmt.Sprintf(`<path d="M%.0f 36V%.0f" stroke="#334155"/>`+"\n", zero, y) + text(zero, 34, "middle", "as etcd")
	return frame(y+12, "How many times better than etcd (right), or worse (left)"+r.legend(), body)
}

// CurvesChart draws a panel for each curve as SVG.
func (r *Results) CurvesChart() string {
	const width, height, pitch = 700.0, 160.0, 220.0
	body := ""
	for i, curve := range r.Curves {
		top := 60 + float64(i)*pitch
		x, y := curve.axis(0), curve.axis(1)
		body += text(90, top-10, "start", curve.Title) + fmt.Sprintf(`<path d="M90 %.0fv%.0fh%.0f" fill="none" stroke="#334155"/>`+"\n", top, height, width) +
			text(84, top+4, "end", Number(y.most)) + text(84, top+height, "end", Number(y.least)) +
			text(90, top+height+16, "middle", Number(x.least)) + text(90+width, top+height+16, "middle", Number(x.most))
		for _, server := range slices.Sorted(maps.Keys(curve.Points)) {
			values, points := map[float64][]float64{}, ""
			for _, point := range curve.Points[server] {
				values[point[0]] = append(values[point[0]], point[1])
			}
			for _, at := range slices.Sorted(maps.Keys(values)) {
				points += fmt.Sprintf("%.1f,%.1f ", 90+width*x.share(at), top+height*(1-y.share(Median(values[at]))))
			}
			body += fmt.Sprintf(`<polyline points="%s" fill="none" stroke="%s" stroke-width="2"/>`+"\n", points, colors[server])
		}
	}
	return frame(40+float64(len(r.Curves))*pitch, "One member"+r.legend(), body)
}

type axis struct {
	least, most float64
	logarithmic bool
}

func (c *Curve) axis(dimension int) axis {
	a := axis{logarithmic: c.Logarithmic}
	for _, points := range c.Points {
		for _, point := range points {
			if a.most = max(a.most, point[dimension]); c.Logarithmic {
				a.least = min(cmp.Or(a.least, a.most), point[dimension])
			}
		}
	}
	return a
}

// share places a value between 0 and 1.
func (a axis) share(value float64) float64 {
	if a.logarithmic {
		return math.Log(value/a.least) / cmp.Or(math.Log(a.most/a.least), 1)
	}
	return value / cmp.Or(a.most, 1)
}
