// The docker command passes no signal on to a plugin. It closes a socket instead.

import { readFile } from 'node:fs/promises'
import { connect } from 'node:net'
import { pause } from '../../lib/time.ts'
import { wasIntercepted } from '../../operations/streams/intercept-signals.ts'

const POLL_MS = 250
/** The kernel may skip an entry while its list changes. */
const MISSES = 3
const SIGNAL_DELAY_MS = 100

/** Sends this process SIGTERM when Docker closes the socket at `address`. */
export const relayInterrupt = async (address: string, interrupted: AbortSignal): Promise<void> => {
  if (!(await awaitHangUp(address)) && !(await awaitUnlisted(address))) return
  // Ctrl-C reaches both processes, and must count once: a second signal kills containers.
  await pause(SIGNAL_DELAY_MS)
  if (interrupted.aborted || wasIntercepted('SIGINT') || wasIntercepted('SIGTERM')) return
  process.kill(process.pid, 'SIGTERM')
}

/** False if there is no connection. */
const awaitHangUp = (address: string): Promise<boolean> =>
  new Promise((resolve) => {
    let isConnected = false
    connect(address.replace(/^@/, '\0'), () => {
      isConnected = true
    })
      .on('error', () => resolve(isConnected))
      .on('close', () => resolve(isConnected))
      .resume()
  })

/** Node.js 20 pads an abstract address, and so cannot connect. False if Linux does not list it. */
const awaitUnlisted = async (address: string): Promise<boolean> => {
  let wasListed = false
  for (let misses = 0; misses < MISSES; await pause(POLL_MS)) {
    // Other systems have no such list.
    const sockets = await readFile('/proc/net/unix', 'latin1').catch(() => undefined)
    if (sockets === undefined) return false
    misses = sockets.includes(` ${address}\n`) ? 0 : misses + 1
    wasListed ||= misses === 0
  }
  return wasListed
}
