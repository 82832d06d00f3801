// The state machine that Raft replicates: a map from keys to values. You need not change this file.

package main

// The error codes of requests that the store has carried out.
const (
	KeyDoesNotExist    = 20
	PreconditionFailed = 22
)

// Command is the body of a client's read, write or cas.
type Command struct {
	Type  string `json:"type"`
	Key   int    `json:"key"`
	Value int    `json:"value"`
	From  int    `json:"from"`
	To    int    `json:"to"`
}

// Store has the value of each key.
type Store map[int]int

// Apply carries out a command, and returns the body of its reply.
func (s Store) Apply(command Command) Body {
	value, exists := s[command.Key]
	switch {
	case command.Type == "write":
		s[command.Key] = command.Value
		return Body{"type": "write_ok"}
	case !exists:
		return Body{"type": "error", "code": KeyDoesNotExist, "text": "the key does not exist"}
	case command.Type == "read":
		return Body{"type": "read_ok", "value": value}
	case value != command.From:
		return Body{"type": "error", "code": PreconditionFailed, "text": "the key has another value"}
	}
	s[command.Key] = command.To
	return Body{"type": "cas_ok"}
}
