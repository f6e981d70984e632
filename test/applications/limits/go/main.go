package main

import (
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-zookeeper/zk"
)

var (
	conn                   *zk.Conn
	open                   = zk.WorldACL(zk.PermAll)
	disconnections, failed atomic.Int32
	reads                  sync.WaitGroup
)

func must(err error) {
	if err != nil {
		panic(err)
	}
}

// The library has an error value only for the codes that it knows.
func create(path string, bytes int, flags int32) int {
	_, err := conn.Create(path, make([]byte, bytes), flags, open)
	if err == zk.ErrAPIError {
		return -100
	}
	must(err)
	return 0
}

func sendReads(count int) {
	reads.Add(count)
	for at := 0; at < count; at++ {
		go func() {
			defer reads.Done()
			if _, _, err := conn.Get("/slow"); err != nil {
				failed.Add(1)
			}
		}()
	}
}

func main() {
	var err error
	conn, _, err = zk.Connect(os.Args[1:], 10*time.Second, zk.WithEventCallback(func(event zk.Event) {
		if event.Type == zk.EventSession && event.State == zk.StateDisconnected {
			disconnections.Add(1)
		}
	}))
	must(err)
	for _, path := range []string{"/slow", "/jobs", "/bulk"} {
		create(path, 0, 0)
	}
	lock := zk.NewLock(conn, "/slow/lock", open)
	must(lock.Lock())
	for at := 0; at < 3; at++ {
		fmt.Println("ephemeral", create(fmt.Sprint("/jobs/", at), 0, zk.FlagEphemeral))
	}

	start := time.Now()
	sendReads(1500)
	reads.Wait()
	fmt.Printf("slowed %t, failed %d\n", time.Since(start) > 12*time.Second, failed.Load())

	code := 0
	for code == 0 {
		code = create("/bulk/n", 20000, zk.FlagSequence)
	}
	fmt.Println("full", code)
	other := zk.NewLock(conn, "/other/lock", open)
	must(other.Lock())
	must(other.Unlock())
	fmt.Println("locked in a full tree")
	holders, _, err := conn.Children("/slow/lock")
	must(err)
	fmt.Println("held", len(holders) == 1)

	start = time.Now()
	sendReads(3000)
	// The library has no asynchronous calls, so this lets the reads get ahead of the release.
	time.Sleep(2 * time.Second)
	must(lock.Unlock())
	reads.Wait()
	fmt.Printf("released promptly %t, failed %d\n", time.Since(start) < 10*time.Second, failed.Load())
	fmt.Println("disconnections", disconnections.Load())
	conn.Close()
}
