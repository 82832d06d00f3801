// The event loop of a Raft server: messages, timers, a file that survives a restart, and reports of the state.
//
// You need not change this file. Handlers and timers run one at a time, so there are no locks. Standard output is for
// messages. The package log writes lines that the player and `squall replay` show.

package main

import (
	secure "crypto/rand"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"math/rand"
	"os"
	"reflect"
	"runtime"
	"sync"
	"time"
)

// Unavailable is the error code of a request that has had no effect, and never will.
const Unavailable = 11

// Body has the fields of an outgoing message.
type Body map[string]any

// Message says who has sent a body. Keep it to reply to a client later.
type Message struct {
	Src string
	ID  int64
}

// State is what Squall checks and draws.
type State struct {
	Role     string `json:"role"`
	Term     int    `json:"term"`
	Vote     string `json:"vote"`
	Commit   int    `json:"commit"`
	Snapshot int    `json:"snapshot"` // the index before Log[0]
	// The entries after the snapshot.
	Log []Entry `json:"log"`
}

// Server is one process. ID and Peers are set before any handler runs.
type Server struct {
	ID    string
	Peers []string // the other servers

	handlers map[string]func(Message, json.RawMessage)
	timers   map[string]*time.Timer
	turn     sync.Mutex // held while a handler or a timer runs
	state    func() State
	reported *State
}

// NewServer returns a server without handlers.
func NewServer() *Server {
	log.SetFlags(0)
	// Before Go 1.20, all processes would draw the same random numbers.
	var seed int64
	must(binary.Read(secure.Reader, binary.BigEndian, &seed))
	rand.Seed(seed)
	return &Server{handlers: map[string]func(Message, json.RawMessage){}, timers: map[string]*time.Timer{}}
}

// Handle registers the handler of one type of message. The handler gets the body, decoded into its second argument.
func Handle[Fields any](s *Server, kind string, handler func(Message, Fields)) {
	s.handlers[kind] = func(message Message, body json.RawMessage) {
		var fields Fields
		must(json.Unmarshal(body, &fields))
		handler(message, fields)
	}
}

// Send sends a body, which is a Body or a struct, with the field "type". The network may lose the message, delay it
// or deliver it twice.
func (s *Server) Send(destination string, body any) {
	must(json.NewEncoder(os.Stdout).Encode(Body{"src": s.ID, "dest": destination, "body": body}))
}

// Reply answers a client's request, now or in a later handler.
func (s *Server) Reply(request Message, body Body) {
	reply := Body{"in_reply_to": request.ID}
	for field, value := range body {
		reply[field] = value
	}
	s.Send(request.Src, reply)
}

// Refuse tells a client that its request has had no effect, and never will.
func (s *Server) Refuse(request Message) {
	s.Reply(request, Body{"type": "error", "code": Unavailable, "text": "not the leader"})
}

// SetTimer calls task once after some time. It replaces the timer that has the same name.
func (s *Server) SetTimer(name string, after time.Duration, task func()) {
	s.CancelTimer(name)
	var timer *time.Timer
	timer = time.AfterFunc(after, func() {
		s.turn.Lock()
		defer s.turn.Unlock()
		// A handler may have replaced the timer while this waited for its turn.
		if s.timers[name] == timer {
			delete(s.timers, name)
			task()
			s.report()
		}
	})
	s.timers[name] = timer
}

// CancelTimer stops a timer, if it is set.
func (s *Server) CancelTimer(name string) {
	if timer := s.timers[name]; timer != nil {
		timer.Stop()
		delete(s.timers, name)
	}
}

// Save replaces the saved value, and returns when the disk has it. JSON keeps only the exported fields of a struct.
func (s *Server) Save(value any) {
	file, err := os.Create("state.new")
	must(err)
	must(json.NewEncoder(file).Encode(value))
	must(file.Sync())
	must(file.Close())
	must(os.Rename("state.new", "state.json"))
	// Windows cannot sync a folder.
	if runtime.GOOS != "windows" {
		folder, err := os.Open(".")
		must(err)
		must(folder.Sync())
		must(folder.Close())
	}
}

// Load decodes the saved value into the pointer value, and returns false if there is none.
func (s *Server) Load(value any) bool {
	text, err := os.ReadFile("state.json")
	if errors.Is(err, os.ErrNotExist) {
		return false
	}
	must(err)
	must(json.Unmarshal(text, value))
	return true
}

// Run serves messages and timers until standard input ends. It calls start once, before any handler, and state after
// each handler and timer.
func (s *Server) Run(start func(), state func() State) {
	s.state = state
	input := json.NewDecoder(os.Stdin)
	for {
		var line struct {
			Src  string          `json:"src"`
			Body json.RawMessage `json:"body"`
		}
		err := input.Decode(&line)
		if err == io.EOF {
			return
		}
		must(err)
		s.turn.Lock()
		s.handle(line.Src, line.Body, start)
		s.turn.Unlock()
	}
}

func (s *Server) handle(source string, body json.RawMessage, start func()) {
	var header struct {
		Type    string   `json:"type"`
		MsgID   int64    `json:"msg_id"`
		NodeID  string   `json:"node_id"`
		NodeIDs []string `json:"node_ids"`
	}
	must(json.Unmarshal(body, &header))
	message := Message{Src: source, ID: header.MsgID}
	switch handler := s.handlers[header.Type]; {
	case header.Type == "init":
		s.ID = header.NodeID
		for _, node := range header.NodeIDs {
			if node != s.ID {
				s.Peers = append(s.Peers, node)
			}
		}
		start()
		s.Reply(message, Body{"type": "init_ok"})
	case s.ID == "":
		return
	case handler == nil:
		log.Fatalf("no handler for the type %q of %s", header.Type, body)
	default:
		handler(message, body)
	}
	s.report()
}

// report writes the state if it has changed, and of the log only its new end.
func (s *Server) report() {
	state, kept := s.state(), 0
	if old := s.reported; old != nil && old.Snapshot == state.Snapshot {
		for kept < len(old.Log) && kept < len(state.Log) && same(old.Log[kept], state.Log[kept]) {
			kept++
		}
		if kept == len(old.Log) && kept == len(state.Log) && state.Role == old.Role && state.Term == old.Term &&
			state.Vote == old.Vote && state.Commit == old.Commit {
			return
		}
	}
	news := state
	news.Log = state.Log[kept:]
	line, err := json.Marshal(struct {
		Check string `json:"check"`
		From  int    `json:"from"`
		State
	}{"raft-rules", state.Snapshot + kept + 1, news})
	must(err)
	fmt.Fprintf(os.Stderr, "@squall %s\n", line)
	state.Log = append([]Entry(nil), state.Log...)
	s.reported = &state
}

func same(one, other Entry) bool {
	return reflect.DeepEqual(&one, &other)
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
