"""An in-memory counter service that has no clustering code. GET /count counts a user's requests.

A `gyre agent` sidecar runs next to each instance. The agents route all of a user's requests to one
instance, and transfer the counters when another instance takes over. Start three instances and
three agents, in six terminals. These commands start the first pair:

    python3 examples/sidecar/counter.py 3001
    npx gyre agent --config examples/sidecar/gyre.yaml --env N=1

For the other pairs, use 3002 with N=2, and 3003 with N=3. On Windows, use `py` instead of
`python3`. Then send a request to any agent:

    curl -H "x-user: ann" http://127.0.0.1:8082/count

Kubernetes sends SIGTERM to the service and its agent at the same time, so the service keeps running
until the agent has collected all of its counters.
"""

import json
import signal
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, urlsplit

COUNTS = {}  # Maps each slot to the request counts of its users.


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def do_GET(self):
        if self.path == "/healthz":
            return self.respond(b"well")
        user, slot = self.headers["x-user"], self.headers["gyre-slot"]
        counts = COUNTS.setdefault(slot, {})
        counts[user] = counts.get(user, 0) + 1
        body = {"user": user, "count": counts[user], "port": self.server.server_port}
        self.respond(json.dumps(body).encode())

    def do_POST(self):
        url = urlsplit(self.path)
        [slot] = parse_qs(url.query)["slot"]
        state = self.rfile.read(int(self.headers["content-length"] or 0))
        # Only the agent's own calls have this header, so clients cannot reach the state transfer
        # hooks.
        if "gyre-agent" not in self.headers:
            return self.respond(b"only the agent may ask for this", 403)
        # The slot is moving. The agent delivers this response body to the new owner.
        if url.path == "/slots/release":
            return self.respond(json.dumps(COUNTS.pop(slot, {})).encode())
        # The slot is being acquired. Any counters that are still here predate a crash of the agent,
        # so the incoming counters overwrite them.
        COUNTS.setdefault(slot, {}).update(json.loads(state or "{}"))
        self.respond(b"")

    def respond(self, body, status=200):
        self.send_response(status)
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


def shut_down(server):
    """Waits up to 25 seconds for the agent to collect the counters, then stops the server."""
    for _ in range(250):
        if not any(COUNTS.values()):
            break
        time.sleep(0.1)
    time.sleep(0.5)  # Let in-flight requests finish.
    server.shutdown()


if __name__ == "__main__":
    ThreadingHTTPServer.daemon_threads = True
    server = ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler)
    signal.signal(signal.SIGTERM, lambda *_: threading.Thread(target=shut_down, args=[server]).start())
    server.serve_forever()
