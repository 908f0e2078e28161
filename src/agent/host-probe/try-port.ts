import { createSocket } from 'node:dgram'
import { connect, isIPv6 } from 'node:net'
import type { PortResult } from '../../views/schema/host-probe.ts'

const ROUND_MS = 250
/** Long enough for three SYNs. */
const ROUNDS = 14

/** Counts rounds instead of time, so that a stall of this process does not look like loss. */
const everyRound = (onRound: () => void, onEnd: () => void): NodeJS.Timeout => {
  let left = ROUNDS
  return setInterval(() => (left-- > 0 ? onRound() : onEnd()), ROUND_MS)
}

export const tryTcp = (host: string, port: number): Promise<PortResult['result']> =>
  new Promise((resolve) => {
    const socket = connect({ host, port })
    const finish = (result: PortResult['result']): void => {
      clearInterval(timer)
      socket.destroy()
      resolve(result)
    }
    const timer = everyRound(
      () => {},
      () => finish('silent'),
    )
    socket.on('connect', () => finish('open'))
    socket.on('error', ({ code }: NodeJS.ErrnoException) =>
      finish(code === 'ECONNREFUSED' ? 'refused' : 'silent'),
    )
  })

/** Repeats a datagram until it is answered, and resolves to the answer, if any. */
export const tryUdp = (host: string, port: number, request: Buffer): Promise<Buffer | undefined> =>
  new Promise((resolve) => {
    const socket = createSocket(isIPv6(host) ? 'udp6' : 'udp4')
    let isFinished = false
    const finish = (answer?: Buffer): void => {
      if (isFinished) return
      isFinished = true
      clearInterval(timer)
      socket.close()
      resolve(answer)
    }
    let send = (): void => {}
    const timer = everyRound(() => send(), finish)
    socket.on('message', finish).on('error', () => finish())
    socket.on('connect', () => {
      send = () => socket.send(request)
      send()
    })
    socket.connect(port, host)
  })
