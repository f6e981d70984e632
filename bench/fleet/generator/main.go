// The load generator for thousands of sessions. It is written in Go, because Node.js would need as much processor time
// for TLS as the servers that it measures. It reads JSON commands from ../fleet.ts, and prints one line for each.
package main

import (
	"encoding/json"
	"log"
	"os"
	"sync/atomic"
)

type command struct {
	Kind string
	Size int
	Load *load
}

func main() {
	log.SetFlags(0)
	input, output := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	var given settings
	if err := input.Decode(&given); err != nil {
		log.Fatal(err)
	}
	commands := make(chan command)
	go readCommands(input, commands)
	f := newFleet(given)
	w := &workers{fleet: f, written: make([]atomic.Int32, f.Leaves)}
	var current *load
	for next := range commands {
		var result any
		switch next.Kind {
		case "grow":
			f.grow(next.Size)
		case "begin":
			current = next.Load
			current.begin(f, w)
		case "end":
			result = current.end(f)
		case "verify":
			w.verifyWatchers()
		case "settle":
			result = f.settle()
		case "reconnect":
			result = f.reconnect()
		case "fanOut":
			result = f.fanOut(next.Size)
		default:
			log.Fatalf("unknown command %q", next.Kind)
		}
		output.Encode(result)
	}
}

// readCommands ends the program with its parent, even in the middle of a command.
func readCommands(input *json.Decoder, commands chan<- command) {
	for {
		var next command
		if input.Decode(&next) != nil {
			os.Exit(0)
		}
		commands <- next
	}
}
