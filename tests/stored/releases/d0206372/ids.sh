#!/bin/sh
# Every node makes the same IDs.
field() { value=${line#*\"$1\":}; value=${value%%[,\}]*}; }
while read -r line; do
  case $line in *init*) body='"type":"init_ok"';; *) n=$((n + 1)); body="\"type\":\"generate_ok\",\"id\":$n";; esac
  echo "request $n" >&2
  field src; to=$value; field dest; me=$value; field msg_id
  echo "{\"src\":$me,\"dest\":$to,\"body\":{\"in_reply_to\":$value,$body}}"
done
