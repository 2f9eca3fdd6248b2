package report

import (
	"encoding/xml"
	"math"
	"slices"
	"strings"
	"testing"
)

func measured() *Results {
	var r Results
	for _, seconds := range []float64{0.2, 9, 0.4} {
		r.Add(Etcd, "New members: start, s", seconds)
	}
	r.Add(Old, "New members: start, s", 0.6)
	r.Add(Kvorum, "New members: start, s", 0.8).Gate = true
	for server, rate := range map[string]float64{Etcd: 1000, Old: 1550, Kvorum: 1500} {
		r.Add(server, "Put <&>: throughput, /s", rate).Gate = true
	}
	r.Add(Etcd, "Put <&>: failed", 0)
	r.Add(Old, "Put <&>: failed", math.NaN())
	r.Add(Kvorum, "Put <&>: failed", 2)
	return &r
}

func expect[T comparable](t *testing.T, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("got\n%v\nwant\n%v", got, want)
	}
}

func TestStatisticsAndNumbers(t *testing.T) {
	var values []float64
	for i := range 1000 {
		values = append(values, float64(i))
	}
	for percent, want := range map[float64]float64{50: 500, 99: 990, 99.9: 999, 100: 999} {
		expect(t, Percentile(values, percent), want)
	}
	expect(t, Median([]float64{9, 1, 2, 4}), 3)
	expect(t, Number(Percentile(nil, 99)), "")
	for value, want := range map[float64]string{3e-7: "0", 0.0123: "0.0123", 99.96: "100", 123.4: "123", 1234567: "1,234,567", -123456: "-123,456"} {
		expect(t, Number(value), want)
	}
	row := Row{Values: map[string][]float64{Old: {1, 10, 100}, Kvorum: {3, 10, 200}}}
	expect(t, slices.Equal(row.SortedRatios(Kvorum, Old), []float64{1, 2, 3}), true)
}

func TestTheTableHasMediansAndRatios(t *testing.T) {
	expect(t, measured().Table(), `| Measure | etcd | Old | Kvorum | Kvorum / Old |
|---|---:|---:|---:|---:|
| New members: start, s | 0.4 | 0.6 (1.50) | 0.8 (2.00) | 1.33 |
| Put <&>: throughput, /s | 1,000 | 1,550 (1.55) | 1,500 (1.50) | 0.97 |
| Put <&>: failed | 0 | | 2 | |
`)
}

func TestFiveRoundsShowTheirSpreadAndEachBuildHasItsOlderOne(t *testing.T) {
	var r Results
	for _, rate := range []float64{150, 120, 300, 160, 140} {
		r.Add(Etcd, "Put, /s", 100)
		r.Add(OldNative, "Put, /s", 200)
		r.Add(Native, "Put, /s", rate).Gate = true
	}
	expect(t, r.Table(), `| Measure | etcd | Old native | Native | Native / Old native |
|---|---:|---:|---:|---:|
| Put, /s | 100 | 200 (2.00; 2.00–2.00) | 150 (1.50; 1.20–3.00) | 0.75 |
`)
	expect(t, strings.Join(r.Regressions(), "\n"), "Put, /s is 150 (0.75; 0.60–1.50), and the older build has 200")
}

func TestOnlyAGatedRowThatIsClearlyBehindIsARegression(t *testing.T) {
	r := measured()
	r.Add(Old, "Not gated, s", 1)
	r.Add(Kvorum, "Not gated, s", 9)
	r.Add(Old, "Get, /s", 100)
	r.Add(Kvorum, "Get, /s", 90).Gate = true
	expect(t, strings.Join(r.Regressions(), "\n"), "New members: start, s is 0.8 (1.33), and the older build has 0.6\nGet, /s is 90 (0.90), and the older build has 100")
}

func TestATableOfTheManualSelectsItsFigures(t *testing.T) {
	blocks := Blocks(`Text.
<!-- bench: one -->
| Workload | Measure | etcd | JVM |
|---|---|---:|---:|
| Put <&> | Throughput, /s | 1 | 2 (2.00) |
| | Failed | | |

<!-- bench: two -->
| New members | JVM |
|---|---:|
| Start, s | 7 |

<!-- bench: two -->
| New members | JVM |
|---|---:|
| Stop, s | 7 |

<!-- bench: one -->
![A chart](a/b.svg)

| No comment | JVM |
|---|---:|
| Start, s | 7 |
`)
	if len(blocks) != 4 {
		t.Fatalf("found %d blocks", len(blocks))
	}
	expect(t, strings.Join(blocks[0].Servers(), " "), "etcd Kvorum")
	filled, _ := blocks[0].Filled(measured())
	expect(t, filled, strings.NewReplacer("1 | 2 (2.00)", "1,000 | 1,500 (1.50)", "Failed | | |", "Failed | 0 | 2 |").Replace(blocks[0].Text))
	filled, _ = blocks[1].Filled(measured())
	expect(t, filled, strings.Replace(blocks[1].Text, "7", "0.8", 1))
	_, err := blocks[2].Filled(measured())
	expect(t, err != nil && strings.Contains(err.Error(), `no row "Stop, s"`), true)
	_, err = Blocks(strings.Replace(blocks[0].Text, "JVM", "JMV", 1))[0].Filled(measured())
	expect(t, err != nil && strings.Contains(err.Error(), `the column "JMV"`), true)
	expect(t, blocks[3].Chart, "a/b.svg")
}

func TestChartsAreWellFormedAndShowTheirFigures(t *testing.T) {
	r := measured()
	for _, keys := range []float64{1e5, 1e6, 1e7} {
		r.AddPoint(Kvorum, "Memory <&>", true, keys, keys/5000)
	}
	r.AddPoint(Etcd, "One point", true, 1, 1)
	r.AddPoint(Etcd, "Zero", false, 0, 0)
	for _, svg := range []string{r.RatiosChart(""), r.CurvesChart(), new(Results).RatiosChart(""), new(Results).CurvesChart()} {
		expect(t, xml.Unmarshal([]byte(svg), new(struct{})), nil)
		expect(t, strings.Contains(svg, "NaN") || strings.Contains(svg, "%!"), false)
	}
	// What grows as the keys do is a straight rising line, and twice the time is half as good.
	expect(t, strings.Contains(r.CurvesChart(), `points="90.0,220.0 440.0,140.0 790.0,60.0 "`), true)
	expect(t, strings.Contains(r.RatiosChart(", s"), ">0.50<") && !strings.Contains(r.RatiosChart(", s"), "Put"), true)
}
