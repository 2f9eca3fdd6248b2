package soak

import (
	"fmt"
	"strings"
)

// series is the samples of one product.
type series struct {
	name    string
	samples []sample
}

// chart draws one panel for each measure as SVG, with one line for each product.
func chart(all []series) string {
	const width, height = 200.0, 110.0
	colors := []string{"#2563eb", "#d97706"}
	var svg strings.Builder
	text := func(x, y float64, anchor, color string, content any) {
		fmt.Fprintf(&svg, `<text x="%.0f" y="%.0f" text-anchor="%s" fill="%s">%v</text>`+"\n", x, y, anchor, color, content)
	}
	svg.WriteString(`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 860 560" role="img" style="font-family:system-ui,sans-serif;font-size:12px">
<title>One of three members after each round of the soak test</title>
<rect width="860" height="560" fill="#ffffff"/>
`)
	const ink = "#334155"
	text(12, 20, "start", ink, "One of three members after each round of the soak test")
	for n, s := range all {
		text(700+70*float64(n), 20, "start", colors[n], s.name)
	}
	rounds := len(all[0].samples)
	for i, m := range measures {
		left, top, most := 70+float64(i%3)*275, 65+float64(i/3)*168, 1.0
		for _, s := range all {
			for _, one := range s.samples {
				most = max(most, one[i])
			}
		}
		fmt.Fprintf(&svg, `<path d="M%.0f %.0fv%.0fh%.0f" fill="none" stroke="%s"/>`+"\n", left, top, height, width, ink)
		text(left, top-12, "start", ink, m.name)
		text(left-6, top+4, "end", ink, int(most+0.5))
		text(left-6, top+height+4, "end", ink, 0)
		text(left+width, top+height+16, "end", ink, fmt.Sprintf("round %d", rounds))
		for n, s := range all {
			fmt.Fprintf(&svg, `<polyline fill="none" stroke="%s" stroke-width="1.5" points="`, colors[n])
			for round, one := range s.samples {
				fmt.Fprintf(&svg, "%.0f,%.0f ", left+width*float64(round+1)/float64(rounds), top+height*(1-one[i]/most))
			}
			svg.WriteString("\"/>\n")
		}
	}
	return svg.String() + "</svg>\n"
}
