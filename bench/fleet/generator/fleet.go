package main

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	registryPath     = "/registry"
	sharedPath       = "/shared"
	handshakesMax    = 48
	reconnectsMax    = 300
	retryDelay       = 100 * time.Millisecond
	busyPingInterval = 10 * time.Second / 3
)

// settings mirrors FleetSettings in ../fleet.ts.
type settings struct {
	Servers                    []string
	TLS                        *struct{ CA, Cert, Key string }
	TimeoutMs, Watches, Leaves int
}

// fleet is a set of sessions. Each owns an ephemeral, and watches the shared znode and some even leaves of the big tree.
type fleet struct {
	settings
	tls        *tls.Config
	sessions   []*session
	results    results
	pingsOften atomic.Bool
	// The length of the shared value, and how many sessions have read it.
	sharedBytes, sharedReads atomic.Int64
	// The highest version of each leaf that a watcher has read.
	seen []atomic.Int32
}

func newFleet(s settings) *fleet {
	f := &fleet{settings: s, seen: make([]atomic.Int32, s.Leaves)}
	if s.TLS == nil {
		return f
	}
	own, err := tls.X509KeyPair([]byte(s.TLS.Cert), []byte(s.TLS.Key))
	if err != nil {
		log.Fatal(err)
	}
	// Java 17 prefers this curve too, and knows no post-quantum one.
	f.tls = &tls.Config{Certificates: []tls.Certificate{own}, RootCAs: x509.NewCertPool(), CurvePreferences: []tls.CurveID{tls.X25519}}
	f.tls.RootCAs.AppendCertsFromPEM([]byte(s.TLS.CA))
	return f
}

func (f *fleet) timeout() time.Duration { return time.Duration(f.TimeoutMs) * time.Millisecond }

func (f *fleet) pingInterval() time.Duration {
	if f.pingsOften.Load() {
		return min(busyPingInterval, f.timeout()/3)
	}
	return f.timeout() / 3
}

// leafPath and leafValue mirror ../../load/populate.ts.
func leafPath(leaf int) string  { return fmt.Sprintf("/tree/p%04d/n%07d", leaf/1000, leaf) }
func leafValue(leaf int) string { return string(record{}.int(leaf)) + strings.Repeat("x", 96) }

// watchedLeaf scatters the watches by a prime. They are on different leaves until all even ones are watched.
func (f *fleet) watchedLeaf(watch int) int { return 2 * (watch * 7919 % (f.Leaves / 2)) }

// grow opens sessions, each on the server that has the fewest, until this many are alive.
func (f *fleet) grow(size int) {
	f.sessions = slices.DeleteFunc(f.sessions, func(s *session) bool { return s.state().isExpired })
	counts := f.countByServer()
	first := len(f.sessions)
	f.sessions = append(f.sessions, make([]*session, size-first)...)
	slots := make(chan struct{}, handshakesMax)
	var joining sync.WaitGroup
	for index := first; index < size; index++ {
		index, server := index, slices.MinFunc(f.Servers, func(a, b string) int { return counts[a] - counts[b] })
		counts[server]++
		slots <- struct{}{}
		spawn(&joining, func() {
			f.sessions[index] = f.join(index, server)
			<-slots
		})
		// The first session creates the common znodes.
		if index == 0 {
			joining.Wait()
		}
	}
	joining.Wait()
}

func (f *fleet) join(index int, server string) *session {
	s := openSession(f, server)
	if index == 0 {
		s.retry(createRequest(registryPath, persistent))
		s.retry(createRequest(sharedPath, persistent))
	}
	for {
		err := s.retry(createRequest(fmt.Sprintf("%s/%x", registryPath, s.id), ephemeral)).err
		if err == 0 || err == errNodeExists {
			break
		} else if err != errConnectionLoss {
			log.Fatalf("cannot register a session: error %d", err)
		}
		s = openSession(f, server)
	}
	s.mutex.Lock()
	s.watches[sharedPath] = func() { f.readShared(s) }
	for watch := index * f.Watches; watch < (index+1)*f.Watches; watch++ {
		leaf := f.watchedLeaf(watch)
		s.watches[leafPath(leaf)] = func() { f.readLeaf(s, leaf) }
	}
	s.restoreWatches()
	s.mutex.Unlock()
	s.retry(request(opExists).text(sharedPath).bool(false))
	return s
}

func (f *fleet) readShared(s *session) {
	result := s.watch(sharedPath, func() { f.readShared(s) })
	if result.err == 0 && int64(result.body.int()) == f.sharedBytes.Load() {
		f.sharedReads.Add(1)
	}
}

func (f *fleet) readLeaf(s *session, leaf int) {
	result := s.watch(leafPath(leaf), func() { f.readLeaf(s, leaf) })
	if result.err != 0 {
		return
	}
	result.body.text()
	version := int32(result.body.intAt(versionAt))
	for seen := &f.seen[leaf]; ; {
		if before := seen.Load(); before >= version || seen.CompareAndSwap(before, version) {
			return
		}
	}
}

// countByServer counts the sessions that have not expired. The disconnected ones have the empty key.
func (f *fleet) countByServer() map[string]int {
	counts := map[string]int{}
	for _, s := range f.sessions {
		if state := s.state(); !state.isExpired {
			counts[state.server]++
		}
	}
	return counts
}

func (f *fleet) connected() []*session {
	return slices.DeleteFunc(slices.Clone(f.sessions), func(s *session) bool { return s.state().server == "" })
}

// settle waits for the disconnected sessions, and returns how many have expired or are still away.
func (f *fleet) settle() int {
	waitFor(3*f.timeout(), retryDelay, func() bool {
		time.Sleep(retryDelay)
		return f.countByServer()[""] == 0
	})
	return len(f.sessions) - len(f.connected())
}

// reconnect closes every connection, and returns their number once each session has been served on its next one.
func (f *fleet) reconnect() int {
	var returning sync.WaitGroup
	slots := make(chan struct{}, reconnectsMax)
	for _, s := range f.sessions {
		s := s
		slots <- struct{}{}
		spawn(&returning, func() {
			s.disconnect()
			if s.retry(request(opExists).text(sharedPath).bool(false)).err != 0 {
				log.Fatal("a session has not survived its reconnect")
			}
			<-slots
		})
	}
	returning.Wait()
	return len(f.sessions)
}

// fanOut changes the shared znode, and returns the time until all sessions have read it. It also proves that they have
// kept their watches and their ephemerals.
func (f *fleet) fanOut(bytes int) float64 {
	writer, expected := f.sessions[0], len(f.sessions)
	f.sharedBytes.Store(int64(bytes))
	f.sharedReads.Store(0)
	began := time.Now()
	writer.demand(setRequest(sharedPath, strings.Repeat("s", bytes)))
	if !waitFor(3*f.timeout(), time.Millisecond, func() bool { return int(f.sharedReads.Load()) >= expected }) {
		log.Fatalf("only %d of %d watchers have read a change", f.sharedReads.Load(), expected)
	}
	elapsed := time.Since(began)
	if count := writer.demand(request(opExists).text(registryPath).bool(false)).intAt(numChildrenAt); count < expected {
		log.Fatalf("only %d of %d sessions have their ephemeral", count, expected)
	}
	return elapsed.Seconds() * 1000
}

func waitFor(limit, interval time.Duration, isMet func() bool) bool {
	for deadline := time.Now().Add(limit); !isMet(); time.Sleep(interval) {
		if time.Now().After(deadline) {
			return false
		}
	}
	return true
}

func spawn(group *sync.WaitGroup, work func()) {
	group.Add(1)
	go func() {
		defer group.Done()
		work()
	}()
}
