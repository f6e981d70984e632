package main

import (
	"log"
	"math/rand"
	"sync"
	"sync/atomic"
	"time"
)

const writePercent = 20

// load mirrors FleetLoad in ../fleet.ts.
type load struct {
	Rate, Readers, Workers int

	isOver  atomic.Bool
	running sync.WaitGroup
}

// figures mirrors FleetFigures in ../fleet.ts.
type figures struct {
	Count         int     `json:"count"`
	Failed        int     `json:"failed"`
	LongestAwayMs int64   `json:"longestAwayMs"`
	LatenciesUs   []int64 `json:"latenciesUs,omitempty"`
}

type results struct {
	mutex sync.Mutex
	figures
}

func (r *results) completed(err int, isTimed bool, began time.Time) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if err != 0 {
		r.Failed++
		return
	}
	r.Count++
	if isTimed {
		r.LatenciesUs = append(r.LatenciesUs, time.Since(began).Microseconds())
	}
}

func (r *results) returned(away time.Duration) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.LongestAwayMs = max(r.LongestAwayMs, away.Milliseconds())
}

func (r *results) take() (taken figures) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	taken, r.figures = r.figures, figures{}
	return
}

func (l *load) begin(f *fleet, w *workers) {
	w.grow(l.Workers)
	f.results.take()
	f.pingsOften.Store(l.Rate > 0)
	if l.Rate > 0 {
		spawn(&l.running, func() { l.openLoop(f) })
	}
	for _, index := range rand.Perm(len(f.sessions))[:l.Readers] {
		l.closedLoop(f, f.sessions[index], false, f.read)
	}
	for _, s := range w.sessions[:l.Workers] {
		l.closedLoop(f, s, true, w.operate)
	}
}

func (l *load) end(f *fleet) figures {
	l.isOver.Store(true)
	l.running.Wait()
	f.pingsOften.Store(false)
	return f.results.take()
}

// openLoop is a Poisson process. A write's latency counts from when it was due, so a stall cannot hide behind fewer
// requests. It writes odd leaves, which nobody watches.
func (l *load) openLoop(f *fleet) {
	for next := time.Now(); !l.isOver.Load(); time.Sleep(time.Until(next)) {
		due, s := next, f.sessions[rand.Intn(len(f.sessions))]
		next = next.Add(time.Duration(rand.ExpFloat64() * float64(time.Second) / float64(l.Rate)))
		spawn(&l.running, func() {
			if rand.Intn(100) >= writePercent {
				f.results.completed(f.read(s), false, due)
				return
			}
			leaf := 2*rand.Intn(f.Leaves/2) + 1
			f.results.completed(s.call(setRequest(leafPath(leaf), leafValue(leaf))).err, true, due)
		})
	}
}

func (l *load) closedLoop(f *fleet, s *session, isTimed bool, operate func(*session) int) {
	spawn(&l.running, func() {
		for !l.isOver.Load() {
			began := time.Now()
			err := operate(s)
			f.results.completed(err, isTimed, began)
			if err != 0 {
				time.Sleep(retryDelay)
			}
		}
	})
}

// read verifies a random leaf, and returns the error code.
func (f *fleet) read(s *session) int {
	leaf := rand.Intn(f.Leaves)
	result := s.call(request(opGetData).text(leafPath(leaf)).bool(false))
	if result.err == 0 && result.body.text() != leafValue(leaf) {
		log.Fatalf("%s has other data", leafPath(leaf))
	}
	return result.err
}
