// Package node speaks Maelstrom's protocol: one JSON message a line, on standard input and output.
//
// Each request and each periodic task has a goroutine of its own, so guard the state that they share with a mutex.
// Standard output is for messages only. The package log writes to standard error.
package node

import (
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"sync"
	"time"
)

// After these errors, the request may or may not have taken effect.
const (
	Timeout = 0
	Crash   = 13
)

// After these errors, the request has certainly not taken effect.
const (
	NotSupported           = 10
	TemporarilyUnavailable = 11
	MalformedRequest       = 12
	KeyDoesNotExist        = 20
	PreconditionFailed     = 22
)

// Error is an error reply. RPC returns the errors that it receives, and a handler returns one to send it.
type Error struct {
	Code int    `json:"code"`
	Text string `json:"text"`
}

func (e *Error) Error() string { return fmt.Sprintf("error %d: %s", e.Code, e.Text) }

// Body has the fields of an outgoing message.
type Body map[string]any

// Node is one server. ID and NodeIDs are set before any handler runs.
type Node struct {
	ID      string
	NodeIDs []string

	handlers map[string]func(json.RawMessage) (Body, error)
	output   sync.Mutex
	mutex    sync.Mutex // guards lastID and inboxes
	lastID   int64
	inboxes  map[int64]chan message
}

type message struct {
	Src    string          `json:"src"`
	Body   json.RawMessage `json:"body"`
	header header
}

type header struct {
	Type      string   `json:"type"`
	MsgID     *int64   `json:"msg_id"`
	InReplyTo *int64   `json:"in_reply_to"`
	NodeID    string   `json:"node_id"`
	NodeIDs   []string `json:"node_ids"`
}

// New returns a node without handlers.
func New() *Node {
	// The ids start at a random number, so that a restarted node ignores late replies to its earlier requests.
	var firstID uint32
	must(binary.Read(rand.Reader, binary.BigEndian, &firstID))
	return &Node{
		handlers: map[string]func(json.RawMessage) (Body, error){},
		lastID:   int64(firstID),
		inboxes:  map[int64]chan message{},
	}
}

// Handle registers the handler of one type of request. The handler gets the body, decoded into its argument, and
// returns the fields of the reply. Call Handle before Run.
func Handle[Request any](n *Node, kind string, handler func(Request) (Body, error)) {
	n.handlers[kind] = func(body json.RawMessage) (Body, error) {
		var request Request
		if err := json.Unmarshal(body, &request); err != nil {
			return nil, &Error{MalformedRequest, err.Error()}
		}
		return handler(request)
	}
}

// Run serves requests until standard input ends.
func (n *Node) Run() {
	input := json.NewDecoder(os.Stdin)
	for {
		var m message
		err := input.Decode(&m)
		if err == io.EOF {
			return
		}
		must(err)
		must(json.Unmarshal(m.Body, &m.header))
		switch {
		case m.header.InReplyTo != nil:
			if inbox := n.takeInbox(*m.header.InReplyTo); inbox != nil {
				inbox <- m
			}
		case m.header.Type == "init":
			n.ID, n.NodeIDs = m.header.NodeID, m.header.NodeIDs
			n.reply(m, "init_ok", nil)
		case n.ID != "":
			go n.serve(m)
		}
	}
}

// Send sends a message that needs no reply. The network may lose it.
func (n *Node) Send(destination string, body Body) {
	n.output.Lock()
	defer n.output.Unlock()
	must(json.NewEncoder(os.Stdout).Encode(Body{"src": n.ID, "dest": destination, "body": body}))
}

// RPC sends a request and decodes its reply into reply, which may be nil. It returns an *Error after an error reply
// or the timeout.
func (n *Node) RPC(destination string, body Body, timeout time.Duration, reply any) error {
	inbox := make(chan message, 1)
	n.mutex.Lock()
	n.lastID++
	id := n.lastID
	n.inboxes[id] = inbox
	n.mutex.Unlock()
	defer n.takeInbox(id)

	n.Send(destination, merge(body, Body{"msg_id": id}))
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	select {
	case <-timer.C:
		return &Error{Timeout, fmt.Sprintf("%s did not reply to %s", destination, body["type"])}
	case m := <-inbox:
		if m.header.Type == "error" {
			failure := &Error{}
			must(json.Unmarshal(m.Body, failure))
			return failure
		}
		return json.Unmarshal(m.Body, &reply)
	}
}

// Every calls task again and again, with a pause before each call, and logs its errors.
func (n *Node) Every(interval time.Duration, task func() error) {
	go func() {
		for {
			time.Sleep(interval)
			if err := task(); err != nil {
				log.Print(err)
			}
		}
	}()
}

func (n *Node) serve(request message) {
	kind := request.header.Type
	handler, found := n.handlers[kind]
	if !found {
		n.reply(request, "error", Body{"code": NotSupported, "text": "no handler for " + kind})
		return
	}
	fields, err := handler(request.Body)
	if err == nil {
		n.reply(request, kind+"_ok", fields)
		return
	}
	var failure *Error
	if !errors.As(err, &failure) {
		failure = &Error{Crash, err.Error()}
	}
	n.reply(request, "error", Body{"code": failure.Code, "text": failure.Text})
}

func (n *Node) reply(request message, kind string, fields Body) {
	if id := request.header.MsgID; id != nil {
		n.Send(request.Src, merge(fields, Body{"type": kind, "in_reply_to": *id}))
	}
}

func (n *Node) takeInbox(id int64) chan message {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	inbox := n.inboxes[id]
	delete(n.inboxes, id)
	return inbox
}

func merge(bodies ...Body) Body {
	merged := Body{}
	for _, body := range bodies {
		for key, value := range body {
			merged[key] = value
		}
	}
	return merged
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
