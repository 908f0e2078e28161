/*
 * Tests the UDP path to another host without the router: a probe goes to the port that WireGuard uses,
 * and the port forwarder there passes it to the node.
 *
 *   probe:  "SNp?" | hash of the recipient's host id (8) | nonce (8) | packet size (2) | padding
 *   answer: "SNp!" | the same 18 bytes
 */

import { createHash, randomBytes } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { untilAborted } from '../../lib/time.ts'

/** The MTUs of Ethernet, PPPoE, clouds, overlays and VPNs, and the smallest that IPv4 promises. */
export const MTUS = [1500, 1492, 1480, 1460, 1450, 1420, 1400, 1380, 1340, 1280, 1200, 1000, 576]

export type UdpAddress = { address: string; port: number }

const PROBE = Buffer.from('SNp?')
const ANSWER = Buffer.from('SNp!')
const HEADER_BYTES = 22
const SIZE_OFFSET = 20
/** IPv4 and UDP. */
const OUTER_HEADER_BYTES = 28

const TIMEOUT_MS = 1_000
const REPEAT_MS = 100
/** How long larger probes may still be answered after the first answer. */
const GRACE_MS = 400

/**
 * Sends IP packets of the given sizes, and returns the largest size that was answered. Returns
 * undefined if none was. Never rejects.
 */
export const probePath = (
  { hostId, address, port }: UdpAddress & { hostId: string },
  sizes: readonly number[],
): Promise<number | undefined> =>
  new Promise((resolve) => {
    // A new socket is a new flow, which no firewall or NAT table has seen before.
    const socket = createSocket('udp4')
    const token = Buffer.concat([hashHostId(hostId), randomBytes(8)])
    const expected = Buffer.concat([ANSWER, token])
    let largest = 0
    let rounds = TIMEOUT_MS / REPEAT_MS

    const finish = (): void => {
      clearInterval(timer)
      socket.removeAllListeners('message').close()
      resolve(largest || undefined)
    }
    // Counts rounds instead of time, so that a stall of this process does not look like loss.
    const sendRound = (): void => {
      if (rounds-- <= 0) finish()
      else
        for (const size of sizes)
          if (size > largest) socket.send(toProbe(token, size), port, address)
    }
    const timer = setInterval(sendRound, REPEAT_MS)
    socket.on('error', () => {
      // A probe that cannot be sent is a probe without an answer.
    })
    socket.on('message', (answer) => {
      if (answer.length !== HEADER_BYTES || !startsWith(answer, expected)) return
      const size = answer.readUInt16BE(SIZE_OFFSET)
      if (!sizes.includes(size)) return
      if (largest === 0) rounds = GRACE_MS / REPEAT_MS
      largest = Math.max(largest, size)
      if (largest === Math.max(...sizes)) finish()
    })
    sendRound()
  })

/**
 * Answers probes until the signal aborts, and resolves once it listens. A sender that does not know
 * the host's id gets no answer, and no answer is larger than its probe.
 */
export const answerProbes = async (
  { hostId, address, port }: UdpAddress & { hostId: string },
  signal: AbortSignal,
): Promise<void> => {
  const socket = createSocket('udp4')
  const expected = Buffer.concat([PROBE, hashHostId(hostId)])
  socket.on('error', () => {
    // The sender repeats a probe whose answer could not be sent.
  })
  socket.on('message', (probe, from) => {
    if (probe.length < HEADER_BYTES || from.port === 0 || !startsWith(probe, expected)) return
    socket.send([ANSWER, probe.subarray(PROBE.length, HEADER_BYTES)], from.port, from.address)
  })
  try {
    await once(socket.bind(port, address), 'listening')
  } catch (error) {
    socket.close()
    throw error
  }
  void untilAborted(signal).then(() => socket.close())
}

const toProbe = (token: Buffer, size: number): Buffer => {
  const probe = Buffer.concat([PROBE, token], size - OUTER_HEADER_BYTES)
  probe.writeUInt16BE(size, SIZE_OFFSET)
  return probe
}

const hashHostId = (id: string): Buffer => createHash('sha256').update(id).digest().subarray(0, 8)

const startsWith = (data: Buffer, prefix: Buffer): boolean =>
  data.subarray(0, prefix.length).equals(prefix)
