"""A counter for each user, in memory: GET /count counts the user's requests. It knows nothing of clusters.

gyre agent beside each copy brings all requests of a user to one of them, and carries the counters along when
others take over. Start three copies, each with an agent of its own, so six terminals; this is the first copy:

    python3 examples/sidecar/counter.py 3001
    npx gyre agent --config examples/sidecar/gyre.yaml --env N=1

On Windows python3 is called py. The other copies have 3002 and N=2, 3003 and N=3. Ask any agent:

    curl -H "x-user: ann" http://127.0.0.1:8082/count

Kubernetes stops both at the same moment. So after SIGTERM it goes on until the agent has fetched all counters.
"""

import json
import signal
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, urlsplit

COUNTS = {}  # by slot: the counters of its users


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def do_GET(self):
        if self.path == "/healthz":
            return self.answer(b"well")
        user, slot = self.headers["x-user"], self.headers["gyre-slot"]
        counts = COUNTS.setdefault(slot, {})
        counts[user] = counts.get(user, 0) + 1
        said = {"user": user, "count": counts[user], "port": self.server.server_port}
        self.answer(json.dumps(said).encode())

    def do_POST(self):
        url = urlsplit(self.path)
        [slot] = parse_qs(url.query)["slot"]
        state = self.rfile.read(int(self.headers["content-length"] or 0))
        if "gyre-agent" not in self.headers:  # a client: the agent's own calls have this header
            return self.answer(b"only the agent may ask for this", 403)
        if url.path == "/slots/release":  # another member takes over: what is in the answer goes there
            return self.answer(json.dumps(COUNTS.pop(slot, {})).encode())
        # What is still here is from before a crash of the agent: newer counters take its place.
        COUNTS.setdefault(slot, {}).update(json.loads(state or "{}"))
        self.answer(b"")

    def answer(self, body, status=200):
        self.send_response(status)
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


def end(server):
    for _ in range(250):
        if not any(COUNTS.values()):
            break
        time.sleep(0.1)
    time.sleep(0.5)  # for requests under way
    server.shutdown()


if __name__ == "__main__":
    ThreadingHTTPServer.daemon_threads = True
    server = ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler)
    signal.signal(signal.SIGTERM, lambda *_: threading.Thread(target=end, args=[server]).start())
    server.serve_forever()
