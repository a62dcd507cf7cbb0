"""Serves the counter from examples/sidecar on both a TCP port and a Unix socket.

Usage: python3 bench/children/counter-service.py PORT PATH
"""

import socketserver
import sys
from http.server import ThreadingHTTPServer
from threading import Thread

sys.path.insert(0, "examples/sidecar")
from counter import Handler


class UnixServer(socketserver.ThreadingMixIn, socketserver.UnixStreamServer):
    daemon_threads = True
    request_queue_size = 128
    server_port = 0

    def handle_error(self, *_):  # Ignore errors from clients that close their connections.
        pass


class TcpServer(ThreadingHTTPServer):
    daemon_threads = True
    request_queue_size = 128
    handle_error = UnixServer.handle_error


Thread(target=UnixServer(sys.argv[2], Handler).serve_forever, daemon=True).start()
TcpServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
