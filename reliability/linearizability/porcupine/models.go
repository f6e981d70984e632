package main

import (
	"slices"
	"strconv"
	"strings"
)

// A model gives the result of a write and the next state, as one client alone would see them.
// A state is the text that a read returns. Every object starts as "".
type model func(state, name string, args []string) (result, next string)

var models = map[string]model{"register": register, "set": set, "counter": counter, "lock": lock, "queue": queue}

// No reply has this result, so a completed write cannot be placed in such a state.
const impossible = "impossible"

func register(value, name string, args []string) (string, string) {
	switch {
	case name == "write":
		return "OK", args[0]
	case value == args[0]:
		return "OK", args[1]
	}
	return "BADVERSION", value
}

func set(state, name string, args []string) (string, string) {
	elements := split(state)
	at, isIn := slices.BinarySearch(elements, args[0])
	switch {
	case name == "add" && isIn:
		return "NODEEXISTS", state
	case name == "add":
		return "OK", join(slices.Insert(elements, at, args[0]))
	case isIn:
		return "OK", join(slices.Delete(elements, at, at+1))
	}
	return "NONODE", state
}

func counter(state, _ string, args []string) (string, string) {
	count, _ := strconv.Atoi(state)
	wanted, _ := strconv.Atoi(args[0])
	switch {
	case wanted == count+1:
		return "OK", args[0]
	case wanted <= count:
		return "BADVERSION", state
	}
	return impossible, state
}

// The end of a session ("expire") frees the lock as "release" does.
func lock(holder, name string, args []string) (string, string) {
	switch {
	case name == "acquire" && holder == "":
		return "OK", args[0]
	case name == "acquire":
		return "NODEEXISTS", holder
	case holder == args[0]:
		return "OK", ""
	case holder == "":
		return "NONODE", holder
	}
	return impossible, holder
}

func queue(state, name string, args []string) (string, string) {
	items := split(state)
	if name == "enqueue" {
		return "OK", join(append(items, args[0]))
	}
	switch slices.Index(items, args[0]) {
	case 0:
		return "OK", join(items[1:])
	case -1:
		return "NONODE", state
	}
	return impossible, state
}

func split(state string) []string {
	if state == "" {
		return nil
	}
	return strings.Split(state, ",")
}

func join(items []string) string {
	return strings.Join(items, ",")
}
