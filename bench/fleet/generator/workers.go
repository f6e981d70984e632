package main

import (
	"fmt"
	"log"
	"math/rand"
	"sync/atomic"
	"time"
)

const (
	readPercent  = 70
	multiPercent = 15
	setsPerMulti = 3
	locks        = 100
)

// workers are the synchronous clients of the production workload: reads, multis, and reads under a lock.
type workers struct {
	fleet    *fleet
	sessions []*session
	isHeld   [locks]atomic.Bool
	// The acknowledged sets of each leaf.
	written []atomic.Int32
}

func lockPath(lock int) string { return fmt.Sprintf("/lock-%d", lock) }

func (w *workers) grow(size int) {
	for servers := w.fleet.Servers; len(w.sessions) < size; {
		w.sessions = append(w.sessions, openSession(w.fleet, servers[len(w.sessions)%len(servers)]))
		for lock := 0; lock < locks && len(w.sessions) == 1; lock++ {
			w.sessions[0].demand(createRequest(lockPath(lock), persistent))
		}
	}
}

func (w *workers) operate(s *session) int {
	switch percent := rand.Intn(100); {
	case percent < readPercent:
		return w.fleet.read(s)
	case percent < readPercent+multiPercent:
		w.multi(s)
		return 0
	default:
		return w.readUnderLock(s)
	}
}

func (w *workers) multi(s *session) {
	multi := request(opMulti)
	for i := 0; i < setsPerMulti; i++ {
		leaf := rand.Intn(w.fleet.Leaves)
		w.written[leaf].Add(1)
		multi = multi.int(opSetData).bool(false).int(-1).text(leafPath(leaf)).text(leafValue(leaf)).int(anyVersion)
	}
	if s.demand(multi.int(-1).bool(true).int(-1)).intAt(0) != opSetData {
		log.Fatal("a multi failed")
	}
}

// readUnderLock follows ZooKeeper's standard recipe, in which each contender watches its predecessor.
func (w *workers) readUnderLock(s *session) int {
	lock := rand.Intn(locks)
	created := s.demand(createRequest(lockPath(lock)+"/c-", ephemeralSequential))
	own := created.text()
	for path := predecessor(s, lock, own); path != ""; path = predecessor(s, lock, own) {
		deleted := make(chan struct{})
		if s.watch(path, func() { close(deleted) }).err != errNoNode {
			<-deleted
		}
	}
	if w.isHeld[lock].Swap(true) {
		log.Fatalf("two clients hold %s", lockPath(lock))
	}
	err := w.fleet.read(s)
	w.isHeld[lock].Store(false)
	s.demand(request(opDelete).text(own).int(anyVersion))
	return err
}

func predecessor(s *session, lock int, own string) (found string) {
	children := s.demand(request(opGetChildren).text(lockPath(lock)).bool(false))
	for left := children.int(); left > 0; left-- {
		if path := lockPath(lock) + "/" + children.text(); path < own {
			found = max(found, path)
		}
	}
	return
}

// verifyWatchers ends the program unless the last write of each watched leaf has been read.
func (w *workers) verifyWatchers() {
	f := w.fleet
	for watch := 0; watch < len(f.sessions)*f.Watches; watch++ {
		leaf := f.watchedLeaf(watch)
		if !waitFor(f.timeout(), time.Millisecond, func() bool { return f.seen[leaf].Load() == w.written[leaf].Load() }) {
			log.Fatalf("a watcher missed a change of %s", leafPath(leaf))
		}
	}
}
