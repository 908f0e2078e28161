// Lab hosts share this machine's programs and kernel, so none may ever run a real `reboot`. The stand-in
// only leaves a file, and the test then shuts that host down and boots it.
import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { pause } from '../../../src/lib/time.ts'
import type { LabHost } from './host.ts'
import type { Lab } from './lab.ts'
import { labNames } from './names.ts'

const REQUEST_FILE = 'reboot-requested'
const POLL_MS = 100

/** Every `host reboot` in a lab must have these flags. */
export const REBOOT_FLAGS = ['--command', `touch /srv/${REQUEST_FILE}`]

/** `boot` switches a host on, with all that the story needs there, such as its sshd. */
export const serveReboots = (lab: Lab, boot: (host: LabHost) => Promise<void>) => {
  const closed = new AbortController()
  const reboots = {
    /** The names of the hosts that have shut down, in their order. */
    seen: [] as string[],
    /** The names of the hosts that stay off after their shutdown. */
    staysOff: new Set<string>(),
    /** Rejects if a shutdown or a boot has failed. */
    close: async (): Promise<void> => {
      closed.abort()
      await serving
    },
  }
  const serve = async (host: LabHost): Promise<void> => {
    const file = join(labNames(lab.id).folder, host.name, 'srv', REQUEST_FILE)
    for (; !closed.signal.aborted; await pause(POLL_MS, closed.signal)) {
      if (!existsSync(file)) continue
      rmSync(file)
      await lab.stop(host.name)
      reboots.seen.push(host.name)
      if (!reboots.staysOff.has(host.name)) await boot(host)
    }
  }
  const serving = Promise.all(lab.hosts.map(serve))
  return reboots
}

export type LabReboots = ReturnType<typeof serveReboots>
