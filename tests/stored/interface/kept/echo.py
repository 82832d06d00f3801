#!/usr/bin/env python3
import json, sys
for line in sys.stdin:
    request = json.loads(line)
    body = dict(request['body'], type=request['body']['type'] + '_ok', in_reply_to=request['body']['msg_id'])
    print(json.dumps({'src': request['dest'], 'dest': request['src'], 'body': body}), flush=True)
