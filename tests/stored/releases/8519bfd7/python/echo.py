#!/usr/bin/env python3
"""Replies with the text of each request."""

from node import Body, Node


class Echo(Node):
    def on_echo(self, request: Body) -> Body:
        return {"echo": request["echo"]}


if __name__ == "__main__":
    Echo().run()
