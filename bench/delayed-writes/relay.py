# Connects hosts through TUN devices, and delays every IP packet. The timers of Node.js are too coarse for
# that, and many kernels lack netem.
#
# The argument is the number of hosts. Host N has the device tunN, and an IPv4 address that ends in N. Each
# line of standard input sets the delay in milliseconds. The program exits when that input is closed.
import collections
import fcntl
import os
import select
import struct
import sys
import time

TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000
STDIN = 0
LAST_BYTE_OF_DESTINATION = 19


def create_device(host):
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", b"tun%d" % host, IFF_TUN | IFF_NO_PI))
    return device


devices = {host: create_device(host) for host in range(1, int(sys.argv[1]) + 1)}
inputs = [STDIN, *devices.values()]
in_flight = collections.deque()
delay = 0
print("ready", flush=True)

while True:
    timeout = max(0, in_flight[0][0] - time.monotonic()) if in_flight else None
    for source in select.select(inputs, [], [], timeout)[0]:
        data = os.read(source, 65536)
        if source == STDIN:
            if not data:
                sys.exit()
            delay = float(data.split()[-1]) / 1000
        elif data[0] >> 4 == 4 and data[LAST_BYTE_OF_DESTINATION] in devices:
            target = devices[data[LAST_BYTE_OF_DESTINATION]]
            in_flight.append((time.monotonic() + delay, target, data))
    while in_flight and in_flight[0][0] <= time.monotonic():
        _, target, data = in_flight.popleft()
        os.write(target, data)
