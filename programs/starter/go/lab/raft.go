// Your Raft server. The comments say what each stage of the lab adds.
//
// Test a stage with: go build && squall test --suite raft-lab --bin ./raft --only 1
package main

// Entry is an entry of the log.
type Entry struct {
	Term    int      `json:"term"`
	Command *Command `json:"command"` // nil for an entry that does nothing
}

// Raft has the state of one server.
type Raft struct {
	*Server
	role        string // "follower", "candidate" or "leader"
	term        int
	votedFor    string  // "" before a vote
	log         []Entry // indexes count from 1, so entry i is log[i-1]
	commitIndex int
	store       Store
}

func main() {
	r := &Raft{Server: NewServer(), role: "follower", store: Store{}}
	Handle(r.Server, "leader", r.onLeader)
	Handle(r.Server, "write", r.onWrite)
	Handle(r.Server, "cas", r.onWrite)
	Handle(r.Server, "read", r.onRead)
	// Stage 1: add a handler for each message between servers, such as "request_vote".
	r.Run(r.start, r.state)
}

// Squall checks and draws the state after each handler and each timer.
func (r *Raft) state() State {
	return State{Role: r.role, Term: r.term, Vote: r.votedFor, Log: r.log, Commit: r.commitIndex}
}

// Stage 1: set the election timer. Stage 3: load the saved state first.
func (r *Raft) start() {}

func (r *Raft) onLeader(request Message, _ struct{}) {
	if r.role == "leader" {
		r.Reply(request, Body{"type": "leader_ok", "term": r.term})
	} else {
		r.Refuse(request)
	}
}

// Stage 2: append the command to the log. Once it is committed, reply with r.store.Apply(command).
func (r *Raft) onWrite(request Message, command Command) {
	r.Refuse(request)
}

// Stage 4: reply with a value that is not stale.
func (r *Raft) onRead(request Message, command Command) {
	r.Refuse(request)
}
