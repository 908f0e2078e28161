# Delays the packets of netfilter queue 0, like netem, which not every kernel has. Node cannot open a netlink
# socket. The packets stay in the kernel: this sees only their ids and sizes, and releases them in order.
# Arguments: the delay in ms, and the size above which a packet is dropped.

import collections
import select
import socket
import struct
import sys
import time

DELAY_S, MAX_BYTES = float(sys.argv[1]) / 1000, int(sys.argv[2])
# Packets that are due within this time leave together, which saves wake-ups.
BATCH_S = 0.001
MAX_QUEUED = 16384

# From linux/netlink.h, asm/socket.h and linux/netfilter/nfnetlink_queue.h.
NETLINK_NETFILTER, SO_RCVBUFFORCE = 12, 33
REQUEST, ACK = 1, 4
PACKET, VERDICT, CONFIG, VERDICT_BATCH = 0x300, 0x301, 0x302, 0x303
CFG_CMD, CFG_PARAMS, CFG_MAXLEN, BIND, COPY_PACKET = 1, 2, 3, 1, 2
PACKET_HDR, VERDICT_HDR, PAYLOAD = 1, 2, 10
DROP, ACCEPT = 0, 1
HEADER_BYTES = 20

link = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, NETLINK_NETFILTER)
link.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, MAX_QUEUED * 1024)


def send(kind, attributes, flags=REQUEST):
    body = b''.join(
        struct.pack('=HH', 4 + len(value), name) + value + bytes(-len(value) % 4)
        for name, value in attributes.items()
    )
    link.send(struct.pack('=IHH12x', HEADER_BYTES + len(body), kind, flags) + body)


def parse_attributes(message):
    attributes, at = {}, HEADER_BYTES
    while at < len(message):
        length, name = struct.unpack_from('=HH', message, at)
        attributes[name] = message[at + 4 : at + length]
        at += length + -length % 4
    return attributes


def judge(kind, verdict, packet_id):
    send(kind, {VERDICT_HDR: struct.pack('!I', verdict) + packet_id})


# Without the flag for GSO, the kernel splits what a veth has left unsegmented, so the sizes are those on a wire.
settings = {
    CFG_CMD: struct.pack('!B3x', BIND),
    CFG_PARAMS: struct.pack('!IB', 4, COPY_PACKET),
    CFG_MAXLEN: struct.pack('!I', MAX_QUEUED),
}
send(CONFIG, settings, REQUEST | ACK)
(code,) = struct.unpack_from('=i', link.recv(4096), 16)
if code != 0:
    sys.exit(f'cannot bind the netfilter queue: errno {-code}')
print('ready', flush=True)

queued = collections.deque()
while True:
    wait = max(0, queued[0][0] - time.monotonic()) if queued else None
    if select.select([link], [], [], wait)[0]:
        message = link.recv(4096)
        if struct.unpack_from('=H', message, 4)[0] == PACKET:
            packet = parse_attributes(message)
            packet_id, (size,) = packet[PACKET_HDR][:4], struct.unpack_from('!H', packet[PAYLOAD], 2)
            if size > MAX_BYTES:
                judge(VERDICT, DROP, packet_id)
            else:
                queued.append((time.monotonic() + DELAY_S, packet_id))
    now = time.monotonic()
    if queued and queued[0][0] <= now:
        while queued and queued[0][0] <= now + BATCH_S:
            _, last_id = queued.popleft()
        judge(VERDICT_BATCH, ACCEPT, last_id)
