package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"log"
	"math/rand"
	"net"
	"sync"
	"time"
)

type reply struct {
	err  int
	body fields
}

// session has the timing of Apache's Java client: it tries the servers in an order of its own, waits up to a second
// before each attempt, and divides its timeout among the servers.
type session struct {
	fleet   *fleet
	servers []string

	mutex     sync.Mutex
	socket    net.Conn // nil while the session is disconnected
	server    string
	id        int64
	password  string
	zxid      int64
	xid       int
	sentAt    time.Time
	lostAt    time.Time
	isExpired bool
	waiters   []chan reply
	watches   map[string]func()
}

// openSession returns once the first server, or failing that another one, has created the session.
func openSession(f *fleet, first string) *session {
	s := &session{fleet: f, servers: []string{first}, watches: map[string]func(){}}
	for _, index := range rand.Perm(len(f.Servers)) {
		if f.Servers[index] != first {
			s.servers = append(s.servers, f.Servers[index])
		}
	}
	created := make(chan struct{})
	go s.stayConnected(sync.OnceFunc(func() { close(created) }))
	<-created
	time.AfterFunc(time.Duration(rand.Int63n(int64(f.timeout()/3))), s.ping)
	return s
}

func (s *session) stayConnected(connected func()) {
	for attempt := 0; !s.isExpired; attempt++ {
		s.use(s.servers[attempt%len(s.servers)], connected)
		time.Sleep(time.Duration(rand.Int63n(int64(time.Second))))
	}
}

// use returns when the attempt has failed or the connection is lost.
func (s *session) use(server string, connected func()) {
	deadline := time.Now().Add(s.fleet.timeout() / time.Duration(len(s.servers)))
	attempt, cancel := context.WithDeadline(context.Background(), deadline)
	defer cancel()
	dial := new(net.Dialer).DialContext
	if s.fleet.tls != nil {
		dial = (&tls.Dialer{Config: s.fleet.tls}).DialContext
	}
	socket, err := dial(attempt, "tcp", server)
	if err != nil {
		return
	}
	defer socket.Close()
	socket.SetReadDeadline(deadline)
	handshake := record{}.int(0).long(s.zxid).int(s.fleet.TimeoutMs).long(s.id).text(s.password).bool(false)
	socket.Write(record{}.text(string(handshake)))
	reader := bufio.NewReader(socket)
	if response, err := readFrame(reader); err != nil || !s.attach(server, socket, response) {
		return
	}
	connected()
	defer s.detach()
	for {
		socket.SetReadDeadline(time.Now().Add(s.fleet.timeout() * 2 / 3))
		frame, err := readFrame(reader)
		if err != nil {
			return
		}
		s.dispatch(frame)
	}
}

func (s *session) attach(server string, socket net.Conn, response fields) bool {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.id != 0 {
		s.fleet.results.returned(time.Since(s.lostAt))
	}
	_, timeoutMs := response.int(), response.int()
	if s.isExpired = timeoutMs == 0; s.isExpired {
		return false
	}
	if timeoutMs != s.fleet.TimeoutMs {
		log.Fatalf("%s has changed the session timeout to %d ms", server, timeoutMs)
	}
	s.server, s.socket, s.id, s.password = server, socket, response.long(), response.text()
	s.restoreWatches()
	return true
}

// restoreWatches needs the mutex.
func (s *session) restoreWatches() {
	if len(s.watches) == 0 {
		return
	}
	restore := request(opSetWatches).long(s.zxid).int(len(s.watches))
	for path := range s.watches {
		restore = restore.text(path)
	}
	s.send(restore.int(0).int(0).withXid(xidSetWatches))
}

func (s *session) disconnect() {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.socket != nil {
		s.socket.Close()
	}
}

func (s *session) detach() {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	for _, waiter := range s.waiters {
		waiter <- reply{err: errConnectionLoss}
	}
	s.server, s.socket, s.waiters, s.lostAt = "", nil, nil, time.Now()
}

func (s *session) dispatch(frame fields) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	xid, zxid, err := frame.int(), frame.long(), frame.int()
	if xid == xidEvent {
		frame.take(8)
		path := frame.text()
		if fired := s.watches[path]; fired != nil {
			delete(s.watches, path)
			go fired()
		}
	} else if xid > 0 {
		s.zxid = max(s.zxid, zxid)
		s.waiters[0] <- reply{err, frame}
		s.waiters = s.waiters[1:]
	}
}

// send needs the mutex. A broken socket is noticed by its reader.
func (s *session) send(frame record) {
	s.sentAt = time.Now()
	if s.socket != nil {
		s.socket.Write(frame)
	}
}

func (s *session) ping() {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	interval := s.fleet.pingInterval()
	if time.Since(s.sentAt) >= interval {
		s.send(request(opPing).withXid(xidPing))
	}
	time.AfterFunc(min(busyPingInterval, interval-time.Since(s.sentAt)), s.ping)
}

func (s *session) call(body record) reply {
	waiter := make(chan reply, 1)
	s.mutex.Lock()
	if s.socket == nil {
		waiter <- reply{err: errConnectionLoss}
	} else {
		s.xid++
		s.waiters = append(s.waiters, waiter)
		s.send(body.withXid(s.xid))
	}
	s.mutex.Unlock()
	return <-waiter
}

// retry repeats an idempotent request after a connection loss, until the session has expired.
func (s *session) retry(body record) reply {
	for {
		result := s.call(body)
		if result.err != errConnectionLoss || s.state().isExpired {
			return result
		}
		time.Sleep(retryDelay)
	}
}

// demand ends the program unless the request succeeds.
func (s *session) demand(body record) fields {
	result := s.call(body)
	if result.err != 0 {
		log.Fatalf("a request with opcode %d failed with error %d", fields(body).intAt(8), result.err)
	}
	return result.body
}

// watch reads a znode, and calls fired once at its next change.
func (s *session) watch(path string, fired func()) reply {
	s.mutex.Lock()
	s.watches[path] = fired
	s.mutex.Unlock()
	return s.retry(request(opGetData).text(path).bool(true))
}

type sessionState struct {
	server    string // empty while the session is disconnected
	isExpired bool
}

func (s *session) state() sessionState {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return sessionState{s.server, s.isExpired}
}
