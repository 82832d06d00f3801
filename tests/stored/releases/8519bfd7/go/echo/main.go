// Echo replies with the text of each request.
package main

import "starter/node"

func main() {
	n := node.New()
	node.Handle(n, "echo", func(request struct{ Echo any }) (node.Body, error) {
		return node.Body{"echo": request.Echo}, nil
	})
	n.Run()
}
