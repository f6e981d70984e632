// Reads a JSON array of operations, lets Porcupine check the history of each object, and prints the verdicts as JSON.
// If a folder is given, each history that does not pass is drawn there as a web page.
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"math"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"
)

const timeLimit = time.Minute

// See ObjectOperation in sim/objects/operation-recorder.ts. Return is 0 if there was no reply.
type operation struct {
	Model, Object, Name, Result string
	Args                        []string
	Client                      int
	Call, Return                int64
}

var specification = porcupine.Model{
	Init: func() any { return "" },
	Step: func(state, input, _ any) (bool, any) {
		op := input.(operation)
		if op.Name == "read" {
			return op.Result == state, state
		}
		result, next := models[op.Model](state.(string), op.Name, op.Args)
		return op.Return == 0 || op.Result == result, next
	},
	DescribeOperation: func(input, _ any) string {
		op := input.(operation)
		return fmt.Sprintf("%s(%s): %q", op.Name, join(op.Args), op.Result)
	},
}

func check(object string, operations []operation) porcupine.CheckResult {
	var history []porcupine.Operation
	rows := map[int]int{}
	for _, op := range operations {
		if _, isKnown := rows[op.Client]; !isKnown {
			rows[op.Client] = len(rows)
		}
		entry := porcupine.Operation{ClientId: rows[op.Client], Input: op, Call: op.Call, Return: op.Return}
		if op.Return == 0 {
			// It may be placed after all others, which is the same as never.
			entry.Return = math.MaxInt32
		}
		history = append(history, entry)
	}
	verdict, info := porcupine.CheckOperationsVerbose(specification, history, timeLimit)
	if verdict != porcupine.Ok && len(os.Args) > 1 {
		name := strings.ReplaceAll(strings.Trim(object, "/"), "/", "-") + ".html"
		must(porcupine.VisualizePath(specification, info, filepath.Join(os.Args[1], name)))
	}
	return verdict
}

func main() {
	var operations []operation
	must(json.NewDecoder(os.Stdin).Decode(&operations))
	byObject := map[string][]operation{}
	for _, op := range operations {
		byObject[op.Object] = append(byObject[op.Object], op)
	}
	verdicts := map[string]porcupine.CheckResult{}
	for object, history := range byObject {
		verdicts[object] = check(object, history)
	}
	must(json.NewEncoder(os.Stdout).Encode(verdicts))
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
