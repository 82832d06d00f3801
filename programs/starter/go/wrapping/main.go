// Generates ids from a counter. It has a bug, which the tutorial finds with a debugger.
package main

import (
	"fmt"
	"sync"

	"starter/node"
)

var (
	mutex sync.Mutex
	count uint8
)

func nextID(name string) string {
	mutex.Lock()
	defer mutex.Unlock()
	count++
	return fmt.Sprintf("%s-%d", name, count)
}

func main() {
	n := node.New()
	node.Handle(n, "generate", func(struct{}) (node.Body, error) {
		return node.Body{"id": nextID(n.ID)}, nil
	})
	n.Run()
}
